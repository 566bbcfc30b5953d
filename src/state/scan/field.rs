//! Finds the columns of a field for one scan.

use std::sync::{Arc, OnceLock};

use super::{ColumnField, ScanPart};
use crate::state::Table;
use crate::state::packed::Column;

/// The columns of one field in the shards of one table, for one scan.
///
/// Threads that scan the same shard wait here for the one that builds its column. No other scan waits for them.
pub struct FieldColumns {
    field: ColumnField,
    by_shard: Vec<OnceLock<Option<Arc<Column>>>>,
}

impl FieldColumns {
    /// Builds nothing yet.
    #[must_use]
    pub fn new(table: &Table, field: ColumnField) -> Self {
        Self { field, by_shard: table.base.shards().iter().map(|_| OnceLock::new()).collect() }
    }

    /// Returns the column for a part of the table, and builds it if necessary.
    pub(super) fn of(&self, part: &ScanPart<'_>) -> Option<&Column> {
        let (number, shard) = part.shard?;
        self.by_shard[number].get_or_init(|| shard.column(&self.field)).as_deref()
    }
}
