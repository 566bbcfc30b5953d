//! Checks the options that fill a field from a column of another name, and advises them.

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::prelude::*;
use hollowcast::schema::Schema;
use hollowcast::schema::infer::ObjectShape;
use hollowcast::{Error, Result};

use super::OptionsError;
use super::column::has_member;
use super::losses::if_renamed;
use super::members::Differences;
use super::types::TypeInput;
use crate::ingest::{Fill, Source};

impl TypeInput {
    /// Returns the options of the type. They are the same for all its files.
    pub(super) fn fills(&self) -> &[Fill] {
        self.sources.first().map_or_default(Source::fills)
    }

    /// Refuses options that are malformed or contradict each other.
    pub(super) fn refuse_wrong_fills(&self) -> Result<()> {
        for Fill { field, column, .. } in self.fills() {
            let other = self.fills().iter().find(|other| other.field == *field && other.column != *column);
            let problem = if field.is_empty() || column.is_empty() {
                format!(
                    "expected a field and the column that fills it, such as price=net, found `{field}{column}`"
                )
            } else if let Some(other) = other {
                format!("{field} is filled from both {column} and {}: choose one", other.column)
            } else if let Some(name) = [column, field].into_iter().find(|name| self.omissions.contains(name))
            {
                let facts = format!(
                    "{field} cannot be filled from {column}, because {name} is omitted; to end that, "
                );
                return Err(OptionsError::advising(Message::new(facts) + self.include_advice(name)));
            } else {
                continue;
            };
            return Err(OptionsError(problem).into());
        }
        Ok(())
    }

    /// Tells whether the files have `column`, and it fills fields of other names.
    pub(super) fn is_renamed(&self, column: &str) -> bool {
        self.sources.iter().flat_map(Source::fills).any(|fill| fill.column == column && fill.is_used.is_set())
    }

    /// Advises the option for the `missing` columns. It names the pair if one column went, and one came.
    pub(super) fn fill_advice(&self, missing: &[String], new: &[String]) -> Advice {
        let in_file =
            |name: &str| self.fills().iter().find(|fill| fill.field == name).map(|fill| &fill.column[..]);
        let (field, column) = match (missing, new) {
            ([field], _) if self.is_renamed(field) => (&field[..], &field[..]),
            ([field], [column]) => (&field[..], in_file(column).unwrap_or(column)),
            ([field], _) => (&field[..], "COLUMN"),
            _ => ("FIELD", "COLUMN"),
        };
        Advice::Fill { field: self.with_type(field), column: column.to_owned() }
    }

    /// Adds that advice to an error, if the files have lost columns of `known` that `is_filled`, and gained others.
    pub(super) fn suggest_fill(
        &self,
        error: Error,
        (records, known): (&ObjectShape, Option<&Schema>),
        is_filled: impl Fn(&str) -> bool,
    ) -> Error {
        let Some(known) = known else { return error };
        let Differences { missing, unknown, .. } = Differences::of(records, known, &self.name);
        let missing =
            missing.into_iter().filter(|missing| missing.fields.iter().any(|field| is_filled(field)));
        let missing: Vec<_> = missing.map(|missing| missing.column).collect();
        if missing.is_empty() || unknown.is_empty() {
            return error;
        }
        let message = error.message() + if_renamed(&self.fill_advice(&missing, &unknown));
        error.with_message(message)
    }
}

/// Returns notes on what the options have met in the inspected files. Refuses those that cannot be meant.
pub(super) fn fill_notes(types: &[TypeInput], known: Option<&Schema>) -> Result<Vec<String>> {
    let all = || {
        types
            .iter()
            .flat_map(|input| &input.sources)
            .flat_map(|it| it.fills().iter().map(move |fill| (it, fill)))
    };
    if let Some((source, Fill { field, column, .. })) =
        all().find(|(_, fill)| fill.has_replaced.is_set() && fill.has_kept.is_set())
    {
        return Err(Error::from(OptionsError(format!(
            "{}: some records have both {field} and {column}, and others only {field}, so the field would mix the two: give each record a {column}, which may be null",
            source.name()
        )))
        .caused_by_input());
    }
    let mut notes = Vec::<((&String, &String), String)>::new();
    for (source, Fill { field, column, has_replaced, .. }) in all() {
        let is_same = |other: &Fill| other.field == *field && other.column == *column;
        let note = if has_replaced.is_set() {
            format!("{}: column {field} is left out, because {column} fills that field", source.name())
        } else if notes.iter().all(|(fill, _)| *fill != (field, column))
            && !all().any(|(_, other)| is_same(other) && other.is_used.is_set())
        {
            let problem = format!("there is no column `{column}` to fill {field}");
            let has_field = |input: &TypeInput| {
                input
                    .records
                    .get()
                    .is_some_and(|records| records.members().is_empty() || has_member(records, field))
                    || known.is_some_and(|known| input.field_in(known, &field.replace("[]", "")).is_some())
            };
            if !types.iter().any(has_field) {
                let advice =
                    "check the spelling; within objects, both need the same path, as in size.cm=size.length";
                return Err(OptionsError(format!("{problem}: {advice}")).into());
            }
            problem
        } else {
            continue;
        };
        notes.push(((field, column), note));
    }
    // One file stands for all.
    notes.sort_by_key(|(fill, _)| *fill);
    notes.dedup_by_key(|(fill, _)| *fill);
    Ok(notes.into_iter().map(|(_, note)| note).collect())
}
