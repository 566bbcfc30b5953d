//! The rows of a shard in less memory. `docs/internals/packed-rows.md` specifies the format.
//!
//! [`pack`] learns tables from a sample of a rows section, and writes each row as a string of bits. [`PackedRows`] turns
//! one row back into ordinary words, in an [`UnpackedRow`]. Neither needs a schema, and no other module knows the layout.

mod bits;
mod code;
mod coder;
mod draft;
mod fields;
mod model;
mod plain;
mod reader;
mod row;
mod row_packer;
mod sharing;
mod similar;
mod texts;
mod tokens;
mod unpack;
mod value;
mod verify;
mod writer;

pub(crate) use plain::PlainSection;
pub use reader::PackedRows;
pub use row::{UnpackedRow, Wanted};
pub(crate) use texts::TextReader;
pub(crate) use writer::pack_in_memory;
pub use writer::{estimate, pack, pack_to_words};

use super::message::{SectionError, inconsistent};

/// The number of the format.
pub(crate) const FORMAT: u32 = 1;
/// The most private memory that [`pack`] or [`estimate`] needs, whatever the size of the shard.
pub const PACKING_MEMORY_BYTES: u64 = 64 << 20;

/// The root pointer of a packed section, which leads to the other words of its head.
const ROOT: u64 = 4 << 32;
const HEAD_WORDS: usize = 5;
/// The number of slots whose offsets count from the same byte.
const BLOCK_SLOTS: usize = 32;
/// The most words of an unpacked row, with its root pointer.
const MAX_ROW_WORDS: usize = 1 << 19;
const MAX_FIELDS: usize = 2048;
const MAX_LANES: usize = 8192;
const MAX_TOKEN_BITS: u32 = 12;

/// The header of a pointer: a count, then one of these kinds, then an upper half.
mod header {
    pub(super) const COUNT_BITS: u32 = 29;
    pub(super) const NULL: u64 = 0;
    pub(super) const TEXT: u64 = 1;
    pub(super) const DATA: u64 = 2;
    pub(super) const STRUCT: u64 = 3;
    pub(super) const STRUCTS: u64 = 4;
    pub(super) const LIST: u64 = 5;
    pub(super) const SHARED: u64 = 6;
    pub(super) const VERBATIM: u64 = 7;

    pub(super) fn of(kind: u64, count: usize, upper: u64) -> u64 {
        count as u64 | kind << COUNT_BITS | upper << 32
    }
}

/// An error while packing a shard.
#[derive(Debug, thiserror::Error)]
pub enum PackError {
    /// The shard cannot be packed.
    #[error(transparent)]
    StaysPlain(#[from] StaysPlain),
    /// The packed section cannot be written.
    #[error("cannot write packed rows: {0}")]
    Write(#[from] std::io::Error),
}

/// The reason why a shard is not packed. It depends only on the rows section.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StaysPlain {
    /// The packed section would have more than three quarters of the plain bytes.
    #[error("packing would save less than a quarter of the shard")]
    SavesTooLittle,
    /// The offsets of the rows would exceed the budget of memory.
    #[error("the shard has more than 2,097,152 slots")]
    TooManySlots,
    /// A row would exceed the buffer of a reader.
    #[error("a record has more than 4 MiB, or 524,288 empty elements")]
    RowTooLarge,
    /// The rows need more fields or lanes than a section may have.
    #[error("the records have more than 2,047 pointers or 2,048 data words")]
    RowTooWide,
    /// The section is damaged, or a row did not unpack to its own words.
    #[error("a record is not in canonical form")]
    Irregular,
}

/// A row that cannot be unpacked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a packed row is damaged")]
pub struct Damage;

impl From<Damage> for SectionError {
    fn from(_: Damage) -> Self {
        inconsistent("a packed row", "one within the bounds of its section", "damaged")
    }
}
