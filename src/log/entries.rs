//! Reads the entries of the log, for people and for verification. Consumers and writers need only the tail.

use std::collections::BTreeSet;

use bytes::Bytes;
use futures::{Stream, StreamExt, TryStreamExt, future, stream};

use super::entry::LogEntry;
use super::error::LogError;
use crate::announce::Announcement;
use crate::identifiers::Sequence;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ListedObject, ObjectKind, ObjectName, REQUESTS, StoreError};

/// Returns the newest `limit` entries, the oldest first.
///
/// # Errors
/// Any error of the store; `Corrupt` if an entry is damaged.
pub async fn last_entries(dataset: &Dataset, limit: usize) -> Result<Vec<LogEntry>, LogError> {
    let stored = newest_first(dataset, limit).await?;
    let decoded = stored.map(|stored| {
        let (sequence, bytes) = stored?;
        Ok::<_, LogError>(LogEntry::decode(bytes, sequence)?.entry)
    });
    let mut entries: Vec<LogEntry> = decoded.try_collect().await?;
    entries.reverse();
    Ok(entries)
}

/// Reads the bytes of the newest `limit` entries, the newest first. Leaves out entries that retention deletes in the meantime.
///
/// # Errors
/// The error of the LIST. The stream returns those of the entries.
pub(crate) async fn newest_first(
    dataset: &Dataset,
    limit: usize,
) -> Result<impl Stream<Item = Result<(Sequence, Bytes), LogError>>, LogError> {
    Ok(read_newest(dataset, newest_numbers(dataset, limit).await?, limit))
}

/// Lists the numbers of the newest `limit` entries. The announced hint tells where the LIST can begin (rule R10).
pub(crate) async fn newest_numbers(
    dataset: &Dataset,
    limit: usize,
) -> Result<BTreeSet<Sequence>, StoreError> {
    let hint =
        if limit == usize::MAX || dataset.is_web() { None } else { Announcement::last(dataset).await? };
    let before = hint.and_then(|hint| hint.sequence.0.checked_sub(limit as u64)).map(Sequence);
    let mut numbers = numbers_after(dataset, before).await?;
    // The hint may be wrong, and retention leaves gaps.
    if before.is_some() && numbers.len() < limit {
        numbers = numbers_after(dataset, None).await?;
    }
    Ok(numbers.into_iter().rev().take(limit).collect())
}

/// As [`newest_first`], for the entries above `known` and up to `last`. The cost does not depend on the length of the log.
///
/// # Errors
/// The error of the LIST, which is needed only if there are more than `limit` numbers, or if no entry is known.
pub(crate) async fn newest_between(
    dataset: &Dataset,
    known: Option<Sequence>,
    last: Sequence,
    limit: usize,
) -> Result<impl Stream<Item = Result<(Sequence, Bytes), LogError>>, LogError> {
    let mut numbers = match known.filter(|known| last.0.saturating_sub(known.0) <= limit as u64) {
        Some(known) => (known.0..last.0).map(|before| Sequence(before + 1)).collect(),
        // A promotion or a repair may have skipped most numbers.
        None => numbers_after(dataset, known).await?,
    };
    numbers.retain(|number| *number <= last);
    Ok(read_newest(dataset, numbers, limit))
}

/// Lists the numbers of all entries, or of those above `known`.
pub(crate) async fn numbers_after(
    dataset: &Dataset,
    known: Option<Sequence>,
) -> Result<BTreeSet<Sequence>, StoreError> {
    let add = |mut numbers: BTreeSet<Sequence>, object: ListedObject| {
        if let ObjectName::LogEntry(number) = object.name {
            numbers.insert(number);
        }
        numbers
    };
    dataset.fold_list(ObjectKind::Log, known.map(ObjectName::LogEntry).as_ref(), BTreeSet::new, add).await
}

/// Reads the newest `limit` of these entries, the newest first.
pub(crate) fn read_newest(
    dataset: &Dataset,
    numbers: BTreeSet<Sequence>,
    limit: usize,
) -> impl Stream<Item = Result<(Sequence, Bytes), LogError>> {
    let entries = stream::iter(numbers.into_iter().rev().take(limit)).map(move |sequence| async move {
        let bytes = dataset.find(&ObjectName::LogEntry(sequence), LogEntry::LIMIT).await?;
        Ok(bytes.map(|bytes| (sequence, bytes)))
    });
    entries.buffered(REQUESTS).filter_map(|entry| future::ready(entry.transpose()))
}
