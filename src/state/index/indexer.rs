//! Gives states their indexes.
//!
//! A derived section that contains only its recipe states that a table has no duplicates in a unique index. This recipe
//! covers the fingerprint of the table instead of sections.

use std::sync::Arc;

use rayon::prelude::*;

use super::error::Problem;
use super::plan::Plan;
use super::run::Run;
use super::sort::write_run;
use super::span::Span;
use super::{Index, IndexDefinition, IndexError, IndexKind};
use crate::cache::{CacheError, SegmentStore};
use crate::format::sections::index::Buckets;
use crate::identifiers::ContentHash;
use crate::state::typed::table_index;
use crate::state::{State, Table};

/// Results for fewer changed rows are not stored in the state directory, because computing them again takes about as long as writing their files.
pub(super) const SHARED_ROWS: u64 = 1 << 12;

/// Builds the indexes of one consumer. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Indexer {
    definitions: Arc<[IndexDefinition]>,
    segments: SegmentStore,
}

impl Indexer {
    pub(crate) fn new(definitions: Vec<IndexDefinition>, segments: SegmentStore) -> Result<Self, IndexError> {
        for (at, definition) in definitions.iter().enumerate() {
            if definitions[..at].iter().any(|earlier| earlier.name == definition.name) {
                return Err(Problem::DeclaredTwice.of(&definition.name));
            }
        }
        Ok(Self { definitions: definitions.into(), segments })
    }

    /// Tells whether no index is declared.
    pub(crate) fn is_empty(&self) -> bool {
        self.definitions.is_empty()
    }

    /// Returns `state` with all indexes. Sorts only the rows that have no run in the `earlier` states of this indexer or in the state directory.
    pub(crate) fn index(&self, state: &State, earlier: &[Arc<State>]) -> Result<Arc<State>, IndexError> {
        let indexes = self.definitions.par_iter().enumerate().map(|(at, definition)| {
            let earlier: Vec<_> = earlier.iter().map(|state| &state.indexes[at]).collect();
            self.build(state, definition, &earlier).map_err(|problem| problem.of(&definition.name))
        });
        let indexes = indexes.collect::<Result<Vec<_>, _>>()?.into();
        Ok(Arc::new(State { indexes, ..state.clone() }))
    }

    fn build(
        &self,
        state: &State,
        definition: &IndexDefinition,
        earlier: &[&Index],
    ) -> Result<Index, Problem> {
        let table = Arc::clone(&state.tables[table_index(&definition.type_name, state)?]);
        if let (Some(part), IndexKind::Unique) = (table.part(), definition.kind) {
            return Err(Problem::UniqueInPart(part));
        }
        let plan = Plan::new(state, definition)?;
        let runs = Span::all(&table).into_par_iter().map(|span| {
            let recipe = plan.recipe(&span.names());
            let buckets = match earlier.iter().flat_map(|index| &index.runs).find(|run| run.recipe == recipe)
            {
                Some(run) => Arc::clone(&run.buckets),
                None => Arc::new(self.buckets(recipe, &plan, &table, &span)?),
            };
            Ok(Run { recipe, buckets, span })
        });
        let runs = runs.collect::<Result<_, Problem>>()?;
        let index = Index { definition: definition.clone(), plan, table, runs };
        if definition.kind == IndexKind::Unique {
            index.check_unique(earlier, &self.segments)?;
        }
        Ok(index)
    }

    /// Maps a run from the state directory, after writing it if it is missing or damaged.
    fn buckets(
        &self,
        recipe: ContentHash,
        plan: &Plan,
        table: &Table,
        span: &Span,
    ) -> Result<Buckets, Problem> {
        let is_shared = span.is_base || span.rows() >= SHARED_ROWS;
        let segments = if is_shared { &self.segments } else { &SegmentStore::heap() };
        let segment = match segments.find_derived(recipe)? {
            Some(segment) => segment,
            None => segments.store_derived(recipe, bytemuck::cast_slice(&write_run(plan, table, span)?))?,
        };
        segment.prefault().map_err(CacheError::from)?;
        Ok(Buckets::open(&Arc::new(segment))?)
    }
}
