//! Looks up rows that may be packed, through generated code.

use std::convert::Infallible;

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;

use crate::error::Result;
use crate::format::sections::packed::{UnpackedRow, Wanted};
use crate::schema::TypeIndex;
use crate::state::packed::PackedRow;
use crate::state::wanted::Found;
use crate::state::{Key, Row, State, Table, TypedTable};
use crate::wire::{KeyPlan, add_pointers};

/// Finds records of the generated type `T` without touching the plain form of [packed rows](crate::consumer::ConsumerBuilder::packed).
///
/// [`TypedTable::reader`] creates one. It owns a buffer, so each thread needs its own, and a record stays valid until the next call. It works with
/// every state of the consumer, packed or not, and allocates only when a record is larger than all before.
///
/// ```standalone_crate,no_run
/// # #[allow(warnings, clippy::all)]
/// # pub mod movies_capnp {
/// #     include!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/generated/movies_capnp.rs"));
/// # }
/// # use movies_capnp::movie;
/// # fn main() {}
/// # async fn example(dataset: hollowcast::Dataset) -> Result<(), Box<dyn std::error::Error>> {
/// let consumer = hollowcast::Consumer::builder(&dataset).packed(true).start().await?;
/// let mut movies = consumer.table::<movie::Owned, u32>()?.reader().only(["title"])?;
/// let state = consumer.read();
/// if let Some(movie) = movies.get(&state, 42) {
///     println!("{} ({})", movie.get_title()?.to_str()?, movie.get_year());
/// }
/// # Ok(())
/// # }
/// ```
pub struct TableReader<T, K: ?Sized> {
    table: TypedTable<T, K>,
    /// `None` for whole records.
    only: Option<Wanted>,
    buffer: UnpackedRow,
}

impl<T: OwnedStruct + Introspect, K: Key + ?Sized> TypedTable<T, K> {
    /// Creates a reader with a buffer of its own, which [packed rows](crate::consumer::ConsumerBuilder::packed) need.
    #[must_use]
    pub fn reader(&self) -> TableReader<T, K> {
        TableReader { table: self.clone(), only: None, buffer: UnpackedRow::default() }
    }
}

impl<T: OwnedStruct + Introspect, K: Key + ?Sized> TableReader<T, K> {
    /// Unpacks only these texts, lists and structs, which is faster. The key and the numbers of the record itself are always there.
    ///
    /// The other fields read as absent, also in rows that are not packed, so a test notices a missing name. A dotted name selects all of the
    /// struct that it leads into.
    ///
    /// # Errors
    /// `NotFound` if `T` has no such field.
    pub fn only(mut self, fields: impl IntoIterator<Item: AsRef<str>>) -> Result<Self> {
        let schema = self.table.schema();
        let mut pointers: Vec<_> = KeyPlan::new(schema, TypeIndex(0)).pointers().collect();
        for name in fields {
            let path = schema.field_path(TypeIndex(0), name.as_ref())?;
            let along: Vec<_> = schema.fields_along(schema.types()[0].structure, &path).collect();
            let own = along.iter().find(|field| field.value_type().is_some()).or(along.last());
            own.into_iter().for_each(|field| add_pointers(schema, &field.kind, &mut pointers));
        }
        self.only = Some(Wanted::only(pointers));
        Ok(self)
    }

    /// Finds a record by its key, as [`TypedTable::get`] does.
    #[inline]
    pub fn get<'r>(&'r mut self, state: &'r State, key: K::Borrowed<'_>) -> Option<T::Reader<'r>> {
        let (table, key) = (self.table.table(state)?, K::bytes(key));
        self.read_probable(table, table.probable_row(key.as_ref())?, key.as_ref())
    }

    /// Passes the result of [`TableReader::get`] for each key to `each`, in the order of the keys.
    ///
    /// This is faster than a loop, because the processor waits for the memory of up to 32 records at the same time.
    pub fn get_many<'k>(
        &mut self,
        state: &State,
        keys: impl IntoIterator<Item = K::Borrowed<'k>>,
        mut each: impl FnMut(Option<T::Reader<'_>>),
    ) {
        let Some(table) = self.table.table(state) else { return keys.into_iter().for_each(|_| each(None)) };
        let Ok(()) = table.for_each_probable_row(keys.into_iter().map(K::bytes), |key, row| {
            each(row.and_then(|row| self.read_probable(table, row, key)));
            Ok::<(), Infallible>(())
        });
    }

    /// Reads the record with `key`, given its [probable row](Table::probable_row).
    #[inline(always)]
    fn read_probable<'r>(&'r mut self, table: &'r Table, row: Row<'r>, key: &[u8]) -> Option<T::Reader<'r>> {
        if !row.is_packed() {
            return Some(self.read(row));
        }
        match table.unpack_by_key(row, key, self.only.as_ref().unwrap_or(&Wanted::ALL), &mut self.buffer)? {
            Found::InBuffer => Some(self.buffer.typed::<T>()),
            Found::InRow(row) => Some(self.read(row)),
        }
    }

    /// Reads a row of type `T` that an [`Index`](crate::state::Index), a [`Reference`](crate::state::Reference) or a comparison has found.
    #[inline]
    pub fn read<'r>(&'r mut self, row: Row<'r>) -> T::Reader<'r> {
        let is_in_buffer = row.unpack(self.only.as_ref().unwrap_or(&Wanted::ALL), &mut self.buffer)
            || self.only.as_ref().is_some_and(|only| self.buffer.copy(row.reader(), only).is_ok());
        if is_in_buffer { self.buffer.typed::<T>() } else { row.typed::<T>() }
    }
}
