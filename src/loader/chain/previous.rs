//! Finds the version that everyone had before the latest release (keeps semantics 21).
//!
//! A version is *released* when its rollout begins, when everyone first follows it without a hold, or when a rollback
//! moves them to it. A pin, a take-back and a version that waits release nothing.

use std::sync::Arc;

use super::Chain;
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::log::entry::rollout::EntryHolds;
use crate::log::{LogEntry, LogSearch, Rollout, RolloutState, Target};

/// The most [interventions](LogEntry::interventions) during one hold that a search passes.
pub(super) const INTERVENTIONS: usize = 256;

/// A version that was released, and the one that everyone had until then.
struct Release {
    version: Version,
    /// `None` while a rollback holds everyone at the version.
    before: Option<Version>,
}

impl Chain {
    /// Returns the version that [`VersionName::Previous`](crate::loader::VersionName::Previous) stands for.
    pub(super) async fn previous(&self) -> Result<Version> {
        self.find(None).await?; // Fails without a version.
        // The entries choose a version for consumers, so a forged one must not count.
        let mut search = LogSearch::new(&self.dataset, &self.entry).checking_signatures();
        let release = match latest_release(&mut search).await {
            Ok(Some(release)) => release,
            Ok(None) => {
                return Err(self.no_previous(
                    "the log does not show the latest release, which retention may have deleted",
                ));
            }
            Err(error) if error.kind() == ErrorKind::Untrusted => {
                return Err(
                    self.no_previous("the log entries of the latest release have no trusted signature")
                );
            }
            Err(error) => return Err(error),
        };
        let (released, restored) = (release.version, self.restored_by(release.version).await?);
        let (Some(mut previous), None) = (release.before, restored) else {
            let to = restored.map_or_default(|restored| format!(" to version {restored}"));
            let problem = format!(
                "the latest release, version {released}, is itself a rollback{to}, so `previous` could bring back what it has undone; name a version by its number: {}",
                self.kept_versions()
            );
            return Err(Error::new(ErrorKind::Conflict, problem));
        };
        if previous.is_none() {
            return Err(self.no_previous(&format!("version {released} is the first that was released")));
        }
        while let Some(found) = self.taken_back(previous).await?
            && found.original == previous
            && found.instead < previous
        {
            previous = found.instead;
        }
        if previous < self.entry.oldest_version() {
            return Err(self.no_previous(&format!("retention has deleted version {previous}")));
        }
        Ok(previous)
    }

    /// Fails if everyone is pinned below `previous`. Whoever went further back has found that version bad too.
    pub(super) fn refuse_previous_above_pin(&self, previous: Version) -> Result<()> {
        let Some(pinned) = self.entry.pinned_version().filter(|pinned| *pinned < previous) else {
            return Ok(());
        };
        let problem = format!(
            "`previous` is version {previous}, but consumers are pinned at version {pinned}, so it could bring back \
             what the pin has undone; name version {pinned}, or another one by its number: {}",
            self.kept_versions()
        );
        Err(Error::new(ErrorKind::Conflict, problem))
    }

    /// Returns the version that `version` restores, if it is a rollback. A damaged version must not block the way
    /// back from it.
    async fn restored_by(&self, version: Version) -> Result<Option<Version>> {
        match async { self.manifest(&self.find(Some(version)).await?).await }.await {
            Err(error) if error.is_loss() => Ok(None),
            manifest => Ok(manifest?.restores),
        }
    }

    fn no_previous(&self, reason: &str) -> Error {
        let kept = self.kept_versions();
        Error::new(ErrorKind::NotFound, format!("there is no previous version: {reason}; {kept}"))
    }

    pub(super) fn kept_versions(&self) -> String {
        let (oldest, latest) = (self.entry.oldest_version(), self.entry.latest_version());
        format!("those from {oldest} to {latest} are kept, and `hollowcast versions` describes them")
    }
}

pub(super) fn everyone(entry: &LogEntry) -> &Target {
    entry.target("")
}

/// Tells whether no intervention lies between two entries, and everyone has the same target in both.
pub(super) fn is_unchanged(one: &LogEntry, other: &LogEntry) -> bool {
    one.interventions() == other.interventions() && everyone(one) == everyone(other)
}

async fn latest_release(search: &mut LogSearch) -> Result<Option<Release>> {
    let Some(entry) = last_without_pin(search).await? else { return Ok(None) };
    if entry.is_held_by_rollback() {
        return Ok(Some(Release { version: everyone(&entry).version(), before: None }));
    }
    let is_held = everyone(&entry).hold.is_some();
    let is_latest = |rollout: &&Rollout| {
        is_held || (rollout.state == RolloutState::Done && Some(rollout.version) == entry.latest)
    };
    if let Some(rollout) = entry.rollout.as_ref().filter(is_latest) {
        return Ok(Some(Release { version: rollout.version.version, before: Some(rollout.before.version) }));
    }
    let version = entry.latest_version();
    Ok(served_before(search, &entry).await?.map(|before| Release { version, before: Some(before) }))
}

/// Finds the last entry in which everyone follows the newest version, a rollout or a rollback.
async fn last_without_pin(search: &mut LogSearch) -> Result<Option<Arc<LogEntry>>> {
    let mut entry = search.tail();
    for _ in 0..INTERVENTIONS {
        if everyone(&entry).hold.as_ref().is_none_or(|hold| !hold.is_chosen()) {
            return Ok(Some(entry));
        }
        let earlier = search.last_before(entry.sequence, |other| is_unchanged(other, &entry)).await?;
        let Some(earlier) = earlier else { break };
        entry = earlier;
    }
    Ok(None)
}

/// Returns the version that everyone had until they first got the newest version of `end`.
async fn served_before(search: &mut LogSearch, end: &LogEntry) -> Result<Option<Version>> {
    let version = end.latest_version();
    let before_commit = search.last_before(end.sequence, |entry| entry.latest_version() >= version).await?;
    let Some(mut entry) = before_commit else { return Ok(None) };
    for _ in 0..INTERVENTIONS {
        let next = search.first_from(entry.sequence.0 + 1).await?;
        if everyone(&next).version() == version {
            return Ok(Some(everyone(&entry).version()));
        }
        let is_late = |other: &LogEntry| !is_unchanged(other, &next);
        entry = search.last_between(Arc::clone(&next), end.sequence, is_late).await?;
    }
    Ok(None)
}
