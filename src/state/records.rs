//! The rows of one section.

use std::sync::{Arc, OnceLock};

use capnp::traits::OwnedStruct;

use super::packed::{Packed, PublishedRows};
use super::row::Row;
use super::section::{Form, Section};
use crate::cache::SectionName;
use crate::format::sections::message::SectionError;
use crate::format::sections::rows::{RowList, RowWidth};
use crate::format::sections::shard::{Populated, ShardRows};
use crate::segment::{RecordList, prefetch};
use crate::wire::{StructReader, prefetch_struct};

/// The rows of a shard or of a changes section.
///
/// A shard that was published packed may lack its plain rows. The methods that return them then unpack
/// the whole shard first, so lookups must not call those for a row that [is packed](Row::is_packed).
#[derive(Debug)]
pub(crate) struct Records {
    /// Has no rows if the shard was opened before it was unpacked.
    plain: PlainRows,
    len: u32,
    name: SectionName,
    pub(super) published: Option<Arc<PublishedRows>>,
    /// Set when a shard was packed, or found to stay plain.
    ///
    /// Without the box, the compiler could not assume that a `&Records` is constant, and a scan would check `list` again for each row.
    pub(super) packing: Box<OnceLock<Option<Packed>>>,
}

/// The plain rows of a section, located once when the section is opened.
///
/// Rows are read as words (`rows`) or through generated readers (`list`). Either way, a row costs only arithmetic.
#[derive(Debug)]
pub(super) struct PlainRows {
    pub(super) section: Arc<Section>,
    rows: RowList,
    list: RecordList,
}

impl PlainRows {
    pub(super) fn open(section: Arc<Section>, rows: RowList) -> Result<Self, SectionError> {
        let list = RecordList::new(Arc::clone(section.segment()), rows.field())
            .map_err(|error| SectionError::List { field: rows.field(), error: error.to_string() })?;
        assert_eq!(list.len(), rows.len(), "both views are of the same list");
        Ok(Self { section, rows, list })
    }

    pub(super) fn len(&self) -> u32 {
        self.rows.len()
    }

    pub(super) fn width(&self) -> RowWidth {
        self.rows.width()
    }
}

impl Records {
    /// Prepares the rows that were found in `section` for reading.
    pub(crate) fn open(section: Arc<Section>, rows: RowList) -> Result<Self, SectionError> {
        let name = if let Form::UnpackedFrom(packed) = &section.form { *packed } else { section.name() };
        let plain = PlainRows::open(section, rows)?;
        Ok(Self { plain, len: rows.len(), name, published: None, packing: Box::default() })
    }

    /// Opens the plain or packed rows of a shard. The place of the populated bits holds only if the rows are plain.
    pub(super) fn of_shard(section: Arc<Section>) -> Result<(Self, Populated), SectionError> {
        let Form::Packed(published) = &section.form else {
            let ShardRows { rows, populated } = ShardRows::open(section.words())?;
            return Ok((Self::open(section, rows)?, populated));
        };
        let (records, populated) = Self::of_shard(published.plain_or_empty())?;
        let (len, name) = (published.rows().len(), section.name());
        Ok((Self { len, name, published: Some(Arc::clone(published)), ..records }, populated))
    }

    /// Returns the name that identifies the rows: that of the packed form if a snapshot had that.
    pub(crate) fn name(&self) -> SectionName {
        self.name
    }

    /// Returns the size of the packed form, if a snapshot had that.
    pub(crate) fn published_packed_bytes(&self) -> Option<u64> {
        (self.name != self.plain.section.name()).then_some(self.name.length)
    }

    /// Returns the section of the plain rows.
    pub(crate) fn section(&self) -> &Arc<Section> {
        &self.plain().section
    }

    /// Returns the section of the plain rows, unless they are yet to be unpacked.
    #[inline]
    pub(super) fn section_if_present(&self) -> Option<&Arc<Section>> {
        match self.was_opened_plain() {
            true => Some(&self.plain.section),
            false => self.published.as_ref()?.plain_if_present().map(|plain| &plain.section),
        }
    }

    /// Returns the size of the plain rows. It is an estimate while they are yet to be unpacked.
    pub(super) fn plain_bytes(&self) -> u64 {
        let expected = || self.published.as_ref().map_or(0, |published| published.expected_bytes());
        self.section_if_present().map_or_else(expected, |section| section.name().length)
    }

    /// Passes the plain rows to `read`. If the shard lacks them, they exist only during the call.
    pub(crate) fn with_plain<R>(&self, read: impl FnOnce(&Self) -> R) -> R {
        match self.published.as_ref().filter(|published| published.plain_if_present().is_none()) {
            Some(published) => read(
                &Self::of_shard(published.temporary_plain()).expect("this process has written the section").0,
            ),
            None => read(self),
        }
    }

    /// Tells whether slots and fingerprint are checked only after the base was opened.
    pub(super) fn defers_check(&self) -> bool {
        self.published.as_ref().is_some_and(|published| published.defers_check)
    }

    #[inline(always)]
    fn was_opened_plain(&self) -> bool {
        self.plain.list.len() == self.len
    }

    #[inline(always)]
    fn plain(&self) -> &PlainRows {
        if self.was_opened_plain() { &self.plain } else { self.unpacked() }
    }

    #[cold]
    #[inline(never)]
    fn unpacked(&self) -> &PlainRows {
        self.published.as_ref().map_or(&self.plain, |published| published.plain())
    }

    #[inline(always)]
    pub(super) fn packed(&self) -> Option<&Packed> {
        self.packing.get()?.as_ref()
    }

    /// Prepares for a scan of the plain rows, which may have left memory.
    #[inline]
    pub(super) fn read_ahead(&self) {
        if let Some(file) = self.section_if_present().and_then(|section| section.segment().file()) {
            file.read_ahead();
        }
    }

    /// Takes the plain rows out of memory, if lookups read packed ones.
    pub(super) fn release_if_packed(&self) {
        if let Some(section) = self.section_if_present().filter(|_| self.packed().is_some()) {
            section.release();
        }
    }

    /// Returns the place of the plain rows.
    pub(crate) fn rows(&self) -> &RowList {
        &self.plain().rows
    }

    /// Returns the width of a row.
    pub(crate) fn width(&self) -> RowWidth {
        self.plain.width()
    }

    /// Returns the words of the plain section's message.
    #[inline]
    pub(crate) fn words(&self) -> &[u64] {
        self.plain().list.segment().words()
    }

    /// Returns the number of rows, unused ones included.
    #[inline]
    pub(crate) fn len(&self) -> u32 {
        self.len
    }

    /// Returns row `row`, or `None` if it is out of range.
    #[inline]
    pub(crate) fn get(&self, row: u32) -> Option<Row<'_>> {
        (row < self.len()).then(|| Row::new(self, row))
    }

    /// Returns row `row`, which must be in range.
    #[inline]
    pub(crate) fn row(&self, row: u32) -> Row<'_> {
        Row::new(self, row)
    }

    #[inline]
    pub(crate) fn reader(&self, row: u32) -> StructReader<'_> {
        // The test is the check of bounds that `RowList::row` makes anyway.
        if row < self.plain.rows.len() {
            return self.plain.rows.row(self.plain.list.segment().words(), row);
        }
        match self.unpacked_unless_damaged() {
            Some(plain) => plain.rows.row(plain.list.segment().words(), row),
            None => StructReader::damaged(),
        }
    }

    /// Returns `None` if the plain rows would come from a file with the wrong hash.
    #[cold]
    #[inline(never)]
    fn unpacked_unless_damaged(&self) -> Option<&PlainRows> {
        self.published.as_ref().map_or(Some(&self.plain), |published| published.plain_unless_damaged())
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, row: u32) {
        if let Some(packed) = self.packed() {
            return packed.rows.prefetch(row);
        }
        let PlainRows { rows, list, .. } = &self.plain;
        let (first, width) = (rows.first_word(), rows.row_words());
        match list.segment().words().get(first + row as usize * width..first + (row as usize + 1) * width) {
            Some([first, .., last]) if width <= 8 => [first, last].into_iter().for_each(prefetch),
            _ => prefetch_struct(self.reader(row)),
        }
    }

    /// Prefetches a row and the estimated place of its texts and lists, without waiting for the row.
    ///
    /// The estimate is wrong by a few pages. It still loads the right part of the page table, which is a large share of
    /// a cache miss on a virtual machine.
    #[inline(always)]
    pub(super) fn prefetch_with_values(&self, row: u32) {
        self.prefetch(row);
        if self.packed().is_some() {
            return;
        }
        let PlainRows { rows, list, .. } = &self.plain;
        let (words, count) = (list.segment().words(), rows.len() as usize);
        // Values follow the rows, in their order. A shard ends with one bit for each row.
        let first = rows.first_word() + count * rows.row_words();
        let length = words.len().saturating_sub(first + count / 64);
        let offset = length as f32 * row as f32 / count as f32;
        words.get(first.saturating_add(offset as usize)).into_iter().for_each(prefetch);
    }

    #[inline]
    pub(crate) fn typed<T: OwnedStruct>(&self, row: u32) -> T::Reader<'_> {
        match self.plain.list.get::<T>(row) {
            Some(record) => record,
            None => self.unpacked().list.get::<T>(row).expect("a `Row` is in range"),
        }
    }
}
