//! The tail of the source, and how it relates to that of the mirror.

use std::path::Path;
use std::time::SystemTime;

use super::error::{Difference, MirrorError};
use super::round::MARGIN;
use crate::error::{Error, Result};
use crate::identifiers::Sequence;
use crate::keys::Keys;
use crate::loader::Chain;
use crate::log::signature::Annex;
use crate::log::{EntryKind, LogEntry, Marker, Role, SnapshotReference, StoredEntry, Tail, TailObject};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// The source at one moment.
pub(super) struct Source {
    /// Knows the digests that the tail vouches for.
    pub(super) dataset: Dataset,
    pub(super) tail: StoredEntry,
    /// Its marker, if the source is or was a mirror itself.
    pub(super) marker: Option<Marker>,
    /// No writer had appended a later entry before this time.
    pub(super) confirmed_at: SystemTime,
}

/// How the log of the source relates to that of the mirror.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    Continues,
    /// It was repaired since, which may have made entries of the mirror void.
    Repaired,
    Replaced(Difference),
}

impl Source {
    /// Reads the tail, which is probably entry `expected`. Returns `None` if there is no log.
    pub(super) async fn read(
        from: &Dataset,
        expected: Sequence,
        may_be_mirror: bool,
    ) -> Result<Option<Self>> {
        // The log of the mirror is the position that the source must continue, so the keys remember none.
        let dataset = from.clone().with_keys(Keys::new(from.keys.trust_path().map(Path::to_owned), None));
        let mut confirmed_at = dataset.environment().clock.now();
        let marker = if may_be_mirror { Marker::read(&dataset).await? } else { None };
        if marker.is_some_and(|marker| marker.role != Role::Promoted) {
            let object = TailObject::find(&dataset).await?.as_ref().and_then(TailObject::decode);
            confirmed_at = object.map_or(confirmed_at, |object| object.confirmed_at.min(confirmed_at));
        }
        let mut tail = Tail::resume(dataset.clone(), expected);
        let tail = tail.find().await.map_err(|error| damaged(from, error.into()))?.cloned();
        Ok(tail.map(|tail| Self { dataset, tail, marker, confirmed_at }))
    }

    /// Compares the log with the tail of the mirror. If nothing is left to tell, it continues unless the mirror `has_refused` it before.
    ///
    /// A log that was promoted since must prove it, even with a signature: it may be a copy for staging that has the same key.
    pub(super) async fn relation(&self, own: &StoredEntry, has_refused: bool) -> Result<Relation> {
        let (found, known) = (&self.tail.entry, &own.entry);
        let repair =
            Annex::of(&self.tail.bytes).map(|annex| annex.repaired).filter(|at| *at > known.sequence);
        let is_repaired = repair.is_some();
        // A mirror of the promoted dataset lacks its marker, but the number of the repair follows the limit in it.
        let is_promoted = repair.is_some_and(|at| at.0 % MARGIN == 1)
            || self
                .marker
                .is_some_and(|marker| marker.role == Role::Promoted && marker.limit >= known.sequence);
        let difference = if found.dataset != known.dataset {
            Difference::OtherDataset { found: found.dataset, own: known.dataset }
        } else if found.sequence < known.sequence {
            Difference::Behind { found: found.sequence, own: known.sequence }
        } else if is_repaired && !is_promoted {
            return Ok(Relation::Repaired);
        } else if self.continues(own).await?.unwrap_or(!has_refused && !is_promoted) {
            return Ok(if is_repaired { Relation::Repaired } else { Relation::Continues });
        } else {
            Difference::Forked { own: known.sequence }
        };
        Ok(Relation::Replaced(difference))
    }

    /// Returns `None` if retention has deleted all that could tell.
    async fn continues(&self, own: &StoredEntry) -> Result<Option<bool>> {
        let found = &self.tail.entry;
        if found.sequence == own.entry.sequence {
            return Ok(Some(self.tail.bytes == own.bytes));
        }
        if let Some(is_same) = found.shares_history(&own.entry) {
            return Ok(Some(is_same));
        }
        let stored = self.dataset.find_unless_too_large(&own.entry.name(), LogEntry::LIMIT).await?;
        let has_entry = stored.map(|bytes| bytes == own.bytes);
        let Some(latest) = own.entry.latest.filter(|latest| latest.version >= found.floor) else {
            return Ok(has_entry);
        };
        // Retention keeps the entries of kept versions, except for claims. A missing one was lost in a promotion.
        let is_lost = has_entry.is_none() && own.entry.kind != EntryKind::Claim;
        if has_entry == Some(false)
            || latest.version > found.latest_version()
            || is_lost && self.was_promoted()
        {
            return Ok(Some(false));
        }
        Ok(Some(Chain::at(&self.dataset, found.clone()).find(Some(latest.version)).await? == latest))
    }

    /// Tells whether the source is a mirror itself, and so may name snapshots that it has yet to copy.
    pub(super) fn is_mirror(&self) -> bool {
        self.marker.is_some() && !self.was_promoted()
    }

    /// Tells whether `snapshot` is signed, or there is no trust file.
    pub(super) fn vouches_for(&self, snapshot: &SnapshotReference) -> bool {
        self.dataset.digests().is_none_or(|known| known.get(snapshot.hash).is_some())
    }

    fn was_promoted(&self) -> bool {
        self.marker.is_some_and(|marker| marker.role == Role::Promoted)
    }

    /// Tells whether retention or a restore may have deleted objects of the tail since it was read.
    pub(super) async fn has_moved(&self) -> Result<bool> {
        let now = Self::read(&self.dataset, self.tail.entry.sequence, false).await?;
        let kept = |entry: &LogEntry| (entry.dataset, entry.floor);
        Ok(now.is_none_or(|now| kept(&now.tail.entry) != kept(&self.tail.entry)))
    }
}

/// Says that the source is damaged, if `error` is about a missing or damaged object.
pub(super) fn damaged(from: &Dataset, error: Error) -> Error {
    match error.is_loss() {
        true => MirrorError::Damaged { from: from.to_string(), source: error }.into(),
        false => error,
    }
}
