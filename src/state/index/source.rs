//! Finds the run for a span, or chooses its form and builds it.

use std::sync::Arc;
use std::time::Duration;

use super::Index;
use super::budget::Budget;
use super::error::Problem;
use super::run::Run;
use super::sort::RunBuilder;
use super::span::Span;
use super::span_keys::SpanKeys;
use crate::cache::{CacheError, SegmentStore};
use crate::format::sections::cells::CellLayout;
use crate::format::sections::index::{Buckets, KeyOrder};
use crate::identifiers::ContentHash;
use crate::segment::Segment;

/// Results for fewer changed rows are not stored in the state directory, because computing them again takes
/// about as long as writing their files.
pub(super) const SHARED_ROWS: u64 = 1 << 12;

/// Changes that were hashed within this time are not hashed again for a run.
const RECENTLY_HASHED: Duration = Duration::from_secs(60);

/// Where the runs of a consumer come from.
#[derive(Clone)]
pub(super) struct RunSource {
    pub(super) segments: SegmentStore,
}

impl RunSource {
    /// Finds a run in an earlier state or in the state directory. Returns `None` if it is missing or damaged.
    ///
    /// A run with keys will do where cells would be built: sharing it takes less memory than a second run.
    pub(super) fn find(&self, keys: SpanKeys<'_>, earlier: &[&Index]) -> Result<Option<Run>, Problem> {
        let forms = Self::cell_layout(keys).map(Some).into_iter().chain([None]);
        let forms: Vec<_> = forms.map(|cells| (recipe(keys, cells), cells)).collect();
        let run = |(recipe, cells), buckets| {
            Some(Run { recipe, buckets, cells, span: keys.span.clone(), first_row: 0 })
        };
        let known = earlier.iter().flat_map(|index| &index.runs).map(|run| (run.recipe, &run.buckets));
        for (recipe, buckets) in known {
            if let Some(form) = forms.iter().find(|form| form.0 == recipe) {
                return Ok(run(*form, Arc::clone(buckets)));
            }
        }
        for form in forms.iter().filter(|_| is_shared(keys.span)) {
            if let Some(segment) = self.segments.find_derived(form.0)? {
                return Ok(run(*form, open(segment)?));
            }
        }
        Ok(None)
    }

    /// Builds a run. It consists of cells if the plan and the reader allow that, and the keys are nearly distinct.
    pub(super) fn build(&self, keys: SpanKeys<'_>, budget: Budget) -> Result<Run, Problem> {
        let rows = u32::try_from(keys.span.rows()).map_err(|_| Problem::TooLarge)?;
        let (order, segments) = (keys.plan.order, &self.segments);
        let builder = RunBuilder { order, budget, segments, is_shared: is_shared(keys.span) };
        let cells = match Self::cell_layout(keys) {
            Some(layout) if keys.are_nearly_distinct()? => Some(layout),
            _ => None,
        };
        let section = match cells {
            Some(layout) => builder
                .of_cells(layout, rows, |numbers, batch| keys.read(numbers, |key, row| batch.push(key, row))),
            None => {
                builder.of_keys(rows, |numbers, sorter| keys.read(numbers, |key, row| sorter.push(key, row)))
            }
        };
        // Wrong keys would otherwise get a right hash of their own, and outlast a restart. A base is always new.
        if is_shared(keys.span) && !keys.span.is_base {
            keys.table.recheck_changes(segments, RECENTLY_HASHED)?;
        }
        let recipe = recipe(keys, cells);
        let buckets = open(segments.finish_derived(recipe, section?)?)?;
        Ok(Run { recipe, buckets, cells, span: keys.span.clone(), first_row: 0 })
    }

    /// Returns `None` if the run cannot consist of cells.
    fn cell_layout(keys: SpanKeys<'_>) -> Option<CellLayout> {
        let fits = keys.plan.direct.is_some() && keys.plan.order != KeyOrder::Sorted;
        CellLayout::for_rows(keys.span.rows()).filter(|_| fits)
    }
}

/// Tells whether the results for a span are stored in the state directory.
pub(super) fn is_shared(span: &Span) -> bool {
    span.is_base || span.rows() >= SHARED_ROWS
}

fn recipe(keys: SpanKeys<'_>, cells: Option<CellLayout>) -> ContentHash {
    let form = if cells.is_some() { "cells " } else { "" };
    keys.plan.recipe(&format!("{form}{}", keys.span.names()))
}

fn open(segment: Segment) -> Result<Arc<Buckets>, Problem> {
    segment.prefault().map_err(CacheError::from)?;
    Ok(Arc::new(Buckets::open(&Arc::new(segment))?))
}
