//! The keys in the body of a request.

use std::fmt::{self, Display, Write as _};

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Deserialize, DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Number, Value};

const EXPECTED_KEY: &str = "a key: text or a number";

/// A list of keys as in addresses, in one buffer. Its JSON may have numbers in place of texts.
#[derive(Default)]
pub(super) struct KeyList {
    texts: String,
    ends: Vec<usize>,
}

impl KeyList {
    pub(super) fn len(&self) -> usize {
        self.ends.len()
    }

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

impl NextKey<'_> {
    fn number(self, number: impl Display) -> bool {
        write!(self.0, "{number}").is_ok()
    }
}

impl<'de> DeserializeSeed<'de> for NextKey<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        match deserializer.deserialize_any(self)? {
            true => Ok(()),
            false => Err(Error::custom(format_args!("expected {EXPECTED_KEY}"))),
        }
    }
}

/// Tells whether a value is a key. Any other one is read to its end, so that an error of its syntax comes first.
impl<'de> Visitor<'de> for NextKey<'_> {
    type Value = bool;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(EXPECTED_KEY)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<bool, E> {
        self.0.push_str(text);
        Ok(true)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<bool, E> {
        Ok(self.number(number))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<bool, E> {
        Ok(self.number(number))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<bool, E> {
        Ok(Number::from_f64(number).is_some_and(|number| self.number(number)))
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<bool, E> {
        Ok(false)
    }

    fn visit_unit<E: Error>(self) -> Result<bool, E> {
        Ok(false)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<bool, A::Error> {
        Value::deserialize(SeqAccessDeserializer::new(elements)).map(|_| false)
    }

    fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<bool, A::Error> {
        Value::deserialize(MapAccessDeserializer::new(members)).map(|_| false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The same rules in the words of serde, which builds an error for each kind of key that it tries.
    #[derive(serde::Deserialize)]
    #[serde(untagged, expecting = "expected a key: text or a number")]
    enum Key {
        Text(String),
        Number(Number),
    }

    fn parse<T: serde::de::DeserializeOwned>(body: &str) -> Result<T, (u16, String)> {
        let parsed = axum::Json::<T>::from_bytes(body.as_bytes());
        parsed.map(|json| json.0).map_err(|error| (error.status().as_u16(), error.body_text()))
    }

    #[test]
    fn keys_and_errors_are_those_of_an_untagged_enum() {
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
            assert_eq!(found, expected, "{body}");
            assert_eq!(found.is_ok(), valid.contains(&body), "{body}");
        }
    }
}
