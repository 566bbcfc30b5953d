//! A validator for sources that were cut off or mixed up.

use rayon::prelude::*;

use super::{Candidate, Finding, Scope, Validator};
use crate::advice::Advice;
use crate::state::packed::PackedRow;
use crate::state::{Row, State, Table};

/// Types with fewer records are not checked.
const MIN_RECORDS: u64 = 100;

/// Refuses a version that removes more than half of the keys of a type with 100 records or more, however many keys it adds.
///
/// If a type has no key or gets another one, the decrease of its number of records counts. A type that is dropped or emptied passes, because the
/// [options of the cycle](crate::producer::CycleOptions) decide about that.
#[derive(Clone, Copy, Debug, Default)]
pub struct RemovedKeys;

impl Validator for RemovedKeys {
    fn name(&self) -> &'static str {
        "removed keys"
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let checked = candidate.counts_before().iter().filter(|(_, records)| *records >= MIN_RECORDS);
        let findings = checked.filter_map(|(name, records)| {
            let after = candidate.after().table(name).filter(|table| !table.is_empty())?;
            let removed = removed_keys(candidate, after).unwrap_or(records.saturating_sub(after.len()));
            let reason = format!("{removed} of {records} records would be removed, more than half: check that the source is complete");
            (removed > records / 2).then(|| Finding::new(reason).of_type(name).or(Advice::AllowShrink))
        });
        findings.collect()
    }
}

/// Methods of [`Candidate`] that only Hollowcast's own crates use.
pub trait CandidateRemovals {
    /// Counts the keys of a type that only the previous version has; `None` if that has no records of it, or if the keys cannot be compared.
    #[must_use]
    fn removed_keys(&self, type_name: &str) -> Option<u64>;
}

impl CandidateRemovals for Candidate<'_> {
    fn removed_keys(&self, type_name: &str) -> Option<u64> {
        removed_keys(self, self.after().table(type_name)?)
    }
}

/// Counts the keys of the previous version that `after` lacks; `None` if the keys cannot be compared.
fn removed_keys(candidate: &Candidate<'_>, after: &Table) -> Option<u64> {
    let name = after.name();
    let before = candidate.before().table(name).filter(|table| !table.is_empty())?;
    let key_names =
        |state: &State| state.schema().find_type(name).map(|index| state.schema().key_names(index));
    let has_same_key = key_names(candidate.before()) == key_names(candidate.after())
        && before.keys().kinds() == after.keys().kinds();
    if !has_same_key || after.keys().is_keyless() {
        return None;
    }
    let is_removed = |key: &mut Vec<u8>, row: Row<'_>| {
        key.clear();
        row.with_key(|record| before.keys().write_bytes(record, key)).is_ok()
            && after.get_bytes(key).is_none()
    };
    let by_lookups = || before.par_rows().map_init(Vec::new, is_removed).map(u64::from).sum();
    Some(candidate.removed_count(name).unwrap_or_else(by_lookups))
}
