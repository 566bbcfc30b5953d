//! Refuses a version in which only some records have a field that cannot be null (keeps semantics 38).
//!
//! Such a field has no null bit. The version's list of unfilled fields stands in for one, in every record and in every
//! type that holds the struct, so a 0 that somebody wrote would read as null. No consent allows that.

use std::collections::{BTreeMap, BTreeSet};

use super::{SourceKind, option_for};
use crate::advice::command_line::allow_missing_flags;
use crate::advice::{Advice, Message, Term, escaped};
use crate::fleet::some_names;
use crate::producer::Finding;
use crate::producer::builder::Settings;
use crate::producer::newest::{Baseline, Newest};
use crate::schema::Schema;
use crate::schema::stored_fields::columns_of;
use crate::unfilled::{FieldsByType, Stated, fields_of};

/// Who lacks a field that some records of a type have.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Gap<'a> {
    Changes,
    StoredRecords,
    PartOfSource,
    OtherType(&'a str),
}

/// Compares the fields that records have with `unfilled`, the list of the next version. It reads no record.
pub(in crate::producer) fn mixed_fields(
    settings: &Settings,
    newest: &Newest,
    baseline: &Baseline,
    unfilled: &FieldsByType,
) -> Vec<Finding> {
    if !unfilled.has_fields() || baseline.restored.is_some() || settings.source == SourceKind::Acknowledged {
        return Vec::new();
    }
    let (schema, listed) = (&**baseline.parent.schema(), newest.unfilled());
    let (was_listed, mut findings) = (listed.names(), Vec::new());
    let lacked_by: BTreeMap<_, _> = unfilled.iter().map(|(type_name, field)| (field, type_name)).collect();
    for (table, &stated) in baseline.parent.tables().iter().zip(&baseline.stated) {
        let name = table.name();
        let given = if stated == Stated::Nothing { BTreeSet::new() } else { baseline.given(settings, name) };
        let mut kept = fields_of(newest.state.schema(), name);
        kept.retain(|it| stated != Stated::All && !table.is_empty() && !was_listed.contains(&it.name[..]));
        let mut gaps = BTreeMap::<_, Vec<_>>::new();
        for (column, field) in columns_of(schema, name, |_| true) {
            let Some(other) = lacked_by.get(&field.name[..]).filter(|_| !field.can_be_null) else {
                continue;
            };
            let gap = match given.contains(&field.name) {
                false if kept.iter().all(|it| it.name != field.name) => continue,
                _ if !unfilled.contains(name, &field.name) => Gap::OtherType(other),
                false => Gap::Changes,
                true if stated == Stated::Some && listed.contains(name, &field.name) => Gap::StoredRecords,
                true => Gap::PartOfSource,
            };
            gaps.entry(gap).or_default().push(column);
        }
        findings.extend(gaps.iter().map(|(gap, columns)| finding(settings, schema, name, *gap, columns)));
    }
    findings
}

fn finding(settings: &Settings, schema: &Schema, name: &str, gap: Gap<'_>, columns: &[String]) -> Finding {
    let commands = |edit: &str, flags: &str| match settings.source {
        SourceKind::Files => format!(
            ": run `hollowcast export --type {name} URL > all.jsonl`, {edit} there, and run \
             `hollowcast publish URL {name}=all.jsonl{flags}`"
        ),
        _ => String::new(),
    };
    let (facts, remedy) = match gap {
        Gap::Changes => {
            let options: Vec<_> = columns.iter().map(|column| option_for(schema, name, column)).collect();
            let commands = commands("remove them", &allow_missing_flags(&options));
            (
                "the changes lack them".to_owned(),
                format!("add them to the changes, or publish all records once without them{commands}"),
            )
        }
        Gap::StoredRecords => (
            "only the changes have them".to_owned(),
            format!(
                "leave them out of the changes, or publish all records once with them{}",
                commands("add the values", "")
            ),
        ),
        Gap::PartOfSource => (
            "only a part of the source has them".to_owned(),
            "add them to the rest of the source, or leave them out everywhere".to_owned(),
        ),
        Gap::OtherType(other) => (
            format!("{other} has the same struct and lacks them"),
            format!(
                "publish all records of {name} and {other} in one version, both with them or both without"
            ),
        ),
    };
    let nullable = match (settings.source, &settings.caveats.declared_types) {
        (_, Some(_)) => {
            Message::new("; or declare them as nullable, and publish all records with ") + Term::WidenOption
        }
        (SourceKind::Files, None) => {
            Message::new("; to make the fields nullable, ")
                + Advice::DropType(name.to_owned())
                + " with all records"
        }
        _ => Message::default(),
    };
    let names = some_names(columns);
    let reason = format!(
        "these fields cannot be null, so all records must have them or none, but {facts}: {}",
        escaped(&names)
    );
    Finding::new(reason).of_type(name).advising((Message::new(remedy) + nullable).on_one_line())
}
