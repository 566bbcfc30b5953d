//! Combines what a caller states about retention with what the dataset remembers (keeps semantics 14).
//!
//! What is stated counts, and is stored. For the rest, retention keeps whatever the stored policy or the default keeps.

use std::time::Duration;

use super::RetentionPolicy;
use super::stored::StoredPolicy;
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::LogEntry;
use crate::store::Dataset;

/// The most versions that the default period of commands and services keeps, so that it does not fill the store of a stream.
const DEFAULT_VERSIONS_LIMIT: u64 = 16_384;
/// A service that knows no policy deletes at most one of so many versions in its first run.
const FIRST_RUN_SHARE: u64 = 10;

/// What the caller of retention has stated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RetentionChoice {
    /// See [`RetentionPolicy::versions`].
    pub versions: Option<u64>,
    /// See [`RetentionPolicy::max_age`].
    pub max_age: Option<Duration>,
    /// The period if none is stated.
    pub default_age: Duration,
    /// The most versions that the default period keeps.
    pub default_limit: u64,
    /// Whether nobody has asked for this run, as in a service.
    pub is_unattended: bool,
}

impl Default for RetentionChoice {
    fn default() -> Self {
        Self {
            versions: None,
            max_age: None,
            default_age: RetentionPolicy::default().max_age,
            default_limit: DEFAULT_VERSIONS_LIMIT,
            is_unattended: false,
        }
    }
}

impl From<RetentionPolicy> for RetentionChoice {
    /// A field that has its default may have been chosen or not. So it replaces nothing, and is kept in full.
    fn from(policy: RetentionPolicy) -> Self {
        let default = RetentionPolicy::default();
        Self {
            versions: Some(policy.versions).filter(|versions| *versions != default.versions),
            max_age: Some(policy.max_age).filter(|max_age| *max_age != default.max_age),
            default_limit: u64::MAX,
            ..Self::default()
        }
    }
}

impl RetentionChoice {
    /// Tells whether only the current version is wanted, as for the erasure of a person.
    #[must_use]
    pub fn is_erasure(&self) -> bool {
        self.versions.is_some_and(|versions| versions <= 1) && self.max_age.is_some_and(|age| age.is_zero())
    }

    /// Reads the stored policy. A stated period replaces a damaged one.
    pub(super) async fn read_stored(
        &self,
        dataset: &Dataset,
        tail: &LogEntry,
    ) -> Result<Option<StoredPolicy>> {
        if self.is_erasure() {
            return Ok(None);
        }
        match StoredPolicy::read(dataset, tail.dataset).await {
            Err(error) if error.is_loss() && self.max_age.is_some() => Ok(None),
            stored => stored,
        }
    }

    /// Returns the policy that applies, apart from the limit of the default period.
    pub(super) fn policy(&self, stored: Option<StoredPolicy>) -> RetentionPolicy {
        let StoredPolicy { versions, max_age, .. } = stored.unwrap_or_default();
        RetentionPolicy {
            versions: self.versions.unwrap_or(RetentionPolicy::default().versions.max(versions.unwrap_or(0))),
            max_age: self.max_age.unwrap_or(self.default_age.max(max_age.unwrap_or_default())),
        }
    }

    /// Returns the oldest version of `chain` to keep.
    pub(super) async fn keep_from(
        &self,
        dataset: &Dataset,
        chain: &Chain,
        stored: Option<StoredPolicy>,
    ) -> Result<Version> {
        let (policy, tail) = (self.policy(stored), chain.entry());
        let wanted = policy.keep_from(dataset, chain).await?;
        let limit = Version(tail.latest_version().next().0.saturating_sub(self.default_limit));
        if self.max_age.is_some() || wanted >= limit {
            return Ok(wanted);
        }
        let in_full = match stored.and_then(|stored| stored.max_age) {
            Some(max_age) if max_age == policy.max_age => wanted,
            Some(max_age) => RetentionPolicy { max_age, ..policy }.keep_from(dataset, chain).await?,
            None => policy.by_number(tail),
        };
        Ok(in_full.min(limit))
    }

    /// Returns what the dataset is to remember after a run that would raise the floor of `tail` to `floor`.
    pub(super) fn to_store(
        self,
        stored: Option<StoredPolicy>,
        tail: &LogEntry,
        floor: Version,
    ) -> Option<StoredPolicy> {
        if self.is_erasure() || (self.versions.is_none() && self.max_age.is_none() && !self.is_unattended) {
            return stored;
        }
        let oldest = tail.oldest_version().0;
        let deletes_much =
            floor.0.saturating_sub(oldest) > (tail.latest_version().next().0 - oldest) / FIRST_RUN_SHARE;
        let before = stored.unwrap_or(StoredPolicy {
            awaits_period: self.is_unattended && deletes_much,
            ..StoredPolicy::default()
        });
        Some(StoredPolicy {
            versions: self.versions.or(before.versions),
            max_age: self.max_age.or(before.max_age),
            awaits_period: before.awaits_period && self.max_age.is_none(),
        })
    }
}

/// The error of a service that waits for a period.
pub(super) fn no_period() -> Error {
    let problem = "no retention period is stated, and the default would delete over a tenth of the versions, so none is \
                   deleted; set retention.max_age, or run `hollowcast retain URL --max-age TIME` once";
    Error::new(ErrorKind::Invalid, problem)
}
