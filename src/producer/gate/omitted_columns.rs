//! Refuses a version that would publish a column which the dataset omits, under its own name or under a new one.
//!
//! Only this check decides which names an omission covers, and it judges all writers. A writer of files drops the columns
//! with exactly the omitted names while it reads, so that it can pass.

use std::collections::{BTreeMap, BTreeSet};

use rayon::prelude::*;

use super::{Gate, SourceKind, new_columns, option_for};
use crate::advice::{Advice, Message, command_line, escaped};
use crate::error::Result;
use crate::fleet::some_names;
use crate::identifiers::{DatasetId, Epoch};
use crate::loader::VersionLoader;
use crate::omitted::Omissions;
use crate::omitted::path::{ColumnPath, ColumnValues, SameName, first_names};
use crate::producer::newest::Newest;
use crate::producer::remembered::former_omissions;
use crate::producer::{Candidate, Finding, ProducerError, Remembered, Verdict};
use crate::schema::Schema;
use crate::state::packed::PackedRow;
use crate::state::{Row, State};
use crate::unfilled::{FieldsByType, Spelling, Stated};
use crate::wire::DynamicStruct;

pub(super) const NAME: &str = "omitted columns";

/// The columns that a cycle must not publish.
#[derive(Clone, Default)]
pub(in crate::producer) struct Omitted {
    columns: FieldsByType,
    /// Whether the writer drops the columns with exactly these names.
    are_left_out: bool,
    /// The columns that are public although their names may resemble an omitted one.
    public: FieldsByType,
    /// Before the first version: those that the state directory knows from an earlier dataset at the same URL.
    former: FieldsByType,
}

/// Keeps the omitted columns from the beginning of a claim. Until it ends, only its owner can change them.
#[derive(Default)]
pub(in crate::producer) struct KnownOmissions(Option<Box<((DatasetId, Epoch), Omitted)>>);

impl Omitted {
    /// `own` are the omissions of a writer that leaves them out itself.
    pub(in crate::producer) async fn read(
        own: Option<&Omissions>,
        loader: &VersionLoader,
        newest: &Newest,
    ) -> Result<Self> {
        Ok(Self::listed(own, loader, newest).await?.after(newest))
    }

    async fn listed(own: Option<&Omissions>, loader: &VersionLoader, newest: &Newest) -> Result<Self> {
        let columns = match own {
            Some(omissions) => omissions.columns.clone(),
            None => {
                let version = (newest.state.dataset(), newest.state.version());
                let remembered = Remembered::at(loader.dataset(), version, newest.manifest.as_deref());
                Box::pin(remembered).await?.omissions.columns
            }
        };
        let former = newest.reference.is_none().then(|| former_omissions(loader));
        let former = former.transpose()?.unwrap_or_default().without(&columns);
        let public = own.map_or_default(|omissions| omissions.included.clone());
        Ok(Self { columns, are_left_out: own.is_some(), public, former })
    }

    /// Spares the fields that the newest version populates, because a dataset may publish `type` and omit `_type`.
    fn after(mut self, newest: &Newest) -> Self {
        let schema = newest.state.schema();
        for (name, column) in self.columns.iter() {
            let paths = similar_paths(schema, name, column).into_iter();
            for path in paths.filter(|it| it.is_field && !it.is_unfilled(schema, name, &newest.unfilled())) {
                self.public.insert(name, path.column());
            }
        }
        self
    }

    /// Returns the places of a type that the omission of `column` covers: those with its name, and those with a similar
    /// name that are not public. A writer of files has named its key, so `--key id --omit _id` needs nothing more.
    fn paths(&self, schema: &Schema, type_name: &str, column: &str) -> Vec<ColumnPath> {
        let key = schema.find_type(type_name).filter(|_| self.are_left_out);
        let key = key.map_or_default(|index| schema.key_names(index));
        let is_public = |own: &str| self.public.contains(type_name, own) || key.iter().any(|it| it == own);
        let mut paths = similar_paths(schema, type_name, column);
        paths.retain(|path| !path.is_field || path.column() == column || !is_public(path.column()));
        paths
    }

    /// Returns the [`Omitted::paths`] in the schema `next`, and whether each is a new field.
    fn next_paths(
        &self,
        [published, next]: [&Schema; 2],
        name: &str,
        column: &str,
    ) -> Vec<(ColumnPath, bool)> {
        let known = similar_paths(published, name, column);
        let paths = self.paths(next, name, column).into_iter().map(|path| {
            let is_new_field = path.is_field && !known.contains(&path);
            (path, is_new_field)
        });
        paths.collect()
    }

    pub(super) fn has_columns(&self) -> bool {
        self.columns.has_fields() || self.former.has_fields()
    }

    /// Tells whether a version with `schema` could have values of the columns.
    pub(in crate::producer) fn fit_in(&self, schema: &Schema) -> bool {
        self.columns.iter().any(|(name, column)| !self.paths(schema, name, column).is_empty())
    }
}

impl KnownOmissions {
    /// Runs [`Omitted::read`]. Only the first cycle of the claim with this `epoch` needs a request for that.
    pub(in crate::producer) async fn get(
        &mut self,
        epoch: Epoch,
        own: Option<&Omissions>,
        loader: &VersionLoader,
        newest: &Newest,
    ) -> Result<Omitted> {
        let claim = (newest.state.dataset(), epoch);
        if let Some((_, omitted)) = self.0.as_deref().filter(|(known, _)| *known == claim && own.is_none()) {
            return Ok(omitted.clone().after(newest));
        }
        let omitted = Omitted::listed(own, loader, newest).await?;
        let is_lasting = own.is_none() && !omitted.former.has_fields();
        self.0 = is_lasting.then(|| Box::new((claim, omitted.clone())));
        Ok(omitted.after(newest))
    }
}

pub(super) fn judge(gate: &Gate, candidate: &Candidate<'_>) -> Vec<Finding> {
    let (before, after) = (candidate.before(), candidate.after());
    gate.omission_findings([before.schema(), after.schema()], |index, path| {
        let values = |row| values_at(after.schema(), index, path, row);
        let written = match gate.stated[index] {
            Stated::Nothing => return BTreeSet::new(),
            Stated::All => columns_of(after.tables()[index].par_rows().map(values)),
            // A change may keep what was published before the omission.
            Stated::Some => columns_of(candidate.par_changes(index).map(|change| {
                let mut written = change.after().map_or_default(values);
                written
                    .retain(|own, new| change.before().is_none_or(|row| values(row).get(own) != Some(&*new)));
                written
            })),
        };
        without_published(written, before, &after.schema().types()[index].name, path)
    })
}

impl Gate {
    /// Refuses a distributed build whose schema can hold an omitted column, because its driver sees no values.
    pub(in crate::producer) fn refuse_omitted_in_schema(&self, schemas: [&Schema; 2]) -> Result<()> {
        refuse(self.omission_findings(schemas, |index, path| {
            let name = &schemas[1].types()[index].name;
            let is_written =
                self.stated[index] == Stated::All && !path.is_unfilled(schemas[1], name, &self.unfilled[1]);
            is_written.then(|| path.column().to_owned()).into_iter().collect()
        }))
    }

    /// `written` returns the columns in which the cycle has written values, at a path of the type with some index.
    fn omission_findings(
        &self,
        [published, next]: [&Schema; 2],
        written: impl Fn(usize, &ColumnPath) -> BTreeSet<String>,
    ) -> Vec<Finding> {
        let Omitted { columns, are_left_out, public, former } = &self.omitted;
        let mut findings = Vec::new();
        for (index, name) in next.types().iter().map(|record_type| &record_type.name[..]).enumerate() {
            let omitted: Vec<_> = columns.get(name).into_iter().flatten().cloned().collect();
            let known = findings.len();
            let is_written = |path: &ColumnPath| !written(index, path).is_empty();
            for column in &omitted {
                let mut found = self.filling_others(next, name, column, is_written);
                for (path, is_new_field) in self.omitted.next_paths([published, next], name, column) {
                    // The schema of files may have a field for a column that they drop.
                    let is_dropped = *are_left_out && path.is_field && path.column() == column;
                    if is_new_field && !is_dropped {
                        found.insert(path.column().to_owned());
                    } else if !is_dropped || !path.is_unfilled(next, name, &self.unfilled[1]) {
                        found.extend(written(index, &path));
                    }
                }
                found.retain(|own| own == column || !public.contains(name, own));
                findings.extend(found.iter().map(|own| self.covered(next, name, column, own)));
            }
            if findings.len() == known && !omitted.is_empty() {
                findings.extend(self.new_beside(&omitted, [published, next], name));
            }
            if findings.len() == known {
                findings.extend(self.moved_to([published, next], name, is_written));
            }
            let former = former.get(name).into_iter().flatten();
            findings.extend(former.filter_map(|column| self.undecided(next, name, column)));
        }
        findings
    }

    /// Returns the columns of the source that resemble `column`, and have reached a field under another name.
    fn filling_others(
        &self,
        schema: &Schema,
        name: &str,
        column: &str,
        is_written: impl Fn(&ColumnPath) -> bool,
    ) -> BTreeSet<String> {
        let is_filled =
            |path: &ColumnPath| !path.is_unfilled(schema, name, &self.unfilled[1]) && is_written(path);
        let (steps, mut found) = (format!(".{column}"), BTreeSet::new());
        for (_, field, source) in
            self.caveats.fills.iter().filter(|it| it.0.as_ref().is_none_or(|it| it == name))
        {
            // An object takes its members along.
            for (_, rest) in first_names(&steps).filter(|(outer, _)| is_similar(outer, source)) {
                let own = format!("{source}{rest}");
                if !(self.omitted.are_left_out && own == column)
                    && similar_paths(schema, name, &format!("{field}{rest}")).iter().any(is_filled)
                {
                    found.insert(own);
                }
            }
        }
        found
    }

    /// Refuses the column `own` of the records, which the omission of `column` covers.
    fn covered(&self, schema: &Schema, name: &str, column: &str, own: &str) -> Finding {
        if self.omitted.are_left_out && own != column {
            let facts =
                format!("the dataset omits {column}, and a similar name may have the same values: {own}");
            return self.doubt(name, &facts, option_for(schema, name, own));
        }
        Finding::new(format!(
            "the dataset omits the column {} of {name}, but the records have {}; remove it from the records or \
             their source, or {}, run `hollowcast publish` once with a file that has it, and this time {}",
            escaped(column),
            escaped(own),
            if own == column { "to end the omission" } else { "if it is another column" },
            command_line(&Advice::Include(option_for(schema, name, own)))
        ))
    }

    /// Refuses new columns that nobody has chosen, because one of them may have the values of an `omitted` one.
    fn new_beside(&self, omitted: &[String], [published, next]: [&Schema; 2], name: &str) -> Option<Finding> {
        let included = self.caveats.included.as_ref()?.fields(next, name);
        let new =
            new_columns(published, next, name).into_iter().filter(|(_, field)| !included.contains(field));
        let new: Vec<_> = new.map(|(column, _)| column).collect();
        // Of several new columns, only the user knows which one is private.
        let option = option_for(next, name, if new.len() > 1 { "COLUMN" } else { new.first()? });
        let facts = format!(
            "the dataset omits {}, and these new columns may have the same values: {}",
            some_names(omitted),
            some_names(&new)
        );
        let mut finding = self.doubt(name, &facts, option);
        finding.is_private = self.source == SourceKind::Files;
        Some(finding)
    }

    /// Refuses new columns that another type omits, if the version does not write that type. It may have been renamed.
    fn moved_to(
        &self,
        [published, next]: [&Schema; 2],
        name: &str,
        is_written: impl Fn(&ColumnPath) -> bool,
    ) -> Vec<Finding> {
        let Some(included) = &self.caveats.included else { return Vec::new() };
        let is_left = |other: &str| other != name && self.written_types(next).all(|(_, it)| it != other);
        let (is_new_type, mut moved) = (published.find_type(name).is_none(), BTreeMap::new());
        let omitted = self.omitted.columns.iter().chain(self.omitted.former.iter());
        for (other, column) in omitted.filter(|(other, _)| is_left(other)) {
            for (path, is_new_field) in self.omitted.next_paths([published, next], name, column) {
                if (is_new_field || is_new_type && is_written(&path)) && !included.covers(name, path.column())
                {
                    moved.insert(path.column().to_owned(), (other, column));
                }
            }
        }
        let findings = moved.into_iter().map(|(own, (other, column))| {
            let facts = format!("{other} omits {column}, and the new column {own} may have the same values");
            self.doubt(name, &facts, option_for(next, name, &own))
        });
        findings.collect()
    }

    /// Asks a person whether the column that `option` names is private.
    fn doubt(&self, name: &str, facts: &str, option: String) -> Finding {
        let omit = match self.source {
            SourceKind::Files => Message::from(Advice::Omit(option.clone())),
            _ => "remove them from the source".into(),
        };
        let remedy = Message::new("if so, ") + omit + "; otherwise " + Advice::Include(option);
        Finding::new(escaped(facts)).of_type(name).advising(remedy)
    }

    /// Refuses a first version that would forget an omission of the dataset that was at its URL. The store may just not be mounted.
    fn undecided(&self, next: &Schema, name: &str, column: &str) -> Option<Finding> {
        let is_absent = self.omitted.paths(next, name, column).is_empty();
        let is_decided = match &self.caveats.included {
            // Nobody has seen the values of an absent column, so including it decides nothing.
            Some(included) if !is_absent => included.covers(name, column),
            Some(_) if self.source == SourceKind::Files => false,
            _ => is_absent,
        };
        let option = option_for(next, name, column);
        let facts = format!("the dataset that was at this URL omitted {}, and it is gone", escaped(column));
        let mut choices = vec![command_line(&Advice::Omit(option.clone()))];
        choices.extend((!is_absent).then(|| command_line(&Advice::Include(option))));
        let remedy = format!(
            "check that its store is in place; to begin a new dataset, run `hollowcast publish` with a file, and {}",
            choices.join(", or ")
        );
        (!is_decided).then(|| Finding::new(facts).of_type(name).advising(Message::new(remedy).on_one_line()))
    }
}

/// Refuses a rollback to `old` if that has values of an omitted column.
pub(in crate::producer) fn refuse_restored(old: &State, newest: &State, omitted: &Omitted) -> Result<()> {
    let (schema, version) = (old.schema(), old.version());
    let restored = omitted.columns.iter().filter(|(name, column)| {
        omitted.paths(schema, name, column).iter().any(|path| {
            !without_published(columns_of(all_values(old, name, path)), newest, name, path).is_empty()
        })
    });
    let remedy = format!(
        "to publish its other fields, run `hollowcast publish URL --from URL --from-version {version}`"
    );
    let findings = restored.map(|(name, column)| {
        let facts = format!("version {version} has values of {}, which the dataset omits", escaped(column));
        Finding::new(facts).of_type(name).advising(Message::new(&remedy))
    });
    refuse(findings.collect())
}

fn refuse(findings: Vec<Finding>) -> Result<()> {
    let verdict = Verdict { validator: NAME.to_owned(), findings };
    if verdict.passed() { Ok(()) } else { Err(ProducerError::refused(vec![verdict])) }
}

/// Spares the other spellings of a member of a map or of JSON that the `newest` version has, as for fields.
fn without_published(
    mut columns: BTreeSet<String>,
    newest: &State,
    name: &str,
    path: &ColumnPath,
) -> BTreeSet<String> {
    columns
        .retain(|own| own == path.column() || !all_values(newest, name, path).any(|it| it.contains_key(own)));
    columns
}

fn columns_of(records: impl ParallelIterator<Item = ColumnValues>) -> BTreeSet<String> {
    records.map(|values| values.into_keys().collect()).reduce(BTreeSet::new, |one, other| &one | &other)
}

fn all_values(state: &State, name: &str, path: &ColumnPath) -> impl ParallelIterator<Item = ColumnValues> {
    let index = state.schema().find_type(name).map(|index| index.0 as usize);
    index.into_par_iter().flat_map(move |index| {
        state.tables()[index].par_rows().map(move |row| values_at(state.schema(), index, path, row))
    })
}

fn values_at(schema: &Schema, index: usize, path: &ColumnPath, row: Row<'_>) -> ColumnValues {
    let structure = schema.types()[index].structure;
    // Each spelling of a field has its own path, but only records show the names within a map or JSON.
    let is_same: SameName = if path.is_field { |one, other| one == other } else { is_similar };
    row.with_whole(|record| path.values(schema, DynamicStruct::new(schema, structure, record), is_same))
}

fn similar_paths(schema: &Schema, type_name: &str, column: &str) -> Vec<ColumnPath> {
    ColumnPath::find(schema, type_name, column, is_similar)
}

/// Each language has its own spelling, so `UnitCost` is similar to `unit_cost`.
fn is_similar(one: &str, other: &str) -> bool {
    Spelling::Similar.matches(one, other)
}
