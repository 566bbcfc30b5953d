//! Refuses a version that takes the values of a field from its readers.

use std::collections::{BTreeMap, HashSet};

use super::{Census, Gate, SourceKind, new_columns, option_for};
use crate::advice::{Advice, Message, escaped};
use crate::fleet::some_names;
use crate::producer::validate::removed_keys::is_many;
use crate::producer::{Candidate, Finding};
use crate::schema::stored_fields::columns_of;
use crate::state::Table;
use crate::unfilled::{
    ALLOW_MISSING_VARIABLE, AllowMissing, FieldsByType, Loss, NextVersion, Stated, StoredField,
    refused_losses,
};

/// How a field loses its values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// The source does not have it.
    Lacking,
    /// The source has it, but only with nulls, NaN, empty texts or empty lists.
    Emptied,
    /// A new field seems to take its place.
    Renamed,
}

pub(super) fn judge(gate: &Gate, candidate: &Candidate<'_>) -> Vec<Finding> {
    let types = gate.written_types(candidate.after().schema());
    types.flat_map(|(index, name)| judge_type(gate, candidate, index, name)).collect()
}

fn judge_type(gate: &Gate, candidate: &Candidate<'_>, index: usize, name: &str) -> Vec<Finding> {
    let (before, schema) = (candidate.before(), &**candidate.after().schema());
    let Some(records) = before.table(name).map(Table::len) else { return Vec::new() };
    let ([listed, unfilled], is_complete) = (&gate.unfilled, gate.stated[index] == Stated::All);
    let lacking = FieldsByType::of_type(name, unfilled.get(name).into_iter().flatten().cloned());
    let next = NextVersion { schema, lacking: &lacking.without(listed), is_complete };
    let mut lacking = Loss::fields(&refused_losses(before, listed, next, &AllowMissing::default()));
    lacking.merge(FieldsByType::of_type(name, lost_again(gate, candidate, index, records)));
    let new: Vec<_> =
        new_columns(before.schema(), schema, name).into_iter().map(|(column, _)| column).collect();
    // Whether a type may lose all its records is for the options of the cycle to decide.
    let has_records = !candidate.after().tables()[index].is_empty();
    let may_be_emptied =
        is_complete && has_records && is_many(candidate.replaced_count(index, records), records);
    if !lacking.has_fields() && new.is_empty() && !may_be_emptied {
        return Vec::new();
    }
    let census = candidate.census(index, is_complete);
    let is_compared = |field: &StoredField<'_>| !field.is_variant && !unfilled.contains(name, &field.name);
    let outermost = columns_of(schema, name, |field| is_compared(field) && census.had(&field.name).is_none());
    let is_watched = |field: &StoredField<'_>| {
        let is_outermost = || outermost.iter().any(|(_, outer)| outer.name == field.name);
        // A number that cannot be null may well be 0 everywhere, but not NaN.
        let is_blank = || {
            field.can_be_null
                || census.had(&field.name).is_some()
                    && candidate.counted.is_none()
                    && Census::is_written(candidate.after(), name, &field.name)
        };
        has_records && is_compared(field) && is_outermost() && is_blank()
    };
    let named = gate.consent.missing.named_fields(schema, name);
    let mut losses = BTreeMap::<_, Vec<_>>::new();
    for (column, field) in columns_of(schema, name, |_| true) {
        let had = census.had(&field.name);
        let cause = if lacking.contains(name, &field.name) {
            // In a small type, a member that most records have is not rare, however few they are.
            let is_rare = gate.caveats.sparse.contains(name, &field.name)
                && had.is_some_and(|had| 2 * had <= records && !is_many(had, records));
            match !new.is_empty() && had != Some(0) {
                true => Some(Cause::Renamed),
                false => (!is_rare && !gate.consent.missing.any_lacking).then_some(Cause::Lacking),
            }
        } else if !new.is_empty() && (had > Some(0) || records > 0 && census.is_displaced(&field.name)) {
            is_watched(&field).then_some(Cause::Renamed)
        } else {
            (had.is_some_and(|had| is_many(had, records)) && is_watched(&field)).then_some(Cause::Emptied)
        };
        let is_accepted = named.contains(&field.name) || gate.caveats.accepted.contains(name, &field.name);
        if let Some(cause) = cause.filter(|_| !is_accepted) {
            losses.entry(cause).or_default().push((column, field.name));
        }
    }
    let findings = losses.into_iter().map(|(cause, lost)| {
        let (columns, fields): (Vec<_>, Vec<_>) = lost.into_iter().unzip();
        let options = columns.iter().map(|column| option_for(schema, name, column)).collect();
        finding(gate, cause, [&columns, &new], options).of_type(name).losing(fields)
    });
    findings.collect()
}

/// Returns the unfilled fields that lose values which they still had. The earlier consent was only for some records.
fn lost_again(gate: &Gate, candidate: &Candidate<'_>, index: usize, records: u64) -> Vec<String> {
    let ([listed, unfilled], name) = (&gate.unfilled, candidate.after().tables()[index].name());
    let is_complete = gate.stated[index] == Stated::All;
    // A feed's table loses a column for all rows at once, and a program may go on changing records without the field.
    let applies = gate.source == SourceKind::Files || gate.source == SourceKind::Program && is_complete;
    let fields = listed.get(name).into_iter().flatten().filter(|field| unfilled.contains(name, field));
    let mut fields: HashSet<String> = fields.cloned().collect();
    if !applies || fields.is_empty() || candidate.after().tables()[index].is_empty() {
        return Vec::new();
    }
    // The changes show at little cost that nothing is lost, unless the cycle has replaced all records.
    if !is_complete || candidate.counted.is_none() && candidate.replaced_count(index, records) < records {
        let erased = Census::erased(candidate, index, &fields).into_iter();
        fields = erased
            .filter(|(_, lost)| is_complete || is_many(*lost, records))
            .map(|(field, _)| field)
            .collect();
    }
    if is_complete && !fields.is_empty() {
        let census = candidate.census(index, true);
        fields.retain(|field| census.had(field) > Some(0));
    }
    fields.into_iter().collect()
}

/// Words the loss of the `lost` columns, which a person accepts by naming these `options`.
fn finding(gate: &Gate, cause: Cause, [lost, new]: [&[String]; 2], options: Vec<String>) -> Finding {
    let names = |columns| escaped(&some_names(columns)).into_owned();
    let (facts, remedy) = match cause {
        Cause::Lacking => {
            (format!("the source lacks these fields: {}", names(lost)), "restore them, or ".into())
        }
        Cause::Emptied => (
            format!("these fields would lose all their values: {}", names(lost)),
            "check the source, or ".into(),
        ),
        Cause::Renamed => {
            let (field, column) = match (&options[..], new) {
                ([field], [column]) => (field.clone(), column.clone()),
                ([field], _) => (field.clone(), "COLUMN".to_owned()),
                _ => ("FIELD".to_owned(), "COLUMN".to_owned()),
            };
            let keep = match gate.caveats.can_fill {
                true => Message::from(Advice::Fill { field, column }),
                false => "keep the stored name".into(),
            };
            let (lost, new) = (names(lost), names(new));
            let facts = format!("{lost} may have been renamed to {new}, so consumers would lose its values");
            (facts, Message::new("if so, ") + keep + "; otherwise ")
        }
    };
    let variable = match gate.source {
        SourceKind::Program => format!(", or set {ALLOW_MISSING_VARIABLE}={}", options.join(",")),
        _ => String::new(),
    };
    Finding::new(facts).advising((remedy + Advice::AllowMissing(options) + variable).on_one_line())
}

impl Candidate<'_> {
    /// Returns what the tasks of a distributed build have counted in a table, or else counts it now.
    fn census(&self, index: usize, is_complete: bool) -> Census {
        match self.counted {
            Some(counted) => counted[index].census.clone(),
            None => Census::take(self, self.after().tables()[index].name(), is_complete),
        }
    }
}
