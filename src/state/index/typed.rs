//! Indexes read through generated code.

use std::any::type_name;
use std::iter::{Empty, empty};
use std::marker::PhantomData;
use std::ops::{Deref, RangeBounds};
use std::sync::Arc;

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;
use either::Either;

use super::error::Problem;
use super::{Index, IndexError, IndexKey};
use crate::schema::{Schema, SchemaBuilder, Type};
use crate::state::per_schema::PerSchema;
use crate::state::typed::find_type;
use crate::state::{Row, State};

/// Finds records of the generated type `T` by the values of their fields.
///
/// [`Consumer::index`](crate::Consumer::index) creates a handle, which can be used with every state of the consumer. Handles are cheap to clone.
/// Searches take no lock and do not allocate, except for keys of more than 256 bytes.
///
/// ```standalone_crate,no_run
/// # #[allow(warnings, clippy::all)]
/// # pub mod movies_capnp {
/// #     include!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/generated/movies_capnp.rs"));
/// # }
/// use hollowcast::state::IndexDefinition;
/// use movies_capnp::movie;
///
/// # fn main() {}
/// # async fn example() -> hollowcast::Result<()> {
/// # let dataset = hollowcast::Dataset::open("./data/movies")?;
/// let definition = IndexDefinition::hash("by_title", "Movie", ["title"]);
/// let consumer = hollowcast::Consumer::builder(&dataset).index(definition).start().await?;
/// let by_title = consumer.index::<movie::Owned, String>("by_title")?;
/// let state = consumer.read();
/// for movie in by_title.find(&state, "Solaris") {
///     println!("{}", movie.get_id());
/// }
/// # Ok(())
/// # }
/// ```
pub struct TypedIndex<T, K> {
    name: Arc<str>,
    /// The position of the index in [`State::indexes`].
    positions: PerSchema<usize>,
    /// The schema of `T`.
    own: Arc<Schema>,
    types: PhantomData<fn() -> (T, K)>,
}

impl<T: OwnedStruct + Introspect, K: IndexKey> TypedIndex<T, K> {
    /// Creates a handle after checking `T` and `K` against the index `name` of `state`.
    pub(crate) fn new(state: &State, name: &str) -> crate::Result<Self> {
        let own = SchemaBuilder::default().record::<T>().build()?;
        let position = position::<K>(&own, state, name).map_err(|problem| problem.of(name))?;
        let positions = PerSchema::new(state, position);
        Ok(Self { name: name.into(), positions, own: Arc::new(own), types: PhantomData })
    }

    /// Finds a record with this key: the only one of a unique index, or else any.
    #[inline(always)]
    #[must_use]
    pub fn get<'s>(&self, state: &'s State, key: K::Borrowed<'_>) -> Option<T::Reader<'s>> {
        Some(self.index(state)?.first_equal(K::values(key).as_ref())?.typed::<T>())
    }

    /// Finds all records with this key, in no particular order.
    pub fn find<'s>(
        &self,
        state: &'s State,
        key: K::Borrowed<'_>,
    ) -> impl Iterator<Item = T::Reader<'s>> + use<'s, T, K> {
        or_empty(self.index(state).map(|index| index.equal(K::values(key).as_ref())))
            .map(|row| row.typed::<T>())
    }

    /// Checks that this handle can read `state`. Otherwise the other methods find nothing.
    pub fn check(&self, state: &State) -> Result<(), IndexError> {
        position::<K>(&self.own, state, &self.name).map(|_| ()).map_err(|problem| problem.of(&self.name))
    }

    #[inline(always)]
    fn index<'s>(&self, state: &'s State) -> Option<&'s Index> {
        let find = |state: &State| position::<K>(&self.own, state, &self.name).ok();
        state.indexes().get(self.positions.with_plain_rows(state, &self.own, find, |position| *position)?)
    }
}

/// Finds records of the generated type `T` in the order of their keys, and by key like a [`TypedIndex`].
///
/// [`Consumer::sorted_index`](crate::Consumer::sorted_index) creates a handle. `K` stands for all fields of the index, or for the leading ones.
/// Iterators ascend, and descend after [`Iterator::rev`]. They return a record once for each of its distinct keys that matches.
pub struct SortedIndex<T, K>(TypedIndex<T, K>);

impl<T: OwnedStruct + Introspect, K: IndexKey> SortedIndex<T, K> {
    /// Creates a handle after checking that the index is sorted.
    pub(crate) fn new(state: &State, handle: TypedIndex<T, K>) -> Result<Self, IndexError> {
        state.index(&handle.name).map_or(Ok(()), Index::expect_sorted).map(|()| Self(handle))
    }

    /// Finds the records with keys in `range`. Without a lower bound, nulls in the first field are skipped.
    pub fn range<'s, 'k, R: RangeBounds<K::Borrowed<'k>>>(
        &self,
        state: &'s State,
        range: R,
    ) -> impl DoubleEndedIterator<Item = T::Reader<'s>> + use<'s, T, K, R> {
        self.scan(state, |index| {
            let pattern = |key: &K::Borrowed<'k>| index.pattern(K::values(*key).as_ref());
            index.between(range.start_bound().map(pattern), range.end_bound().map(pattern))
        })
        .map(|row| row.typed::<T>())
    }

    /// Finds the records whose keys start with `key`: a text or data in its last field is a prefix, and all other fields are equal.
    pub fn starting_with<'s>(
        &self,
        state: &'s State,
        key: K::Borrowed<'_>,
    ) -> impl DoubleEndedIterator<Item = T::Reader<'s>> + use<'s, T, K> {
        self.scan(state, |index| index.beginning(K::values(key).as_ref())).map(|row| row.typed::<T>())
    }

    /// Iterates over all records, nulls first.
    pub fn iter<'s>(
        &self,
        state: &'s State,
    ) -> impl DoubleEndedIterator<Item = T::Reader<'s>> + use<'s, T, K> {
        self.scan(state, |index| index.beginning(&[])).map(|row| row.typed::<T>())
    }

    /// Returns a record with the lowest key whose first field is not null.
    #[must_use]
    pub fn first<'s>(&self, state: &'s State) -> Option<T::Reader<'s>> {
        self.range(state, ..).next()
    }

    /// Returns a record with the highest key whose first field is not null.
    #[must_use]
    pub fn last<'s>(&self, state: &'s State) -> Option<T::Reader<'s>> {
        self.range(state, ..).next_back()
    }

    fn scan<'s, I>(&self, state: &'s State, scan: impl FnOnce(&'s Index) -> I) -> Either<I, Empty<Row<'s>>> {
        or_empty(self.0.index(state).filter(|index| index.expect_sorted().is_ok()).map(scan))
    }
}

impl<T, K> Deref for SortedIndex<T, K> {
    type Target = TypedIndex<T, K>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<T, K> Clone for TypedIndex<T, K> {
    fn clone(&self) -> Self {
        let (name, own) = (Arc::clone(&self.name), Arc::clone(&self.own));
        Self { name, positions: self.positions.clone(), own, types: PhantomData }
    }
}

impl<T, K> Clone for SortedIndex<T, K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

/// Returns `rows`, or no rows. Flattening the option would triple the size of the iterator.
fn or_empty<'s, I>(rows: Option<I>) -> Either<I, Empty<Row<'s>>> {
    rows.map_or(Either::Right(empty()), Either::Left)
}

/// Finds the index `name`, and checks that it is on the only type in `own` and has keys of type `K`.
fn position<K: IndexKey>(own: &Schema, state: &State, name: &str) -> Result<usize, Problem> {
    let at =
        state.indexes().iter().position(|index| index.definition.name == name).ok_or(Problem::NotDeclared)?;
    let (index, table, types) = (&state.indexes()[at], &state.tables()[find_type(own, state)?], K::types());
    let are_same = index.fields().iter().zip(&types).all(|(field, asked)| {
        field.value_type() == asked || matches!((field.value_type(), asked), (Type::Enum(_), Type::UInt16))
    });
    if table.name() == index.definition.type_name && index.accepts(types.len()) && are_same {
        return Ok(at);
    }
    let declared = format!("{} by {}", index.definition.type_name, index.plan.fields_text());
    Err(Problem::Handle { declared, asked: format!("{} by {}", table.name(), type_name::<K>()) })
}
