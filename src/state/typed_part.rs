//! Partial types read through generated code (keeps semantics 37).

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;

use super::{ForeignKey, Key, Search, State, TableMismatch, TypedTable};

/// Reads the records of the generated type `T` in a consumer that may hold only [one part](crate::consumer::ConsumerBuilder::part) of them.
///
/// [`Consumer::part`](crate::Consumer::part) creates a handle. It is a [`TypedTable`] whose lookups fail for the keys of other parts.
pub struct TypedPart<T, K: ?Sized>(TypedTable<T, K>);

impl<T: OwnedStruct + Introspect, K: Key + ?Sized> TypedPart<T, K> {
    pub(crate) fn new(state: &State) -> Result<Self, TableMismatch> {
        TypedTable::of_held(state).map(Self)
    }

    /// Finds a record by its key, at the cost of [`TypedTable::get`].
    #[inline]
    pub fn get<'s>(
        &self,
        state: &'s State,
        key: K::Borrowed<'_>,
    ) -> Result<Option<T::Reader<'s>>, ForeignKey> {
        let Some(table) = self.0.plain_table(state) else { return Ok(None) };
        Ok(table.get_in_part(K::bytes(key).as_ref())?.map(|row| row.typed::<T>()))
    }

    /// Iterates over the records of the part, in no particular order.
    pub fn iter_held<'s>(&self, state: &'s State) -> impl Iterator<Item = T::Reader<'s>> {
        self.0.iter(state)
    }

    /// Begins a search among the records of the part; see [`TypedTable::search`].
    pub fn search_held<'s>(&self, state: &'s State) -> crate::Result<Search<'s, T::Reader<'s>>> {
        self.0.search(state)
    }

    /// Returns the number of records in the part.
    #[must_use]
    pub fn len_held(&self, state: &State) -> u64 {
        self.0.len(state)
    }

    /// Checks that this handle can read `state`; see [`TypedTable::check`].
    pub fn check(&self, state: &State) -> Result<(), TableMismatch> {
        self.0.check(state)
    }
}

impl<T, K: ?Sized> Clone for TypedPart<T, K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}
