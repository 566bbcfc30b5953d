//! Tells from the log since when everyone is held, and what they had at a time (keeps semantics 21).

use super::Chain;
use super::previous::{INTERVENTIONS, everyone, is_unchanged};
use super::taken_back::RolloutHistory;
use crate::environment::milliseconds;
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::loader::VersionName;
use crate::log::{EntryKind, HoldHistory, LogEntry, LogSearch};

impl Chain {
    /// Finds what decides on an unpin of `ring`, which declares the version `good` to be good.
    pub(crate) async fn hold_history(&self, ring: &str, good: Option<Version>) -> Result<HoldHistory> {
        let tail = self.entry.clone();
        let has_same_records = match (good, tail.target(ring).manifest, tail.latest) {
            (None, Some(served), Some(newest)) => {
                RolloutHistory::new(self).have_equal_records(served, newest).await?
            }
            _ => false,
        };
        let mut began_by = tail.latest_version();
        if !has_same_records {
            match self.trace_hold(&mut began_by, good.unwrap_or(everyone(&tail).version())).await {
                // The entries up to the untrusted one still count.
                Err(error) if error.kind() == ErrorKind::Untrusted => {}
                traced => traced?,
            }
        }
        Ok(HoldHistory { tail, began_by, has_same_records })
    }

    /// Lowers `began_by` to the newest version of ever earlier entries with the present hold, until it reaches `goal`.
    async fn trace_hold(&self, began_by: &mut Version, goal: Version) -> Result<()> {
        // The entries decide what consumers get, so a forged one must not count.
        let mut search = LogSearch::new(&self.dataset, &self.entry).checking_signatures();
        let mut entry = search.tail();
        for _ in 0..INTERVENTIONS {
            let earlier = search.last_before(entry.sequence, |other| is_unchanged(other, &entry)).await?;
            let Some(earlier) = earlier else { break };
            *began_by = search.first_from(earlier.sequence.0 + 1).await?.latest_version();
            if *began_by <= goal || everyone(&earlier) != everyone(&entry) {
                break;
            }
            entry = earlier;
        }
        Ok(())
    }

    /// Returns the version that everyone had at `time`, when `newest` was the newest one.
    ///
    /// A web server has only the tail. Before that, it is assumed that they had the newest version.
    pub(super) async fn served_at(&self, time: i64, newest: Version) -> Result<Version> {
        // The date of a version is a little earlier than that of its commit.
        let is_late = |entry: &LogEntry| {
            let is_later =
                i128::from(milliseconds(entry.at)) > i128::from(time) && entry.kind != EntryKind::Commit;
            entry.latest_version() > newest || (entry.latest_version() == newest && is_later)
        };
        let mut search = LogSearch::new(&self.dataset, &self.entry);
        let found = match is_late(&self.entry) {
            true => search.last_before(self.entry.sequence, is_late).await?,
            false => Some(search.tail()),
        };
        let Some(found) = found.filter(|entry| entry.latest_version() == newest) else { return Ok(newest) };
        // The search may pass entries from before an adoption, so only its result needs a signature.
        let mut trusted = LogSearch::new(&self.dataset, &self.entry).checking_signatures();
        let reason = match trusted.first_from(found.sequence.0).await {
            Ok(entry) if entry != found => "the log has changed meanwhile",
            Ok(entry) if everyone(&entry).version().is_none() => "they had none yet",
            Ok(entry) => return Ok(everyone(&entry).version()),
            Err(error) if error.kind() == ErrorKind::Untrusted => "its log entry has no trusted signature",
            Err(error) => return Err(error),
        };
        let (time, kept) = (VersionName::At(time), self.kept_versions());
        let problem = format!(
            "cannot tell the version of consumers at {time}: {reason}; name one by its number: {kept}"
        );
        Err(Error::new(ErrorKind::NotFound, problem))
    }
}
