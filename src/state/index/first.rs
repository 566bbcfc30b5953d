//! Builds a hash index in the pass that verifies a snapshot, so that its rows are read or unpacked only once.
//!
//! That pass serves only the first hash index of a type. With more, each thread would need buffers for all of
//! them, and the memory would allow too few threads.

use std::sync::PoisonError;

use super::budget::Budget;
use super::error::Problem;
use super::plan::Plan;
use super::source::RunSource;
use super::span::Span;
use super::span_keys::SpanKeys;
use crate::state::Table;

/// The first hash index of a type.
pub(crate) struct FirstIndex {
    pub(super) plan: Plan,
    pub(super) source: RunSource,
    pub(super) budget: Budget,
}

impl std::fmt::Debug for FirstIndex {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("FirstIndex").field("plan", &self.plan).finish_non_exhaustive()
    }
}

impl FirstIndex {
    /// Verifies all slots of a new base, and leaves the run of their keys there for the [`Indexer`](super::Indexer).
    ///
    /// Returns false if the slots are not verified: the host has the run already, or something has failed. The
    /// ordinary check then reports a wrong slot, and the indexer any other problem.
    pub(in crate::state) fn verify_and_build(&self, table: &Table) -> bool {
        self.try_to_build(table).unwrap_or(false)
    }

    fn try_to_build(&self, table: &Table) -> Result<bool, Problem> {
        let Some(span) = Span::all(table).into_iter().find(|span| span.is_base) else { return Ok(false) };
        let keys = SpanKeys { plan: &self.plan, table, span: &span, verifies_slots: true };
        if self.source.find(keys, &[])?.is_some() {
            return Ok(false);
        }
        let run = self.source.build(keys, self.budget)?;
        *table.base.first_run.lock().unwrap_or_else(PoisonError::into_inner) =
            Some((run.recipe, run.buckets));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::cache::SegmentStore;
    use crate::format::Tags;
    use crate::identifiers::{KeySeed, Version};
    use crate::state::testing::{Items, SEED, base_of, fingerprint_of};
    use crate::state::{Declarations, IndexDefinition, Indexer, OpenError, State, TypeSections};

    /// Opens a snapshot, which was written with [`SEED`], with an index of the values.
    fn open(seed: KeySeed) -> (Indexer, Result<State, OpenError>) {
        let items: Items = (0..100).map(|id| (id, 7 * id)).collect();
        let indexes = vec![(IndexDefinition::hash("value", "Item", ["value"]), false)];
        let declared = Declarations { indexes, ..Declarations::default() };
        let (indexer, written) = (Indexer::new(declared, SegmentStore::heap()).unwrap(), base_of(&items));
        let shards = written.tables[0].base.shards().iter();
        let shards =
            shards.map(|shard| (Arc::clone(shard.records.section()), Arc::clone(&shard.keys_section)));
        let types = vec![TypeSections {
            name: "Item".to_owned(),
            expected: Some((100, fingerprint_of(&items))),
            shards: shards.collect(),
            first_index: indexer.first_index(written.schema(), seed, "Item"),
        }];
        let schema = Arc::clone(written.schema());
        (indexer, State::open(written.dataset(), Version(1), seed, schema, Tags::new(), types, true))
    }

    #[test]
    fn the_indexer_takes_the_run_from_the_verification() {
        let (indexer, state) = open(SEED);
        let state = state.unwrap();
        let first_run = || state.tables[0].base.first_run.lock().unwrap().clone();
        let (_, built) = first_run().unwrap();
        let state_with_index = indexer.index(&state, &[]).unwrap();
        let index = &state_with_index.indexes()[0];
        assert!(Arc::ptr_eq(&index.runs[0].buckets, &built) && first_run().is_none());
        assert_eq!(index.get(&[63.into()]).unwrap().unwrap().reader().u64(0), 9);
    }

    #[test]
    fn records_in_wrong_slots_are_refused() {
        assert!(matches!(open(KeySeed(SEED.0 + 1)).1, Err(OpenError::Slot { .. })));
    }
}
