//! Refused versions, which leave a note beside the log for people.
//!
//! Nothing depends on these notes: each may be missing, and retention deletes the old ones.

use std::time::SystemTime;

use capnp::message::Builder;
use capnp::serialize::write_message_to_words;
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt, stream};

use super::liveness::SourceState;
use super::{EntryKind, LogEntry, last_entries};
use crate::announce::PATIENCE;
use crate::environment::{milliseconds, time_of};
use crate::error::Result;
use crate::generated::refusal_capnp::refusal;
use crate::identifiers::{Attempt, Version};
use crate::small_message::read_message;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ListedObject, ObjectKind, ObjectName, REQUESTS, StoreError};
use crate::tasks::log_fields::with_version;

/// Maximum number of reasons that are stored.
const REASONS: usize = 32;
/// Maximum length of a stored reason, in characters.
const REASON_LENGTH: usize = 1024;
/// The number of log entries that are searched for a run of a producer.
const RECENT_ENTRIES: usize = 32;
/// Takes the place of reasons that were erased.
const ERASED: &str = "the findings were erased with the history of the dataset";

/// A version that was refused before its publication.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The number that the version would have had. A later attempt may have published a version with this number.
    pub version: Version,
    /// The time by the producer's clock, in whole milliseconds.
    pub at: SystemTime,
    /// The name of the producer, usually user and host.
    pub writer: String,
    /// Why the version was to be published. May be empty.
    pub message: String,
    /// The findings of the checks that refused it. Long ones are shortened.
    pub reasons: Vec<String>,
}

impl Refusal {
    /// The number of refusals that retention keeps.
    pub const KEPT: usize = 20;
    /// Maximum length of a stored refusal, in bytes.
    pub const LIMIT: u64 = 256 << 10;

    /// Reads the newest refusals of `dataset`, newest first and at most `limit`. Damaged ones are left out.
    ///
    /// Costs a LIST and a request for each refusal.
    ///
    /// # Errors
    /// Any error of the store.
    pub async fn newest(dataset: &Dataset, limit: usize) -> Result<Vec<Self>> {
        let objects = newest_first(dataset).await?;
        let reads = objects.into_iter().take(limit).map(|object| Self::read(dataset, object.name));
        let refusals = stream::iter(reads.collect::<Vec<_>>()).buffered(REQUESTS);
        Ok(refusals.try_filter_map(|refusal| async { Ok(refusal) }).try_collect().await?)
    }

    /// Lists the stored refusals that retention deletes: all but the newest, and those from the time of the versions below `floor`.
    pub(crate) async fn obsolete(dataset: &Dataset, floor: Version) -> Result<Vec<ListedObject>, StoreError> {
        let mut newest = newest_first(dataset).await?;
        let mut obsolete = newest.split_off(Self::KEPT.min(newest.len()));
        if !floor.is_none() {
            let reads: Vec<_> = newest.iter().map(|object| Self::read(dataset, object.name)).collect();
            for (refusal, object) in try_join_all(reads).await?.into_iter().zip(newest) {
                // A damaged note can quote records too, and nobody can tell its version.
                if refusal.is_none_or(|refusal| refusal.version <= floor) {
                    obsolete.push(object);
                }
            }
        }
        Ok(obsolete)
    }

    /// Erases the reasons of all stored refusals, which can quote a record of the input long after its deletion.
    ///
    /// The notes stay, so that `status` still knows that the newest input was not published.
    pub(crate) async fn erase_reasons(dataset: &Dataset) -> Result<(), StoreError> {
        // The newest comes last, because `serve` reads all notes again when that one changes.
        for object in newest_first(dataset).await?.into_iter().rev() {
            match Self::read(dataset, object.name).await? {
                Some(refusal) if refusal.reasons == [ERASED] => {}
                Some(refusal) => {
                    let erased = Self { reasons: vec![ERASED.to_owned()], ..refusal };
                    dataset.put(&object.name, erased.encode()).await?;
                }
                None => dataset.delete(&object.name).await?,
            }
        }
        Ok(())
    }

    async fn read(dataset: &Dataset, name: ObjectName) -> Result<Option<Self>, StoreError> {
        Ok(dataset.find_unless_too_large(&name, Self::LIMIT).await?.and_then(|bytes| Self::decode(&bytes)))
    }

    /// Stores the refusal. A failure is only logged, because the refusal itself must be reported.
    pub(crate) async fn store(&self, dataset: &Dataset) {
        let environment = dataset.environment();
        let (at_ms, attempt) = (milliseconds(self.at), Attempt(environment.random.next_u64()));
        let name = ObjectName::Refusal { at_ms, attempt };
        tokio::select! {
            biased;
            stored = dataset.put(&name, self.encode()) => if let Err(error) = stored {
                with_version(self.version.0, || {
                    tracing::warn!(%error, "the refusal of version {} could not be stored", self.version);
                });
            },
            () = environment.clock.sleep(PATIENCE) => {
                with_version(self.version.0, || {
                    tracing::warn!("the refusal of version {} could not be stored in {PATIENCE:?}", self.version);
                });
            }
        }
    }

    fn encode(&self) -> Vec<u8> {
        let mut message = Builder::new_default();
        let mut root = message.init_root::<refusal::Builder<'_>>();
        root.set_version(self.version.0);
        root.set_at_ms(milliseconds(self.at));
        root.set_writer(&self.writer);
        root.set_message(&self.message);
        let reasons = self.reasons.iter().take(REASONS).map(|reason| shortened(reason));
        let reasons: Vec<String> = reasons.collect();
        let mut stored = root.init_reasons(reasons.len() as u32);
        for (at, reason) in reasons.iter().enumerate() {
            stored.set(at as u32, reason);
        }
        write_message_to_words(&message)
    }

    /// Decodes a refusal. Returns `None` if `bytes` are not valid.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let message = read_message(bytes, Self::LIMIT as usize).ok()?;
        let root = message.get_root::<refusal::Reader<'_>>().ok()?;
        let text = |text: capnp::Result<capnp::text::Reader<'_>>| Some(text.ok()?.to_str().ok()?.to_owned());
        Some(Self {
            version: Version(root.get_version()),
            at: time_of(root.get_at_ms())?,
            writer: text(root.get_writer())?,
            message: text(root.get_message())?,
            reasons: root.get_reasons().ok()?.iter().take(REASONS).map(text).collect::<Option<_>>()?,
        })
    }
}

/// Methods of [`Refusal`] that only Hollowcast's own crates use.
pub trait RefusalSearch: Sized {
    /// Reads the latest refusal that no version of `tail` has followed.
    async fn after_newest_version(dataset: &Dataset, tail: &LogEntry) -> Result<Option<Self>>;

    /// Tells whether a producer has started since, or a service has accepted its input.
    ///
    /// Corrected input may equal the newest version, so that its run publishes nothing.
    async fn has_later_run(&self, dataset: &Dataset, tail: &LogEntry) -> Result<bool>;
}

impl RefusalSearch for Refusal {
    async fn after_newest_version(dataset: &Dataset, tail: &LogEntry) -> Result<Option<Self>> {
        let refusals = Self::newest(dataset, Self::KEPT).await?;
        Ok(refusals.into_iter().find(|refusal| refusal.version == tail.latest_version().next()))
    }

    async fn has_later_run(&self, dataset: &Dataset, tail: &LogEntry) -> Result<bool> {
        let recent = last_entries(dataset, RECENT_ENTRIES).await?;
        if recent.iter().any(|later| later.kind == EntryKind::Claim && later.at > self.at) {
            return Ok(true);
        }
        let state = SourceState::find(dataset).await?.filter(|state| state.epoch >= tail.epoch);
        Ok(state.is_some_and(|state| state.failure.is_none() && state.since > self.at))
    }
}

fn shortened(reason: &str) -> String {
    match reason.char_indices().nth(REASON_LENGTH) {
        Some((end, _)) => format!("{}…", &reason[..end]),
        None => reason.to_owned(),
    }
}

async fn newest_first(dataset: &Dataset) -> Result<Vec<ListedObject>, StoreError> {
    let mut objects = dataset.list(ObjectKind::Refusals, None).await?;
    objects.sort_unstable_by_key(|object| std::cmp::Reverse(object.name));
    Ok(objects)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use bytes::Bytes;
    use proptest::prelude::*;

    use super::*;
    use crate::store::Store;
    use crate::store::objects::DatasetObjects;

    fn refusal(minute: u64) -> Refusal {
        Refusal {
            version: Version(8),
            at: SystemTime::UNIX_EPOCH + Duration::from_secs(1_767_225_600 + 60 * minute),
            writer: "importer@jobs-2".to_owned(),
            message: "nightly import".to_owned(),
            reasons: vec![format!("minute {minute}")],
        }
    }

    #[tokio::test]
    async fn the_newest_refusals_are_read_and_damaged_ones_left_out() {
        let dataset = Store::memory().dataset("movies").expect("a name");
        assert_eq!(Refusal::newest(&dataset, 9).await.expect("reads"), []);
        for minute in [3, 1, 10, 2] {
            refusal(minute).store(&dataset).await;
        }
        let damaged = ObjectName::Refusal { at_ms: u64::MAX, attempt: Attempt(1) };
        dataset.put(&damaged, Bytes::from_static(b"damaged")).await.expect("puts");
        let newest = Refusal::newest(&dataset, 3).await.expect("reads");
        assert_eq!(newest, [refusal(10), refusal(3)]);
    }

    #[tokio::test]
    async fn an_oversized_refusal_is_left_out() {
        let dataset = Store::memory().dataset("movies").expect("a name");
        refusal(1).store(&dataset).await;
        let name = ObjectName::Refusal { at_ms: u64::MAX, attempt: Attempt(1) };
        dataset.put(&name, Bytes::from(vec![0_u8; Refusal::LIMIT as usize + 1])).await.expect("puts");
        assert_eq!(Refusal::newest(&dataset, 9).await.expect("reads"), [refusal(1)]);
    }

    #[test]
    fn long_and_many_reasons_are_shortened() {
        let long = Refusal {
            reasons: vec!["ä".repeat(2000); 40],
            writer: "w".repeat(4096),
            message: "m".repeat(4096),
            ..refusal(1)
        };
        let bytes = long.encode();
        assert!(bytes.len() as u64 <= Refusal::LIMIT, "{}", bytes.len());
        let stored = Refusal::decode(&bytes).expect("valid");
        assert_eq!(stored.reasons, vec![format!("{}…", "ä".repeat(1024)); 32]);
    }

    proptest! {
        #[test]
        fn damaged_bytes_are_decoded_or_refused(bytes in proptest::collection::vec(any::<u8>(), 0..64), at: usize, by: u8) {
            let _ = Refusal::decode(&bytes);
            let mut damaged = refusal(1).encode();
            let at = at % damaged.len();
            damaged[at] = damaged[at].wrapping_add(by);
            let _ = Refusal::decode(&damaged);
            damaged.truncate(at);
            prop_assert_eq!(Refusal::decode(&damaged), None);
        }
    }
}
