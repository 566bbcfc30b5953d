//! The lines of an index in a view.

use super::fold::{PAIRS, UNICODE_VERSION};
use super::plan::Plan;
use super::run::Run;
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

impl State {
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

impl Index {
    pub(in crate::state) fn segments(&self) -> impl Iterator<Item = &Segment> {
        self.runs.iter().map(|run| run.buckets.places().0)
    }

    pub(in crate::state) fn view(&self, parts: &Parts, files: &mut Files<'_>) -> Result<String, CacheError> {
        let mut lines = format!("index {} {}\n", word(&self.definition.name), self.definition.kind);
        lines.extend(self.fields().iter().map(|field| self.field_lines(field)));
        if self.runs.iter().any(|run| run.cells.is_some()) {
            lines += &format!("needs {INDEX_CELLS}\n");
        }
        for run in &self.runs {
            lines += &run.view(&self.plan, parts, files)?;
        }
        Ok(lines)
    }

    fn field_lines(&self, field: &IndexField) -> String {
        let (value_type, label) = (type_word(&self.plan.schema, field.value_type()), field.label.as_ref());
        let folded = if field.is_folded { " folded" } else { "" };
        let mut lines = format!("on {} {value_type} {}{folded}\n", word(field.name()), label_word(label));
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
