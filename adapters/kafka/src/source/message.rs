//! A message in the one form that all formats lead to.

use std::sync::Arc;

use anyhow::anyhow;
use hollowcast::{Error, ErrorKind};
use hollowcast_records::ingest::json_lines::{Document, JsonParser, MAX_LINE, Members, Value};

use super::key::KeyPart;
use super::kind::Kind;
use super::setup::Setup;

pub(super) struct Message {
    /// The index of the topic.
    pub(super) topic: usize,
    pub(super) partition: i32,
    pub(super) offset: i64,
    pub(super) timestamp_ms: i64,
    /// Equal for the messages of a key.
    pub(super) identity: u128,
    /// Empty if the key cannot be read.
    pub(super) key: Vec<KeyPart>,
    /// If the primary key has changed: the new key for a deletion, and the old key for a record. Otherwise empty.
    pub(super) other_key: Vec<KeyPart>,
    /// What the schemas of the key and of the record declare.
    pub(super) kinds: [Option<Arc<Kind>>; 2],
    pub(super) body: Body,
}

pub(super) enum Body {
    Record {
        /// An object as `hollowcast publish` takes it, unless the message had no schema and is invalid.
        json: Vec<u8>,
        /// Further members, whose values are those of the message before.
        unavailable: Vec<String>,
    },
    Deletion,
    /// With the reason.
    Invalid(String),
}

/// The reason why a message does not become a record.
pub(super) enum Failure {
    /// The message is wrong.
    Invalid(String),
    /// Something else has failed, or the message ends the feed.
    Stop(anyhow::Error),
}

impl From<String> for Failure {
    fn from(reason: String) -> Self {
        Self::Invalid(reason)
    }
}

impl From<&str> for Failure {
    fn from(reason: &str) -> Self {
        Self::Invalid(reason.to_owned())
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::Stop(error)
    }
}

impl Message {
    /// Returns roughly the memory that the message takes.
    pub(super) fn bytes(&self) -> usize {
        let key = self.key.iter().chain(&self.other_key);
        let key = key.map(|part| size_of::<KeyPart>() + part.name.len() + part.cell.len());
        let body = match &self.body {
            Body::Record { json, .. } => json.capacity(),
            Body::Deletion => 0,
            Body::Invalid(reason) => reason.len(),
        };
        size_of::<Self>() + key.sum::<usize>() + body
    }

    pub(super) fn place(&self, setup: &Setup) -> String {
        format!(
            "topic {}, partition {}, offset {}",
            setup.topics[self.topic].name, self.partition, self.offset
        )
    }
}

/// Returns an error for which the feed refuses a version.
pub(super) fn refusal(reason: String) -> anyhow::Error {
    anyhow!(Error::new(ErrorKind::Invalid, reason))
}

pub(super) fn parse<'j>(parser: &'j mut JsonParser, json: &'j [u8]) -> Result<Document<'j>, String> {
    if json.len() > MAX_LINE {
        return Err(format!("expected at most {MAX_LINE} bytes of JSON, found {}", json.len()));
    }
    let document = parser.parse(json).map_err(|fault| fault.to_string())?;
    document.ok_or_else(|| "expected a JSON object, found nothing".to_owned())
}

pub(super) fn member<'j>(members: Members<'j>, name: &str) -> Option<Value<'j>> {
    members.into_iter().find(|(known, _)| *known == name).map(|(_, value)| value)
}

pub(super) fn push_text(text: &str, out: &mut Vec<u8>) {
    serde_json::to_writer(out, text).expect("a text can be written to memory");
}

/// Appends a float. NaN and the infinities are strings in JSON.
///
/// Where two shortest texts are equally close, `Debug` takes the upper one, but `float(32)` needs the even one.
pub(super) fn push_float(value: impl Into<f64> + serde::Serialize + Copy, out: &mut Vec<u8>) {
    let wide: f64 = value.into();
    if wide.is_finite() {
        serde_json::to_writer(out, &value).expect("a number can be written to memory");
    } else {
        push_text(&wide.to_string().replace("inf", "Infinity"), out);
    }
}

/// Begins the next element of the list or object that `out` ends in.
pub(super) fn push_comma(out: &mut Vec<u8>) {
    if !matches!(out.last(), Some(b'{' | b'[')) {
        out.push(b',');
    }
}

/// Begins the next member of the object that `out` ends in.
pub(super) fn push_name(name: &str, out: &mut Vec<u8>) {
    push_comma(out);
    push_text(name, out);
    out.push(b':');
}
