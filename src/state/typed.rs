//! Tables read through generated code.

use std::marker::PhantomData;
use std::sync::Arc;

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;
use either::Either;
use rayon::prelude::*;

use super::key::{Key, check_key};
use super::per_schema::PerSchema;
use super::row::batches;
use super::{Search, State, Table};
use crate::error::{Classify, ErrorKind};
use crate::part::Part;
use crate::schema::{Compatibility, Schema, SchemaBuilder, SchemaError, TypeFilter};

/// Reads the records of the generated type `T` by their key.
///
/// [`Consumer::table`](crate::Consumer::table) creates a handle, which can be used with every state of the consumer. Handles are cheap to clone.
///
/// ```standalone_crate,no_run
/// # mod generated {
/// #     #![allow(warnings, clippy::all)]
/// #     pub mod movies_capnp {
/// #         include!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/generated/movies_capnp.rs"));
/// #     }
/// # }
/// # use generated::movies_capnp;
/// use movies_capnp::movie;
///
/// # fn main() {}
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// # let consumer = hollowcast::Consumer::open("./data/movies").await?;
/// let movies = consumer.table::<movie::Owned, u32>()?;
/// let state = consumer.read();
/// if let Some(movie) = movies.get(&state, 42) {
///     println!("{}", movie.get_title()?.to_str()?);
/// }
/// println!("{} movies", movies.iter(&state).count());
/// # Ok(())
/// # }
/// ```
pub struct TypedTable<T, K: ?Sized> {
    /// The position of the table in [`State::tables`].
    tables: PerSchema<usize>,
    /// The schema of `T`.
    own: Arc<Schema>,
    /// Whether a [`TypedPart`](super::TypedPart) wraps this handle, which may then read a partial table.
    reads_part: bool,
    types: PhantomData<fn() -> (T, Box<K>)>,
}

impl<T: OwnedStruct + Introspect, K: Key + ?Sized> TypedTable<T, K> {
    /// Creates a handle after checking `T` and `K` against the schema of `state`.
    pub(crate) fn new(state: &State) -> Result<Self, TableMismatch> {
        Self::create(state, false)
    }

    /// As [`TypedTable::new`], for a type that may be partial.
    pub(super) fn of_held(state: &State) -> Result<Self, TableMismatch> {
        Self::create(state, true)
    }

    fn create(state: &State, reads_part: bool) -> Result<Self, TableMismatch> {
        let own = SchemaBuilder::default().record::<T>().build()?;
        let tables = PerSchema::new(state, find::<K>(&own, state, reads_part)?);
        Ok(Self { tables, own: Arc::new(own), reads_part, types: PhantomData })
    }

    /// Finds a record by its key.
    ///
    /// A lookup takes no lock and does not allocate, except for keys of more than 256 bytes. It costs one cache miss, or a few if the record was
    /// changed recently. It reads the plain row, so use a [reader](TypedTable::reader) with packed rows.
    ///
    /// Returns `None` as well if the schema of `state` is incompatible with `T`; see [`TypedTable::check`].
    #[inline(always)]
    #[must_use]
    pub fn get<'s>(&self, state: &'s State, key: K::Borrowed<'_>) -> Option<T::Reader<'s>> {
        let table = self.plain_table(state)?;
        if size_of::<K::Bytes>() <= size_of::<u64>() {
            return table.get_number(K::bytes(key)).map(T::Reader::from);
        }
        Some(table.get_bytes(K::bytes(key).as_ref())?.typed::<T>())
    }

    /// Returns the result of [`TypedTable::get`] for each key, in the order of the keys.
    ///
    /// This is faster than a loop, because the processor waits for the memory of up to 32 records at the same time.
    pub fn get_many<'s, 'k>(
        &self,
        state: &'s State,
        keys: impl IntoIterator<Item = K::Borrowed<'k>>,
    ) -> impl Iterator<Item = Option<T::Reader<'s>>> {
        let rows = match self.plain_table(state) {
            Some(table) => Either::Left(table.get_many_bytes(keys.into_iter().map(K::bytes))),
            None => Either::Right(keys.into_iter().map(|_| None)),
        };
        rows.map(|row| row.map(|row| row.typed::<T>()))
    }

    /// Iterates over all records, in no particular order.
    pub fn iter<'s>(&self, state: &'s State) -> impl Iterator<Item = T::Reader<'s>> {
        self.plain_table(state).into_iter().flat_map(Table::rows).map(|row| row.typed::<T>())
    }

    /// Passes all records to `map` in parallel, on the caller's [`rayon`] pool, and iterates over the results.
    ///
    /// Generated readers cannot be sent to other threads, but the results may borrow from the state. To filter, return an `Option` and `flatten`.
    pub fn par_map<'s, R: Send>(
        &self,
        state: &'s State,
        map: impl Fn(T::Reader<'s>) -> R + Send + Sync,
    ) -> impl ParallelIterator<Item = R> {
        self.plain_table(state)
            .into_par_iter()
            .flat_map(Table::par_rows)
            .map(move |row| map(row.typed::<T>()))
    }

    /// Iterates over all records in batches of `size`, without copying them. The last batch may be smaller.
    ///
    /// # Panics
    /// Panics if `size` is 0.
    pub fn batches<'s>(&self, state: &'s State, size: usize) -> impl Iterator<Item = Vec<T::Reader<'s>>> {
        batches(self.iter(state), size)
    }

    /// Begins a [`Search`], which combines indexes. It fails if [`TypedTable::check`] does.
    pub fn search<'s>(&self, state: &'s State) -> crate::Result<Search<'s, T::Reader<'s>>> {
        let table = match self.plain_table(state) {
            Some(table) => table,
            None => &*state.tables()[find::<K>(&self.own, state, self.reads_part)?],
        };
        Ok(Search::new(state, table, |_, row| row.typed::<T>()))
    }

    /// Returns the number of records.
    #[must_use]
    pub fn len(&self, state: &State) -> u64 {
        self.table(state).map_or(0, Table::len)
    }

    /// Tells whether there are no records.
    #[must_use]
    pub fn is_empty(&self, state: &State) -> bool {
        self.len(state) == 0
    }

    /// Checks that this handle can read `state`.
    ///
    /// This fails after a [break](crate#glossary) to an incompatible schema. The other methods then treat the table as empty.
    pub fn check(&self, state: &State) -> Result<(), TableMismatch> {
        find::<K>(&self.own, state, self.reads_part).map(|_| ())
    }

    pub(super) fn schema(&self) -> &Schema {
        &self.own
    }

    pub(super) fn name(&self) -> &str {
        &self.own.types()[0].name
    }

    #[inline(always)]
    pub(super) fn table<'s>(&self, state: &'s State) -> Option<&'s Table> {
        let position = |state: &State| find::<K>(&self.own, state, self.reads_part).ok();
        let index = self.tables.with(state, position, |index| *index)?;
        state.tables().get(index).map(|table| &**table)
    }

    /// Returns the table for a call that reads its plain rows.
    #[inline(always)]
    pub(super) fn plain_table<'s>(&self, state: &'s State) -> Option<&'s Table> {
        let position = |state: &State| find::<K>(&self.own, state, self.reads_part).ok();
        let index = self.tables.with_plain_rows(state, &self.own, position, |index| *index)?;
        state.tables().get(index).map(|table| &**table)
    }
}

impl<T, K: ?Sized> Clone for TypedTable<T, K> {
    fn clone(&self) -> Self {
        Self { tables: self.tables.clone(), own: Arc::clone(&self.own), ..*self }
    }
}

/// Finds the table of the only type in `own`, and checks the schema and the key.
fn find<K: Key + ?Sized>(own: &Schema, state: &State, reads_part: bool) -> Result<usize, TableMismatch> {
    let at = find_type(own, state)?;
    if !reads_part {
        whole_table_index(state.tables()[at].name(), state)?;
    }
    check_key::<K>(state.tables()[at].name(), state.tables()[at].keys())?;
    Ok(at)
}

/// Finds the table of the only type in `own`, and checks the schema.
pub(crate) fn find_type(own: &Schema, state: &State) -> Result<usize, TableMismatch> {
    let type_name = own.types()[0].name.clone();
    let at = table_index(&type_name, state)?;
    if let Compatibility::Break(reasons) = own.compatibility(state.schema()) {
        let reasons: Vec<String> = reasons.iter().map(ToString::to_string).collect();
        return Err(TableMismatch::Layout { type_name, reasons: reasons.join("; ") });
    }
    Ok(at)
}

/// Returns the position of a table in [`State::tables`].
pub(super) fn table_index(type_name: &str, state: &State) -> Result<usize, TableMismatch> {
    let at = state.tables().iter().position(|table| table.name() == type_name);
    at.ok_or_else(|| match state.schema().find_type(type_name) {
        Some(_) => {
            TableMismatch::FilteredOut { type_name: type_name.to_owned(), filter: state.filter().clone() }
        }
        None => TableMismatch::NoSuchType { type_name: type_name.to_owned() },
    })
}

/// As [`table_index`], but refuses a partial table, where a lookup would miss the keys of other parts (keeps semantics 37).
pub(super) fn whole_table_index(type_name: &str, state: &State) -> Result<usize, TableMismatch> {
    let at = table_index(type_name, state)?;
    match state.tables()[at].part {
        Some(part) => Err(TableMismatch::Partial { type_name: type_name.to_owned(), part }),
        None => Ok(at),
    }
}

/// The error for a table or reference that the dataset does not have in the requested form.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TableMismatch {
    /// The dataset has no such type.
    #[error("the dataset has no type {type_name}")]
    NoSuchType {
        /// The requested type.
        type_name: String,
    },
    /// The dataset has the type, but the state was loaded without it.
    #[error("type {type_name} was filtered out: only {filter} are loaded; add it to the consumer's types")]
    FilteredOut {
        /// The requested type.
        type_name: String,
        /// The types that were loaded.
        filter: TypeFilter,
    },
    /// The state has only one part of the type.
    #[error(
        "only partition {part} of type {type_name} is loaded, but this needs all of its records; read it as a partition, or load the whole type"
    )]
    Partial {
        /// The requested type.
        type_name: String,
        /// The part that is held.
        part: Part,
    },
    /// The generated code has no usable schema.
    #[error(transparent)]
    Schema(#[from] SchemaError),
    /// The generated code, or the required layout, does not match the schema of the dataset.
    #[error(
        "type {type_name} has another layout than the program reads: {reasons}; adapt the program to the dataset's schema"
    )]
    Layout {
        /// The requested type.
        type_name: String,
        /// The differences.
        reasons: String,
    },
    /// The key has other fields.
    #[error("type {type_name} is keyed by {declared}, not by {asked}")]
    Key {
        /// The requested type.
        type_name: String,
        /// The requested [`Key`] type.
        asked: &'static str,
        /// The key fields in the schema.
        declared: String,
    },
    /// The type has no key.
    #[error("type {type_name} has no key; iterate over its records instead")]
    Keyless {
        /// The requested type.
        type_name: String,
    },
    /// The field does not reference another type.
    #[error("{type_name}.{path} is no reference to a type of the dataset; fields with $references are: {}", or_none(.known))]
    NoReference {
        /// The type that has the field.
        type_name: String,
        /// The requested field.
        path: String,
        /// All fields of the type that are references.
        known: Vec<String>,
    },
    /// The field references another type than requested.
    #[error("{type_name}.{path} references {target}, not {asked}")]
    Target {
        /// The type that has the field.
        type_name: String,
        /// The requested field.
        path: String,
        /// The referenced type in the schema.
        target: String,
        /// The requested type.
        asked: String,
    },
}

fn or_none(names: &[String]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

impl Classify for TableMismatch {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}
