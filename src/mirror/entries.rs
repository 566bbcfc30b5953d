//! Writes the log of a mirror. Only its tail counts for readers, so the entries below it may come later.

use std::collections::BTreeSet;

use futures::FutureExt;
use futures::future::try_join_all;

use super::source::Source;
use super::versions::{Copied, Missing, copy, delete};
use crate::error::Result;
use crate::identifiers::Sequence;
use crate::log::{LogEntry, SnapshotReference, StoredEntry, TailObject, numbers_after};
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectName, REQUESTS};

/// Makes `tail` the tail in one step, although the log has another history that ends at entry `old`.
pub(super) async fn replace(to: &Dataset, tail: &StoredEntry, old: Sequence) -> Result<()> {
    let new = tail.entry.sequence;
    // `verify` would miss the entry that it names.
    to.delete(&ObjectName::AnnouncedHint).await?;
    to.put_mirrored(&to.path(&tail.entry.name()), tail.bytes.clone()).await?;
    if new < old {
        delete_between(to, new, old).await?;
        to.delete(&ObjectName::LogEntry(old)).await?;
    }
    Ok(())
}

/// Puts the entry of the tail object back if the log ends before it, and tells whether it does. Consumers have seen it, so the source must continue it.
pub(super) async fn restore_tail(to: &Dataset, own: Option<&StoredEntry>, generation: u64) -> Result<bool> {
    let is_lost = |object: &TailObject| {
        object.generation == generation && own.is_none_or(|own| own.entry.sequence < object.sequence)
    };
    let object = TailObject::find(to).await?.as_ref().and_then(TailObject::decode);
    let Some(TailObject { sequence, entry, .. }) = object.filter(is_lost) else { return Ok(false) };
    to.create_mirrored(&to.path(&ObjectName::LogEntry(sequence)), entry).await?;
    Ok(true)
}

/// Deletes the entries above `first` and below `last`.
pub(super) async fn delete_between(to: &Dataset, first: Sequence, last: Sequence) -> Result<u64> {
    let between =
        numbers_after(to, None).await?.into_iter().filter(|number| first < *number && *number < last);
    delete(to, between.map(ObjectName::LogEntry).collect()).await
}

/// Copies the entries of kept versions below the tail, for old versions, people, repairs and `verify`. The mirror has those up to `held`, if that is
/// known. Adds the snapshots that only they name to `copied`, unless those of the tail lead to the same versions.
pub(super) async fn fill_in(
    source: &Source,
    to: &Dataset,
    held: Option<Sequence>,
    copied: &mut Copied,
) -> Result<()> {
    let tail = source.tail.entry.sequence;
    let missing: Vec<Sequence> = match held.filter(|held| tail.0 - held.0 <= LogEntry::RECENT as u64) {
        Some(held) => (held.0 + 1..tail.0).map(Sequence).collect(),
        None => {
            let (all, present) =
                (numbers_after(&source.dataset, held).await?, numbers_after(to, held).await?);
            all.difference(&present).copied().filter(|number| *number < tail).collect()
        }
    };
    let (last, mut seen) = (&source.tail.entry, BTreeSet::new());
    let floor = last.floor;
    let is_needed = |snapshot: &SnapshotReference| {
        let is_dropped = last.base_of(snapshot.version).is_some_and(|base| base.version < snapshot.version);
        is_dropped && (snapshot.begins || last.may_need_dropped_base(snapshot.version))
    };
    for batch in missing.rchunks(REQUESTS) {
        let reads: Vec<_> = batch.iter().map(|number| read(&source.dataset, *number).boxed()).collect();
        let entries = try_join_all(reads).await?.into_iter().flatten();
        let (old, kept): (Vec<_>, Vec<_>) = entries.partition(|stored| stored.entry.latest_version() < floor);
        // The newest snapshot of an entry leads to its version. It comes first, because a copied entry is not read again.
        for snapshot in kept.iter().rev().filter_map(|stored| stored.entry.snapshots.last()) {
            if is_needed(snapshot) && source.vouches_for(snapshot) && seen.insert(snapshot.version) {
                copied.add(copy(&source.dataset, to, vec![Missing::dropped(*snapshot)], &()).await?);
            }
        }
        let create = |stored: StoredEntry| async move {
            to.create_mirrored(&to.path(&stored.entry.name()), stored.bytes).await
        };
        let creates: Vec<_> = kept.into_iter().map(|stored| create(stored).boxed()).collect();
        try_join_all(creates).await?;
        if old.len() == batch.len() {
            break;
        }
    }
    Ok(())
}

/// Reads an entry, unless it is gone, damaged or not trusted.
async fn read(from: &Dataset, number: Sequence) -> Result<Option<StoredEntry>> {
    let bytes = from.find_unless_too_large(&ObjectName::LogEntry(number), LogEntry::LIMIT).await?;
    match bytes.map(|bytes| StoredEntry::believe(bytes, number, from)) {
        Some(Ok(stored)) => Ok(Some(stored)),
        // The trust file itself must be readable.
        Some(Err(_)) => Ok(from.keys.trusted(from.name()).map(|_| None)?),
        None => Ok(None),
    }
}
