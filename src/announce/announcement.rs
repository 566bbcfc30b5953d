//! The message that announces a new log entry.
//!
//! Consumers use its content only to request objects early, which they then check against the log.

use std::time::SystemTime;

use capnp::message::Builder;
use capnp::serialize::write_message_to_words;

use super::error::AnnounceError;
use crate::environment::{milliseconds, time_of};
use crate::generated::announcement_capnp::announcement;
use crate::identifiers::{Attempt, ContentHash, Sequence, Version};
use crate::small_message::{MessageFault, read_message};
use crate::store::{Dataset, ObjectName, StoreError};

/// Announces a new entry in the log of a dataset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Announcement {
    /// [URL](crate::Dataset::url) of the dataset, at most 1,024 bytes.
    pub dataset: String,
    /// Number of the log entry.
    pub sequence: Sequence,
    /// Hash of its stored bytes, for [`verify`](crate::tools::verify). An announcement may lack it.
    pub entry_hash: Option<ContentHash>,
    /// Target of consumers without a ring; [`Version::NONE`] before the first version.
    pub target: Version,
    /// Attempt that created the target. It names the manifest, and the delta that leads to the target.
    pub attempt: Attempt,
    /// Whether the entry released the target with a delta, so that consumers need this delta now.
    pub has_delta: bool,
    /// Time by the producer's clock, in whole milliseconds.
    pub at: SystemTime,
}

impl Announcement {
    /// Maximum length of an encoded announcement, in bytes.
    pub const LIMIT: u64 = 4096;
    /// Maximum length of a dataset's URL, in bytes.
    pub const URL_LIMIT: usize = 1024;

    /// Reads the last announcement of `dataset` from its store. Returns `None` if there is no valid one.
    pub async fn last(dataset: &Dataset) -> Result<Option<Self>, StoreError> {
        let stored = dataset.find_unless_too_large(&ObjectName::AnnouncedHint, Self::LIMIT).await?;
        Ok(stored.and_then(|bytes| Self::decode(&bytes).ok()))
    }

    /// Encodes the announcement.
    pub fn encode(&self) -> Result<Vec<u8>, AnnounceError> {
        let found = self.dataset.len();
        if found > Self::URL_LIMIT {
            return Err(AnnounceError::LongUrl { limit: Self::URL_LIMIT, found });
        }
        let mut message = Builder::new_default();
        let mut root = message.init_root::<announcement::Builder<'_>>();
        root.set_dataset(&self.dataset);
        root.set_sequence(self.sequence.0);
        root.set_target(self.target.0);
        root.set_at_ms(milliseconds(self.at));
        root.set_attempt(self.attempt.0);
        root.set_has_delta(self.has_delta);
        if let Some(hash) = self.entry_hash {
            root.set_entry_hash(&hash.0);
        }
        Ok(write_message_to_words(&message))
    }

    /// Decodes an announcement, which may come from an untrusted source.
    pub fn decode(bytes: &[u8]) -> Result<Self, AnnounceError> {
        let message = read_message(bytes, Self::LIMIT as usize)?;
        let root = message.get_root::<announcement::Reader<'_>>().map_err(structure)?;
        let dataset = root.get_dataset().map_err(structure)?;
        let dataset =
            dataset.to_str().map_err(|error| malformed("dataset", "UTF-8 text", error.to_string()))?;
        let at = time_of(root.get_at_ms());
        let (limit, found) = (Self::URL_LIMIT, dataset.len());
        if found > limit {
            return Err(malformed(
                "dataset",
                format!("a URL of at most {limit} bytes"),
                format!("{found} bytes"),
            ));
        }
        Ok(Self {
            dataset: dataset.to_owned(),
            sequence: Sequence(root.get_sequence()),
            entry_hash: ContentHash::from_slice(root.get_entry_hash().map_err(structure)?),
            target: Version(root.get_target()),
            attempt: Attempt(root.get_attempt()),
            has_delta: root.get_has_delta(),
            at: at.ok_or_else(|| malformed("time", "a valid time", root.get_at_ms().to_string()))?,
        })
    }

    /// The manifest of the target, if the announcement names it.
    pub(crate) fn manifest(&self) -> Option<ObjectName> {
        let name = ObjectName::Manifest { version: self.target, attempt: self.attempt };
        (self.attempt != Attempt(0)).then_some(name)
    }

    /// The delta that leads from version `from` to the target, if the announcement names it.
    pub(crate) fn delta(&self, from: Version) -> Option<ObjectName> {
        let is_next = self.has_delta && from != Version::NONE && from.next() == self.target;
        is_next.then_some(ObjectName::Delta { from, to: self.target, attempt: self.attempt })
    }
}

fn malformed(field: &'static str, expected: impl Into<String>, found: impl Into<String>) -> AnnounceError {
    MessageFault::new(field, expected, found).into()
}

#[expect(clippy::needless_pass_by_value, reason = "for map_err")]
fn structure(error: capnp::Error) -> AnnounceError {
    malformed("structure", "an announcement", error.to_string())
}

impl From<MessageFault> for AnnounceError {
    fn from(fault: MessageFault) -> Self {
        Self::Malformed { field: fault.field, expected: fault.expected, found: fault.found }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use proptest::prelude::*;

    use super::*;
    use crate::error::{Classify, ErrorKind};

    fn announcement() -> Announcement {
        Announcement {
            dataset: "airports".to_owned(),
            sequence: Sequence(17),
            entry_hash: Some(ContentHash(*b"0123456789abcdef")),
            target: Version(12),
            attempt: Attempt(9),
            has_delta: true,
            at: SystemTime::UNIX_EPOCH + Duration::from_millis(1_767_225_600_123),
        }
    }

    /// `capnp encode schemas/announcement.capnp Announcement` of
    /// `(dataset = "airports", sequence = 17, target = 12, atMs = 1767225600123, attempt = 9, hasDelta = true, entryHash = "0123456789abcdef")`.
    const GOLDEN: &str = "000000000c000000000000000500020011000000000000000c000000000000007ba8da769b01000009000000000000000100000000000000050000004a0000000900000082000000616972706f727473000000000000000030313233343536373839616263646566";

    /// The same without `attempt`, `hasDelta` and `entryHash`, which are optional.
    const EARLIER: &str = "0000000007000000000000000300010011000000000000000c000000000000007ba8da769b010000010000004a000000616972706f7274730000000000000000";

    fn bytes(hex: &str) -> Vec<u8> {
        let pairs = (0..hex.len()).step_by(2);
        pairs.map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex")).collect()
    }

    #[test]
    fn encoding_equals_that_of_the_reference_compiler() {
        assert_eq!(announcement().encode().expect("encodes"), bytes(GOLDEN));
        assert_eq!(Announcement::decode(&bytes(GOLDEN)).expect("decodes"), announcement());
        let earlier =
            Announcement { attempt: Attempt(0), has_delta: false, entry_hash: None, ..announcement() };
        assert_eq!(Announcement::decode(&bytes(EARLIER)).expect("decodes"), earlier);
    }

    #[test]
    fn the_length_of_urls_is_limited() {
        let long = Announcement { dataset: "x".repeat(1025), ..announcement() };
        assert_eq!(long.encode().expect_err("too long").kind(), ErrorKind::Invalid);
        let longest = Announcement { dataset: "x".repeat(1024), ..announcement() };
        assert_eq!(Announcement::decode(&longest.encode().expect("fits")).expect("decodes"), longest);
    }

    proptest! {
        #[test]
        fn damaged_bytes_never_cause_a_panic(mut bytes in proptest::collection::vec(any::<u8>(), 0..64), at: usize) {
            let _ = Announcement::decode(&bytes);
            let mut spoiled = announcement().encode().expect("encodes");
            let at = at % spoiled.len();
            spoiled[at] = spoiled[at].wrapping_add(1);
            let _ = Announcement::decode(&spoiled);
            spoiled.truncate(at);
            prop_assert!(Announcement::decode(&spoiled).is_err());
            bytes.splice(0..0, announcement().encode().expect("encodes"));
            prop_assert_eq!(Announcement::decode(&bytes).is_ok(), bytes.len() == announcement().encode().expect("encodes").len());
        }
    }
}
