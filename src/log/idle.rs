//! Idle claims: those that another claim follows at once.
//!
//! Each run of a job that finds nothing to publish leaves one, so retention deletes them although their version is kept. A claim raises the epoch
//! by one, and no other entry does. The epochs of two entries therefore show whether all entries between them were claims, even deleted ones.

use super::entry::{EntryKind, LogEntry};
use crate::identifiers::Sequence;

/// The number of entries before the tail that stay in any case, so that people see the latest runs.
pub(crate) const KEPT: u64 = 16;

/// Tells whether an idle claim with this number may be deleted from a log that ends at `tail`.
pub(crate) fn is_old(entry: Sequence, tail: Sequence) -> bool {
    tail.0.saturating_sub(entry.0) > KEPT
}

/// Tells whether the number of `entry` is that of an idle claim. `later` is any entry after it.
///
/// `entry` itself may be of another kind: a delayed request may have created it after the claim was deleted.
pub(crate) fn is_idle(entry: &LogEntry, later: &LogEntry) -> bool {
    let epoch_before = entry.epoch.0.saturating_sub(u64::from(entry.kind == EntryKind::Claim));
    are_claims(entry.sequence.0.saturating_sub(1), epoch_before, later)
}

/// Tells whether all entries between the two were idle claims. Without `before`, from the start of the log.
pub(crate) fn are_between(before: Option<&LogEntry>, later: &LogEntry) -> bool {
    let (sequence, epoch) = before.map_or((0, 0), |before| (before.sequence.0, before.epoch.0));
    are_claims(sequence, epoch, later)
}

/// Tells whether all entries after the one with this number and epoch are claims, up to and including `last`.
fn are_claims(sequence: u64, epoch: u64, last: &LogEntry) -> bool {
    last.epoch
        .0
        .checked_sub(epoch)
        .is_some_and(|claims| sequence.checked_add(claims) == Some(last.sequence.0))
}
