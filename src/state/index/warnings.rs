//! Warns of ranges over plain texts that hold times, numbers or addresses.

use std::sync::{Arc, Once};

use super::axis::Shape;
use super::field::Step;
use super::plan::Plan;
use super::{Index, IndexField};
use crate::format::sections::index::KeyOrder;
use crate::schema::{ApparentType, Type};
use crate::state::packed::PackedRow;
use crate::state::{Row, Table};
use crate::wire::{DynamicStruct, DynamicValue};

/// The warnings of an index. Most have none.
#[derive(Debug)]
pub(super) struct Warnings(Vec<Arc<Warning>>);

/// The states of a consumer share a warning, so that it is logged once.
#[derive(Debug)]
struct Warning {
    /// The number of values in the searches that it concerns.
    values: usize,
    text: String,
    logged: Once,
}

impl Warnings {
    /// Judges the fields of the index `name` by a sample of `table`.
    pub(super) fn new(name: &str, plan: &Plan, table: &Table, earlier: &[&Index]) -> Self {
        let warnings = (0..plan.fields.len()).filter_map(|at| {
            let text = format!("index {name}: {}", plan.warning(table, at)?);
            let known = earlier.iter().flat_map(|index| &index.warnings.0).find(|known| known.text == text);
            Some(
                known
                    .cloned()
                    .unwrap_or_else(|| Arc::new(Warning { values: at + 1, text, logged: Once::new() })),
            )
        });
        Self(warnings.collect())
    }

    /// Returns the warning for a range whose bounds have so many values.
    pub(super) fn text(&self, values: usize) -> Option<&str> {
        self.0.iter().find(|warning| warning.values == values).map(|warning| warning.text.as_str())
    }

    /// Logs that warning, unless the consumer has done so before.
    #[inline]
    pub(super) fn log(&self, values: usize) {
        if let Some(warning) = self.0.iter().find(|warning| warning.values == values) {
            warning.logged.call_once(|| tracing::warn!("{}", warning.text));
        }
    }
}

impl Plan {
    /// Returns the warning for ranges over the field `at`, or for the intervals that begin with it.
    pub(super) fn warning(&self, table: &Table, at: usize) -> Option<String> {
        let fields = match &self.axis {
            Some(axis) if at == axis.equal.len() => &self.fields[at..],
            None if self.order == KeyOrder::Sorted => &self.fields[at..=at],
            _ => return None,
        };
        let apparent = self.apparent_type(table, fields)?;
        let columns: Vec<_> = fields.iter().map(|field| field.column.clone()).collect();
        match self.axis.as_ref().map(|axis| axis.shape) {
            Some(Shape::Prefix) => apparent.prefix_warning(&columns[0]),
            None if apparent.is_iso_date() => None,
            _ => Some(apparent.range_warning(&columns)),
        }
    }

    /// Returns the type that the values of some fields seem to have, if these hold plain texts.
    pub(super) fn apparent_type(&self, table: &Table, fields: &[IndexField]) -> Option<ApparentType> {
        fields.iter().all(|field| field.value_type == Type::Text && field.label.is_none()).then_some(())?;
        let rows = table.rows().take(ApparentType::SAMPLED_RECORDS);
        ApparentType::of(
            rows.flat_map(|row| fields.iter().filter_map(move |field| self.first_text(row, field))),
        )
    }

    /// Reads a text, or the first one of a list.
    pub(super) fn first_text(&self, row: Row<'_>, field: &IndexField) -> Option<String> {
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
