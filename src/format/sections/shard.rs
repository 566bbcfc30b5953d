//! A shard of a snapshot: rows in the order of a perfect hash of their keys, and the perfect hash.

use std::ops::Range;

use arrayvec::ArrayVec;

use super::message::{SectionBuilder, SectionError, SectionReader, inconsistent};
use super::rows::{RowList, RowWidth, RowWriter};
use crate::identifiers::KeyHash;
use crate::index::perfect_hash::{BuildError, PerfectHash, PerfectHashRef};
use crate::segment::{Words, prefetch};
use crate::wire::{StructReader, prefetch_message, prefetch_struct, prefetch_values};
use crate::workers::give_way;

pub(super) const ROWS_RECORDS: u16 = 0;
pub(super) const ROWS_POPULATED: u16 = 1;
const KEYS_PILOTS: u16 = 0;
const KEYS_CONSTANT: u32 = 0;
const KEYS_SLOTS: u32 = 1;
/// Stands for the index of a record in a slot that has none.
const UNUSED: u32 = u32::MAX;
/// The number of records that are loaded from memory at the same time.
const GROUP: usize = 32;

/// The two sections of a shard, with their frames.
#[derive(Debug)]
pub struct ShardSections {
    /// `MovieRows { records @0 :List(Movie); populated @1 :Data; }`
    pub rows: Words,
    /// `Keys { pilots @0 :Data; constant @1 :UInt64; slots @2 :UInt32; }`
    pub keys: Words,
}

/// An error while writing a shard.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ShardError {
    /// The perfect hash cannot be built.
    #[error(transparent)]
    Keys(#[from] BuildError),
    /// The rows cannot be written.
    #[error(transparent)]
    Rows(#[from] SectionError),
}

/// The records of a shard, in any order.
#[derive(Debug)]
pub struct ShardRecords<'r> {
    hashes: Vec<u64>,
    records: Vec<Source<'r>>,
}

/// The words of a record that is to be written.
#[derive(Clone, Copy, Debug)]
enum Source<'r> {
    /// Its values may lie anywhere in its segment.
    Row(StructReader<'r>),
    /// A canonical message that this process has made.
    Message(&'r [u64]),
}

impl Source<'_> {
    /// Begins to load all that can be found without reading.
    #[inline(always)]
    fn prefetch(self) {
        match self {
            Self::Row(row) => prefetch_struct(row),
            Self::Message(message) => prefetch_message(message),
        }
    }

    /// Begins to load the rest.
    #[inline(always)]
    fn prefetch_values(self) {
        if let Self::Row(row) = self {
            prefetch_values(row);
        }
    }
}

impl<'r> ShardRecords<'r> {
    /// Creates an empty list with room for `records` records.
    #[must_use]
    pub fn with_capacity(records: usize) -> Self {
        Self { hashes: Vec::with_capacity(records), records: Vec::with_capacity(records) }
    }

    /// Adds a row, or the root of a canonical message.
    #[inline]
    pub fn push(&mut self, hash: KeyHash, record: StructReader<'r>) {
        self.hashes.push(hash.0);
        self.records.push(Source::Row(record));
    }

    /// Adds a canonical message that this process has made, without reading it.
    #[inline]
    pub(crate) fn push_own_message(&mut self, hash: KeyHash, message: &'r [u64]) {
        self.hashes.push(hash.0);
        self.records.push(Source::Message(message));
    }

    /// Iterates over the records with the key hash `hash`.
    pub fn with_hash(&self, hash: u64) -> impl Iterator<Item = StructReader<'r>> {
        let found = self.hashes.iter().zip(&self.records).filter(move |(own, _)| **own == hash);
        found.map(|(_, record)| match *record {
            Source::Row(row) => row,
            Source::Message(message) => StructReader::root(message).expect("a canonical message has a root"),
        })
    }

    /// Writes the shard. `expected_bytes` is a hint for its size.
    ///
    /// Records are written in the order of their slots. The bytes thus depend only on the set of records, and a scan reads texts in sequence.
    pub fn write(&self, width: RowWidth, expected_bytes: usize) -> Result<ShardSections, ShardError> {
        self.write_reusing(Words::default(), width, expected_bytes)
    }

    /// As [`ShardRecords::write`], with the rows in the memory of `spare` if that is large enough.
    pub(crate) fn write_reusing(
        &self,
        spare: Words,
        width: RowWidth,
        expected_bytes: usize,
    ) -> Result<ShardSections, ShardError> {
        let function = PerfectHash::build(&self.hashes)?;
        let (slots, slot_of) = (function.slots(), function.function());
        let mut indexes = vec![UNUSED; slots as usize];
        for (index, hash) in (0..).zip(&self.hashes) {
            indexes[slot_of.slot(*hash) as usize] = index;
        }
        let mut section = SectionBuilder::reusing(spare, &[], 2, expected_bytes / 8);
        let mut rows = RowWriter::new(&mut section, ROWS_RECORDS, slots, width)?;
        let mut populated = vec![0u8; slots.div_ceil(8) as usize];
        let groups = (0_u32..).step_by(GROUP).zip(indexes.chunks(GROUP)).map(|(first, own)| {
            let later = indexes.iter().skip(first as usize + GROUP).take(GROUP);
            later.filter_map(|index| self.records.get(*index as usize)).for_each(prefetch);
            let used = (first..).zip(own).filter(|(_, index)| **index != UNUSED);
            let group: ArrayVec<(u32, _), GROUP> =
                used.map(|(slot, index)| (slot, self.records[*index as usize])).collect();
            group.iter().for_each(|(_, record)| record.prefetch());
            group
        });
        let mut groups = groups.peekable();
        while let Some(group) = groups.next() {
            group.iter().for_each(|(_, record)| record.prefetch_values());
            // The next group arrives in the cache while this one is written.
            groups.peek();
            for (slot, record) in &group {
                give_way();
                populated[*slot as usize / 8] |= 1 << (slot % 8);
                match *record {
                    Source::Row(row) => rows.put_record(&mut section, *slot, row)?,
                    Source::Message(message) => rows.put_own_message(&mut section, *slot, message)?,
                }
            }
        }
        fill_unused(&mut rows, &mut section, slots, &populated);
        section.data(ROWS_POPULATED, &populated)?;
        Ok(ShardSections { rows: section.finish(), keys: write_keys(&function)? })
    }
}

/// Copies a used row to each unused slot, so that a lookup can compare keys without checking whether the slot is used.
fn fill_unused(rows: &mut RowWriter, section: &mut SectionBuilder, slots: u32, populated: &[u8]) {
    let used = |slot: &u32| populated[*slot as usize / 8] >> (slot % 8) & 1 == 1;
    let Some(mut original) = (0..slots).find(used) else { return };
    for slot in 0..slots {
        if used(&slot) {
            original = slot;
        } else {
            rows.repeat(section, original, slot);
        }
    }
}

fn write_keys(function: &PerfectHash) -> Result<Words, SectionError> {
    let pilots = function.pilots();
    let mut section =
        SectionBuilder::new(&[function.constant(), u64::from(function.slots())], 1, pilots.len() / 8);
    section.data(KEYS_PILOTS, pilots)?;
    Ok(section.finish())
}

/// The parts of a rows section, verified once when it is opened.
#[derive(Clone, Copy, Debug)]
pub struct ShardRows {
    /// The rows, one for each slot.
    pub rows: RowList,
    /// Tells which slots are used.
    pub populated: Populated,
}

/// A bit for each slot: set if the slot is used, clear if it contains a copy of another row.
#[derive(Clone, Copy, Debug)]
pub struct Populated {
    /// Index of the first byte of the bits in the message.
    at: usize,
    slots: u32,
}

impl ShardRows {
    /// Opens the rows section with the message `words`.
    pub fn open(words: &[u64]) -> Result<Self, SectionError> {
        let section = SectionReader::new(words)?;
        let rows = section.rows(ROWS_RECORDS)?;
        let populated = section.data(ROWS_POPULATED)?;
        let expected = rows.len().div_ceil(8) as usize;
        if populated.bytes.len() != expected {
            return Err(inconsistent("bytes of populated bits", expected, populated.bytes.len()));
        }
        if rows.len() % 8 != 0 && populated.bytes.last().is_some_and(|last| last >> (rows.len() % 8) != 0) {
            return Err(inconsistent("populated bits beyond the last slot", "clear", "set"));
        }
        Ok(Self { rows, populated: Populated { at: populated.at, slots: rows.len() } })
    }
}

impl Populated {
    /// Tells whether `slot` is used. `words` is the message of the section.
    #[inline]
    #[must_use]
    pub fn get(&self, words: &[u64], slot: u32) -> bool {
        let bytes = bytemuck::cast_slice::<u64, u8>(words);
        slot < self.slots && bytes[self.at + slot as usize / 8] >> (slot % 8) & 1 == 1
    }

    /// Returns the bits of the 64 slots from `64 * block` on, of which the first must exist.
    #[inline]
    pub(crate) fn block(&self, words: &[u64], block: u32) -> u64 {
        // Data begins at a word.
        Self::block_in(&words[self.at / 8..], self.slots, block)
    }

    /// As [`Populated::block`], for the `bits` of so many `slots`. Their padding need not be clear.
    #[inline]
    pub(crate) fn block_in(bits: &[u64], slots: u32, block: u32) -> u64 {
        bits[block as usize] & u64::MAX >> 64u32.saturating_sub(slots - 64 * block)
    }

    /// Returns the index of the first byte of the bits in the message.
    pub(crate) fn first_byte(&self) -> usize {
        self.at
    }

    /// Returns the number of used slots.
    #[must_use]
    pub fn count(&self, words: &[u64]) -> u64 {
        let bytes = bytemuck::cast_slice::<u64, u8>(words);
        let bits = &bytes[self.at..self.at + self.slots.div_ceil(8) as usize];
        let (words, rest) = bits.as_chunks::<8>();
        let words = words.iter().map(|word| u64::from(u64::from_le_bytes(*word).count_ones()));
        words.sum::<u64>() + rest.iter().map(|byte| u64::from(byte.count_ones())).sum::<u64>()
    }
}

/// The parts of a keys section, verified once when it is opened.
#[derive(Clone, Copy, Debug)]
pub struct ShardKeys {
    constant: u64,
    slots: u32,
    pilots_at: usize,
    pilots: usize,
}

impl ShardKeys {
    /// Opens the keys section with the message `words`.
    pub fn open(words: &[u64]) -> Result<Self, SectionError> {
        let section = SectionReader::new(words)?;
        let constant = section.data_word(KEYS_CONSTANT);
        let slots = section.data_word(KEYS_SLOTS) as u32;
        let pilots = section.data(KEYS_PILOTS)?;
        PerfectHashRef::new(constant, slots, pilots.bytes)
            .map_err(|error| inconsistent("perfect hash", "pilots that fit the slots", error))?;
        Ok(Self { constant, slots, pilots_at: pilots.at, pilots: pilots.bytes.len() })
    }

    /// Returns the constant with which all hashes are mixed.
    pub(crate) fn constant(&self) -> u64 {
        self.constant
    }

    /// Returns the range of the pilots in the bytes of the message.
    #[must_use]
    pub fn pilots(&self) -> Range<usize> {
        self.pilots_at..self.pilots_at + self.pilots
    }

    /// Returns the perfect hash. `pilots` are the bytes at [`ShardKeys::pilots`].
    #[inline]
    #[must_use]
    pub fn function<'a>(&self, pilots: &'a [u8]) -> PerfectHashRef<'a> {
        PerfectHashRef::from_checked(self.constant, self.slots, pilots)
    }

    /// Returns the number of slots.
    #[must_use]
    pub fn slots(&self) -> u32 {
        self.slots
    }
}
