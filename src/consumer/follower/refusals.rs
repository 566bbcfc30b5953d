//! The versions that the program has refused, so that they are not loaded again and again (keeps semantics 32).
//!
//! The verdict of a test is final. A function of `derive` can also fail for a passing reason, such as a timeout, so its
//! version is tried again: after a pause that doubles, when the program asks, and when an operator steps in.

use std::time::Duration;

use super::super::error::ConsumerError;
use crate::format::ManifestReference;

/// The number of refused versions that are remembered.
const REMEMBERED: usize = 16;
/// The pause after the first failure of `derive`. It is short, because a pin may be waiting.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// Keeps a function that always fails from loading its version at every poll.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// The time on the monotonic clock, and the number of interventions in the newest log entry that was read.
#[derive(Clone, Copy)]
pub(super) struct Moment {
    pub(super) at: Duration,
    pub(super) interventions: Option<u64>,
}

struct Refusal {
    version: ManifestReference,
    error: ConsumerError,
    /// When `derive` has failed, and the pause after that. `None` for a verdict.
    retry: Option<(Moment, Duration)>,
}

/// The refusals, the latest first.
#[derive(Default)]
pub(super) struct Refusals(Vec<Refusal>);

impl Refusals {
    /// Remembers a verdict, or the failure of `derive` at `failed_at`.
    pub(super) fn remember(
        &mut self,
        version: ManifestReference,
        error: ConsumerError,
        failed_at: Option<Moment>,
    ) {
        let earlier =
            self.0.extract_if(.., |refusal| refusal.version == version).next().and_then(|it| it.retry);
        let pause = earlier.map_or(FIRST_PAUSE, |(_, pause)| (2 * pause).min(LONGEST_PAUSE));
        self.0.insert(0, Refusal { version, error, retry: failed_at.map(|moment| (moment, pause)) });
        self.0.truncate(REMEMBERED);
    }

    /// Returns the reason why `version` is not tried `now`.
    pub(super) fn find(&self, version: &ManifestReference, now: Moment) -> Option<&ConsumerError> {
        let refusal = self.0.iter().find(|refusal| refusal.version == *version)?;
        let waits = |(then, pause): (Moment, Duration)| {
            now.at < then.at + pause && now.interventions == then.interventions
        };
        refusal.retry.is_none_or(waits).then_some(&refusal.error)
    }

    /// Ends the pauses of all versions for which `derive` has failed.
    pub(super) fn forget_failures(&mut self) {
        self.0.retain(|refusal| refusal.retry.is_none());
    }
}
