//! The operation that only adds an entry, for a new signature or new rules.

use super::{EntryKind, LogEntry, LogError, Operation};
use crate::identifiers::Nonce;

/// An entry that changes nothing. It has no kind of its own.
pub(crate) struct Renewal;

impl Operation for Renewal {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        Ok(Some(LogEntry { kind: EntryKind::Floor, ..tail.ok_or(LogError::NoDataset)?.clone() }))
    }
}
