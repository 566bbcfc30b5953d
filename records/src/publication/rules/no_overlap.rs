//! The rule that no two periods of one product overlap.

use std::str::FromStr;

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::{EXCLUSIVE, Overlaps};
use hollowcast::producer::{Candidate, Finding, Validator};
use hollowcast::schema::{Logical, RecordType, Type};
use hollowcast::state::{IntervalDefinition, Table};
use hollowcast::{Result, Schema, State};

use super::offenders::{Excerpt, SHOWN_RECORDS};
use super::rule::{Rule, field_names, rule_as_text, split_type};
use crate::filter::values::FieldReader;
use crate::filter::{Condition, Ends, FilterError};

const NAME: &str = "no-overlap";
const FORM: &str = "the fields that must be equal, and then the first and the last value, as in sku,from,to or Price:sku,from,until:exclusive";

/// Refuses periods that overlap, or that end before they begin: `sku,from,to`, or `Price:sku,from,until:exclusive` for one type and half-open periods.
///
/// The last two fields are the ends, of which a null one is open. `:exclusive` may follow each of them. Only records with the same values in the fields before them are compared, and
/// there null equals null. Each cycle with changes reads all records, and sorts copies of these fields in memory.
#[derive(Clone, Debug)]
pub struct NoOverlap {
    text: String,
    type_name: Option<String>,
    fields: Vec<String>,
}

rule_as_text!(NoOverlap);

impl NoOverlap {
    pub(in crate::publication) fn ends(&self) -> Option<Ends<'_>> {
        let [.., first, last] = &self.fields[..] else { return None };
        Some(Ends::new(first, last))
    }

    /// Advises decimals for ends of which only one is stored as text, as a fraction in a key is.
    pub(super) fn decimal_advice(&self, schema: &Schema, record: &RecordType) -> Option<Message> {
        let ends = self.ends().filter(|_| self.type_name().is_none_or(|name| name == record.name))?;
        let read = |field| FieldReader::new(schema, record, field).ok();
        let mut fields = [read(ends.first)?, read(ends.last)?];
        fields.sort_by_key(|field| field.value_type != Type::Text);
        let [text, number] = fields;
        let is_in_key = schema.key_names(schema.find_type(&record.name)?).contains(&text.column);
        if text.value_type != Type::Text || !matches!(number.value_type, Type::Int64 | Type::Float64) {
            return None;
        }
        let decimal = |column| Advice::ColumnType { column, to: Logical::AnyDecimal.to_string() };
        let advice = Message::new(format!(
            "the rule {self} needs ends of the same type; to compare {} and {} as numbers, ",
            ends.first, ends.last
        )) + decimal(number.column);
        let advice = match text.label {
            Some(label) if label.is_decimal() => advice,
            None if is_in_key => advice + " and " + decimal(text.column),
            _ => return None,
        };
        // A stored field of numbers would only get the label.
        Some(
            advice
                + "; if the type exists, publish it again with both as decimals, and also "
                + Advice::DropType(record.name.clone()),
        )
    }

    /// Explains how a question of `containing` reads these periods otherwise than this rule.
    ///
    /// `filters` is given if only one of several matches is shown.
    #[doc(hidden)]
    #[must_use]
    pub fn conflict(&self, type_name: &str, question: &str, filters: Option<&[Condition]>) -> Option<String> {
        let [equal @ .., first, last] = &self.fields[..] else { return None };
        let (own, asked) = (Ends::new(first, last), Ends::of(question.split_once('=')?.0)?);
        let is_for_type = self.type_name.as_deref().is_none_or(|name| name == type_name);
        if !is_for_type || (asked.first, asked.last) != (own.first, own.last) {
            return None;
        }
        if let Some(conflict) = asked.conflict(own) {
            return Some(conflict);
        }
        let filters = filters?;
        let free = equal.iter().find(|field| filters.iter().all(|filter| filter.field != **field))?;
        Some(format!(
            "several records match, because each {free} has its own periods; add a filter on {free}"
        ))
    }
}

impl FromStr for NoOverlap {
    type Err = FilterError;

    fn from_str(text: &str) -> Result<Self, FilterError> {
        // In `Over:exclusive,Upto`, the first word is a field and no type.
        let has_no_type = Ends::of(text)
            .is_some_and(|ends| ends.excludes_start && !ends.first.contains(':') && !ends.last.contains(','));
        let (type_name, fields) = if has_no_type { (None, text) } else { split_type(text) };
        // A single text would be taken for a prefix, which is rarely meant.
        let fields = field_names(fields).filter(|fields| fields.len() > 1 || fields.concat().contains(':'));
        let fields =
            fields.ok_or_else(|| FilterError::Malformed { text: text.to_owned(), expected: FORM })?;
        Ok(Self { text: text.to_owned(), type_name, fields })
    }
}

impl Rule for NoOverlap {
    type Compiled = IntervalDefinition;

    fn type_name(&self) -> Option<&str> {
        self.type_name.as_deref()
    }

    fn compile(&self, schema: &Schema, record: &RecordType) -> Result<IntervalDefinition, FilterError> {
        let malformed = |expected| FilterError::Malformed { text: self.fields.join(","), expected };
        let periods =
            IntervalDefinition::parse(NAME, &record.name, &self.fields).map_err(|_| malformed(FORM))?;
        for field in periods.fields() {
            FieldReader::new(schema, record, field)?;
        }
        Overlaps::fits(schema, record.structure, &periods).then_some(periods).ok_or_else(|| {
            malformed(
                "at most 8 fields, of which the last two are both numbers, dates, times, addresses or strings; \
                 give both ends the same type with `hollowcast publish DATASET FILE --column COLUMN=TYPE`",
            )
        })
    }
}

impl Validator for NoOverlap {
    fn name(&self) -> &'static str {
        NAME
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        self.judge_unchanged(candidate.after())
    }

    fn judge_unchanged(&self, newest: &State) -> Vec<Finding> {
        self.findings(newest, |table, periods| finding(newest, table, periods))
    }
}

fn finding(state: &State, table: &Table, periods: &IntervalDefinition) -> Result<Option<Finding>> {
    let found = Overlaps::find(state, periods)?;
    let subject = match periods.equal_fields() {
        [] => "periods".to_owned(),
        equal => format!("periods with the same {}", equal.join(" and ")),
    };
    let (reason, rows) = match (found.warning, &periods.fields()[periods.equal_fields().len()..]) {
        (Some(warning), _) => return Ok(Some(Finding::new(warning))),
        _ if !found.reversed.is_empty() => ("periods end before they begin".to_owned(), found.reversed),
        _ if found.rows.is_empty() => return Ok(None),
        (_, [first, last]) if !found.share_more_than_ends => (
            format!(
                "{subject} overlap at their ends (if they exclude their end, write {last}{EXCLUSIVE}; \
                 if they exclude their start, write {first}{EXCLUSIVE})"
            ),
            found.rows,
        ),
        _ => (format!("{subject} overlap"), found.rows),
    };
    let excerpt = Excerpt::new(state.schema(), table, periods.fields())?;
    let examples =
        rows.iter().take(SHOWN_RECORDS).map(|row| excerpt.line(*row)).collect::<Result<Vec<_>>>()?;
    Ok(Some(Finding::new(reason).records(rows.len() as u64, examples)))
}
