//! A borrowed record.

use capnp::traits::{IntoInternalStructReader, OwnedStruct};

use super::records::Records;
use crate::error::{Classify, ErrorKind};
use crate::segment::AnyRecord;
use crate::wire::{KeyError, StructReader, WireError};

/// A record, borrowed from a state.
///
/// [`Row::typed`] reads the record through generated code. Without generated code, pass the row to
/// [`DynamicTable::record`](super::DynamicTable::record) to read fields by name. All of these read the plain row; a
/// [`RowBuffer`](super::RowBuffer) reads the packed one.
#[derive(Clone, Copy)]
pub struct Row<'s> {
    records: &'s Records,
    row: u32,
}

impl std::fmt::Debug for Row<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Row").field("row", &self.row).finish_non_exhaustive()
    }
}

impl<'s> Row<'s> {
    #[inline]
    pub(crate) fn new(records: &'s Records, row: u32) -> Self {
        Self { records, row }
    }

    #[inline(always)]
    pub(super) fn place(self) -> (&'s Records, u32) {
        (self.records, self.row)
    }

    /// Returns a reader of the record's words, for use with a schema that is known at run time.
    #[inline]
    #[must_use]
    pub fn reader(&self) -> StructReader<'s> {
        self.records.reader(self.row)
    }

    /// Returns the reader within all generated ones.
    #[inline(always)]
    pub(super) fn fields(&self) -> capnp::private::layout::StructReader<'s> {
        self.typed::<AnyRecord>().into_internal_struct_reader()
    }

    /// Returns the record as the generated reader of `T`, which must be the type of the record.
    #[inline]
    #[must_use]
    pub fn typed<T: OwnedStruct>(&self) -> T::Reader<'s> {
        self.records.typed::<T>(self.row)
    }
}

/// Methods of [`Row`] that only Hollowcast's own crates use.
pub trait PrefetchRow {
    /// Begins to load the row into the cache.
    fn prefetch(&self);
}

impl PrefetchRow for Row<'_> {
    #[inline(always)]
    fn prefetch(&self) {
        self.records.prefetch(self.row);
    }
}

/// Groups borrowed records into batches of `size`.
pub(super) fn batches<R>(mut records: impl Iterator<Item = R>, size: usize) -> impl Iterator<Item = Vec<R>> {
    assert!(size > 0, "a batch has at least one record");
    let batches = std::iter::repeat_with(move || records.by_ref().take(size).collect::<Vec<R>>());
    batches.take_while(|batch| !batch.is_empty())
}

/// An error while reading a record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RowError {
    #[error(transparent)]
    Words(#[from] WireError),
    #[error(transparent)]
    Key(#[from] KeyError),
}

impl Classify for RowError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Words(error) => error.kind(),
            Self::Key(error) => error.kind(),
        }
    }
}
