//! Finds the versions of a page that were taken back, however old their rollouts are.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hollowcast::Version;
use hollowcast::identifiers::Nonce;
use hollowcast::internal::loader::Chain;

use super::Followed;

/// How long a page waits for the log.
const PATIENCE: Duration = Duration::from_secs(2);

/// The last result, with the log entry and the versions that it is for.
pub(super) type LastSearch = Mutex<Option<((Nonce, RangeInclusive<Version>), BTreeSet<Version>)>>;

impl Followed {
    /// Searches the `limit` versions that are older than `before`. Returns `None` if the store does not answer soon.
    pub(crate) async fn taken_back(&self, before: Option<u64>, limit: usize) -> Option<BTreeSet<Version>> {
        let entry = self.past.entry()?;
        let newest = entry.latest_version().0.min(before.map_or(u64::MAX, |before| before.saturating_sub(1)));
        let oldest = Version((newest + 1).saturating_sub(limit as u64)).max(entry.oldest_version());
        let key = (entry.nonce, oldest..=Version(newest));
        let last = || self.taken_back.lock().unwrap_or_else(PoisonError::into_inner);
        let known = last().clone().filter(|(known, _)| *known == key);
        if let Some((_, versions)) = known {
            return Some(versions);
        }
        let chain = Chain::at(self.dataset(), (*entry).clone());
        let found = tokio::time::timeout(PATIENCE, chain.taken_back_among(key.1.clone())).await.ok()?.ok()?;
        *last() = Some((key, found.clone()));
        Some(found)
    }
}
