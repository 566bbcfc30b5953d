//! The changes of a type between two adjacent versions.

use super::message::{SectionBuilder, SectionError, SectionReader, inconsistent};
use super::rows::{RowList, RowWidth, RowWriter};
use crate::identifiers::KeyHash;
use crate::segment::Words;

const HASHES: u16 = 0;
const RECORDS: u16 = 1;
const ADDED: u16 = 2;
const REMOVED: u16 = 3;

/// A record that was added or changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Written<R> {
    /// Key hash of the record.
    pub hash: KeyHash,
    /// True if the version that the change is applied to has no record with this hash.
    pub added: bool,
    /// The record, or its position.
    pub record: R,
}

/// The changes of a type. Both lists are in strictly ascending order of hashes, and no hash is in both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Change<R> {
    /// Added and changed records.
    pub written: Vec<Written<R>>,
    /// Key hashes of removed records.
    pub removed: Vec<KeyHash>,
}

impl<R> Default for Change<R> {
    fn default() -> Self {
        Self { written: Vec::new(), removed: Vec::new() }
    }
}

impl<R> Change<R> {
    /// Counts the added, removed and changed records.
    #[must_use]
    pub(crate) fn counts(&self) -> ChangeCounts {
        let added = self.written.iter().filter(|written| written.added).count() as u64;
        ChangeCounts { added, removed: self.removed.len() as u64, changed: self.written.len() as u64 - added }
    }
}

/// Number of added, removed and changed records between two versions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ChangeCounts {
    /// Records that only the newer version has.
    pub added: u64,
    /// Records that only the older version has.
    pub removed: u64,
    /// Records that differ between the versions.
    pub changed: u64,
}

/// Writes the changes section for the records with the hashes `written` and for the `removed` hashes.
///
/// `is_added(i)` tells whether record `i` is new, `message(i, row)` passes its canonical message to `row`.
///
/// # Panics
/// If hashes are not in strictly ascending order.
pub(crate) fn write_changes(
    width: RowWidth,
    written: impl ExactSizeIterator<Item = KeyHash> + Clone,
    is_added: impl Fn(usize) -> bool,
    removed: impl ExactSizeIterator<Item = KeyHash> + Clone,
    mut message: impl FnMut(usize, &mut dyn FnMut(&[u64]) -> Result<(), SectionError>) -> Result<(), SectionError>,
) -> Result<Words, SectionError> {
    let count = written.len();
    let expected_words = count * (2 + width.words() as usize) + removed.len();
    write_changes_with(width, written, is_added, removed, expected_words, |section, rows| {
        (0..count).try_for_each(|row| message(row, &mut |record| rows.put(section, row as u32, record)))
    })
}

/// As [`write_changes`], but `fill` writes the rows, in any order. The section begins with room for `expected_words`.
pub(super) fn write_changes_with(
    width: RowWidth,
    written: impl ExactSizeIterator<Item = KeyHash> + Clone,
    is_added: impl Fn(usize) -> bool,
    removed: impl ExactSizeIterator<Item = KeyHash> + Clone,
    expected_words: usize,
    fill: impl FnOnce(&mut SectionBuilder, &mut RowWriter) -> Result<(), SectionError>,
) -> Result<Words, SectionError> {
    assert!(written.clone().is_sorted_by(|before, after| before < after), "written hashes ascend");
    assert!(removed.clone().is_sorted_by(|before, after| before < after), "removed hashes ascend");
    let count = written.len();
    let mut section = SectionBuilder::new(&[], 4, expected_words);
    section.u64_list(HASHES, written.map(|hash| hash.0))?;
    let mut rows = RowWriter::new(&mut section, RECORDS, count as u32, width)?;
    let mut added = vec![0u8; count.div_ceil(8)];
    for row in 0..count {
        added[row / 8] |= u8::from(is_added(row)) << (row % 8);
    }
    fill(&mut section, &mut rows)?;
    section.data(ADDED, &added)?;
    section.u64_list(REMOVED, removed.map(|hash| hash.0))?;
    Ok(section.finish())
}

/// The parts of a changes section, verified once when it is opened.
#[derive(Clone, Debug)]
pub struct Changes {
    /// The added and changed records, in ascending order of hashes.
    pub rows: RowList,
    hashes_at: usize,
    added_at: usize,
    removed_at: usize,
    removed: usize,
}

impl Changes {
    /// Opens the changes section with the message `words` and verifies its hashes.
    pub fn open(words: &[u64]) -> Result<Self, SectionError> {
        let changes = Self::from_checked(words)?;
        changes.expect_order(words)?;
        Ok(changes)
    }

    /// Opens a changes section whose hashes were verified before.
    pub fn from_checked(words: &[u64]) -> Result<Self, SectionError> {
        let section = SectionReader::new(words)?;
        let rows = section.rows(RECORDS)?;
        let hashes = section.u64_list(HASHES)?;
        let added = section.data(ADDED)?;
        let removed = section.u64_list(REMOVED)?;
        if hashes.words.len() != rows.len() as usize {
            return Err(inconsistent("number of hashes", rows.len(), hashes.words.len()));
        }
        if added.bytes.len() != hashes.words.len().div_ceil(8) {
            return Err(inconsistent(
                "bytes of added bits",
                hashes.words.len().div_ceil(8),
                added.bytes.len(),
            ));
        }
        Ok(Self {
            rows,
            hashes_at: hashes.at,
            added_at: added.at,
            removed_at: removed.at,
            removed: removed.words.len(),
        })
    }

    fn expect_order(&self, words: &[u64]) -> Result<(), SectionError> {
        let (hashes, removed) = (self.hashes(words), self.removed(words));
        let ascend = |hashes: &[u64]| hashes.windows(2).all(|pair| pair[0] < pair[1]);
        if !ascend(hashes) || !ascend(removed) {
            return Err(inconsistent("order of hashes", "strictly ascending", "not ascending"));
        }
        if removed.iter().any(|hash| hashes.binary_search(hash).is_ok()) {
            return Err(inconsistent("hash", "written or removed", "both"));
        }
        Ok(())
    }

    /// Returns the hashes of the added and changed records, in ascending order.
    #[inline]
    #[must_use]
    pub fn hashes<'a>(&self, words: &'a [u64]) -> &'a [u64] {
        &words[self.hashes_at..self.hashes_at + self.rows.len() as usize]
    }

    /// Returns the hashes of the removed records, in ascending order.
    #[must_use]
    pub fn removed<'a>(&self, words: &'a [u64]) -> &'a [u64] {
        &words[self.removed_at..self.removed_at + self.removed]
    }

    /// Tells whether the record in row `row` is new.
    #[must_use]
    pub fn added(&self, words: &[u64], row: u32) -> bool {
        let bytes = bytemuck::cast_slice::<u64, u8>(words);
        bytes[self.added_at + row as usize / 8] >> (row % 8) & 1 == 1
    }
}
