//! References read through generated code (keeps semantics 29).

use std::sync::Arc;

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;

use super::per_schema::PerSchema;
use super::typed::find_type;
use super::{Key, Reference, State, TableMismatch, TypedTable};
use crate::schema::{Schema, SchemaBuilder};
use crate::wire::WireError;

/// Follows a field of the generated type `S` that references records of the generated type `T`, and back.
///
/// [`Consumer::reference`](crate::Consumer::reference) creates a handle, which can be used with every state of the consumer.
pub struct TypedReference<S, T, K: ?Sized> {
    reference: Reference,
    target: TypedTable<T, K>,
    own: Arc<Schema>,
    /// The position of the table of `S`, if `own` can read it.
    sources: PerSchema<usize>,
    source: std::marker::PhantomData<fn() -> S>,
}

impl<S, T, K> TypedReference<S, T, K>
where
    S: OwnedStruct + Introspect,
    T: OwnedStruct + Introspect,
    K: Key + ?Sized,
{
    /// Creates a handle after checking the types and the field `path` against the schema of `state`.
    pub(crate) fn new(state: &State, path: &str) -> Result<Self, TableMismatch> {
        let own = SchemaBuilder::default().record::<S>().build()?;
        let sources = PerSchema::new(state, find_type(&own, state)?);
        let target = TypedTable::new(state)?;
        let reference = state.reference(&own.types()[0].name, path)?;
        let (found, asked) = (reference.target(state).unwrap_or_default(), target.name());
        if found != asked {
            let (type_name, target, asked) =
                (own.types()[0].name.clone(), found.to_owned(), asked.to_owned());
            return Err(TableMismatch::Target { type_name, path: path.to_owned(), target, asked });
        }
        Ok(Self { reference, target, own: Arc::new(own), sources, source: std::marker::PhantomData })
    }

    /// Finds the referenced record by `key`, the value of the field. Returns `None` if the reference dangles.
    ///
    /// The cost is that of [`TypedTable::get`].
    #[inline(always)]
    #[must_use]
    pub fn follow<'s>(&self, state: &'s State, key: K::Borrowed<'_>) -> Option<T::Reader<'s>> {
        self.target.get(state, key)
    }

    /// Finds the records that reference `key`, in no particular order.
    ///
    /// Without an index on the field, this scans all records of `S`; see [`Reference::referring`].
    pub fn referring<'s>(
        &self,
        state: &'s State,
        key: K::Borrowed<'_>,
    ) -> Result<impl Iterator<Item = S::Reader<'s>> + use<'s, S, T, K>, WireError> {
        let find = |_: &usize| self.reference.referring(state, K::bytes(key).as_ref());
        let rows = self
            .sources
            .with_plain_rows(state, &self.own, |state| find_type(&self.own, state).ok(), find)
            .transpose()?;
        Ok(rows.into_iter().flatten().map(|row| row.typed::<S>()))
    }
}

impl<S, T, K: ?Sized> Clone for TypedReference<S, T, K> {
    fn clone(&self) -> Self {
        Self {
            reference: self.reference.clone(),
            target: self.target.clone(),
            own: Arc::clone(&self.own),
            sources: self.sources.clone(),
            source: std::marker::PhantomData,
        }
    }
}
