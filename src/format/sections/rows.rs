//! The records of a section: one Cap'n Proto list, followed by the texts and lists that its rows point to.

use hashbrown::HashTable;
use xxhash_rust::xxh3::xxh3_64;

use super::message::{SectionBuilder, SectionError};
use crate::wire::{
    Child, EMPTY_STRUCT, StructReader, WireError, are_equal, moved_pointer, subtree, subtree_of_root,
    without_zeros,
};

/// The width of a row: the struct size that the stored schema declares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowWidth {
    /// Number of data words.
    pub data_words: u16,
    /// Number of pointers.
    pub pointer_words: u16,
}

impl RowWidth {
    /// Returns the number of words in a row.
    #[must_use]
    pub fn words(self) -> u64 {
        u64::from(self.data_words) + u64::from(self.pointer_words)
    }
}

/// Writes canonical records into the rows of a list.
pub(super) struct RowWriter {
    first_row: usize,
    width: RowWidth,
    pools: Vec<Pool>,
}

impl RowWriter {
    /// Adds a list of `count` zeroed rows to `section`, as pointer field `field` of its root.
    pub(super) fn new(
        section: &mut SectionBuilder,
        field: u16,
        count: u32,
        width: RowWidth,
    ) -> Result<Self, SectionError> {
        let first_row = section.struct_list(field, count, width)?;
        let pools = (0..width.pointer_words).map(|_| Pool::new(Pool::SAMPLE)).collect();
        Ok(Self { first_row, width, pools })
    }

    /// Judges sooner which fields are not worth sharing, if the list has only `count` rows. No row may have been written.
    pub(super) fn shorten_sample(&mut self, count: u32) {
        let sample = (count / 16).clamp(Pool::LEAST_SAMPLE, Pool::SAMPLE);
        self.pools.fill_with(|| Pool::new(sample));
    }

    /// Returns where `words` already has `value` for pointer `index` of a row. Otherwise the caller must store it at `start`.
    #[inline]
    pub(super) fn shared(
        &mut self,
        index: usize,
        words: &[u64],
        value: &[u64],
        start: usize,
    ) -> Option<usize> {
        self.pools[index].find_or_note(words, value, start)
    }

    /// Writes the canonical message `record` into row `row`.
    pub(super) fn put(
        &mut self,
        section: &mut SectionBuilder,
        row: u32,
        record: &[u64],
    ) -> Result<(), SectionError> {
        self.put_record(section, row, StructReader::root(record)?)
    }

    /// Writes `record` into row `row`. It must be a row itself, or the root of a canonical message.
    pub(super) fn put_record(
        &mut self,
        section: &mut SectionBuilder,
        row: u32,
        record: StructReader<'_>,
    ) -> Result<(), SectionError> {
        self.put_with(section, row, record, |at| subtree(record.segment(), at))
    }

    /// As [`RowWriter::put`], for a message that this process has made. That needs no checks, which is faster.
    #[inline]
    pub(super) fn put_own_message(
        &mut self,
        section: &mut SectionBuilder,
        row: u32,
        message: &[u64],
    ) -> Result<(), SectionError> {
        let root = StructReader::root(message)?;
        let end = root.pointer_at(root.pointer_words().into()) as usize;
        self.put_with(section, row, root, |at| Ok(subtree_of_root(message, at as usize, end)))
    }

    /// Writes `record` into row `row`. `child` returns the target of the pointer in a word of its segment.
    #[inline(always)]
    fn put_with<'r>(
        &mut self,
        section: &mut SectionBuilder,
        row: u32,
        record: StructReader<'r>,
        child: impl Fn(u32) -> Result<Child<'r>, WireError>,
    ) -> Result<(), SectionError> {
        let (data, pointers) =
            (without_zeros(record.data_section()), without_zeros(record.pointer_section()).len());
        if data.len() > usize::from(self.width.data_words) || pointers > usize::from(self.width.pointer_words)
        {
            let (data_words, pointer_words) = (data.len() as u64, pointers as u64);
            return Err(SectionError::RecordTooWide { data_words, pointer_words, width: self.width });
        }
        let at = self.first_word(row);
        section.words_mut()[at..at + data.len()].copy_from_slice(data);
        let first_pointer = at + usize::from(self.width.data_words);
        for (index, pool) in self.pools[..pointers].iter_mut().enumerate() {
            let at = first_pointer + index;
            section.words_mut()[at] = match child(record.pointer_at(index as u32))? {
                Child::Null => 0,
                Child::EmptyStruct => EMPTY_STRUCT,
                Child::Subtree(subtree) => {
                    let target = pool.place(section, subtree.words())?;
                    subtree.pointer_from(at as u32, target as u32)
                }
            };
        }
        Ok(())
    }

    /// Copies row `from` to row `to`. Both then point to the same texts and lists.
    pub(super) fn repeat(&mut self, section: &mut SectionBuilder, from: u32, to: u32) {
        let width = self.width.words() as usize;
        let (from, to) = (self.first_word(from), self.first_word(to));
        let words = section.words_mut();
        words.copy_within(from..from + width, to);
        for index in usize::from(self.width.data_words)..width {
            words[to + index] =
                moved_pointer(words[from + index], (from + index) as u32, (to + index) as u32);
        }
    }

    /// Gives row `row` pointers that every reader refuses, so that its fields read as errors and not as absent.
    pub(super) fn mark_as_damaged(&self, section: &mut SectionBuilder, row: u32) {
        const CAPABILITY: u64 = 3;
        let first = self.first_word(row) + usize::from(self.width.data_words);
        section.words_mut()[first..first + usize::from(self.width.pointer_words)].fill(CAPABILITY);
    }

    /// Returns the index of the first word of row `row`.
    #[inline]
    pub(super) fn first_word(&self, row: u32) -> usize {
        self.first_row + row as usize * self.width.words() as usize
    }
}

/// Stores equal values of a pointer field once, such as genres and countries.
///
/// A field with few repeated values, such as a title, is not worth a hash table: the pool gives up if fewer than one of [`Pool::WORTHWHILE`] values
/// among the first [`Pool::SAMPLE`] repeats.
struct Pool {
    /// Start, length and hash of each value. With the hashes, the table grows without reading the values.
    known: HashTable<(u32, u32, u32)>,
    /// The number of values after which it may give up.
    sample: u32,
    values: u32,
    hits: u32,
    given_up: bool,
}

impl Pool {
    const SAMPLE: u32 = 4096;
    const LEAST_SAMPLE: u32 = 512;
    const WORTHWHILE: u32 = 128;

    fn new(sample: u32) -> Self {
        Self { known: HashTable::new(), sample, values: 0, hits: 0, given_up: false }
    }

    /// Returns the index of `subtree` in the section. Appends it unless an equal one is known.
    #[inline]
    fn place(&mut self, section: &mut SectionBuilder, subtree: &[u64]) -> Result<usize, SectionError> {
        if self.given_up {
            return section.append(subtree);
        }
        let words = &*section.words_mut();
        match self.find_or_note(words, subtree, words.len()) {
            Some(found) => Ok(found),
            None => section.append(subtree),
        }
    }

    /// Returns the index of a known value in `words` that equals `subtree`, or notes that it will lie at `start`.
    #[inline]
    fn find_or_note(&mut self, words: &[u64], subtree: &[u64], start: usize) -> Option<usize> {
        if subtree.is_empty() || self.given_up {
            return None;
        }
        // The table looks at both ends of a hash.
        let widened = |hash: u32| u64::from(hash) << 32 | u64::from(hash);
        let hash = xxh3_64(bytemuck::cast_slice(subtree)) as u32;
        self.values += 1;
        let is_equal = |&(start, length, other): &(u32, u32, u32)| {
            other == hash && are_equal(&words[start as usize..(start + length) as usize], subtree)
        };
        if let Some(found) = self.known.find(widened(hash), is_equal) {
            self.hits += 1;
            return Some(found.0 as usize);
        }
        let entry = (start as u32, subtree.len() as u32, hash);
        self.known.insert_unique(widened(hash), entry, |entry| widened(entry.2));
        if self.values == self.sample && self.hits < self.sample / Self::WORTHWHILE {
            *self = Self { given_up: true, ..Self::new(self.sample) };
        }
        None
    }
}

/// The position of the rows in a section, determined once when the section is opened.
#[derive(Clone, Copy, Debug)]
pub struct RowList {
    field: u16,
    first_row: u32,
    count: u32,
    /// Number of words in a row.
    row_words: u32,
    /// Encoded like the upper half of a struct pointer.
    widths: u32,
}

impl RowList {
    pub(super) fn new(field: u16, first_row: u32, count: u32, width: RowWidth) -> Self {
        let widths = u32::from(width.data_words) | u32::from(width.pointer_words) << 16;
        Self { field, first_row, count, row_words: width.words() as u32, widths }
    }

    /// Returns the pointer field of the root that contains the list.
    #[must_use]
    pub fn field(&self) -> u16 {
        self.field
    }

    /// Returns the index of the first row's first word in the message.
    #[inline]
    pub(crate) fn first_word(&self) -> usize {
        self.first_row as usize
    }

    /// Returns the number of words in a row.
    #[inline]
    pub(crate) fn row_words(&self) -> usize {
        self.row_words as usize
    }

    /// Returns the number of rows, including unused ones.
    #[must_use]
    pub fn len(&self) -> u32 {
        self.count
    }

    /// Tells whether there are no rows.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the width of a row. Sections of one type can have different widths.
    #[must_use]
    pub fn width(&self) -> RowWidth {
        RowWidth { data_words: self.widths as u16, pointer_words: (self.widths >> 16) as u16 }
    }

    /// Returns row `row` of the section with the message `words`.
    ///
    /// # Panics
    /// If there is no such row, or if `words` is another section.
    #[inline]
    #[must_use]
    pub fn row<'a>(&self, words: &'a [u64], row: u32) -> StructReader<'a> {
        assert!(row < self.count, "row {row} of {}", self.count);
        StructReader::within(words, self.first_row + row * self.row_words, self.widths)
    }
}
