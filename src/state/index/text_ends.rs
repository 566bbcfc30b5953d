//! Recognises intervals whose ends are plain texts that hold times, numbers or addresses.

use super::axis::Shape;
use super::error::Problem;
use super::field::Step;
use super::plan::Plan;
use super::{IndexError, IndexField};
use crate::schema::{ApparentType, Type};
use crate::state::packed::PackedRow;
use crate::state::{Row, State, Table};
use crate::wire::{DynamicStruct, DynamicValue};

impl State {
    /// Fails if an index of intervals would compare numbers, addresses or times letter by letter.
    ///
    /// This depends on the values, so only a start may call it. A later version must not break a working index.
    pub(crate) fn check_interval_ends(&self) -> Result<(), IndexError> {
        for index in self.interval_indexes() {
            let (plan, table) = (&index.sorted.plan, &*index.sorted.table);
            let Some((apparent, problem)) = plan.problem_of_text_ends(table) else { continue };
            // A searched number may have any length, unlike a time.
            if !(matches!(apparent.name(), "date" | "time" | "timestamp") && plan.has_ends_in_order(table)) {
                return Err(Problem::TextOrder(problem).of(index.definition().name()));
            }
        }
        Ok(())
    }
}

impl Plan {
    /// Returns what the ends of the intervals seem to be, and why plain texts do not suit that.
    pub(super) fn problem_of_text_ends(&self, table: &Table) -> Option<(ApparentType, String)> {
        let (apparent, ends) = (self.apparent_type(table, self.ends())?, self.ends().iter());
        let columns: Vec<_> = ends.map(|field| field.column.clone()).collect();
        let problem = match self.axis.as_ref()?.shape {
            Shape::Prefix => apparent.prefix_problem(&columns[0])?,
            _ => apparent.range_problem(&columns),
        };
        Some((apparent, problem))
    }

    /// Tells whether texts have the order of their values: all are ISO dates, times or whole numbers, with their digits in the same places.
    pub(super) fn has_ends_in_order(&self, table: &Table) -> bool {
        let fields = self.ends();
        let texts =
            table.rows().flat_map(|row| fields.iter().filter_map(move |field| self.first_text(row, field)));
        let mut forms = texts.map(|text| text.replace(|letter: char| letter.is_ascii_digit(), "0"));
        let first = forms.next().unwrap_or_default();
        let has_offset = first.split_once(':').is_some_and(|(_, time)| time.contains(['+', '-']));
        let apparent = self.apparent_type(table, fields);
        apparent.is_some_and(|apparent| {
            matches!(apparent.name(), "date" | "time" | "timestamp" | "duration(s)" | "Int64" | "decimal")
        }) && first.starts_with('0')
            && !has_offset
            && !fields.iter().any(IndexField::is_in_list)
            && forms.all(|form| form == first)
    }

    fn ends(&self) -> &[IndexField] {
        &self.fields[self.axis.as_ref().map_or(0, |axis| axis.equal.len())..]
    }

    /// Returns the type that the values of some fields seem to have, if these hold plain texts.
    fn apparent_type(&self, table: &Table, fields: &[IndexField]) -> Option<ApparentType> {
        fields.iter().all(|field| field.value_type == Type::Text && field.label.is_none()).then_some(())?;
        let rows = table.rows().take(ApparentType::SAMPLED_RECORDS);
        ApparentType::of(
            rows.flat_map(|row| fields.iter().filter_map(move |field| self.first_text(row, field))),
        )
    }

    /// Reads a text, or the first one of a list.
    fn first_text(&self, row: Row<'_>, field: &IndexField) -> Option<String> {
        row.with_record(|record| {
            let record = DynamicValue::Struct(DynamicStruct::new(&self.schema, self.structure, record));
            let value = field.steps.iter().try_fold(record, |value, step| match (step, value) {
                (Step::Field(at), DynamicValue::Struct(parent)) => {
                    parent.value(&parent.definition().fields[*at]).ok()
                }
                (Step::Elements, DynamicValue::List(list)) if !list.is_empty() => list.get(0).ok(),
                _ => None,
            });
            if let DynamicValue::Text(text) = value? { Some(text.to_owned()) } else { None }
        })
    }
}
