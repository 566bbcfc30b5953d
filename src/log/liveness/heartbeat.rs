//! The stored heartbeat of a producer.

use std::time::SystemTime;

use capnp::message::Builder;
use capnp::serialize::write_message_to_words;

use super::process::ProcessIdentity;
use crate::environment::{milliseconds, time_of};
use crate::generated::announcement_capnp::heartbeat;
use crate::identifiers::{Epoch, Nonce};
use crate::small_message::read_message;
use crate::store::{Dataset, ObjectName, StoreError};

/// Shows that a producer is alive. Stored as `hints/heartbeat`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The nonce of the producer's claim.
    pub holder: Nonce,
    /// The epoch of the producer.
    pub epoch: Epoch,
    /// The process of the producer.
    pub process: ProcessIdentity,
    /// The time by the producer's clock, in whole milliseconds.
    pub at: SystemTime,
    /// The number of the heartbeat, so that each one differs from the one before.
    pub counter: u64,
    /// Whether the producer has stopped.
    pub stopped: bool,
}

impl Heartbeat {
    /// The maximum length of a stored heartbeat in bytes.
    pub const LIMIT: u64 = 4096;

    /// Reads the heartbeat of a dataset. Returns `None` if there is no valid one (rule R10).
    pub async fn find(dataset: &Dataset) -> Result<Option<Self>, StoreError> {
        let stored = dataset.find_unless_too_large(&ObjectName::HeartbeatHint, Self::LIMIT).await?;
        Ok(stored.and_then(|bytes| Self::decode(&bytes)))
    }

    /// Encodes the heartbeat.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut message = Builder::new_default();
        let mut root = message.init_root::<heartbeat::Builder<'_>>();
        root.set_holder(&self.holder.0);
        root.set_epoch(self.epoch.0);
        root.set_host(&self.process.host);
        root.set_boot_id(&self.process.boot_id);
        root.set_process_namespace(&self.process.namespace);
        root.set_process(self.process.id);
        root.set_process_start(self.process.start_time);
        root.set_at_ms(milliseconds(self.at));
        root.set_counter(self.counter);
        root.set_stopped(self.stopped);
        let bytes = write_message_to_words(&message);
        assert!(bytes.len() as u64 <= Self::LIMIT, "the texts of a process identity are short");
        bytes
    }

    /// Decodes a heartbeat. Returns `None` if `bytes` are not valid.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let message = read_message(bytes, Self::LIMIT as usize).ok()?;
        let root = message.get_root::<heartbeat::Reader<'_>>().ok()?;
        let text = |text: capnp::Result<capnp::text::Reader<'_>>| Some(text.ok()?.to_str().ok()?.to_owned());
        Some(Self {
            holder: Nonce::from_slice(root.get_holder().ok()?)?,
            epoch: Epoch(root.get_epoch()),
            process: ProcessIdentity {
                host: text(root.get_host())?,
                boot_id: text(root.get_boot_id())?,
                namespace: text(root.get_process_namespace())?,
                id: root.get_process(),
                start_time: root.get_process_start(),
            },
            at: time_of(root.get_at_ms())?,
            counter: root.get_counter(),
            stopped: root.get_stopped(),
        })
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::time::Duration;

    use proptest::prelude::*;

    use super::*;

    pub(in crate::log) fn heartbeat() -> Heartbeat {
        Heartbeat {
            holder: Nonce(*b"0123456789abcdef"),
            epoch: Epoch(3),
            process: ProcessIdentity {
                host: "h1".to_owned(),
                boot_id: "b1".to_owned(),
                namespace: "n1".to_owned(),
                id: 77,
                start_time: 55,
            },
            at: SystemTime::UNIX_EPOCH + Duration::from_millis(1_767_225_600_123),
            counter: 9,
            stopped: true,
        }
    }

    #[test]
    fn a_heartbeat_has_the_bytes_of_the_reference_tool() {
        let golden = include_bytes!("golden/heartbeat.bin");
        assert_eq!(heartbeat().encode(), golden);
        assert_eq!(Heartbeat::decode(golden), Some(heartbeat()));
    }

    proptest! {
        #[test]
        fn damaged_bytes_are_decoded_or_refused(bytes in proptest::collection::vec(any::<u8>(), 0..64), at: usize, by: u8) {
            let _ = Heartbeat::decode(&bytes);
            let mut damaged = heartbeat().encode();
            let at = at % damaged.len();
            damaged[at] = damaged[at].wrapping_add(by);
            let _ = Heartbeat::decode(&damaged);
            damaged.truncate(at);
            prop_assert_eq!(Heartbeat::decode(&damaged), None);
        }
    }
}
