//! Keys and values as text and as JSON.

use std::borrow::Cow;

use anyhow::{Context, Result};
use base64::prelude::{BASE64_STANDARD, Engine};
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::{Client, Content, Error, Token};
use hollowcast_runtime::output::json_line;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};

/// The notation of a namespace: text as it is, records as JSON objects, bytes in Base64.
pub(crate) struct Notation(pub(crate) Content);

#[derive(Serialize)]
struct Line<'a> {
    key: Cow<'a, str>,
    value: Option<Box<RawValue>>,
    revision: String,
}

impl Notation {
    /// Looks the namespace up. It can be newer than the topology of the client.
    pub(crate) async fn of(client: &Client, namespace: &str) -> Result<Self> {
        if !client.topology().namespaces.contains_key(namespace) {
            client.current_topology().await?;
        }
        Ok(Self(client.topology().namespace(namespace)?.content()))
    }

    /// Returns a key or a value without tabs, line breaks and other control characters.
    pub(crate) fn column(&self, bytes: &[u8]) -> String {
        let mut column = String::with_capacity(bytes.len());
        for character in self.text(bytes).chars() {
            match character.is_control() {
                true => column.extend(character.escape_default()),
                false => column.push(character),
            }
        }
        column
    }

    /// Returns a line of JSON. The value of a deleted key is null.
    pub(crate) fn json_line(&self, key: &[u8], value: Option<&[u8]>, revision: Token) -> Result<Vec<u8>> {
        let value = value.map(|value| match self.0 {
            // JSON has line breaks only between its tokens.
            Content::Records => RawValue::from_string(self.text(value).replace(['\r', '\n'], " ")),
            Content::Text | Content::Bytes => to_raw_value(&self.text(value)),
        });
        json_line(&Line { key: self.text(key), value: value.transpose()?, revision: revision.to_string() })
    }

    /// Reads a string of JSON, such as a key.
    pub(crate) fn parse_text(&self, text: String) -> Result<Vec<u8>> {
        if self.0 == Content::Bytes { from_base64(text.as_bytes()) } else { Ok(text.into_bytes()) }
    }

    /// Reads a value of JSON.
    pub(crate) fn parse_value(&self, value: &RawValue) -> Result<Vec<u8>> {
        if self.0 == Content::Records {
            return Ok(value.get().into());
        }
        let text = serde_json::from_str(value.get()).ok();
        self.parse_text(
            text.with_context(|| format!("expected a string as the value, found {:.80}", value.get()))?,
        )
    }

    pub(crate) fn text<'a>(&self, bytes: &'a [u8]) -> Cow<'a, str> {
        match self.0 {
            Content::Bytes => BASE64_STANDARD.encode(bytes).into(),
            Content::Text | Content::Records => String::from_utf8_lossy(bytes),
        }
    }
}

/// Decodes an argument or a string of JSON.
pub(crate) fn from_base64(text: &[u8]) -> Result<Vec<u8>> {
    let refuse = |_| Error::invalid(format!("expected Base64, found {}", quoted(text))).into();
    BASE64_STANDARD.decode(text).map_err(refuse)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_takes_one_line() {
        let value = b"{\"a\":\n1.10}";
        let json = |content| {
            let line = Notation(content).json_line(b"k", Some(value), Token::default()).unwrap();
            String::from_utf8(line).unwrap().replace(",\"revision\":\"00000000:0:0\"}\n", "}")
        };
        assert_eq!(json(Content::Text), r#"{"key":"k","value":"{\"a\":\n1.10}"}"#);
        assert_eq!(json(Content::Records), r#"{"key":"k","value":{"a": 1.10}}"#);
        assert_eq!(json(Content::Bytes), r#"{"key":"aw==","value":"eyJhIjoKMS4xMH0="}"#);
        assert_eq!(Notation(Content::Text).column("ä\t\x1b\n".as_bytes()), r"ä\t\u{1b}\n");
    }
}
