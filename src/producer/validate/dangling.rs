//! A validator for references to missing records.

use std::collections::{BTreeMap, HashSet};

use rayon::prelude::*;

use super::candidate::key_of;
use super::verdict::Examples;
use super::{Candidate, Finding, Validator};
use crate::identifiers::KeyHash;
use crate::schema::TypeIndex;
use crate::state::Row;
use crate::state::packed::PackedRow;
use crate::wire::{KeyPlan, ReferencePlan, StructReader, WireError, key_text};

/// Refuses a version with a reference to a missing record, whether the reference is new or the record was removed.
///
/// Null references are allowed, and so are references to types that the dataset does not have.
///
/// If the previous version has passed this check with the same schema, in whatever process, a cycle checks only the
/// changed records and, if referenced records were removed, all records of the types that reference them. Other cycles
/// check all references.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct DanglingReferences;

impl Validator for DanglingReferences {
    fn name(&self) -> &'static str {
        "dangling references"
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let (search, is_clean) = (Search::new(candidate), candidate.inherits_checked_references());
        let types = 0..candidate.after().tables().len();
        let findings: Vec<Finding> = types.flat_map(|index| search.findings(index, is_clean)).collect();
        if findings.is_empty() {
            candidate.note_checked_references();
        }
        findings
    }
}

/// The references that are checked.
#[derive(Clone, Copy, PartialEq)]
enum Scope {
    All,
    /// References to records that this version removes.
    ToRemoved,
    /// All other references.
    ToOthers,
}

/// Searches a version for dangling references.
struct Search<'c> {
    candidate: &'c Candidate<'c>,
    plans: Vec<ReferencePlan>,
    /// For each type the key hashes of removed records. Empty if no type references it.
    removed: Vec<HashSet<KeyHash>>,
}

impl<'c> Search<'c> {
    fn new(candidate: &'c Candidate<'c>) -> Self {
        let schema = candidate.after().schema();
        let types = (0..schema.types().len()).map(|index| TypeIndex(index as u32));
        let plans: Vec<_> = types.clone().map(|index| ReferencePlan::all(schema, index)).collect();
        let targets: HashSet<_> =
            plans.iter().flat_map(ReferencePlan::held).map(|held| held.target.0).collect();
        let removed = types.map(|index| match targets.contains(&index.0) {
            true => removed_keys(candidate, index.0 as usize),
            false => HashSet::new(),
        });
        let removed = removed.collect();
        Self { candidate, plans, removed }
    }

    /// Returns the findings for the records of one type. `is_clean` tells that the previous version had no dangling references.
    fn findings(&self, index: usize, is_clean: bool) -> Vec<Finding> {
        let held = self.plans[index].held();
        let table = &self.candidate.after().tables()[index];
        if held.is_empty() {
            return Vec::new();
        }
        let found = if is_clean {
            let written = self.candidate.par_changes(index).filter_map(|record| record.after());
            let found = self.search(index, written, Scope::ToOthers);
            match held.iter().any(|held| !self.removed[held.target.0 as usize].is_empty()) {
                true => found.and(self.search(index, table.par_rows(), Scope::ToRemoved)),
                false => found,
            }
        } else {
            self.search(index, table.par_rows(), Scope::All)
        };
        let findings = found.0.into_iter();
        findings
            .filter_map(|(reason, records)| records.describe(Finding::new(reason).of_type(table.name())))
            .collect()
    }

    fn search<'r>(&self, index: usize, rows: impl ParallelIterator<Item = Row<'r>>, scope: Scope) -> Found {
        let table = &self.candidate.after().tables()[index];
        let check = |mut found: Found, row: Row<'r>| {
            if let Err(error) = row.with_whole(|record| self.check(index, (row, record), scope, &mut found)) {
                found.add(format!("references cannot be read: {error}"), key_of(table, row));
            }
            found
        };
        rows.fold(Found::default, check).reduce(Found::default, Found::and)
    }

    fn check(
        &self,
        index: usize,
        (row, record): (Row<'_>, StructReader<'_>),
        scope: Scope,
        found: &mut Found,
    ) -> Result<(), WireError> {
        let after = self.candidate.after();
        self.plans[index].visit(after.schema(), record, &mut |held, key| {
            let target = &after.tables()[held.target.0 as usize];
            let hash = KeyPlan::hash(after.seed(), key);
            let is_removed = self.removed[held.target.0 as usize].contains(&hash);
            let is_in_scope = match scope {
                Scope::All => true,
                Scope::ToRemoved => is_removed,
                Scope::ToOthers => !is_removed,
            };
            if is_in_scope && target.locate(hash, key).is_none() {
                let (field, name) = (&held.name, target.name());
                let reason = match is_removed {
                    true => format!("{field} leads to records of {name} that this version removes"),
                    false => format!("{field} leads to no record of {name}"),
                };
                let (from, to) = (key_of(&after.tables()[index], row), key_text(target.keys().kinds(), key));
                found.add(reason, format!("{from} to {to}"));
            }
        })
    }
}

/// Returns the key hashes of all removed records of a type.
fn removed_keys(candidate: &Candidate<'_>, index: usize) -> HashSet<KeyHash> {
    let keys = candidate.after().tables()[index].keys();
    let seed = candidate.after().seed();
    let removed = candidate.par_removed(index).filter_map(|record| record.before());
    removed.filter_map(|row| row.with_key(|record| keys.hash_of(seed, record)).ok()).collect()
}

/// The problems of one type, each with the records that have it.
#[derive(Default)]
struct Found(BTreeMap<String, Examples>);

impl Found {
    fn add(&mut self, reason: String, record: String) {
        self.0.entry(reason).or_default().add(record);
    }

    fn and(mut self, other: Self) -> Self {
        for (reason, records) in other.0 {
            self.0.entry(reason).or_default().merge(records);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;
    use crate::consumer::Memory;
    use crate::producer::Check;
    use crate::state::testing::{message, schema};
    use crate::{Producer, Store};

    /// Each version comes from a new producer, as with the command line.
    #[tokio::test]
    async fn a_new_producer_checks_all_references_only_after_an_unchecked_version() {
        let dataset = Store::memory().dataset("items").unwrap();
        let full_checks = Arc::new(Mutex::new(Vec::new()));
        for version in 1..=5 {
            let full_checks = Arc::clone(&full_checks);
            let check = Check::new("references", move |candidate: &Candidate<'_>| {
                if version == 3 {
                    return Vec::new();
                }
                if !candidate.inherits_checked_references() {
                    full_checks.lock().unwrap().push(version);
                }
                DanglingReferences.judge(candidate)
            });
            let builder = Producer::builder(&dataset, schema()).memory(Memory::Heap).validator(check);
            let mut producer = Box::pin(builder.start()).await.unwrap();
            let cycle =
                producer.incremental(|writer| writer.upsert_words(TypeIndex(0), &message(1, version)));
            Box::pin(cycle).await.unwrap();
            Box::pin(producer.stop()).await;
        }
        assert_eq!(*full_checks.lock().unwrap(), [4]);
    }
}
