//! Gives states their indexes.
//!
//! A derived section that contains only its recipe states that a table has no duplicates in a unique index. This recipe
//! covers the fingerprint of the table instead of sections.

use std::sync::Arc;

use rayon::prelude::*;

use super::budget::{Budget, INDEXES_AT_ONCE};
use super::count::Counts;
use super::error::Problem;
use super::links::Links;
use super::plan::{Keys, Plan};
use super::references::{ReferenceKeys, References};
use super::run::Run;
use super::source::{RunSource, SHARED_ROWS, is_shared};
use super::span::Span;
use super::span_keys::SpanKeys;
use super::tracking::{Tracked, hash_of};
use super::{Declarations, Index, IndexDefinition, IndexError, IndexKind, IntervalDefinition, IntervalIndex};
use crate::cache::{CacheError, SegmentStore};
use crate::format::sections::index::KeyOrder;
use crate::identifiers::ContentHash;
use crate::state::State;
use crate::state::typed::{table_index, whole_table_index};
use crate::workers::map_few_at_once;

/// Builds the indexes of one consumer. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Indexer {
    declared: Arc<Declarations>,
    source: RunSource,
    /// Whether it also merges the runs that are too large for a refresh to merge.
    merges: bool,
}

impl Indexer {
    pub(crate) fn new(declared: Declarations, segments: SegmentStore) -> Result<Self, IndexError> {
        let names = declared.indexes.iter().map(|(definition, _)| definition.name.as_str());
        let names: Vec<_> = names.chain(declared.intervals.iter().map(IntervalDefinition::name)).collect();
        if let Some(at) = (0..names.len()).find(|at| names[..*at].contains(&names[*at])) {
            return Err(Problem::DeclaredTwice.of(names[at]));
        }
        let source = RunSource { segments };
        Ok(Self { declared: Arc::new(declared), source, merges: false })
    }

    /// Tells whether no index is declared, and no type is tracked.
    pub(crate) fn is_empty(&self) -> bool {
        self.declared.indexes.is_empty()
            && self.declared.intervals.is_empty()
            && self.declared.tracked.is_empty()
    }

    /// Fails for declarations that only the start of a consumer refuses. `state` has its indexes.
    pub(crate) fn check_start(&self, state: &State) -> Result<(), IndexError> {
        for tracked in &self.declared.tracked {
            tracked.check(state).map_err(|problem| problem.of_tracked(&tracked.type_name))?;
        }
        state.check_interval_ends()
    }

    /// Returns `state` with all indexes. Sorts only the rows that have no run in the `earlier` states of this indexer or in the state directory.
    pub(crate) fn index(&self, state: &State, earlier: &[Arc<State>]) -> Result<Arc<State>, IndexError> {
        // A run of a damaged state has the same recipe as that of the rows which have replaced it.
        let earlier: Vec<_> = earlier.iter().filter(|state| !state.has_wrong_rows()).collect();
        let definitions: Vec<_> = self.declared.indexes.iter().enumerate().collect();
        let mut indexes =
            map_few_at_once(&definitions, INDEXES_AT_ONCE, |(at, (definition, ignores_case))| {
                let earlier: Vec<_> = earlier.iter().map(|state| &state.indexes[*at]).collect();
                let built = self.build(state, definition, Keys::Values, *ignores_case, &earlier);
                built.map_err(|problem| problem.of(&definition.name))
            })?;
        let definitions: Vec<_> = self.declared.intervals.iter().enumerate().collect();
        let intervals = map_few_at_once(&definitions, INDEXES_AT_ONCE, |(at, definition)| {
            let earlier: Vec<_> = earlier.iter().map(|state| &state.interval_indexes[*at]).collect();
            self.build_intervals(state, definition, &earlier).map_err(|problem| problem.of(definition.name()))
        })?;
        let earlier = earlier.iter().flat_map(|state| state.references.indexes.iter());
        let references =
            self.references(state, &mut indexes, &earlier.map(|index| &**index).collect::<Vec<_>>())?;
        Ok(Arc::new(State {
            indexes: indexes.into(),
            interval_indexes: intervals.into(),
            references,
            ..state.clone()
        }))
    }

    /// Builds the reference indexes that `indexes` and the tracked types need, each once, and gives `indexes` theirs.
    fn references(
        &self,
        state: &State,
        indexes: &mut [Index],
        earlier: &[&Index],
    ) -> Result<References, IndexError> {
        let mut built = Vec::<Arc<Index>>::new();
        let mut shared = |keys: &ReferenceKeys| -> Result<Arc<Index>, Problem> {
            if let Some(known) = built.iter().find(|index| index.reference_keys().is_like(keys)) {
                return Ok(Arc::clone(known));
            }
            whole_table_index(&keys.target, state)?;
            let plan = Plan::of_references(state.schema(), state.seed(), keys);
            let definition = IndexDefinition::hash(&built.len().to_string(), plan.type_name(), [""; 0]);
            let index = Arc::new(self.with_runs(state, definition, plan, earlier)?);
            built.push(Arc::clone(&index));
            Ok(index)
        };
        for index in indexes {
            let via: Result<Vec<_>, _> = index.plan.crossed.iter().rev().map(&mut shared).collect();
            index.via = via.map_err(|problem| problem.of(&index.definition.name))?;
        }
        let mut tracked = Vec::new();
        for declared in &self.declared.tracked {
            let (pairs, type_name) = (declared.references(state), declared.type_name.clone());
            let indexes: Result<Vec<_>, _> = pairs.iter().map(&mut shared).collect();
            let indexes = indexes.map_err(|problem| problem.of_tracked(&type_name))?;
            tracked.push(Tracked { hash: hash_of(state.schema(), &type_name, &pairs), type_name, indexes });
        }
        Ok(References { indexes: built.into(), tracked: tracked.into() })
    }

    /// Puts the runs for the bases of `state` into the state directory, where [`Indexer::index`] finds them.
    ///
    /// These runs do not depend on the deltas, so idle threads can build them meanwhile. Errors are ignored, because
    /// [`Indexer::index`] meets them again.
    pub(crate) fn prepare_bases(&self, state: &State) {
        if self.source.segments.reusable().is_none() {
            return;
        }
        let budget = Budget::for_each_of(1);
        for (definition, ignores_case) in &self.declared.indexes {
            let _ = self.prepare_base(state, definition, *ignores_case, budget);
        }
    }

    fn prepare_base(
        &self,
        state: &State,
        definition: &IndexDefinition,
        ignores_case: bool,
        budget: Budget,
    ) -> Result<(), Problem> {
        let plan = Plan::new(state.schema(), state.seed(), definition, Keys::Values, ignores_case)?;
        let table = &state.tables[table_index(plan.type_name(), state)?];
        let Some(span) = Span::all(table).into_iter().find(|span| span.is_base) else { return Ok(()) };
        let keys = SpanKeys { plan: &plan, table, span: &span };
        if self.source.find(keys, &[])?.is_none() {
            self.source.build(keys, budget)?;
        }
        Ok(())
    }

    /// Returns an indexed `state` that has [no runs to merge](State::has_runs_to_merge).
    pub(crate) fn merge_runs(self, state: &Arc<State>) -> Result<Arc<State>, IndexError> {
        Self { merges: true, ..self }.index(state, std::slice::from_ref(state))
    }

    fn build_intervals(
        &self,
        state: &State,
        definition: &IntervalDefinition,
        earlier: &[&IntervalIndex],
    ) -> Result<IntervalIndex, Problem> {
        let sorted: Vec<_> = earlier.iter().map(|index| &index.sorted).collect();
        let sorted = self.build(
            state,
            &definition.sorted,
            Keys::Intervals(definition),
            definition.ignores_case(),
            &sorted,
        )?;
        let links = sorted.runs.iter().map(|run| {
            let known =
                earlier.iter().flat_map(|index| index.runs()).find(|(known, _)| known.recipe == run.recipe);
            known.map_or_else(|| self.links(run), |(_, links)| Ok(links.clone()))
        });
        let links = links.collect::<Result<_, CacheError>>()?;
        Ok(IntervalIndex { definition: definition.clone(), sorted, links })
    }

    /// Maps the links of a run from the state directory, or computes them.
    fn links(&self, run: &Run) -> Result<Links, CacheError> {
        let recipe = ContentHash::of(format!("links {}", run.recipe).as_bytes());
        let is_shared = is_shared(&run.span) || u64::from(run.buckets.len()) >= SHARED_ROWS;
        let target = if is_shared { &self.source.segments } else { &SegmentStore::heap() };
        let segment = match target.find_derived(recipe)? {
            Some(segment) => segment,
            None => target.finish_derived(recipe, Links::write(&run.buckets, target)?)?,
        };
        segment.prefault()?;
        Ok(Links { recipe, segment: Arc::new(segment) })
    }

    fn build(
        &self,
        state: &State,
        definition: &IndexDefinition,
        keys: Keys<'_>,
        ignores_case: bool,
        earlier: &[&Index],
    ) -> Result<Index, Problem> {
        let table = &state.tables[table_index(&definition.type_name, state)?];
        if let (Some(part), IndexKind::Unique) = (table.part(), definition.kind) {
            return Err(Problem::UniqueInPart(part));
        }
        let plan = Plan::new(state.schema(), state.seed(), definition, keys, ignores_case)?;
        let index = self.with_runs(state, definition.clone(), plan, earlier)?;
        if definition.kind == IndexKind::Unique {
            index.check_unique(earlier, &self.source.segments)?;
        }
        Ok(index)
    }

    /// Finds or builds the runs of a plan.
    fn with_runs(
        &self,
        state: &State,
        definition: IndexDefinition,
        plan: Plan,
        earlier: &[&Index],
    ) -> Result<Index, Problem> {
        let table = Arc::clone(&state.tables[table_index(plan.type_name(), state)?]);
        let spans = match plan.order {
            KeyOrder::Hashed(_) => Span::all(&table),
            KeyOrder::Sorted if self.merges => Span::merged(&table),
            KeyOrder::Sorted => {
                Span::few(&table, earlier.iter().flat_map(|index| &index.runs).map(|run| &run.span))
            }
        };
        let keys_of = |span| SpanKeys { plan: &plan, table: &table, span };
        let found = spans.par_iter().map(|span| self.source.find(keys_of(span), earlier));
        let together =
            if plan.axis.is_some() { self.declared.intervals.len() } else { self.declared.indexes.len() };
        let budget = Budget::for_each_of(together.min(INDEXES_AT_ONCE));
        let (mut runs, mut rows) = (Vec::new(), 0);
        // Each run may take the whole budget.
        for (found, span) in found.collect::<Result<Vec<_>, Problem>>()?.into_iter().zip(&spans) {
            let run = found.map_or_else(|| self.source.build(keys_of(span), budget), Ok)?;
            runs.push(Run { first_row: rows, ..run });
            rows = u32::try_from(u64::from(rows) + span.rows()).map_err(|_| Problem::TooLarge)?;
        }
        Ok(Index { definition, plan, table, runs, via: Vec::new(), counts: Counts::default() })
    }
}

impl State {
    /// Tells whether a sorted index or an interval index would have fewer runs after [`Indexer::merge_runs`].
    pub(crate) fn has_runs_to_merge(&self) -> bool {
        let mut indexes = self.indexes.iter().chain(self.interval_indexes.iter().map(|index| &index.sorted));
        indexes.any(|index| {
            index.plan.order == KeyOrder::Sorted && index.runs.len() > Span::merged(&index.table).len()
        })
    }
}
