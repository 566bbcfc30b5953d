//! The choice of versions to keep.

use std::time::Duration;

use super::age::oldest_within;
use crate::error::Result;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::LogEntry;
use crate::store::Dataset;

/// The versions that [`Retention`](super::Retention) keeps.
///
/// A version is kept if its number or its age requires that, if it is the target of a ring, or if such a version is reached through it.
///
/// The dataset remembers each field that differs from its default, unless the policy keeps one version and no age. For a field that has its default,
/// retention also keeps what the dataset remembers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetentionPolicy {
    /// The number of versions to keep, counted back from the lowest target and including it; at least 1. Default: 64.
    pub versions: u64,
    /// Versions that were the newest, or the target of a ring, within this time are kept. Default: 7 days. That is longer than a weekend.
    pub max_age: Duration,
}

impl Default for RetentionPolicy {
    fn default() -> Self {
        Self { versions: 64, max_age: Duration::from_hours(7 * 24) }
    }
}

impl RetentionPolicy {
    /// Returns the oldest version of `chain` to keep.
    pub(super) async fn keep_from(&self, dataset: &Dataset, chain: &Chain) -> Result<Version> {
        let by_number = self.by_number(chain.entry());
        // If the number keeps all versions, their ages need not be fetched.
        if by_number <= chain.entry().floor.max(Version(1)) {
            return Ok(by_number);
        }
        oldest_within(dataset, chain, self.max_age, by_number).await
    }

    /// Returns the oldest version that the number of versions requires.
    pub(super) fn by_number(&self, tail: &LogEntry) -> Version {
        Version((tail.oldest_needed().0 + 1).saturating_sub(self.versions.max(1)))
    }
}
