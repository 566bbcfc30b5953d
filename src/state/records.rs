//! The rows of one section.

use std::sync::{Arc, OnceLock};

use capnp::traits::OwnedStruct;

use super::packed::Packed;
use super::row::Row;
use super::section::Section;
use crate::format::sections::message::SectionError;
use crate::format::sections::rows::RowList;
use crate::segment::{RecordList, prefetch};
use crate::wire::{StructReader, prefetch_struct};

/// The rows of a section, located once when the section is opened.
///
/// Rows are read as words (`rows`) or through generated readers (`list`). Either way, a row costs only arithmetic.
#[derive(Debug)]
pub(crate) struct Records {
    section: Arc<Section>,
    rows: RowList,
    list: RecordList,
    /// Set when a shard was packed, or found to stay plain.
    ///
    /// Without the box, the compiler could not assume that a `&Records` is constant, and a scan would check `list` again for each row.
    pub(super) packing: Box<OnceLock<Option<Packed>>>,
}

impl Records {
    /// Prepares the rows that were found in `section` for reading.
    pub(crate) fn open(section: Arc<Section>, rows: RowList) -> Result<Self, SectionError> {
        let list = RecordList::new(Arc::clone(section.segment()), rows.field())
            .map_err(|error| SectionError::List { field: rows.field(), error: error.to_string() })?;
        assert_eq!(list.len(), rows.len(), "both views are of the same list");
        Ok(Self { section, rows, list, packing: Box::default() })
    }

    pub(crate) fn section(&self) -> &Arc<Section> {
        &self.section
    }

    #[inline(always)]
    pub(super) fn packed(&self) -> Option<&Packed> {
        self.packing.get()?.as_ref()
    }

    /// Prepares for a scan of the plain rows, which may have left memory.
    #[inline]
    pub(super) fn read_ahead(&self) {
        self.section.segment().file().into_iter().for_each(|file| file.read_ahead());
    }

    /// Takes the plain rows out of memory, if lookups read packed ones.
    pub(super) fn release_if_packed(&self) {
        if self.packed().is_some() {
            self.section.release();
        }
    }

    /// Returns the place of the rows.
    pub(crate) fn rows(&self) -> &RowList {
        &self.rows
    }

    /// Returns the words of the section's message.
    #[inline]
    pub(crate) fn words(&self) -> &[u64] {
        self.list.segment().words()
    }

    /// Returns the number of rows, unused ones included.
    #[inline]
    pub(crate) fn len(&self) -> u32 {
        self.list.len()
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
        self.rows.row(self.words(), row)
    }

    #[inline(always)]
    pub(super) fn prefetch(&self, row: u32) {
        if let Some(packed) = self.packed() {
            return packed.rows.prefetch(row);
        }
        let (first, width) = (self.rows.first_word(), self.rows.row_words());
        match self.words().get(first + row as usize * width..first + (row as usize + 1) * width) {
            Some([first, .., last]) if width <= 8 => [first, last].into_iter().for_each(prefetch),
            _ => prefetch_struct(self.reader(row)),
        }
    }

    #[inline]
    pub(crate) fn typed<T: OwnedStruct>(&self, row: u32) -> T::Reader<'_> {
        self.list.get::<T>(row).expect("a `Row` is in range")
    }
}
