//! Says which fields the files lack, and words the refusal of a loss that nobody has accepted.

use std::collections::BTreeSet;

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{Caveats, Remembered};
use hollowcast::internal::unfilled::{AllowMissing, FieldsByType, NextVersion, fields_of, refused_losses};
use hollowcast::schema::Schema;
use hollowcast::schema::infer::ObjectShape;
use hollowcast::{Error, Result, State};

use super::error::Mismatch;
use super::members::{Differences, Missing, top_level_fields};
use super::types::TypeInput;
use super::{Content, InputOptions};
use crate::ingest::{EncodeOptions, InputError, MissingFields, Order, Source, encode_with};

/// Compares the files of a version with the fields that the newest one fills.
#[derive(Clone, Copy)]
pub(super) struct LossCheck<'a> {
    pub(super) options: &'a InputOptions,
    pub(super) stored: Option<&'a Schema>,
    pub(super) newest: Option<&'a State>,
    pub(super) remembered: &'a Remembered,
}

/// What the files of a type do not fill.
#[derive(Debug, Default)]
pub(super) struct Lacking {
    /// The stored fields that their records lack.
    pub(super) fields: BTreeSet<String>,
    /// Those for which a changed record is refused.
    pub(super) refused: BTreeSet<String>,
}

impl LossCheck<'_> {
    /// Refuses a complete table that lacks a column of another file of its type. JSON may omit nulls.
    ///
    /// The fields of `known` that cannot be null are refused later, because no consent helps for them.
    pub(super) fn refuse_narrow(
        self,
        input: &TypeInput,
        files: &[ObjectShape],
        known: Option<&Schema>,
    ) -> Result<()> {
        let names =
            |file: &ObjectShape| file.members().iter().map(|it| it.name.clone()).collect::<BTreeSet<_>>();
        let all: BTreeSet<_> = files.iter().flat_map(names).collect();
        let stored = self.stored.map_or_default(|stored| top_level_fields(stored, &input.name));
        let fields_of =
            |column: &str| stored.iter().find(|(name, _)| *name == column).map(|(_, fields)| fields);
        let unfilled = self.unfilled_columns(&input.name);
        let allowed = self.options.allowed_missing();
        let is_guarded = !allowed.any_lacking && self.options.content == Content::Complete;
        let mut narrow = BTreeSet::new();
        for (source, file) in input.sources.iter().zip(files) {
            if !file.side.seen() || source.is_json() {
                continue;
            }
            narrow.extend(all.difference(&names(file)).cloned());
        }
        if let Some(known) = known {
            let required = required_fields(known, &input.name);
            for (column, fields) in top_level_fields(known, &input.name) {
                narrow.retain(|it| it != column || !fields.iter().any(|field| required.contains(field)));
            }
        }
        // After a rename in some files, the loss of the old name is the one to report.
        let is_named = |column: &str| allowed.names_column(&input.name, column);
        let refused =
            narrow.iter().filter(|column| is_guarded && !unfilled.contains(*column) && !is_named(column));
        let Some(column) = refused.min_by_key(|column| fields_of(column).is_none()) else {
            return Ok(());
        };
        let lacks = |file: &ObjectShape| file.side.seen() && !names(file).contains(column);
        let (source, file) = (input.sources.iter().zip(files))
            .find(|(source, file)| !source.is_json() && lacks(file))
            .expect("a table lacks the column");
        let new: Vec<_> = names(file).into_iter().filter(|name| fields_of(name).is_none()).collect();
        let fill = fields_of(column).map(|_| input.fill_advice(std::slice::from_ref(column), &new));
        let (file, archive) = (source.name().to_owned(), input.archive_advice());
        let lost = FieldsByType::of_type(&input.name, fields_of(column).into_iter().flatten().cloned());
        let allow = input.allow_advice(std::slice::from_ref(column));
        Err(losing(Mismatch::NarrowFile { file, column: column.clone(), archive, fill, allow }.into(), lost))
    }

    /// Refuses complete files that lack columns of `schema`, before their records are read. `new` are the columns that become fields.
    ///
    /// Members that may just be rare are left to the gate, which counts their values.
    pub(super) fn refuse_missing(
        self,
        input: &TypeInput,
        records: &ObjectShape,
        schema: &Schema,
        new: &[String],
    ) -> Result<()> {
        let (options, allowed) = (self.options, self.options.allowed_missing());
        if allowed.any_lacking || options.content != Content::Complete {
            return Ok(());
        }
        let differences = Differences::of(records, schema, &input.name);
        let mut accepted = allowed.named_fields(schema, &input.name);
        // With an accepted break, a refusal replaces the schema, and so removes the unfilled fields.
        let may_break = options.accept_break && options.schema.is_none();
        if !may_break {
            accepted.extend(self.accepted(input, schema, differences.lacking(|_| true)));
        }
        let stored = self.stored_fields(input);
        let has_records =
            self.newest.and_then(|newest| newest.table(&input.name)).is_some_and(|it| !it.is_empty());
        let is_refused = |missing: &&Missing| {
            let is_stored = missing.fields.iter().any(|field| stored.contains(field));
            let is_counted = missing.is_nested
                || input.is_json()
                    && missing.may_be_null
                    && is_stored
                    && has_records
                    && !input.is_renamed(&missing.column);
            let is_accepted = missing.reads_default && !is_stored
                || !missing.fields.is_empty() && missing.fields.iter().all(|field| accepted.contains(field));
            !is_counted
                && !is_accepted
                && !self.remembered.has_accepted_omission(&input.name, &missing.column)
        };
        let refused: Vec<_> = differences.missing.iter().filter(is_refused).collect();
        if refused.is_empty() { Ok(()) } else { Err(refusal(input, &refused, new, &stored)) }
    }

    /// Makes each file need the members that would read as zero, unless all records lack them.
    pub(super) fn need_zeroed(self, input: &mut TypeInput, schema: &Schema) {
        let Some(records) = input.records.get() else { return };
        let (differences, content) = (Differences::of(records, schema, &input.name), self.options.content);
        // A merge cannot lose a field within an object.
        let lost = differences.lacking(|missing| content != Content::Merges || !missing.is_nested);
        // A field that the version does not fill reads as null.
        let is_null = |field: &String| {
            lost.contains(field)
                || content != Content::Complete && self.remembered.unfilled.contains(&input.name, field)
        };
        let needed: BTreeSet<_> = (input.of_each_file(schema).flat_map(|(_, file)| file.zeroed))
            .filter(|zeroed| !zeroed.fields.iter().all(is_null))
            .map(|zeroed| zeroed.member)
            .collect();
        if !needed.is_empty() {
            // The inspection has encoded these records without the check.
            input.restatement.take();
            input.sources.iter_mut().for_each(|source| source.need_members(&needed));
        }
    }

    /// Returns a note on each member that some objects leave out, so that they get the 0 of a schema file.
    pub(super) fn default_notes(self, input: &TypeInput, schema: &Schema) -> Vec<String> {
        // A merge keeps the stored values.
        let records = input.records.get().filter(|_| self.options.content != Content::Merges);
        let columns =
            records.map_or_default(|records| Differences::of(records, schema, &input.name).defaulted);
        let note = |column| {
            format!(
                "some objects of {} lack the member {column}, so they get its default: 0, false or the first value of its enum",
                input.name
            )
        };
        columns.iter().map(note).collect()
    }

    /// Returns the top-level columns whose loss the dataset has accepted.
    pub(super) fn unfilled_columns(self, type_name: &str) -> BTreeSet<String> {
        let stored = self.stored.map_or_default(|stored| top_level_fields(stored, type_name));
        let is_listed = |field: &String| self.remembered.unfilled.contains(type_name, field);
        let unfilled = stored.into_iter().filter(|(_, fields)| fields.iter().all(is_listed));
        unfilled.map(|(column, _)| column.to_owned()).collect()
    }

    /// Finds the fields of `schema` that the inspected files lack, and lets changed records lack the accepted ones.
    ///
    /// Adds what the gate must know about these fields to `caveats`.
    pub(super) fn settle(self, input: &mut TypeInput, schema: &Schema, caveats: &mut Caveats) {
        let Some(records) = input.records.get() else { return };
        let listed = self.remembered.unfilled.get(&input.name).cloned().unwrap_or_default();
        let (differences, columns) =
            (Differences::of(records, schema, &input.name), top_level_fields(schema, &input.name));
        let given = input.of_each_file(schema).flat_map(|(_, file)| file.present);
        caveats.given.merge(FieldsByType::of_type(&input.name, given));
        let omitted =
            differences.lacking(|it| self.remembered.has_accepted_omission(&input.name, &it.column));
        caveats.accepted.merge(FieldsByType::of_type(&input.name, omitted));
        if self.options.content == Content::Complete {
            // A frame of a distributed build has all members of its structs.
            let sparse = differences.lacking(|it| input.is_json() || it.is_nested && !input.has_only_types());
            caveats.sparse.merge(FieldsByType::of_type(&input.name, sparse));
            let mut fields = differences.lacking(|_| true);
            fields.extend(input.lacking_in_part(schema, |_| true));
            // Files without columns say nothing about them.
            let fields = if records.members().is_empty() { listed } else { fields };
            input.sources.iter_mut().for_each(|source| source.leave_unfilled(&fields));
            input.lacking = Some(Lacking { fields, refused: BTreeSet::new() });
            return;
        }
        let mut fields = differences.lacking(|missing| !missing.is_nested);
        fields.extend(input.lacking_in_part(schema, |missing| !missing.is_nested));
        let is_merge = self.options.content == Content::Merges;
        let (mut accepted, allowed) = (listed, self.options.allowed_missing());
        if !is_merge && !allowed.any_lacking {
            accepted.extend(self.accepted(input, schema, fields.clone()));
        }
        let allow = |input: &mut TypeInput, accepted: &BTreeSet<String>| {
            let is_optional = |(column, fields): &&(&str, Vec<String>)| {
                !fields.is_empty() && fields.iter().all(|field| accepted.contains(field))
                    || self.remembered.has_accepted_omission(&input.name, column)
            };
            let optional: Vec<_> =
                columns.iter().filter(is_optional).map(|(column, _)| (*column).to_owned()).collect();
            input.sources.iter_mut().for_each(|source| source.allow_missing(&optional));
        };
        let (lost, named) = (&fields - &accepted, allowed.named_fields(schema, &input.name));
        if is_merge {
            allow(input, &accepted);
            let is_allowed = |field: &String| allowed.any_lacking || named.contains(field);
            if !lost.iter().any(is_allowed) || !self.adds_partial_record(input, schema) {
                fields.clear();
            }
            // A merge replaces a list as a whole.
            fields.extend(differences.invented(|zeroed| zeroed.column.contains("[]")));
        } else {
            // A few records of JSON often lack a member that others have, and null is then no invented value.
            fields.extend(differences.lacking(|missing| !(missing.may_be_null && input.is_json())));
            fields.extend(input.lacking_in_part(schema, |_| true));
        }
        allow(input, &(&accepted | &named));
        input.sources.iter_mut().for_each(|source| source.leave_unfilled(&(&fields | &accepted)));
        let refused = &lost - &named;
        input.lacking = Some(Lacking { fields, refused });
    }

    /// Returns those of the `lacking` fields that the newest version has, but does not fill either.
    fn accepted(self, input: &TypeInput, schema: &Schema, lacking: BTreeSet<String>) -> BTreeSet<String> {
        let Some(newest) = self.newest.filter(|_| !lacking.is_empty()) else { return BTreeSet::new() };
        let mut accepted = &lacking & &self.stored_fields(input);
        let lacking = FieldsByType::of_type(&input.name, lacking);
        // Even changes lose a field if only some records have a value, because columns are often partly null.
        let next = NextVersion { schema, lacking: &lacking, is_complete: true };
        for loss in refused_losses(newest, &self.remembered.unfilled, next, &AllowMissing::default()) {
            accepted.remove(&loss.name);
        }
        accepted
    }

    fn stored_fields(self, input: &TypeInput) -> BTreeSet<String> {
        self.stored.iter().flat_map(|stored| fields_of(stored, &input.name)).map(|field| field.name).collect()
    }

    /// Tells whether a merge has a new key in a record that lacks fields. Other errors are left to the cycle.
    fn adds_partial_record(self, input: &TypeInput, schema: &Schema) -> bool {
        let table = self.newest.and_then(|newest| newest.table(&input.name));
        let Some((table, index)) = table.zip(schema.find_type(&input.name)) else { return true };
        let options = EncodeOptions {
            merge_into: Some(table),
            needs_all_fields: true,
            ..self.options.encode_options()
        };
        !table.keys().is_keyless()
            && encode_with(&input.sources, schema, index, Order::Any, options, &|_| {}, |_| Ok(()))
                .is_err_and(|error| lacks_fields(&error))
    }
}

impl TypeInput {
    /// Compares each file that has records with the type.
    fn of_each_file(&self, schema: &Schema) -> impl Iterator<Item = (&Source, Differences)> {
        let files = self.sources.iter().zip(self.files.get().into_iter().flatten());
        let files = files.filter(|(source, file)| file.side.seen() || source.has_only_types());
        files.map(move |(source, file)| (source, Differences::of(file, schema, &self.name)))
    }

    /// Returns the `chosen` fields that a file or a column lacks, whether or not the others have them.
    ///
    /// Of the fields that can be null, only the top-level columns of tables count. JSON has no fixed columns, so there
    /// one that leaves a member out is like an object that does.
    fn lacking_in_part(&self, schema: &Schema, chosen: impl Fn(&Missing) -> bool) -> BTreeSet<String> {
        let (required, mut found) = (required_fields(schema, &self.name), BTreeSet::new());
        for (source, differences) in self.of_each_file(schema) {
            let mut lacking = differences.lacking(&chosen);
            if !source.is_json() {
                found.extend(differences.lacking(|missing| !missing.is_nested));
                lacking.extend(
                    differences.missing.iter().filter(|it| chosen(it)).flat_map(|it| it.fields.clone()),
                );
            }
            found.extend(&lacking & &required);
        }
        found
    }

    fn allow_advice(&self, columns: &[String]) -> Advice {
        // The members of a union are lost together.
        Advice::AllowMissing(
            columns.iter().flat_map(|it| it.split('|')).map(|it| self.with_type(it)).collect(),
        )
    }

    /// Adds the way out to the refusal of a changed record that lacks fields.
    pub(super) fn explain_lacking(&self, error: Error) -> Error {
        let Some(Lacking { refused, .. }) = self.lacking.as_ref().filter(|it| !it.refused.is_empty()) else {
            return error;
        };
        let message = error.message() + "; if another column has the values, " + self.fill_advice(&[], &[]);
        losing(error.with_message(message), FieldsByType::of_type(&self.name, refused.iter().cloned()))
    }
}

/// Returns the fields of a type that cannot be null.
fn required_fields(schema: &Schema, type_name: &str) -> BTreeSet<String> {
    fields_of(schema, type_name).into_iter().filter(|it| !it.can_be_null).map(|it| it.name).collect()
}

/// Tells whether a record was refused for the fields that it lacks.
pub(super) fn lacks_fields(error: &InputError) -> bool {
    matches!(error, InputError::Refused { source, .. } if source.downcast_ref::<MissingFields>().is_some())
}

fn refusal(input: &TypeInput, refused: &[&Missing], new: &[String], stored: &BTreeSet<String>) -> Error {
    let columns: Vec<_> = refused.iter().map(|missing| missing.column.clone()).collect();
    let (type_name, missing, allow) = (input.name.clone(), columns.join(", "), input.allow_advice(&columns));
    let lost = refused.iter().flat_map(|missing| &missing.fields).filter(|field| stored.contains(*field));
    let lost = FieldsByType::of_type(&input.name, lost.cloned());
    let mismatch = if columns.iter().all(|column| input.omissions.contains(column)) {
        Mismatch::OmittedFields { type_name, columns: missing, allow }
    } else if let Some(column) = columns.iter().find(|column| input.is_renamed(column)) {
        let fill = input.fill_advice(std::slice::from_ref(column), &[]);
        Mismatch::MovedColumn { type_name, column: column.clone(), fill, allow }
    } else if new.is_empty() {
        Mismatch::MissingColumns {
            type_name,
            columns: missing,
            fill: input.fill_advice(&columns, new),
            allow,
        }
    } else {
        Mismatch::RenamedColumns {
            type_name,
            missing,
            new: new.join(", "),
            fill: input.fill_advice(&columns, new),
            allow,
        }
    };
    losing(mismatch.into(), lost)
}

/// Lets a refusal name the readers of `lost`, unless no stored field is lost.
fn losing(error: Error, lost: FieldsByType) -> Error {
    if lost.has_fields() { error.losing(lost) } else { error }
}

/// Returns the advice that begins a refusal of columns that may have been renamed.
pub(super) fn if_renamed(fill: &Advice) -> Message {
    Message::new("; if a column was renamed, ") + fill.clone()
}
