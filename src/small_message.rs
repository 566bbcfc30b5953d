//! Reads small Cap'n Proto messages from untrusted sources: log entries, hints, refusals, reports and journals.

use capnp::message::{Reader, ReaderOptions};
use capnp::serialize::{OwnedSegments, read_message as read_framed};

/// An invalid part of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MessageFault {
    /// Name of the part.
    pub(crate) field: &'static str,
    /// Expected value.
    pub(crate) expected: String,
    /// Value that was found.
    pub(crate) found: String,
}

impl MessageFault {
    pub(crate) fn new(field: &'static str, expected: impl Into<String>, found: impl Into<String>) -> Self {
        Self { field, expected: expected.into(), found: found.into() }
    }
}

/// Reads a message of at most `limit` bytes, which need not be aligned.
pub(crate) fn read_message(bytes: &[u8], limit: usize) -> Result<Reader<OwnedSegments>, MessageFault> {
    if bytes.len() > limit {
        return Err(MessageFault::new(
            "length",
            format!("at most {limit} bytes"),
            format!("{} bytes", bytes.len()),
        ));
    }
    let mut options = ReaderOptions::new();
    // Four times the words of the longest message. Only lists of empty structs count for more words than they have.
    options.traversal_limit_in_words(Some(limit / 2)).nesting_limit(16);
    let mut rest = bytes;
    let message = read_framed(&mut rest, options)
        .map_err(|error| MessageFault::new("framing", "one Cap'n Proto message", error.to_string()))?;
    if rest.is_empty() {
        Ok(message)
    } else {
        Err(MessageFault::new("length", "no bytes after the message", format!("{} bytes", rest.len())))
    }
}
