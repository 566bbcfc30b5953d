//! Refuses a version that would publish a column which the dataset omits.
//!
//! A writer of files leaves such columns out while it reads, and says so with `set_omissions`. All other writers meet
//! the check here. A rollback is exempt, because its content has served before.

use std::sync::Arc;

use rayon::prelude::*;

use super::builder::Settings;
use super::distributed::Estimate;
use super::newest::{Baseline, Newest};
use super::validate::{Candidate, Finding, Validator, Verdict};
use super::{CycleKind, Producer, ProducerError, Remembered};
use crate::advice::{Advice, command_line, escaped};
use crate::error::Result;
use crate::identifiers::{DatasetId, Epoch};
use crate::omitted::path::ColumnPath;
use crate::schema::Schema;
use crate::state::Row;
use crate::state::packed::PackedRow;
use crate::store::Dataset;
use crate::unfilled::{FieldsByType, Spelling, Stated};
use crate::wire::DynamicStruct;

const NAME: &str = "omitted columns";

/// The omitted columns at the beginning of a claim. Until it ends, only its owner can change them.
pub(super) struct KnownOmissions {
    claim: (DatasetId, Epoch),
    columns: FieldsByType,
}

/// The check of one cycle.
pub(super) struct OmittedColumns {
    columns: FieldsByType,
    /// How many records of each type the cycle has written.
    stated: Vec<Stated>,
}

impl Producer {
    /// Returns the columns that a cycle must not publish. Only the first cycle of a claim needs a request for that.
    pub(super) async fn omitted_columns(&mut self, kind: CycleKind) -> Result<FieldsByType> {
        if !self.settings.needs_omissions_checked(kind) {
            return Ok(FieldsByType::default());
        }
        let claim = (self.entry.dataset, self.ownership.epoch);
        if let Some(known) = self.settings.known_omissions.as_ref().filter(|known| known.claim == claim) {
            return Ok(known.columns.clone());
        }
        let columns = self.settings.read_omitted_columns(kind, self.log.dataset(), &self.newest).await?;
        self.settings.known_omissions = Some(KnownOmissions { claim, columns: columns.clone() });
        Ok(columns)
    }

    /// Refuses a distributed build whose schema can hold an omitted column, because its driver sees no values.
    pub(super) async fn refuse_omitted_in_schema(&mut self, estimates: &[Estimate]) -> Result<()> {
        let columns = self.omitted_columns(CycleKind::Full).await?;
        let (published, own) = (self.newest.state.schema(), &self.settings.schema);
        let built = columns.iter().filter(|(name, _)| estimates.iter().any(|it| it.type_name == *name));
        let findings = built.flat_map(|(type_name, column)| {
            let paths = paths_of((published, own), type_name, column).into_iter();
            paths.map(move |(path, _)| finding(own, type_name, column, &path))
        });
        let verdict = Verdict { validator: NAME.to_owned(), findings: findings.collect() };
        if verdict.passed() { Ok(()) } else { Err(ProducerError::refused(vec![verdict]).into()) }
    }
}

impl Settings {
    fn needs_omissions_checked(&self, kind: CycleKind) -> bool {
        self.omissions.is_none() && !matches!(kind, CycleKind::Rollback(_))
    }

    /// Reads the columns that a cycle after `newest` must not publish.
    pub(super) async fn read_omitted_columns(
        &self,
        kind: CycleKind,
        dataset: &Dataset,
        newest: &Newest,
    ) -> Result<FieldsByType> {
        if !self.needs_omissions_checked(kind) {
            return Ok(FieldsByType::default());
        }
        let version = (newest.state.dataset(), newest.state.version());
        Ok(Box::pin(Remembered::at(dataset, version, newest.manifest.as_deref())).await?.omissions.columns)
    }
}

impl OmittedColumns {
    /// Returns `None` if the dataset omits nothing.
    pub(super) fn validator(columns: FieldsByType, baseline: &Baseline) -> Option<Arc<dyn Validator>> {
        columns.has_fields().then(|| Arc::new(Self { columns, stated: baseline.stated.clone() }) as _)
    }

    /// Tells whether the cycle has written a value at `path`.
    fn has_written(&self, candidate: &Candidate<'_>, index: usize, path: &ColumnPath) -> bool {
        let schema = candidate.after().schema();
        let structure = schema.types()[index].structure;
        let values = |row: Row<'_>| {
            row.with_whole(|record| path.values(schema, DynamicStruct::new(schema, structure, record)))
        };
        match self.stated[index] {
            Stated::Nothing => false,
            Stated::All => candidate.after().tables()[index].par_rows().any(|row| !values(row).is_empty()),
            // A change may keep what a rollback has brought back.
            Stated::Some => candidate.par_changes(index).any(|change| {
                let after = change.after().map(values).unwrap_or_default();
                !after.is_empty() && Some(after) != change.before().map(values)
            }),
        }
    }
}

impl Validator for OmittedColumns {
    fn name(&self) -> &'static str {
        NAME
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let (published, next) = (candidate.before().schema(), candidate.after().schema());
        let mut findings = Vec::new();
        for (type_name, column) in self.columns.iter() {
            let Some(index) = candidate.index_of(type_name) else { continue };
            for (path, is_new_field) in paths_of((published, next), type_name, column) {
                if is_new_field || self.has_written(candidate, index, &path) {
                    findings.push(finding(next, type_name, column, &path));
                }
            }
        }
        findings
    }
}

/// Returns where the schema `next` can hold an omitted column, and whether each place is a new field.
///
/// Each language has its own spelling, so `UnitCost` counts as `unit_cost`, unless the dataset has such a field
/// already.
fn paths_of((published, next): (&Schema, &Schema), type_name: &str, column: &str) -> Vec<(ColumnPath, bool)> {
    let find = |schema| ColumnPath::find(schema, type_name, column, |a, b| Spelling::Similar.matches(a, b));
    let known = find(published);
    let paths = find(next).into_iter().map(|path| {
        let is_new_field = path.is_field && !known.contains(&path);
        (path, is_new_field)
    });
    paths.filter(|(path, is_new_field)| *is_new_field || !path.is_field || path.column() == column).collect()
}

fn finding(schema: &Schema, type_name: &str, column: &str, path: &ColumnPath) -> Finding {
    let option = if schema.types().len() > 1 { format!("{type_name}={column}") } else { column.to_owned() };
    Finding::new(format!(
        "the dataset omits the column {} of {type_name}, but the records have {}; remove it from the records or \
         their source, or to end the omission, run `hollowcast publish` once with a file, and this time {}",
        escaped(column),
        escaped(path.column()),
        command_line(&Advice::Include(option))
    ))
}
