//! Notices a dataset for which nobody runs retention, with a few small requests.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::RetentionPolicy;
use super::choice::RetentionChoice;
use super::stored::StoredPolicy;
use crate::error::Result;
use crate::identifiers::{Sequence, Version};
use crate::log::{LogEntry, RaiseFloor};
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, ObjectName};

/// Fewer versions than this are not worth a note.
const FEWEST_VERSIONS: u64 = 32;
/// The most entries that are read to find one of a given version.
const GUESSES: usize = 3;

/// What retention with the stored policy or the default would delete, at least.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backlog {
    /// The number of versions that it would delete.
    pub deletable: u64,
    /// The number of stored versions.
    pub stored: u64,
}

impl Backlog {
    /// Returns the backlog if it is a quarter of the stored versions or more, and retention does not seem to run.
    ///
    /// Costs no request for a short history, and mostly one to three for a long one. Signatures are not checked.
    ///
    /// # Errors
    /// Any error of the store.
    pub fn find<'a>(dataset: &'a Dataset, tail: &'a LogEntry) -> BoxFuture<'a, Result<Option<Self>>> {
        async move {
            let default = RetentionPolicy::default();
            let Some(backlog) = Self::by_age(dataset, tail, &default).await? else { return Ok(None) };
            if has_raised_floor_lately(dataset, tail).await? {
                return Ok(None);
            }
            let policy = RetentionChoice::default().policy(StoredPolicy::read(dataset, tail.dataset).await?);
            if policy == default { Ok(Some(backlog)) } else { Self::by_age(dataset, tail, &policy).await }
        }
        .boxed()
    }

    /// Tells from one entry whether the oldest quarter of the versions has expired.
    async fn by_age(dataset: &Dataset, tail: &LogEntry, policy: &RetentionPolicy) -> Result<Option<Self>> {
        let (oldest, stored) = (tail.oldest_version(), kept_versions(tail));
        let much = (stored / 4).max(FEWEST_VERSIONS);
        let mut snapshots = tail.snapshots.iter().map(|snapshot| snapshot.version);
        let floor = snapshots.find(|version| version.0.saturating_sub(oldest.0) >= much);
        let Some(floor) = floor.filter(|floor| *floor <= policy.by_number(tail)) else { return Ok(None) };
        let Some(entry) = entry_after(dataset, tail, floor).await? else { return Ok(None) };
        let age = dataset.environment().clock.now().duration_since(entry.at).unwrap_or_default();
        let keep_from = entry.latest_version().min(policy.by_number(tail));
        let deletable =
            RaiseFloor { dataset: tail.dataset, keep_from }.allowed(tail).0.saturating_sub(oldest.0);
        Ok((age > policy.max_age).then_some(Self { deletable, stored }))
    }
}

fn kept_versions(tail: &LogEntry) -> u64 {
    tail.latest_version().next().0.saturating_sub(tail.oldest_version().0)
}

/// Tells whether the floor has risen during the newer half of the history. Retention then runs.
async fn has_raised_floor_lately(dataset: &Dataset, tail: &LogEntry) -> Result<bool> {
    if tail.floor.is_none() {
        return Ok(false);
    }
    let middle = Version(tail.latest_version().0 - kept_versions(tail) / 2);
    Ok(entry_after(dataset, tail, middle).await?.is_none_or(|entry| entry.floor < tail.floor))
}

/// Reads an entry from soon after the commit of `version`, by assuming that all versions take equally many entries.
///
/// Returns `None` if it misses, or meets an entry that is damaged or deleted.
async fn entry_after(dataset: &Dataset, tail: &LogEntry, version: Version) -> Result<Option<LogEntry>> {
    let (mut number, mut latest) = (0, 0);
    for _ in 0..GUESSES {
        let entries = u128::from(tail.sequence.0.saturating_sub(number));
        let versions = u128::from(tail.latest_version().0.saturating_sub(latest).max(1));
        let ahead = (entries * u128::from(version.next().0 - latest)).div_ceil(versions).min(entries);
        number += u64::try_from(ahead).unwrap_or_default();
        let name = ObjectName::LogEntry(Sequence(number));
        let bytes = dataset.find_unless_too_large(&name, LogEntry::LIMIT).await?;
        let Some(stored) = bytes.and_then(|bytes| LogEntry::decode(bytes, Sequence(number)).ok()) else {
            break;
        };
        latest = stored.entry.latest_version().0;
        if latest >= version.0 {
            return Ok(Some(stored.entry));
        }
    }
    Ok(None)
}
