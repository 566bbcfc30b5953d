//! The validators that every writer meets, unless a person has consented (keeps semantics 7).
//!
//! A writer only reports facts about its source: the fields that its records lack, and its [`Caveats`]. The gate decides.
//! Each check costs time in proportion to the change, except in a version that changes the fields of its type.

mod census;
mod lost_fields;
mod mixed_fields;
mod omitted_columns;
mod renamed_type;

use std::sync::Arc;

use super::builder::Settings;
use super::newest::{Baseline, Newest};
use super::stored_rules::{UNCHECKED, unchecked_rules};
use super::validate::removed_keys::{DefaultLimit, RemovalLimit};
use super::{Candidate, CycleKind, Finding, Scope, Validator, Verdict};
use crate::advice::{Advice, command_line};
use crate::schema::Schema;
use crate::schema::stored_fields::columns_of;
use crate::unfilled::{AllowMissing, FieldNames, FieldsByType, Stated, fields_of};

pub(super) use census::Census;
pub(super) use mixed_fields::mixed_fields;
pub(super) use omitted_columns::{KnownOmissions, Omitted, refuse_restored};

/// Where the records of a producer come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SourceKind {
    /// The structs or classes of a program. Only these obey `HOLLOWCAST_ALLOW_MISSING`.
    #[default]
    Program,
    /// Files, frames, or another dataset.
    Files,
    /// A streaming source. Its copy can contain days of ordinary deletions, so it may remove half of the keys.
    Feed,
    /// Writes that were acknowledged already. They meet only the check of omitted columns, and no stored rules.
    Acknowledged,
}

/// What a person has allowed a producer to publish.
#[derive(Clone, Debug, Default)]
pub(super) struct Consent {
    pub(super) shrink: bool,
    pub(super) missing: AllowMissing,
    pub(super) new_types: bool,
    pub(super) kept_types: Vec<String>,
}

/// What a writer knows about its records, besides the fields that they lack.
#[derive(Clone, Debug, Default)]
pub struct Caveats {
    /// The types whose records may lack fields that nobody can name, such as copies of an older writer's.
    pub uncertain_types: Vec<String>,
    /// The lacking fields that may just have no values at present, because the source leaves out its nulls.
    pub sparse: FieldsByType,
    /// The fields that at least one record has from its source. A type without an entry has all that it does not lack.
    pub given: FieldsByType,
    /// The fields whose loss a person has accepted by omitting their columns.
    pub accepted: FieldsByType,
    /// The new columns that a person wants published. `None` if a person has declared all fields.
    pub included: Option<FieldNames>,
    /// The types that the writer knows. `None` for all types of its schema.
    pub declared_types: Option<Vec<String>>,
    /// Whether the writer can fill a field from a column of another name.
    pub can_fill: bool,
    /// Where it does that: the type unless any is meant, the field, and the column.
    pub fills: Vec<(Option<String>, String, String)>,
}

/// All that the checks know about a cycle, besides its candidate.
pub(super) struct Gate {
    kind: CycleKind,
    source: SourceKind,
    consent: Consent,
    caveats: Caveats,
    /// How many records of each type the cycle has written.
    stated: Vec<Stated>,
    /// The unfilled fields of the newest version, and those of the next one.
    unfilled: [FieldsByType; 2],
    /// The result of [`mixed_fields()`], which needs no candidate.
    mixed: Vec<Finding>,
    omitted: Omitted,
    /// Whether there is a newest version, and it can be read.
    has_parent: bool,
}

impl Gate {
    /// `unfilled` is the list of the version that follows `newest`.
    pub(super) fn new(
        kind: CycleKind,
        settings: &Settings,
        newest: &Newest,
        (baseline, unfilled): (Baseline, &FieldsByType),
        omitted: Omitted,
    ) -> Arc<Self> {
        let mixed = mixed_fields(settings, newest, &baseline, unfilled);
        let mut caveats = Caveats::clone(&settings.caveats);
        caveats.sparse.merge(baseline.sparse);
        let own_types = || settings.schema.types().iter().map(|own| own.name.clone()).collect();
        caveats.declared_types.get_or_insert_with(own_types);
        Arc::new(Self {
            kind,
            source: settings.source,
            consent: Consent::clone(&settings.consent),
            caveats,
            stated: baseline.stated,
            unfilled: [newest.unfilled(), unfilled.clone()],
            mixed,
            omitted,
            has_parent: newest.reference.is_some() && !newest.is_unreadable,
        })
    }

    /// Returns the position and the name of each type of `schema` of which the cycle has written records.
    fn written_types<'s>(&self, schema: &'s Schema) -> impl Iterator<Item = (usize, &'s str)> {
        let types = schema.types().iter().map(|record_type| &record_type.name[..]).enumerate();
        types.filter(|(index, _)| self.stated[*index] != Stated::Nothing)
    }
}

impl Settings {
    /// Returns the validators of the program, and those of the stored rules.
    pub(super) fn chosen_validators(&self) -> Vec<Arc<dyn Validator>> {
        self.validators.iter().chain(&self.rules.validators).cloned().collect()
    }

    /// Returns the chosen validators and those of the gate. A rollback has no gate, because its content has served before.
    pub(super) fn all_validators(&self, gate: &Arc<Gate>) -> Vec<Arc<dyn Validator>> {
        let mut all = self.chosen_validators();
        if matches!(gate.kind, CycleKind::Rollback(_)) {
            return all;
        }
        let default = match (self.source, gate.kind) {
            (SourceKind::Feed, _) => Some(DefaultLimit::OfFeed),
            (SourceKind::Program | SourceKind::Files, CycleKind::Full) => Some(DefaultLimit::Tenth),
            // Changes name each key that they remove.
            _ => None,
        };
        if let Some(default) = default.filter(|_| !self.consent.shrink) {
            all.push(Arc::new(RemovalLimit::new(default, &all)));
        }
        let is_guarded = gate.has_parent && self.source != SourceKind::Acknowledged;
        let checks: [(_, Judge, _); 5] = [
            ("partly populated fields", |gate, _| gate.mixed.clone(), !gate.mixed.is_empty()),
            // The consent that this check names would not help against the one above.
            ("lost fields", lost_fields::judge, is_guarded && gate.mixed.is_empty()),
            ("renamed type", renamed_type::judge, is_guarded && !self.consent.new_types),
            (omitted_columns::NAME, omitted_columns::judge, gate.omitted.has_columns()),
            (UNCHECKED, |_, _| vec![unchecked_rules()], self.rules.are_unchecked),
        ];
        for (name, judge, _) in checks.into_iter().filter(|(.., applies)| *applies) {
            all.push(Arc::new(GateCheck { name, judge, gate: Arc::clone(gate) }));
        }
        all
    }

    /// Removes the verdicts of the gate that have no findings, so that listeners see what the program has chosen.
    pub(super) fn hide_passed_gate(&self, verdicts: &mut Vec<Verdict>) {
        let of_gate = verdicts.split_off(self.validators.len() + self.rules.validators.len());
        verdicts.extend(of_gate.into_iter().filter(|verdict| !verdict.passed()));
    }
}

type Judge = fn(&Gate, &Candidate<'_>) -> Vec<Finding>;

struct GateCheck {
    name: &'static str,
    judge: Judge,
    gate: Arc<Gate>,
}

impl Validator for GateCheck {
    fn name(&self) -> &str {
        self.name
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        (self.judge)(&self.gate, candidate)
    }
}

/// Returns the columns of a type that only the schema `after` has, without those within them, each with its field's name.
fn new_columns(before: &Schema, after: &Schema, type_name: &str) -> Vec<(String, String)> {
    if std::ptr::eq(before, after) || before.find_type(type_name).is_none() {
        return Vec::new();
    }
    let stored = FieldsByType::of_type(type_name, fields_of(before, type_name).into_iter().map(|it| it.name));
    let columns = columns_of(after, type_name, |field| stored.contains(type_name, &field.name)).into_iter();
    columns
        .map(|(column, it)| (column, it.name))
        .filter(|(_, name)| !stored.contains(type_name, name))
        .collect()
}

/// Returns a column as an option must name it.
fn option_for(schema: &Schema, type_name: &str, column: &str) -> String {
    if schema.types().len() > 1 { format!("{type_name}={column}") } else { column.to_owned() }
}

/// Words the consents as methods of a [`ProducerBuilder`](super::ProducerBuilder), and other advice as flags.
#[must_use]
pub fn builder_methods(advice: &Advice) -> String {
    let calls = match advice {
        Advice::AllowShrink => "allow_shrink()".to_owned(),
        Advice::KeepType(name) => format!("keep_type({name:?})"),
        Advice::AllowMissing(fields) => {
            fields.iter().map(|field| format!("allow_missing({field:?})")).collect::<Vec<_>>().join(".")
        }
        other => return command_line(other),
    };
    format!("call `{calls}` on the producer's builder")
}
