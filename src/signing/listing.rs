//! Checks a part of a long log.

use super::{CheckedEntry, check_entries};
use crate::error::Result;
use crate::identifiers::Sequence;
use crate::log::{newest_between, newest_numbers, read_newest};
use crate::store::Dataset;

/// As [`entries`](super::entries), for those above `known` and up to `last`. A process that follows the log does not list it again.
pub async fn entries_between(
    dataset: &Dataset,
    known: Option<Sequence>,
    last: Sequence,
    limit: usize,
) -> Result<Vec<CheckedEntry>> {
    check_entries(dataset, newest_between(dataset, known, last, limit).await?).await
}

/// Lists the numbers of the newest `limit` entries, the oldest first, for [`entries_at`].
pub async fn entry_numbers(dataset: &Dataset, limit: usize) -> Result<Vec<Sequence>> {
    Ok(newest_numbers(dataset, limit).await?.into_iter().collect())
}

/// As [`entries`](super::entries), for those with these numbers. A long log is read a part at a time.
pub async fn entries_at(dataset: &Dataset, numbers: &[Sequence]) -> Result<Vec<CheckedEntry>> {
    check_entries(dataset, read_newest(dataset, numbers.iter().copied().collect(), usize::MAX)).await
}
