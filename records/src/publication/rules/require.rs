//! The rule that a filter holds for every record.

use std::str::FromStr;

use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{RangeValidator, Scope};
use hollowcast::producer::{Candidate, CycleKind, Finding, Validator};
use hollowcast::schema::{RecordType, Type};
use hollowcast::state::{Row, Table};
use hollowcast::{Result, Schema, State};
use rayon::prelude::*;

use super::offenders::{Excerpt, Offenders};
use super::rule::{Rule, rule_as_text, split_type};
use super::tally::{Tally, judge_measures, measure};
use crate::filter::spelling::{Context, Misspelling};
use crate::filter::values::{FieldReader, Requirement};
use crate::filter::{Condition, FilterError, Operator};
use crate::ingest::json_lines::Number;
use crate::publication::OptionsError;

pub(super) const NAME: &str = "require";

/// Refuses records for which a [`Condition`] does not hold: `price>0`, or `Item:price>0` for one type.
///
/// The condition must hold for every element of a list, so an empty list passes. Null is neither less nor greater than a value. A full cycle checks all
/// records, and an incremental one only those that it adds or changes.
///
/// ```
/// use hollowcast::{Producer, Schema, Store};
/// use hollowcast_records::publication::{MaxFieldChange, Require, Unique};
///
/// let producer = Producer::builder(&Store::memory().dataset("items")?, Schema::default())
///     .validator("price>0".parse::<Require>()?)
///     .validator("price=20%".parse::<MaxFieldChange>()?)
///     .validator("Item:sku".parse::<Unique>()?);
/// # Ok::<(), hollowcast::Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct Require {
    text: String,
    type_name: Option<String>,
    condition: Condition,
}

rule_as_text!(Require);

impl FromStr for Require {
    type Err = FilterError;

    fn from_str(text: &str) -> Result<Self, FilterError> {
        let (type_name, condition) = split_type(text);
        Ok(Self { text: text.to_owned(), type_name, condition: condition.parse()? })
    }
}

impl Rule for Require {
    type Compiled = Requirement;

    fn type_name(&self) -> Option<&str> {
        self.type_name.as_deref()
    }

    fn compile(&self, schema: &Schema, record: &RecordType) -> Result<Requirement, FilterError> {
        let field = FieldReader::new(schema, record, self.condition.compared(schema, record))?;
        // A second condition may be meant for another type.
        let (text, context) = (split_type(&self.text).1, Context::Rule(self.type_name()));
        let mut types = [record].into_iter().chain(schema.types());
        if let Some(found) = types.find_map(|record| Misspelling::find(text, Some((schema, record)), context))
        {
            return Err(FilterError::Ambiguous { explanation: found.explain(&self.text) });
        }
        if field.value_type == Type::Text && field.label.is_none() && self.is_about_numbers() {
            let expected = "a field with numbers, because 0.00 and n/a are above 0 as strings: give the column a type of numbers, \
                            or put the value in double quotes to compare strings";
            let (condition, value_type) = (self.condition.clone(), "Text".to_owned());
            return Err(FilterError::Misfit { condition, value_type, expected: expected.to_owned() });
        }
        Requirement::new(schema, record, &self.condition)
    }
}

impl Validator for Require {
    fn name(&self) -> &'static str {
        NAME
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let after = candidate.after();
        if candidate.kind() != CycleKind::Incremental {
            return self.judge_unchanged(after);
        }
        self.findings(after, |table, requirement| {
            let written = candidate.changes(table.name()).filter_map(|record| record.after());
            Ok(self.finding(self.tally(after, table, search(table, written, requirement)?)?))
        })
    }

    fn judge_unchanged(&self, newest: &State) -> Vec<Finding> {
        self.findings(newest, |table, requirement| {
            Ok(self.finding(self.tally_all(newest, table, requirement)?))
        })
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Ranges(self)
    }
}

impl RangeValidator for Require {
    fn scanned_types(&self, schema: &Schema) -> Result<Vec<String>> {
        Ok(self.for_types(schema).map_err(OptionsError)?.iter().map(|(name, _)| (*name).to_owned()).collect())
    }

    fn measure(&self, range: &Candidate<'_>) -> Result<Vec<u8>> {
        measure(self, range.after(), |table, requirement| self.tally_all(range.after(), table, requirement))
    }

    fn judge_measures(&self, measures: &[&[u8]]) -> Vec<Finding> {
        judge_measures(measures, |tally| self.finding(tally))
    }
}

impl Require {
    /// Whether the value is a number without quotes, and a comparison of texts would let wrong numbers pass.
    fn is_about_numbers(&self) -> bool {
        let Condition { operator, value, is_quoted, .. } = &self.condition;
        !matches!(operator, Operator::Equal | Operator::BeginsWith)
            && value.as_deref().and_then(Number::parse).is_some()
            && !is_quoted
    }

    /// Checks all records of a table.
    fn tally_all(&self, state: &State, table: &Table, requirement: &Requirement) -> Result<Tally> {
        let parts: Vec<_> = table.parts().collect();
        let found = parts.into_par_iter().map(|rows| search(table, rows, requirement));
        self.tally(state, table, found.try_reduce(Offenders::new, |left, right| Ok(left.and(right)))?)
    }

    fn tally(&self, state: &State, table: &Table, found: Offenders<Row<'_>>) -> Result<Tally> {
        if found.count == 0 {
            return Ok(Tally::default());
        }
        let schema = state.schema();
        let record =
            schema.record_type(schema.find_type(table.name()).expect("a table is of a type of its schema"));
        let excerpt = Excerpt::new(schema, table, &[self.condition.compared(schema, record)])?;
        Ok(Tally { offenders: found.printed(|row| excerpt.line(row))?, ..Tally::default() })
    }

    fn finding(&self, tally: Tally) -> Option<Finding> {
        let found = tally.offenders;
        (found.count > 0)
            .then(|| Finding::failing(&self.condition.to_string(), found.count, found.examples().cloned()))
    }
}

fn search<'s>(
    table: &Table,
    rows: impl Iterator<Item = Row<'s>>,
    requirement: &Requirement,
) -> Result<Offenders<Row<'s>>> {
    let mut found = Offenders::new();
    for row in rows {
        if !requirement.holds(row)? {
            found.add(table, row, row)?;
        }
    }
    Ok(found)
}
