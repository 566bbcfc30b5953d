//! Values that are derived from a schema and cached.

use std::sync::Arc;

use arc_swap::ArcSwap;

use super::State;
use super::plain_reads::PlainRead;
use crate::schema::Schema;

/// Caches a value for the schema that it was created with, and for one other schema.
///
/// Schemas change rarely. The first schema costs one comparison of pointers.
pub(super) struct PerSchema<V> {
    /// Lies in the handle itself, which spares a lookup one load after the other.
    first: (Arc<Schema>, V),
    /// The address of the first schema, or 0 if reads of plain rows are reported. One comparison thus checks both.
    unreported_schema: usize,
    latest: Arc<ArcSwap<Known<V>>>,
}

struct Known<V> {
    schema: Arc<Schema>,
    /// `None` if the value cannot be derived from this schema.
    value: Option<V>,
}

impl<V: Clone> PerSchema<V> {
    /// Creates a cache with the value for the schema of `state`.
    pub(super) fn new(state: &State, value: V) -> Self {
        let latest = Known { schema: Arc::clone(state.schema()), value: Some(value.clone()) };
        let unreported_schema =
            if state.plain_reads().is_some() { 0 } else { Arc::as_ptr(state.schema()).addr() };
        Self {
            first: (Arc::clone(state.schema()), value),
            unreported_schema,
            latest: Arc::new(ArcSwap::from_pointee(latest)),
        }
    }

    /// Calls `read` with the value for the schema of `state`. `find` derives the value if it is not cached.
    #[inline(always)]
    pub(super) fn with<R>(
        &self,
        state: &State,
        find: impl FnOnce(&State) -> Option<V>,
        read: impl FnOnce(&V) -> R,
    ) -> Option<R> {
        if Arc::ptr_eq(&self.first.0, state.schema()) {
            return Some(read(&self.first.1));
        }
        self.with_latest(state, find, read)
    }

    /// As [`PerSchema::with`], for a call that lends plain rows to the generated code whose schema is `own`.
    #[inline(always)]
    pub(super) fn with_plain_rows<R>(
        &self,
        state: &State,
        own: &Arc<Schema>,
        find: impl FnOnce(&State) -> Option<V>,
        read: impl FnOnce(&V) -> R,
    ) -> Option<R> {
        if self.unreported_schema == Arc::as_ptr(state.schema()).addr() {
            return Some(read(&self.first.1));
        }
        self.with_report(state, own, find, read)
    }

    #[cold]
    #[inline(never)]
    fn with_report<R>(
        &self,
        state: &State,
        own: &Arc<Schema>,
        find: impl FnOnce(&State) -> Option<V>,
        read: impl FnOnce(&V) -> R,
    ) -> Option<R> {
        state.report_plain_read(&own.types()[0].name, PlainRead::GeneratedCode);
        self.with(state, find, read)
    }

    #[cold]
    #[inline(never)]
    fn with_latest<R>(
        &self,
        state: &State,
        find: impl FnOnce(&State) -> Option<V>,
        read: impl FnOnce(&V) -> R,
    ) -> Option<R> {
        let latest = self.latest.load();
        if Arc::ptr_eq(&latest.schema, state.schema()) {
            return latest.value.as_ref().map(read);
        }
        let found = Arc::new(Known { schema: Arc::clone(state.schema()), value: find(state) });
        self.latest.store(Arc::clone(&found));
        found.value.as_ref().map(read)
    }
}

impl<V: Clone> Clone for PerSchema<V> {
    fn clone(&self) -> Self {
        Self { first: self.first.clone(), latest: Arc::clone(&self.latest), ..*self }
    }
}
