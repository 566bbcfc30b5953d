//! The check of removed keys, with the limits that the user has set.

use hollowcast::advice::Advice;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::Scope;
use hollowcast::producer::{Candidate, CountChange, Finding, Limit, RemovedKeys, Validator};
use hollowcast::state::{State, Table};

use super::{CountLimit, OfType};

/// Types with fewer records may become empty, as [`RemovedKeys`] does not check them either.
const MIN_RECORDS: u64 = 100;

/// [`RemovedKeys`], except that a limit above half takes the place of the half.
///
/// Limits that name a type prevail over those for all types. Of several, the highest counts.
pub(super) struct RemovedKeysUpTo(pub(super) Vec<OfType<CountLimit>>);

impl Validator for RemovedKeysUpTo {
    fn name(&self) -> &str {
        RemovedKeys.name()
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let findings = RemovedKeys.judge(candidate).into_iter();
        findings.filter_map(|finding| self.uphold(finding, candidate)).collect()
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }
}

/// The same check for types that lose all their records, which [`RemovedKeys`] leaves to the options of a cycle.
pub(super) struct EmptiedUpTo(pub(super) RemovedKeysUpTo);

impl Validator for EmptiedUpTo {
    fn name(&self) -> &str {
        RemovedKeys.name()
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let emptied = candidate.before().tables().iter().filter(|before| {
            let after = candidate.after().table(before.name());
            before.len() >= MIN_RECORDS && after.is_some_and(Table::is_empty)
        });
        let findings = emptied.map(|table| {
            let reason =
                format!("all {} records would be removed: check that the source is complete", table.len());
            Finding::new(reason).of_type(table.name()).or(Advice::AllowShrink)
        });
        findings.filter_map(|finding| self.0.uphold(finding, candidate)).collect()
    }
}

impl RemovedKeysUpTo {
    /// Judges a type that loses more than half of its keys. Returns `None` if a limit allows that.
    fn uphold(&self, finding: Finding, candidate: &Candidate<'_>) -> Option<Finding> {
        let Some(name) = finding.type_name.clone() else { return Some(finding) };
        let limits = self.limits_of(&name);
        if limits.is_empty() {
            return Some(finding);
        }
        let Some((removed, records)) = count_removed(candidate, &name) else {
            // Where keys cannot be compared, the decrease of the number of records counts.
            let refuses = |limit| !CountChange::shrinkage(limit).of_type(&name).judge(candidate).is_empty();
            return limits.into_iter().all(refuses).then_some(finding);
        };
        match limits.into_iter().map(|limit| allowed(limit, records)).max() {
            Some(most) if removed <= most => None,
            Some(most) if most > records / 2 => {
                let reason = format!(
                    "{removed} of {records} records would be removed, more than the limit of {most}: check that the source is complete, or raise the limit"
                );
                Some(Finding::new(reason).of_type(name))
            }
            _ => Some(finding),
        }
    }

    fn limits_of(&self, name: &str) -> Vec<Limit> {
        let wanted = self.0.iter().any(|limit| limit.type_name.as_deref() == Some(name)).then_some(name);
        self.0
            .iter()
            .filter(|limit| limit.type_name.as_deref() == wanted)
            .map(|limit| limit.value.0)
            .collect()
    }
}

/// Returns how many of `records` a limit allows to remove.
pub(super) fn allowed(limit: Limit, records: u64) -> u64 {
    match limit {
        Limit::Records(most) => most,
        Limit::Percent(percent) => (percent * records as f64 / 100.0) as u64,
    }
}

/// Tells whether both states have a type, with the same key fields.
pub(super) fn have_same_key(before: &State, after: &State, name: &str) -> bool {
    let key_of = |state: &State| {
        let keys = state.table(name).filter(|table| !table.keys().is_keyless())?.keys();
        Some((state.schema().key_names(state.schema().find_type(name)?), keys.kinds().to_vec()))
    };
    key_of(before).is_some_and(|key| Some(key) == key_of(after))
}

/// Counts the keys of a type that the candidate removes, and all that it had. Returns `None` unless both versions have records with the same key fields.
pub(super) fn count_removed(candidate: &Candidate<'_>, name: &str) -> Option<(u64, u64)> {
    let (before, after) = (candidate.before(), candidate.after());
    let (old, new) = before.table(name).zip(after.table(name))?;
    if old.is_empty() || new.is_empty() || !have_same_key(before, after, name) {
        return None;
    }
    Some((candidate.removed_keys(name)?, old.len()))
}
