//! The lines of an index in a view.

use super::Index;
use crate::cache::CacheError;
use crate::lines::word;
use crate::schema::Logical;
use crate::segment::Segment;
use crate::state::view::{Files, Parts, label_word, type_word};

impl Index {
    pub(in crate::state) fn segments(&self) -> impl Iterator<Item = &Segment> {
        self.runs.iter().map(|run| run.buckets.places().0)
    }

    pub(in crate::state) fn view(&self, parts: &Parts, files: &mut Files<'_>) -> Result<String, CacheError> {
        let mut lines = format!("index {} {}\n", word(&self.definition.name), self.definition.kind);
        for field in self.fields() {
            let value_type = type_word(&self.plan.schema, field.value_type());
            lines +=
                &format!("on {} {value_type} {}\n", word(field.name()), label_word(field.label.as_ref()));
            if matches!(field.label, Some(Logical::Decimal { .. } | Logical::AnyDecimal)) {
                lines += "needs index-on-long-decimal\n";
            }
        }
        for run in &self.runs {
            let (segment, groups, starts) = run.buckets.places();
            let groups = files.in_segment(run.recipe, segment, groups)?;
            let starts = files.in_segment(run.recipe, segment, starts)?;
            lines += &format!("run {groups} {starts} {}{}\n", run.buckets.len(), parts.of_span(&run.span));
        }
        Ok(lines)
    }
}
