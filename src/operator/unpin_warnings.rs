//! Warns of an unpin that seems to come before the correction of the data.

use super::Operator;
use super::checked_unpin::releases_newest;
use crate::error::Result;
use crate::log::liveness::SourceState;
use crate::log::refusal::RefusalSearch;
use crate::log::{LogEntry, LogSearch, PublishOutcome, Refusal};
use crate::store::Dataset;

/// The most [interventions](LogEntry::interventions) since the newest version that the search for a pin passes.
const INTERVENTIONS: usize = 64;

impl Operator {
    /// Runs after the unpin of `ring`, which neither has to wait for these requests nor fails with them.
    pub(super) async fn warn_unless_corrected(&self, ring: &str, before: &LogEntry, after: &LogEntry) {
        let (dataset, newest) = (self.log.dataset(), after.latest_version());
        match is_last_publication_refused(dataset, after).await {
            Ok(false) => {}
            Ok(true) => (self.warn)(&format!(
                "the last publication was refused or has failed, so version {newest} lacks its changes; \
                 `hollowcast status` tells why"
            )),
            Err(error) => {
                (self.warn)(&format!("cannot tell whether the last publication was refused: {error}"));
            }
        }
        let target = before.target(ring);
        if !target.is_pinned() || before.latest != after.latest || !releases_newest(ring, before, after) {
            return;
        }
        let pinned = target.version();
        match went_back_since_newest(dataset, ring, before).await {
            Ok(false) => {}
            Ok(true) => (self.warn)(&format!(
                "nothing has been published since the pin went back to version {pinned}; if version {newest} is bad, \
                 pin version {pinned} again"
            )),
            Err(error) => {
                (self.warn)(&format!("cannot tell whether version {newest} is older than the pin: {error}"));
            }
        }
    }
}

async fn is_last_publication_refused(dataset: &Dataset, tail: &LogEntry) -> Result<bool> {
    if PublishOutcome::find(dataset, tail).await?.is_some_and(|outcome| outcome.failure.is_some())
        || SourceState::find_failing(dataset, tail.epoch).await?.is_some()
    {
        return Ok(true);
    }
    match Refusal::after_newest_version(dataset, tail).await? {
        Some(refusal) => Ok(!refusal.has_later_run(dataset, tail).await?),
        None => Ok(false),
    }
}

/// Tells whether the pin of `ring` was set, or moved further back, after the newest version of `tail` was published.
async fn went_back_since_newest(dataset: &Dataset, ring: &str, tail: &LogEntry) -> Result<bool> {
    let mut search = LogSearch::new(dataset, tail);
    let mut entry = search.tail();
    for _ in 0..INTERVENTIONS {
        let is_unchanged =
            |other: &LogEntry| other.interventions() == entry.interventions() && other.latest == tail.latest;
        let earlier = search.last_before(entry.sequence, is_unchanged).await?;
        let Some(earlier) = earlier.filter(|earlier| earlier.latest == tail.latest) else { break };
        let target = earlier.target(ring);
        let was_moving = target.hold.as_ref().is_none_or(|hold| hold.reason.is_of_rollout());
        if was_moving || target.version() > entry.target(ring).version() {
            return Ok(true);
        }
        entry = earlier;
    }
    Ok(false)
}
