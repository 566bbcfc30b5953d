//! The lines of an index in a view.

use std::sync::Arc;

use super::fold::{PAIRS, UNICODE_VERSION};
use super::plan::Plan;
use super::run::Run;
use super::words::SEPARATORS;
use super::{Index, IndexField, IntervalIndex};
use crate::cache::CacheError;
use crate::identifiers::ContentHash;
use crate::lines::word;
use crate::schema::Logical;
use crate::segment::Segment;
use crate::state::State;
use crate::state::view::{Files, Parts, label_word, path_word, type_word};

/// The feature of views and readers that know the lines `cells`.
const INDEX_CELLS: &str = "index-cells";
/// The feature of views and readers that know reference indexes.
pub(crate) const REFERENCES: &str = "references";

impl State {
    /// Returns the lines about references that precede the tables.
    pub(in crate::state) fn tracking_lines(&self) -> String {
        if self.references.indexes.is_empty() && self.references.tracked.is_empty() {
            return String::new();
        }
        let tracks = self.references.tracked.iter().map(|tracked| {
            format!("tracks {} {}{}\n", word(&tracked.type_name), tracked.hash, numbers(&tracked.indexes))
        });
        format!("needs {REFERENCES}\n{}", tracks.collect::<String>())
    }

    /// Iterates over the declared indexes, except those of intervals, and then over the reference indexes.
    pub(in crate::state) fn indexes_with_references(&self) -> impl Iterator<Item = &Index> {
        self.indexes.iter().chain(self.references.indexes.iter().map(|index| &**index))
    }

    /// Returns the line with the table of case folding, if an index ignores letter case.
    pub(in crate::state) fn folding_line(&self, files: &mut Files<'_>) -> String {
        let intervals = self.interval_indexes.iter().map(|index| &index.sorted);
        if !self.indexes.iter().chain(intervals).any(Index::ignores_case) {
            return String::new();
        }
        let identity = ContentHash::of(format!("folding {UNICODE_VERSION:?}").as_bytes());
        format!("folding {} {}\n", files.piece(identity, || PAIRS.clone()), PAIRS.len())
    }
}

/// Lists the numbers of reference indexes, which are their names, each after a space.
fn numbers(indexes: &[Arc<Index>]) -> String {
    indexes.iter().map(|index| format!(" {}", index.definition.name)).collect()
}

impl Index {
    /// Returns the name of the table that the runs cover.
    pub(in crate::state) fn table_name(&self) -> &str {
        self.table.name()
    }

    pub(in crate::state) fn segments(&self) -> impl Iterator<Item = &Segment> {
        self.runs.iter().map(|run| run.buckets.places().0)
    }

    pub(in crate::state) fn view(&self, parts: &Parts, files: &mut Files<'_>) -> Result<String, CacheError> {
        let mut lines = match &self.plan.references {
            Some(keys) => format!("index {} reference {}\n", self.definition.name, keys.target),
            None => format!("index {} {}\n", word(&self.definition.name), self.definition.kind),
        };
        lines.extend(self.fields().iter().map(|field| self.field_lines(field)));
        if self.follows_references() {
            lines += &format!("via{}\n", numbers(&self.via));
        }
        if self.runs.iter().any(|run| run.cells.is_some()) {
            lines += &format!("needs {INDEX_CELLS}\n");
        }
        // A reader could not choose among no buckets.
        for run in self.runs.iter().filter(|run| run.buckets.len() > 0) {
            lines += &run.view(&self.plan, parts, files)?;
        }
        Ok(lines)
    }

    fn field_lines(&self, field: &IndexField) -> String {
        let duration = field.unit.map(Logical::Duration);
        let value_type = type_word(&self.plan.schema, field.value_type());
        let label = field.label.as_ref().or(duration.as_ref());
        let folded = if field.is_folded { " folded" } else { "" };
        let separators = SEPARATORS.iter().map(|point| format!(" {point}"));
        let words =
            if field.has_words { format!(" words{}", separators.collect::<String>()) } else { String::new() };
        let mut lines =
            format!("on {} {value_type} {}{folded}{words}\n", word(field.name()), label_word(label));
        if label.is_some_and(Logical::is_decimal) {
            lines += "needs index-on-long-decimal\n";
        }
        lines
    }
}

impl IntervalIndex {
    pub(in crate::state) fn segments(&self) -> impl Iterator<Item = &Segment> {
        self.sorted.segments().chain(self.links.iter().map(|links| &*links.segment))
    }

    pub(in crate::state) fn view(&self, parts: &Parts, files: &mut Files<'_>) -> Result<String, CacheError> {
        let axis = self.axis();
        let end = if axis.excludes_end { " exclusive" } else { "" };
        let mut lines = format!("index {} interval{end}\n", word(self.definition.name()));
        if axis.excludes_end || !axis.equal.is_empty() {
            lines += "needs periods\n";
        }
        if axis.excludes_start {
            lines += "needs exclusive-start\nexclusive-start\n";
        }
        let fields = axis.equal.iter().chain([&axis.field]);
        lines.extend(fields.map(|field| self.sorted.field_lines(field)));
        for (run, links) in self.runs() {
            lines += &run.view(&self.sorted.plan, parts, files)?;
            lines += &format!("links {}\n", files.in_segment(links.recipe, &links.segment, 8)?);
        }
        Ok(lines)
    }
}

impl Run {
    fn view(&self, plan: &Plan, parts: &Parts, files: &mut Files<'_>) -> Result<String, CacheError> {
        let (segment, groups, starts) = self.buckets.places();
        let groups = files.in_segment(self.recipe, segment, groups)?;
        let starts = files.in_segment(self.recipe, segment, starts)?;
        let (buckets, parts) = (self.buckets.len(), parts.of_span(&self.span));
        if let Some((cells, direct)) = self.cells.zip(plan.direct.as_ref()) {
            let field = path_word(&plan.schema, plan.structure, &direct.path);
            return Ok(format!("cells {groups} {starts} {buckets} {} {field}{parts}\n", cells.row_bits));
        }
        let mut lines = format!("run {groups} {starts} {buckets}{parts}\n");
        if let Some((nodes, shared)) = self.buckets.guide_place() {
            lines += &format!("guide {} {shared}\n", files.in_segment(self.recipe, segment, nodes)?);
        }
        Ok(lines)
    }
}
