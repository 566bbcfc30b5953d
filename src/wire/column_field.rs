//! What a scan asks of columns: a field, and a test of its values.

use xxhash_rust::xxh3::xxh3_64;

use super::rank::{Member, Number, Ranks};
use super::{StructReader, WireError};
use crate::schema::Logical;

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
    /// Returns the pointer that [`ColumnField::rank`] reads, if it reads any.
    pub(crate) fn pointer(&self) -> Option<u16> {
        match self.value {
            ColumnValue::Number(_) => None,
            ColumnValue::Text { pointer, .. } => Some(pointer),
        }
    }

    /// Returns the rank of the value in a record, or `None` for null.
    #[inline(always)]
    pub(crate) fn rank(&self, record: StructReader<'_>) -> Result<Option<u64>, WireError> {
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
    pub(crate) ranks: Ranks,
    pub(crate) matches_null: bool,
    /// Whether the range is one hash, so that only the row can decide about a value within it.
    pub(crate) is_hash: bool,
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
