//! Operations on the log: pure functions from the tail to the next entry.

mod add_snapshot;
mod claim;
mod commit;
mod floor;
mod pin;
mod release;
mod rings;
mod rollback;
mod rollout;
mod thinning;
mod with_base;

pub use add_snapshot::AddSnapshot;
pub use claim::Claim;
pub(super) use claim::fenced;
pub use commit::Commit;
pub(crate) use floor::RaiseFloor;
pub use pin::{Pin, Unpin};
pub use release::{HoldHistory, Release, Suspect};
pub use rollback::RollbackHold;
pub use rollout::{Decide, Decision, SetPolicy, StartRollout};
pub(crate) use with_base::WithBase;

use super::entry::LogEntry;
use super::error::LogError;
use crate::identifiers::{DatasetId, Nonce, Version};

/// An operation on the control log. [`Log::append`](super::Log::append) writes its result.
pub trait Operation: Send + Sync {
    /// Returns the entry to append after `tail`, or `None` if nothing has to be changed. `tail` is `None` if there is no log yet.
    ///
    /// The result is a copy of the tail with a new kind and state. The append sets number, nonce, time, writer and the links to previous entries;
    /// `nonce` is the nonce that it will set. If another writer is first, the operation is applied again to the new tail.
    ///
    /// # Errors
    /// The reason why the operation is not possible.
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError>;
}

/// Returns the tail if it exists and belongs to `dataset`.
fn tail_of(dataset: DatasetId, tail: Option<&LogEntry>) -> Result<&LogEntry, LogError> {
    let tail = tail.ok_or(LogError::NoDataset)?;
    if tail.dataset != dataset {
        let (found, sequence) = (tail.dataset, tail.sequence);
        return Err(LogError::OtherDataset { expected: dataset, found, sequence });
    }
    Ok(tail)
}

/// Refuses a version that does not exist or is no longer kept.
fn check_kept(version: Version, tail: &LogEntry) -> Result<(), LogError> {
    let (oldest, latest) = (tail.oldest_version(), tail.latest_version());
    if version.is_none() || version < oldest || version > latest {
        return Err(LogError::NoVersion { version, oldest, latest });
    }
    Ok(())
}
