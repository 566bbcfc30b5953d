//! Removes the files of deleted versions from a state directory (keeps semantics 14).
//!
//! A section tells neither its dataset nor its version. So all sections that exist when the floor rises become candidates, and each is evicted as soon
//! as no process maps it and no recorded state names it. That covers indexes, packed rows, refused versions and the files of other releases.
//!
//! A process that runs for long purges at intervals. A short job would end before that, so each start purges too, unless the state
//! directory has the note of a complete purge for the present floor.

use std::sync::Arc;
use std::time::Duration;

use super::recorded::LOADED;
use super::{DueTables, VersionLoader};
use crate::cache::{CacheError, Records, SectionName, ServedState};
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::{DatasetId, Version};
use crate::identity::variable;
use crate::log::LogEntry;
use crate::state::State;
use crate::state::internals::StateInternals;
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;
use crate::workers;

/// The time between two purges. A fleet spreads its compactions over it.
const PURGE_INTERVAL: Duration = Duration::from_secs(300);

/// Decides which unused states a purge drops.
#[derive(Clone, Copy)]
pub(crate) struct Cutoff {
    dataset: DatasetId,
    pub(crate) floor: Version,
    /// The version of the process that purges.
    current: Version,
    /// Whether that version has dead rows of deleted versions.
    pub(crate) needs_compaction: bool,
    /// The version to which an active rollout can go back (keeps semantics 31).
    way_back: Option<Version>,
}

impl Cutoff {
    /// Returns `None` if no version was deleted.
    pub(crate) fn new(entry: &LogEntry, current: Option<&State>) -> Option<Self> {
        let LogEntry { dataset, floor, .. } = *entry;
        (!floor.is_none() && current.is_none_or(|state| state.dataset() == dataset)).then(|| Self {
            dataset,
            floor,
            current: current.map_or(floor, State::version),
            // The next version replaces a damaged state.
            needs_compaction: current.is_some_and(|state| state.is_purge_due(floor) && state.is_intact()),
            way_back: entry.active_rollout().map(|rollout| rollout.before.version),
        })
    }

    pub(crate) fn drops(&self, state: &State) -> bool {
        self.drops_version(state.version(), state.is_purge_due(self.floor))
    }

    /// Copies of a dataset have floors of their own, but the state of a tool is only a shortcut.
    fn drops_record(&self, record: &ServedState, is_own: bool) -> bool {
        (is_own || record.ring == LOADED)
            && self.drops_version(record.manifest.version, record.oldest_version() < self.floor)
    }

    /// Kept versions on the old base stay until the purge after the compaction, because the current one may be on probation (keeps semantics 33).
    fn drops_version(&self, version: Version, has_old_rows: bool) -> bool {
        version < self.floor || has_old_rows && !self.needs_compaction && self.way_back != Some(version)
    }
}

/// Purges the state directory for one consumer or producer.
pub(crate) struct Purger {
    pub(crate) interval: Duration,
    /// When a producer purges next, on the monotonic clock.
    due_at: Duration,
    /// The floor at the last listing, and the current version if that was below it.
    listed_at: Option<(DatasetId, Version, Version)>,
    /// The sections of that listing that are left, in the directory and in its twin for processes with or without keys.
    candidates: [Vec<SectionName>; 2],
}

impl Purger {
    /// Fails if the environment has an invalid interval.
    pub(crate) fn new(loader: &VersionLoader) -> Result<Self> {
        Self::with_variables(&loader.dataset, variable)
    }

    /// Like [`Purger::new`], with the environment variables that `variable` returns.
    pub(crate) fn with_variables(
        dataset: &Dataset,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self> {
        let interval = variable("HOLLOWCAST_PURGE_INTERVAL").map_or(Ok(PURGE_INTERVAL), |text| {
            let is_valid = |time: &Duration| (1..=7 * 24 * 3600).contains(&time.as_secs());
            humantime::parse_duration(&text).ok().filter(is_valid).ok_or_else(|| {
                let problem = format!("HOLLOWCAST_PURGE_INTERVAL = {text:?}: expected a time from 1s to 7d");
                Error::new(ErrorKind::Invalid, problem)
            })
        })?;
        let due_at = dataset.environment().clock.monotonic() + interval;
        Ok(Self { interval, due_at, listed_at: None, candidates: Default::default() })
    }

    /// Deletes the recorded states that `cutoff` drops, and evicts the unused candidates. Returns whether it deleted a record.
    pub(crate) async fn sweep(&mut self, loader: &VersionLoader, cutoff: Cutoff) -> Result<bool> {
        let Some(own) = loader.segments.state_directory().cloned() else { return Ok(false) };
        let Cutoff { dataset, floor, current, .. } = cutoff;
        let position = Some((dataset, floor, current.min(floor)));
        let lists = cutoff.needs_compaction || self.listed_at != position;
        let (url, mut candidates) = (loader.dataset.identity(), self.candidates.clone());
        let swept = workers::run_blocking(move || {
            let (twin, mut has_deleted) = (own.twin(), false);
            for (directory, candidates) in [own, twin].iter().zip(&mut candidates) {
                if lists {
                    *candidates = directory.section_names()?;
                }
                let records = Records { directory, url: &url, dataset };
                has_deleted |= records.forget_unused(|record, is_own| cutoff.drops_record(record, is_own))?;
                directory.evict_among(candidates);
            }
            Ok::<_, CacheError>((candidates, has_deleted))
        });
        let (candidates, has_deleted) = swept.await?;
        (self.candidates, self.listed_at) = (candidates, position);
        Ok(has_deleted)
    }

    /// Tells whether it is time for [`Purger::purge`].
    pub(crate) fn is_due(&self, loader: &VersionLoader, entry: &LogEntry) -> bool {
        !entry.floor.is_none()
            && loader.segments.state_directory().is_some()
            && loader.dataset.environment().clock.monotonic() >= self.due_at
    }

    /// Compacts the `state` of a producer if it has rows of deleted versions, and sweeps. The next purge repeats what fails.
    pub(crate) async fn purge(&mut self, loader: &VersionLoader, entry: &LogEntry, state: &mut Arc<State>) {
        let Some(cutoff) = Cutoff::new(entry, Some(state)) else { return };
        let compacted = match cutoff.needs_compaction {
            true => loader.compact_in_place(state, DueTables::WithRowsBelow(cutoff.floor)).await,
            false => Ok(()),
        };
        match compacted.and(self.sweep(loader, cutoff).await) {
            Ok(_) => loader.note_purge(cutoff).await,
            Err(error) => Self::warn(&error),
        }
        self.due_at = loader.dataset.environment().clock.monotonic() + self.interval;
    }

    pub(crate) fn warn(error: &Error) {
        tracing::warn!(%error, "the purge failed; rows of deleted versions stay in the state directory until the next one");
    }
}

impl VersionLoader {
    /// Removes the files of the versions below the floor of `entry` from the state directory, unless they are in use.
    pub async fn purge(&self, entry: &LogEntry) -> Result<()> {
        let Some(cutoff) = Cutoff::new(entry, None) else { return Ok(()) };
        Purger::new(self)?.sweep(self, cutoff).await?;
        self.note_purge(cutoff).await;
        Ok(())
    }

    /// Runs [`VersionLoader::purge`] for a process that has no state yet, unless that was done for this floor.
    pub(super) async fn purge_at_start(&self, entry: &LogEntry) {
        if self.is_purge_pending(entry)
            && let Err(error) = self.purge(entry).await
        {
            Purger::warn(&error);
        }
    }

    /// Tells whether the floor has changed since the last complete purge of the state directory.
    pub(crate) fn is_purge_pending(&self, entry: &LogEntry) -> bool {
        let directory = self.segments.state_directory().filter(|_| !entry.floor.is_none());
        directory.is_some_and(|own| !own.is_purged(&self.dataset.identity(), entry.dataset, entry.floor))
    }

    /// Notes that the purge for `cutoff` is complete, unless a state in use still has rows of deleted versions.
    pub(crate) async fn note_purge(&self, cutoff: Cutoff) {
        let Cutoff { dataset, floor, current, needs_compaction, .. } = cutoff;
        let directory = self.segments.state_directory().filter(|_| !needs_compaction && current >= floor);
        let (Some(own), url) = (directory.cloned(), self.dataset.identity()) else { return };
        let noted = workers::run_blocking(move || {
            let has_old_rows = |record: &ServedState, is_own: bool| {
                (is_own || record.ring == LOADED) && record.oldest_version() < floor
            };
            for directory in [&own, &own.twin()] {
                if (Records { directory, url: &url, dataset }).any(has_old_rows)? {
                    return Ok(());
                }
            }
            if own.is_purged(&url, dataset, floor) { Ok(()) } else { own.note_purged(&url, dataset, floor) }
        });
        if let Err(error) = noted.await {
            tracing::debug!(%error, "the next start repeats the purge");
        }
    }
}
