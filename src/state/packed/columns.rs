//! The columns of a packed shard. Only the shard owns them, so their values leave memory with its rows.
//!
//! No lock is held while one is built: the child of a fork would wait for it forever. Scans that need the same column
//! at the same time may thus each build it, and all but one drop theirs.

use std::sync::{Arc, Weak};

use arc_swap::ArcSwap;

use super::Column;
use crate::state::State;
use crate::state::base::{Base, Shard};
use crate::state::scan::ColumnField;

/// The columns of a shard take at most one byte for so many bytes of its packed rows and keys.
const SHARD_SHARE: u64 = 4;

/// A field that was asked for, and its column. With `None`, it is not tried again.
type Entry = (ColumnField, Option<Arc<Column>>);

/// The fields of a shard that filters have asked for.
#[derive(Debug, Default)]
pub(in crate::state) struct Columns(ArcSwap<Vec<Entry>>);

impl Columns {
    /// Returns the size of all columns in bytes.
    pub(super) fn bytes(&self) -> u64 {
        bytes_of(&self.0.load())
    }

    /// Returns the column of `field`. If that is asked for the first time, keeps the result of `build` if it fits.
    fn get_or_build(
        &self,
        field: &ColumnField,
        budget_bytes: u64,
        build: impl FnOnce() -> Option<Column>,
    ) -> Option<Arc<Column>> {
        let find = |entries: &[Entry]| entries.iter().find(|(known, _)| known == field).cloned();
        if let Some((_, column)) = find(&self.0.load()) {
            return column;
        }
        let (built, mut kept) = (build().map(Arc::new), None);
        self.0.rcu(|entries| {
            if let Some((_, column)) = find(entries) {
                kept = column;
                return Arc::clone(entries);
            }
            kept = built.clone().filter(|column| bytes_of(entries) + column.bytes() <= budget_bytes);
            Arc::new([&entries[..], &[(field.clone(), kept.clone())]].concat())
        });
        kept
    }
}

fn bytes_of(entries: &[Entry]) -> u64 {
    entries.iter().filter_map(|(_, column)| column.as_deref()).map(Column::bytes).sum()
}

impl Shard {
    /// Returns the column of `field`, and builds it if necessary. A plain shard has none.
    pub(in crate::state) fn column(&self, field: &ColumnField) -> Option<Arc<Column>> {
        let packed = self.records.packed()?;
        packed.columns.get_or_build(field, self.bytes() / SHARD_SHARE, || Column::build(&packed.rows, field))
    }
}

/// The shards of a table, for a process that has leaked their state. It does not keep them in memory.
#[derive(Clone, Debug)]
pub struct ColumnOwner(Weak<Base>);

impl ColumnOwner {
    /// Tells whether some state still has the shards.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        self.0.strong_count() > 0
    }

    /// Frees the columns. A later filter would build them again.
    pub fn drop_columns(&self) {
        let Some(base) = self.0.upgrade() else { return };
        for packed in base.shards().iter().filter_map(|shard| shard.records.packed()) {
            packed.columns.0.store(Arc::default());
        }
    }
}

impl PartialEq for ColumnOwner {
    fn eq(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0)
    }
}

/// Methods of [`State`] that only Hollowcast's own crates use.
pub trait StateColumns {
    /// Returns the size of the columns that filters have built. It is a part of [`State::resident_bytes`].
    #[must_use]
    fn column_bytes(&self) -> u64;

    /// Returns the owner of the columns of each table, also if it has none yet.
    #[must_use]
    fn column_owners(&self) -> Vec<ColumnOwner>;
}

impl StateColumns for State {
    fn column_bytes(&self) -> u64 {
        let shards = self.tables.iter().flat_map(|table| table.packed_shards());
        shards.map(|(_, packed)| packed.columns.bytes()).sum()
    }

    fn column_owners(&self) -> Vec<ColumnOwner> {
        self.tables.iter().map(|table| ColumnOwner(Arc::downgrade(&table.base))).collect()
    }
}
