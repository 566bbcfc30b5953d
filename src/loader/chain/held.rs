//! Tells from the log since when everyone is held, and what they had at a time (keeps semantics 21).

use futures::{StreamExt, TryStreamExt};

use super::Chain;
use super::previous::{INTERVENTIONS, everyone, is_unchanged};
use super::taken_back::{RolloutHistory, content_of, unless_lost};
use crate::environment::milliseconds;
use crate::error::{Error, ErrorKind, Result};
use crate::format::Manifest;
use crate::identifiers::Version;
use crate::loader::VersionName;
use crate::log::{EntryKind, HoldHistory, LogEntry, LogSearch, Suspect};

impl Chain {
    /// Finds what decides on an unpin of `ring`, which declares the version `good` to be good.
    pub(crate) async fn hold_history(&self, ring: &str, good: Option<Version>) -> Result<HoldHistory> {
        let (tail, served) = (self.entry.clone(), self.entry.target(ring));
        let has_same_records = match (good, served.manifest, tail.latest) {
            (None, Some(served), Some(newest)) => {
                RolloutHistory::new(self).have_equal_records(served, newest).await?
            }
            _ => false,
        };
        let (mut began_by, mut suspect) = (tail.latest_version(), None);
        if !has_same_records {
            let is_first_hold = match self.trace_hold(&mut began_by, good).await {
                // The entries up to the untrusted one still count.
                Err(error) if error.kind() == ErrorKind::Untrusted => false,
                traced => traced?,
            };
            let served = served.version();
            if good.is_none() && !is_first_hold {
                suspect = Some(Suspect { version: served.next(), reason: "it continues a hold".to_owned() });
            } else if let Some(good) = good.filter(|good| *good >= began_by) {
                suspect = self.repetition(served, good).await?;
            }
        }
        Ok(HoldHistory { tail, began_by, has_same_records, suspect })
    }

    /// Lowers `began_by` to the newest version of ever earlier entries with the present hold, until it reaches `goal`.
    ///
    /// Returns whether it has seen that everyone had no hold before.
    async fn trace_hold(&self, began_by: &mut Version, goal: Option<Version>) -> Result<bool> {
        // The entries decide what consumers get, so a forged one must not count.
        let mut search = LogSearch::new(&self.dataset, &self.entry).checking_signatures();
        let mut entry = search.tail();
        for _ in 0..INTERVENTIONS {
            let earlier = search.last_before(entry.sequence, |other| is_unchanged(other, &entry)).await?;
            let Some(earlier) = earlier else { break };
            *began_by = search.first_from(earlier.sequence.0 + 1).await?.latest_version();
            if Some(*began_by) <= goal || everyone(&earlier) != everyone(&entry) {
                return Ok(everyone(&earlier).hold.is_none());
            }
            entry = earlier;
        }
        Ok(false)
    }

    /// Returns the newest version if it has the records of one before `good` again, so that a person must see it.
    async fn repetition(&self, served: Version, good: Version) -> Result<Option<Suspect>> {
        let (newest, mut manifests) = (self.entry.latest_version(), self.recent_manifests().await?);
        if manifests.iter().all(|manifest| manifest.version != good) {
            manifests
                .extend(unless_lost(async { self.manifest(&self.find(Some(good)).await?).await }.await)?);
        }
        let Some(last) = manifests.first().filter(|last| last.version == newest) else { return Ok(None) };
        let equal = manifests.iter().filter(|other| content_of(other) == content_of(last));
        let equal: Vec<_> = equal.map(|other| other.version).collect();
        let is_checked = equal.contains(&served) || equal.contains(&good);
        Ok(equal.iter().find(|version| !is_checked && **version < good).map(|original| {
            let reason =
                format!("version {newest} has the records of version {original} again, and not those of version {good}");
            Suspect { version: newest, reason }
        }))
    }

    /// Reads the newest manifest and those that it lists, newest first. Lost ones are left out.
    async fn recent_manifests(&self) -> Result<Vec<Manifest>> {
        let Some(newest) = &self.entry.latest else { return Ok(Vec::new()) };
        let Some(newest) = unless_lost(self.manifest(newest).await)? else { return Ok(Vec::new()) };
        let links = self.kept_links(&newest).cloned().collect();
        let earlier: Vec<_> = self.fetch_all(links).map(unless_lost).try_collect().await?;
        Ok([newest].into_iter().chain(earlier.into_iter().flatten().map(|(_, manifest)| manifest)).collect())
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
