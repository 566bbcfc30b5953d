//! Refuses filters that would hold for other records than people expect.
//!
//! Each refusal depends only on the filter and the schema. A value in double quotes is a string, and is never refused.

use hollowcast::internal::schema::{ApparentType, base64_problem};
use hollowcast::schema::{Logical, RecordType, Schema, Type, TypeIndex};

use super::condition::terms;
use super::path::Path;
use super::spelling::{Context, Misspelling, problem_of_line};
use super::{Condition, FilterError, Operator};

/// Refuses a condition that seems to join several, or that orders numbers, addresses or times in a field of plain text.
pub(super) fn check(schema: &Schema, record: &RecordType, condition: &Condition) -> Result<(), FilterError> {
    check_spelling(schema, record, condition)?;
    if matches!(condition.operator, Operator::Equal | Operator::NotEqual | Operator::BeginsWith) {
        return Ok(());
    }
    check_order(condition, &[Path::follow(schema, record, &condition.field)?])
}

/// Refuses a condition in the spelling of another language.
pub(super) fn check_spelling(
    schema: &Schema,
    record: &RecordType,
    condition: &Condition,
) -> Result<(), FilterError> {
    let Some(text) = condition.without_quotes() else { return Ok(()) };
    refuse(
        Misspelling::find(&text, Some((schema, record)), Context::Filter).map(|found| found.explain(&text)),
    )
}

/// Refuses a line of filters and words in the spelling of another language.
pub fn check_search(schema: &Schema, record_type: TypeIndex, line: &str) -> Result<(), FilterError> {
    let of = Some((schema, schema.record_type(record_type)));
    let of_term = |term| Some(Misspelling::find(term, of, Context::Search)?.explain(term));
    refuse(problem_of_line(line).or_else(|| terms(line).find_map(of_term)))
}

/// Refuses to order the plain texts among some fields by a value that is no text. Dates such as `2026-03-04` have the order of texts.
pub(super) fn check_order(asked: &Condition, fields: &[Path<'_>]) -> Result<(), FilterError> {
    let plain = fields.iter().filter(|path| path.value_type() == Type::Text && path.label().is_none());
    let mut columns: Vec<_> = plain.map(Path::column).collect();
    columns.dedup();
    let Some(apparent) = type_of_value(asked).filter(|it| !columns.is_empty() && !it.is_iso_date()) else {
        return Ok(());
    };
    let Path { schema, record, .. } = fields[0];
    let mut key = record.key.iter().map(|field| Path::of_key(schema, record, field));
    // A whole number in the filter does not show that the stored ones are whole.
    let fractions = if apparent.name() == "Int64" { " (or decimal if there are fractions)" } else { "" };
    let problem = apparent.range_problem(&columns) + fractions;
    // A key cannot have floats.
    let is_key = key.any(|path| columns.contains(&path.column()));
    Err(or_quotes(asked, &if is_key { problem.replace("=Float64", "=decimal") } else { problem }))
}

/// Refuses to search for an address among prefixes of plain text.
pub(super) fn check_prefix(asked: &Condition, field: &Path<'_>) -> Result<(), FilterError> {
    check_base64(field)?;
    let apparent = type_of_value(asked).filter(|_| field.has_plain_texts());
    apparent
        .and_then(|it| it.prefix_problem(&field.column()))
        .map_or(Ok(()), |problem| Err(or_quotes(asked, &problem)))
}

/// Refuses to order the bytes in a field by their base64, or to search for its beginning.
pub(super) fn check_base64(field: &Path<'_>) -> Result<(), FilterError> {
    refuse(matches!(field.text_label(), Some(Logical::Bytes(_))).then(|| base64_problem(&field.column())))
}

fn type_of_value(condition: &Condition) -> Option<ApparentType> {
    ApparentType::of(condition.value.clone().filter(|_| !condition.is_quoted))
}

fn or_quotes(asked: &Condition, problem: &str) -> FilterError {
    let value = asked.value.as_deref().unwrap_or_default();
    let explanation = format!("{asked}: {problem}, or write \"{value}\" in double quotes to compare strings");
    FilterError::Ambiguous { explanation }
}

fn refuse(explanation: Option<String>) -> Result<(), FilterError> {
    explanation.map_or(Ok(()), |explanation| Err(FilterError::Ambiguous { explanation }))
}
