//! Indexes of intervals read through generated code.

use std::marker::PhantomData;
use std::sync::Arc;

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;

use super::error::Problem;
use super::{IndexError, IndexValue, IntervalIndex, Point};
use crate::schema::{Schema, SchemaBuilder};
use crate::state::State;
use crate::state::per_schema::PerSchema;
use crate::state::typed::find_type;

/// Finds the records of the generated type `T` that contain a value, like an [`IntervalIndex`].
///
/// [`Consumer::interval_index`](crate::Consumer::interval_index) creates a handle, which can be used with every state of the consumer. Handles are
/// cheap to clone.
pub struct TypedIntervalIndex<T> {
    name: Arc<str>,
    /// The position of the index in [`State::interval_indexes`].
    positions: PerSchema<usize>,
    /// The schema of `T`.
    own: Arc<Schema>,
    record: PhantomData<fn() -> T>,
}

impl<T: OwnedStruct + Introspect> TypedIntervalIndex<T> {
    /// Creates a handle after checking `T` against the index `name` of `state`.
    pub(crate) fn new(state: &State, name: &str) -> crate::Result<Self> {
        let own = SchemaBuilder::default().record::<T>().build()?;
        let positions =
            PerSchema::new(state, position(&own, state, name).map_err(|problem| problem.of(name))?);
        Ok(Self { name: name.into(), positions, own: Arc::new(own), record: PhantomData })
    }

    /// Returns the innermost record that contains `value`. Fails if the value does not fit the fields, or the handle does not fit the state.
    #[inline]
    pub fn get<'s, 'v>(
        &self,
        state: &'s State,
        value: impl Into<Point<'v>>,
    ) -> Result<Option<T::Reader<'s>>, IndexError> {
        self.get_for(state, &[], value)
    }

    /// Is like [`TypedIntervalIndex::get`], with a value for each field that [must be equal](super::IntervalDefinition::per).
    #[inline]
    pub fn get_for<'s, 'v>(
        &self,
        state: &'s State,
        equal: &[IndexValue<'_>],
        value: impl Into<Point<'v>>,
    ) -> Result<Option<T::Reader<'s>>, IndexError> {
        Ok(self.index(state)?.get_for(equal, value)?.map(|row| row.typed::<T>()))
    }

    /// Finds all records that contain `value`, the innermost first.
    pub fn find<'s, 'v, V: Into<Point<'v>>>(
        &self,
        state: &'s State,
        value: V,
    ) -> Result<impl Iterator<Item = T::Reader<'s>> + use<'s, T, V>, IndexError> {
        self.find_for(state, &[], value)
    }

    /// Is like [`TypedIntervalIndex::find`], with a value for each field that [must be equal](super::IntervalDefinition::per).
    pub fn find_for<'s, 'v, V: Into<Point<'v>>>(
        &self,
        state: &'s State,
        equal: &[IndexValue<'_>],
        value: V,
    ) -> Result<impl Iterator<Item = T::Reader<'s>> + use<'s, T, V>, IndexError> {
        Ok(self.index(state)?.find_for(equal, value)?.map(|row| row.typed::<T>()))
    }

    /// Checks that this handle can read `state`.
    pub(crate) fn check(&self, state: &State) -> Result<(), IndexError> {
        position(&self.own, state, &self.name).map(|_| ()).map_err(|problem| problem.of(&self.name))
    }

    #[inline(always)]
    fn index<'s>(&self, state: &'s State) -> Result<&'s IntervalIndex, IndexError> {
        let find = |state: &State| position(&self.own, state, &self.name);
        let at = self.positions.with_plain_rows(state, &self.own, |state| find(state).ok(), |at| *at);
        let index = at.and_then(|at| state.interval_indexes().get(at));
        index.ok_or_else(|| find(state).err().unwrap_or(Problem::NoIntervals).of(&self.name))
    }
}

impl<T> Clone for TypedIntervalIndex<T> {
    fn clone(&self) -> Self {
        let (name, own) = (Arc::clone(&self.name), Arc::clone(&self.own));
        Self { name, positions: self.positions.clone(), own, record: PhantomData }
    }
}

/// Finds the index `name`, and checks that it is on the only type in `own`.
fn position(own: &Schema, state: &State, name: &str) -> Result<usize, Problem> {
    let mut indexes = state.interval_indexes().iter().map(IntervalIndex::definition).enumerate();
    let (at, found) = indexes.find(|(_, found)| found.name() == name).ok_or(Problem::NoIntervals)?;
    match state.tables()[find_type(own, state)?].name() {
        asked if asked == found.type_name() => Ok(at),
        asked => Err(Problem::Handle { declared: found.type_name().to_owned(), asked: asked.to_owned() }),
    }
}
