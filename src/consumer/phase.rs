//! The states of a consumer's rows, and the transitions between them.
//!
//! The [`RowPolicy`](crate::loader::RowPolicy) chooses plain or packed rows at the first state. From then on:
//!
//! | from | event | to |
//! |---|---|---|
//! | start | The policy chooses plain rows. | `Plain` |
//! | start | A packed snapshot is served before its check. | `Unchecked` |
//! | start, `Unchecked` | The rows are checked, and shards are left to pack. | `Packing` |
//! | start, `Unchecked`, `Packing` | The rows are checked, and nothing is left to pack. | `Packed` |
//! | `Packed` | A new base could not be packed before it was shown. | `Packing` |
//! | `Packing`, `Packed` | A Rust program that has not asked for packed rows borrows a record. | `Borrowed` |
//! | `Borrowed` | All rows are unpacked. | `Plain` |
//! | any but `Plain` | A check fails, or a packed file has the wrong hash. | `Damaged` |
//! | `Damaged` | A refresh loads the version anew. | `Packing`, `Packed` or `Borrowed` |
//!
//! No transition leaves `Plain`. The phase is never stored, but derived from the current state. Facts about a shard
//! stay with the shard, because states share shards.

use super::{Packing, Shared};

/// Tells which work the rows of the current state need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Plain,
    Unchecked,
    Packing,
    Packed,
    Borrowed,
    Damaged,
}

impl Shared {
    pub(super) fn phase(&self) -> Phase {
        let (packer, state) = (&self.compactor.packer, self.state.load());
        match packer.progress() {
            None => Phase::Plain,
            Some(_) if state.has_wrong_rows() => Phase::Damaged,
            Some(_) if state.unchecked_snapshot().is_some() => Phase::Unchecked,
            Some(_) if packer.watchers.is_switch_due() => Phase::Borrowed,
            Some(Packing::Finished) if state.is_packed() => Phase::Packed,
            Some(_) => Phase::Packing,
        }
    }
}
