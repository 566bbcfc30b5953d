//! Gives states their indexes.
//!
//! A derived section that contains only its recipe states that a table has no duplicates in a unique index. This recipe
//! covers the fingerprint of the table instead of sections.

use std::sync::Arc;

use rayon::prelude::*;

use super::budget::{Budget, INDEXES_AT_ONCE};
use super::error::Problem;
use super::plan::Plan;
use super::run::Run;
use super::sort::RunBuilder;
use super::span::Span;
use super::{Index, IndexDefinition, IndexError, IndexKind};
use crate::cache::{CacheError, SegmentStore};
use crate::format::sections::index::Buckets;
use crate::identifiers::ContentHash;
use crate::segment::Segment;
use crate::state::State;
use crate::state::typed::table_index;
use crate::workers::map_few_at_once;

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
        let definitions: Vec<_> = self.definitions.iter().enumerate().collect();
        let indexes = map_few_at_once(&definitions, INDEXES_AT_ONCE, |(at, definition)| {
            let earlier: Vec<_> = earlier.iter().map(|state| &state.indexes[*at]).collect();
            self.build(state, definition, &earlier).map_err(|problem| problem.of(&definition.name))
        });
        let indexes = indexes?.into();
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
        let found = Span::all(&table).into_par_iter().map(|span| {
            let recipe = plan.recipe(&span.names());
            Ok((recipe, self.find(recipe, &span, earlier)?, span))
        });
        let budget = Budget::for_each_of(self.definitions.len().min(INDEXES_AT_ONCE));
        let mut runs = Vec::new();
        // Each run may take the whole budget.
        for (recipe, found, span) in found.collect::<Result<Vec<_>, Problem>>()? {
            let buckets = if let Some(buckets) = found {
                buckets
            } else {
                let (segments, is_shared) = (&self.segments, is_shared(&span));
                let builder = RunBuilder { order: plan.order, budget, segments, is_shared };
                open(segments.finish_derived(recipe, builder.of_span(&plan, &table, &span)?)?)?
            };
            runs.push(Run { recipe, buckets, span });
        }
        let index = Index { definition: definition.clone(), plan, table, runs };
        if definition.kind == IndexKind::Unique {
            index.check_unique(earlier, &self.segments)?;
        }
        Ok(index)
    }

    /// Finds a run in an earlier state, or maps it from the state directory. Returns `None` if it is missing or damaged.
    fn find(
        &self,
        recipe: ContentHash,
        span: &Span,
        earlier: &[&Index],
    ) -> Result<Option<Arc<Buckets>>, Problem> {
        match earlier.iter().flat_map(|index| &index.runs).find(|run| run.recipe == recipe) {
            Some(run) => Ok(Some(Arc::clone(&run.buckets))),
            None if is_shared(span) => self.segments.find_derived(recipe)?.map(open).transpose(),
            None => Ok(None),
        }
    }
}

fn is_shared(span: &Span) -> bool {
    span.is_base || span.rows() >= SHARED_ROWS
}

fn open(segment: Segment) -> Result<Arc<Buckets>, Problem> {
    segment.prefault().map_err(CacheError::from)?;
    Ok(Arc::new(Buckets::open(&Arc::new(segment))?))
}
