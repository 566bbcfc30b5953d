//! The keys in the body of a request.

use std::fmt::{self, Write as _};

use serde::de::{Deserialize, DeserializeSeed, Deserializer, Error, SeqAccess, Visitor};
use serde_json::Number;

/// A list of keys as in addresses, in one buffer. Its JSON may have numbers in place of texts.
#[derive(Default)]
pub(super) struct KeyList {
    texts: String,
    ends: Vec<usize>,
}

impl KeyList {
    pub(super) fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    pub(super) fn iter(&self) -> impl ExactSizeIterator<Item = &str> {
        self.ends.iter().enumerate().map(|(at, end)| {
            let start = at.checked_sub(1).map_or(0, |before| self.ends[before]);
            &self.texts[start..*end]
        })
    }
}

impl<'de> Deserialize<'de> for KeyList {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(ListVisitor)
    }
}

struct ListVisitor;

impl<'de> Visitor<'de> for ListVisitor {
    type Value = KeyList;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("a sequence")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<KeyList, A::Error> {
        let mut keys = KeyList::default();
        while elements.next_element_seed(NextKey(&mut keys.texts))?.is_some() {
            keys.ends.push(keys.texts.len());
        }
        Ok(keys)
    }
}

/// Appends a key to the texts of a list.
struct NextKey<'t>(&'t mut String);

impl<'de> DeserializeSeed<'de> for NextKey<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl Visitor<'_> for NextKey<'_> {
    type Value = ();

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("a key: text or a number")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        self.0.push_str(text);
        Ok(())
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<(), E> {
        write!(self.0, "{number}").map_err(E::custom)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<(), E> {
        write!(self.0, "{number}").map_err(E::custom)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<(), E> {
        let number = Number::from_f64(number).expect("JSON has only finite numbers");
        write!(self.0, "{number}").map_err(E::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The same rules in the words of serde, which builds an error for each kind of key that it tries.
    #[derive(serde::Deserialize)]
    #[serde(untagged)]
    enum Key {
        Text(String),
        Number(Number),
    }

    fn parse<T: serde::de::DeserializeOwned>(body: &str) -> Result<T, (u16, String)> {
        let parsed = axum::Json::<T>::from_bytes(body.as_bytes());
        parsed.map(|json| json.0).map_err(|error| (error.status().as_u16(), error.body_text()))
    }

    #[test]
    fn keys_are_those_of_an_untagged_enum() {
        let valid = ["[]", r#"["", "a\n\u00e9", "7", ""]"#, "[0, -0, -7, 1.50, 1e3, 18446744073709551616]"];
        let others = ["[1, null, 2]", "[true]", "[1,\n[2, {}] , 3]", r#"[{"a": [1]}]"#, "{}", "7", "null"];
        let broken = ["", "[", "[1,]", "[1 2]", "[1] 2", "[[1e999]]", r#"[{"a" 1}]"#, r#"["\ud800"]"#];
        let text = |key| match key {
            Key::Text(text) => text,
            Key::Number(number) => number.to_string(),
        };
        for body in [&valid[..], &others, &broken].concat() {
            let expected = parse::<Vec<Key>>(body).map(|keys| keys.into_iter().map(text).collect::<Vec<_>>());
            let found = parse::<KeyList>(body).map(|keys| keys.iter().map(str::to_owned).collect::<Vec<_>>());
            assert_eq!(found.is_ok(), valid.contains(&body), "{body}");
            assert_eq!(found.ok(), expected.ok(), "{body}");
        }
        // A nested value could take a hundred times its size, so it is refused before its syntax error is reached.
        let (status, reason) = parse::<KeyList>("[1, [{}, {} {}]]").err().unwrap();
        assert!(status == 422 && reason.contains("expected a key: text or a number"), "{reason}");
    }
}
