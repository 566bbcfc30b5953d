//! Writes the log of a mirror. Only its tail counts for readers, so the entries below it may come later.

use futures::FutureExt;
use futures::future::try_join_all;

use super::source::Source;
use super::versions::delete;
use crate::error::Result;
use crate::identifiers::Sequence;
use crate::log::signature::verify;
use crate::log::{LogEntry, StoredEntry, TailObject, numbers_after};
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

/// Copies the entries of kept versions below the tail, for people, repairs and `verify`. The mirror has those up to `held`, if that is known.
pub(super) async fn fill_in(source: &Source, to: &Dataset, held: Option<Sequence>) -> Result<()> {
    let tail = source.tail.entry.sequence;
    let missing: Vec<Sequence> = match held.filter(|held| tail.0 - held.0 <= LogEntry::RECENT as u64) {
        Some(held) => (held.0 + 1..tail.0).map(Sequence).collect(),
        None => {
            let (all, present) =
                (numbers_after(&source.dataset, held).await?, numbers_after(to, held).await?);
            all.difference(&present).copied().filter(|number| *number < tail).collect()
        }
    };
    for batch in missing.rchunks(REQUESTS) {
        let copies: Vec<_> = batch.iter().map(|number| copy(source, to, *number).boxed()).collect();
        if try_join_all(copies).await?.iter().all(|is_old| *is_old) {
            break;
        }
    }
    Ok(())
}

/// Copies an entry, unless it is gone, damaged, not trusted or below the floor. Returns whether it is below the floor.
async fn copy(source: &Source, to: &Dataset, number: Sequence) -> Result<bool> {
    let (from, name) = (&source.dataset, ObjectName::LogEntry(number));
    let Some(bytes) = from.find_unless_too_large(&name, LogEntry::LIMIT).await? else { return Ok(false) };
    let stored = match from.keys.trusted(from.name())? {
        Some(trusted) => verify(bytes, number, &trusted, &from.keys),
        None => LogEntry::decode(bytes, number),
    };
    let Ok(stored) = stored else { return Ok(false) };
    let is_old = stored.entry.latest_version() < source.tail.entry.floor;
    if !is_old {
        to.create_mirrored(&to.path(&name), stored.bytes).await?;
    }
    Ok(is_old)
}
