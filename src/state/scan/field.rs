//! What a scan asks of columns: a field, and a test of its values.

use std::sync::{Arc, OnceLock};

use xxhash_rust::xxh3::xxh3_64;

use super::{Member, Number, Ranks, ScanPart};
use crate::format::sections::packed::Wanted;
use crate::schema::Logical;
use crate::state::Table;
use crate::state::packed::Column;
use crate::wire::{StructReader, WireError};

/// The number of bits for a text in its column.
const HASH_BITS: u32 = 16;

/// A single value of the record itself, which can have a column.
///
/// It has no name, and says exactly how to read the value. A column thus stays right when the schema changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnField {
    /// If this is set, the value is null in records that lack the member.
    pub member: Option<Member>,
    /// The place and the type of the value.
    pub value: ColumnValue,
}

/// The place and the type of a [`ColumnField`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ColumnValue {
    /// A number, bool or enum.
    Number(Number),
    /// A text without a default. The hash of its sort key stands for its rank.
    Text {
        /// The index of its pointer.
        pointer: u16,
        /// Its logical type, by which several spellings can be equal.
        label: Option<Logical>,
    },
}

impl ColumnField {
    /// Returns the pointers that [`ColumnField::rank`] reads.
    pub(in crate::state) fn wanted(&self) -> Wanted {
        match self.value {
            ColumnValue::Number(_) => Wanted::NONE,
            ColumnValue::Text { pointer, .. } => Wanted::only([pointer]),
        }
    }

    /// Returns the rank of the value in a record, or `None` for null.
    #[inline(always)]
    pub(in crate::state) fn rank(&self, record: StructReader<'_>) -> Result<Option<u64>, WireError> {
        if self.member.is_some_and(|member| !member.is_active(record)) {
            return Ok(None);
        }
        Ok(match &self.value {
            ColumnValue::Number(number) => Some(number.rank(record)),
            ColumnValue::Text { pointer, label } => record
                .text_bytes((*pointer).into())?
                .map(|text| label.as_ref().map_or_else(|| hash(text), |label| hash(&label.sort_key(text)))),
        })
    }
}

/// Returns a hash that leaves one value of its bits for null.
fn hash(text: &[u8]) -> u64 {
    xxh3_64(text) % ((1 << HASH_BITS) - 1)
}

/// The values of a field that match.
#[derive(Clone, Copy, Debug)]
pub struct ColumnTest {
    pub(in crate::state) ranks: Ranks,
    pub(in crate::state) matches_null: bool,
    /// Whether the range is one hash, so that only the row can decide about a value within it.
    pub(in crate::state) is_hash: bool,
}

impl ColumnTest {
    /// Matches the numbers with these ranks. For a text, they must be all or none.
    #[must_use]
    pub fn of_ranks(ranks: Ranks, matches_null: bool) -> Self {
        Self { ranks, matches_null, is_hash: false }
    }

    /// Matches the texts with this [sort key](Logical::sort_key), or else all others.
    #[must_use]
    pub fn of_text(sort_key: &[u8], is_equal: bool, matches_null: bool) -> Self {
        Self {
            ranks: Ranks { first: hash(sort_key), span: 0, is_inside: is_equal },
            matches_null,
            is_hash: true,
        }
    }
}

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
