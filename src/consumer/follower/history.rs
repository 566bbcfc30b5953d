//! Notices that the store has another history than the one that the consumer followed (keeps semantics 35, R9).
//!
//! After a restore from a backup, the numbers of entries and versions are used again, so they prove nothing. An entry names the nonces of those before
//! it, which mostly decides without a request. After a restart or a long pause, the manifests decide.

use std::sync::Arc;
use std::time::Duration;

use super::super::error::ConsumerError;
use super::super::listener::Replacement;
use super::Follower;
use crate::error::Result;
use crate::format::ManifestReference;
use crate::identifiers::Sequence;
use crate::loader::{Chain, Loaded};
use crate::log::LogEntry;
use crate::log::position::LogPosition;
use crate::store::ObjectName;
use crate::store::objects::DatasetObjects;

/// How long the last followed entry must be missing until the log counts as restored. A replica of a bucket may show it late.
const MISSING: Duration = Duration::from_secs(10);

/// What a consumer knows about the history of its state.
#[derive(Default)]
pub(super) struct History {
    /// The newest entry of the store's history that was read; `None` after a start.
    newest: Option<Arc<LogEntry>>,
    /// The last repair of a signed dataset according to that entry.
    repaired: Option<Sequence>,
    /// Since when the last followed entry is missing, on the monotonic clock.
    missing_since: Option<Duration>,
    /// Whether the current state belongs to a history that was replaced.
    is_lost: bool,
    /// Whether the state directory may have records of a history that was replaced.
    pub(super) has_lost_records: bool,
}

impl Follower {
    /// The current state, unless it belongs to a history that was replaced.
    pub(super) fn own(&self) -> Option<&Loaded> {
        self.loaded.as_ref().filter(|_| !self.history.is_lost)
    }

    /// Compares the tail of the log with what the consumer has followed. Fails if it may be an old tail.
    pub(super) async fn check_history(&mut self, entry: &Arc<LogEntry>) -> Result<()> {
        let repaired = self.tail.repaired();
        let is_void = self.is_void(entry, repaired);
        let is_replaced = is_void || self.is_replaced(entry).await?;
        if is_replaced {
            self.change_history(entry, is_void).await?;
        }
        self.history.repaired = Some(repaired);
        self.history.missing_since = None;
        if is_replaced || self.history.newest.as_ref().is_none_or(|known| known.sequence < entry.sequence) {
            self.history.newest = Some(Arc::clone(entry));
        }
        Ok(())
    }

    /// Notes that the current state belongs to the history of the store, whose log has numbers of its own.
    pub(super) fn join_history(&mut self) {
        self.history.is_lost = false;
        self.position = LogPosition::default();
    }

    /// Tells whether the state may come from a stolen key: the log was repaired since, or the key of the position was revoked, so that the tail
    /// could be an earlier entry. Equal hashes prove nothing then.
    fn is_void(&self, entry: &LogEntry, repaired: Sequence) -> bool {
        let seen = self.position.seen();
        let is_repaired = self.history.repaired.map_or(repaired > seen, |known| known != repaired);
        self.own().is_some() && self.signed().is_some() && (is_repaired || entry.sequence < seen)
    }

    async fn is_replaced(&mut self, entry: &LogEntry) -> Result<bool> {
        let Some(loaded) = &self.loaded else { return Ok(false) };
        let (known, served) = (self.history.newest.as_deref(), loaded.reference);
        if known.map_or(loaded.state.dataset(), |known| known.dataset) != entry.dataset {
            return Ok(true);
        }
        if !self.history.is_lost && entry.sequence < self.position.seen() {
            // Over HTTP, `Tail` never goes back for an old copy, and a missing file proves nothing.
            if !self.is_web() {
                self.expect_restored(entry, &served).await?;
            }
            return Ok(true);
        }
        if let Some(is_same) = known.and_then(|known| known.shares_history(entry)) {
            return Ok(!is_same);
        }
        // Kept states may be newer than the current one, so that it cannot vouch for them.
        self.drop_kept();
        Ok(!self.history.is_lost && !self.has_version(entry, &served).await?.unwrap_or(true))
    }

    /// Fails unless the log ends early because the store has lost its later entries, and not because a LIST was stale.
    async fn expect_restored(&mut self, entry: &LogEntry, served: &ManifestReference) -> Result<()> {
        let (found, followed) = (entry.sequence, self.position.seen());
        if self.exists(&ObjectName::LogEntry(followed)).await? {
            self.history.missing_since = None;
        } else {
            let now = self.now();
            let since = *self.history.missing_since.get_or_insert(now);
            if now.saturating_sub(since) >= MISSING || !self.exists(&served.name()).await? {
                return Ok(());
            }
        }
        Err(ConsumerError::LogBehind { found, followed }.into())
    }

    async fn exists(&self, object: &ObjectName) -> Result<bool> {
        match self.loader.dataset().length(object).await {
            Err(error) if error.is_not_found() => Ok(false),
            length => Ok(length.map(|_| true)?),
        }
    }

    /// Tells whether the chain of `entry` contains `version`. Returns `None` if the manifests that would tell are deleted or damaged.
    async fn has_version(&self, entry: &LogEntry, version: &ManifestReference) -> Result<Option<bool>> {
        if let Some(named) = entry.named_versions().find(|named| named.version == version.version) {
            return Ok(Some(named == *version));
        }
        if version.version > entry.latest_version() {
            return Ok(Some(false));
        }
        if version.version < entry.floor {
            return Ok(None);
        }
        match Chain::at(self.loader.dataset(), entry.clone()).find(Some(version.version)).await {
            Err(error) if error.is_loss() => Ok(None),
            found => Ok(Some(found? == *version)),
        }
    }

    /// Forgets what is remembered by number, and tells everybody. The current state stays in use until another one is loaded.
    async fn change_history(&mut self, entry: &LogEntry, is_void: bool) -> Result<()> {
        let Some(loaded) = &self.loaded else { return Ok(()) };
        let is_other_dataset = loaded.state.dataset() != entry.dataset;
        let is_lost =
            is_void || is_other_dataset || self.has_version(entry, &loaded.reference).await? != Some(true);
        let replacement = Replacement {
            served: loaded.state.version(),
            newest: entry.latest_version(),
            is_other_dataset,
            is_lost,
            is_repaired: is_void && !is_other_dataset,
        };
        self.drop_kept();
        self.history.has_lost_records = true;
        match is_lost {
            true => self.history.is_lost = true,
            false => self.join_history(),
        }
        if let Some(membership) = &self.membership {
            membership.change_history(entry, is_lost);
        }
        tracing::warn!("{}: {replacement}", self.loader.dataset());
        self.listeners.tell(|listener| listener.replaced(&replacement));
        Ok(())
    }

    fn drop_kept(&mut self) {
        self.kept.clear().into_iter().for_each(|kept| self.reaper.retire(kept.state));
    }
}
