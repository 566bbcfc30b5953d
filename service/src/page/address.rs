//! The addresses of pages.

use std::fmt::Write;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::read::answers::DatasetStatus;

/// Everything but the characters that URLs never need to encode.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// An address on this server, built from its parts, which are encoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address {
    text: String,
    has_query: bool,
}

impl Address {
    /// Returns the address of the front page.
    pub(super) fn front() -> Self {
        Self { text: "/".to_owned(), has_query: false }
    }

    /// Returns the address of a path below `/`.
    pub(super) fn new(segments: &[&str]) -> Self {
        let encoded = segments.iter().map(|segment| format!("/{}", utf8_percent_encode(segment, ENCODED)));
        Self { text: encoded.collect(), has_query: false }
    }

    /// Returns the first page of a dataset that a visitor may open. The list of versions needs the right to the history.
    pub(super) fn home(dataset: &DatasetStatus, has_history: bool) -> Self {
        let first_type = dataset.current.as_ref().and_then(|current| current.types.first());
        match has_history {
            true => Self::new(&[&dataset.name]),
            false => Self::new(&[&dataset.name, first_type.map_or("schema", |summary| &summary.name)]),
        }
    }

    /// Adds a parameter if it has a value.
    #[must_use]
    pub(super) fn with(mut self, name: &str, value: Option<impl ToString>) -> Self {
        if let Some(value) = value.map(|value| value.to_string()) {
            let mark = if self.has_query { '&' } else { '?' };
            write!(self.text, "{mark}{name}={}", utf8_percent_encode(&value, ENCODED))
                .expect("a string grows");
            self.has_query = true;
        }
        self
    }

    /// Returns the address of the same answer as JSON.
    #[must_use]
    pub(super) fn json(&self) -> Self {
        Self { text: format!("/api{}", self.text.trim_end_matches('/')), has_query: self.has_query }
    }
}

/// Whether a text can be a segment of a path. Browsers resolve `.` and `..`, also if they are encoded.
pub(super) fn fits_path(segment: &str) -> bool {
    !matches!(segment, "" | "." | "..")
}

impl maud::ToHtml for Address {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push(&self.text);
    }
}

impl AsRef<str> for Address {
    fn as_ref(&self) -> &str {
        &self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_cannot_leave_their_place() {
        let address = Address::new(&["a b", "Type", "../x?y#z&é"]);
        let address = address.with("q", Some("a=b&c d")).with("after", None::<u8>);
        assert_eq!(address.as_ref(), "/a%20b/Type/..%2Fx%3Fy%23z%26%C3%A9?q=a%3Db%26c%20d");
        assert_eq!(address.with("version", Some(3)).json().as_ref().rsplit('&').next(), Some("version=3"));
        assert_eq!(Address::front().json().as_ref(), "/api");
    }
}
