//! Reads rows that may be packed.

use std::cell::Cell;

use capnp::traits::OwnedStruct;

use crate::error::Result;
use crate::format::sections::packed::{UnpackedRow, Wanted};
use crate::state::dynamic::DynamicRows;
use crate::state::{DynamicTable, NaturalKey, Row};
use crate::wire::{DynamicStruct, StructReader};

/// Reads whole records without touching the plain form of [packed rows](crate::consumer::ConsumerBuilder::packed).
///
/// A packed record is unpacked into the buffer, and stays valid until its next use. Any other record is read in place, at no extra cost. The buffer
/// allocates only when a record is larger than all before.
///
/// ```no_run
/// # async fn example(consumer: hollowcast::Consumer) -> hollowcast::Result<()> {
/// let (state, mut buffer) = (consumer.read(), hollowcast::state::RowBuffer::new());
/// let airports = state.records("Airport")?;
/// if let Some(frankfurt) = buffer.get(airports, "EDDF")? {
///     println!("{:?}", frankfurt.get("name")?);
/// }
/// for row in state.index("by_country").expect("it is declared").find(&["DE".into()])? {
///     println!("{:?}", buffer.record(airports, row).get("name")?);
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Default)]
pub struct RowBuffer(UnpackedRow);

impl RowBuffer {
    /// Creates a buffer, without allocating.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the same as [`DynamicTable::get`].
    pub fn get<'b, 'k>(
        &'b mut self,
        table: DynamicTable<'b>,
        key: impl NaturalKey<'k>,
    ) -> Result<Option<DynamicStruct<'b>>> {
        Ok(table.row(key)?.map(|row| self.record(table, row)))
    }

    /// Returns the same as [`DynamicTable::record`].
    #[inline]
    pub fn record<'b>(&'b mut self, table: DynamicTable<'b>, row: Row<'b>) -> DynamicStruct<'b> {
        table.with_words(self.read(row))
    }

    /// Returns the same as [`Row::reader`].
    #[inline]
    pub fn read<'b>(&'b mut self, row: Row<'b>) -> StructReader<'b> {
        row.read(&mut self.0)
    }

    /// Returns the same as [`Row::typed`].
    #[inline]
    pub fn typed<'b, T: OwnedStruct>(&'b mut self, row: Row<'b>) -> T::Reader<'b> {
        if row.unpack(&Wanted::ALL, &mut self.0) { self.0.typed::<T>() } else { row.typed::<T>() }
    }
}

/// Lends the buffer of this thread to `read`.
#[inline(always)]
pub(in crate::state) fn with_buffer<R>(read: impl FnOnce(&mut UnpackedRow) -> R) -> R {
    thread_local! {
        static SPARE: Cell<Option<Box<UnpackedRow>>> = const { Cell::new(None) };
    }
    // A call within `read`, or at the end of the thread, gets a new buffer.
    let mut buffer = SPARE.try_with(Cell::take).ok().flatten().unwrap_or_default();
    let result = read(&mut buffer);
    let _ = SPARE.try_with(|spare| spare.set(Some(buffer)));
    result
}
