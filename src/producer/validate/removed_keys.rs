//! A validator for sources that were cut off or mixed up.

use std::sync::Arc;

use rayon::prelude::*;

use super::{Candidate, Finding, Limit, Scope, Validator};
use crate::advice::Advice;
use crate::state::packed::PackedRow;
use crate::state::{Row, State, Table};

/// A limit of half does not apply to types with fewer records.
const MIN_RECORDS: u64 = 100;
/// So many records are never many, however small their type is.
const FEW: u64 = 5;

/// Tells whether `count` is more than a tenth of the `records` of a type, and more than a few.
///
/// In successive releases of real datasets, such as airports and place names, no release removed more than 1 % of the keys.
pub(in crate::producer) fn is_many(count: u64, records: u64) -> bool {
    count > DefaultLimit::Tenth.of(records)
}

/// Refuses a version that removes more than half of the keys of a type with 100 records or more, however many keys it adds.
///
/// If a type has no key or gets another one, the decrease of its number of records counts. A type that is dropped or emptied passes, because the
/// [options of the cycle](crate::producer::CycleOptions) decide about that.
///
/// Full cycles have a [stricter limit](crate::producer::ProducerBuilder::allow_shrink) by default, so this matters for incremental ones.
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
        RemovalLimit::new(DefaultLimit::Half, &[]).judge(candidate)
    }
}

/// How many keys a version may remove unless a person has set a higher limit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::producer) enum DefaultLimit {
    Tenth,
    Half,
    /// Half. The cycles of a feed always allow empty types, so this also protects all but the smallest from emptying.
    OfFeed,
}

impl DefaultLimit {
    fn of(self, records: u64) -> u64 {
        match self {
            Self::Tenth => FEW.max(records / 10),
            Self::Half | Self::OfFeed if records < MIN_RECORDS => records,
            Self::Half | Self::OfFeed => records / 2,
        }
    }
}

/// The gate's limit on removed keys.
pub(in crate::producer) struct RemovalLimit {
    default: DefaultLimit,
    /// The limits of the other validators, each with its type if it names one.
    chosen: Vec<(Option<String>, Limit)>,
}

impl RemovalLimit {
    pub(in crate::producer) fn new(default: DefaultLimit, others: &[Arc<dyn Validator>]) -> Self {
        let chosen = others.iter().filter_map(|validator| validator.removal_limit());
        Self { default, chosen: chosen.map(|(name, limit)| (name.map(str::to_owned), limit)).collect() }
    }

    /// Limits that name a type prevail over those for all types. Of several, the highest counts.
    fn allowed(&self, name: &str, records: u64, is_emptied: bool) -> u64 {
        let default = if is_emptied { FEW } else { self.default.of(records) };
        let wanted = self.chosen.iter().any(|(of, _)| of.as_deref() == Some(name)).then_some(name);
        let chosen = self.chosen.iter().filter(|(of, _)| of.as_deref() == wanted);
        chosen.map(|(_, limit)| limit.of(records)).fold(default, u64::max)
    }
}

impl Validator for RemovalLimit {
    fn name(&self) -> &str {
        RemovedKeys.name()
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let findings = candidate.counts_before().iter().filter_map(|(name, records)| {
            let is_checked = |table: &&Table| !table.is_empty() || self.default == DefaultLimit::OfFeed;
            let after = candidate.after().table(name).filter(is_checked)?;
            let removed = removed_keys(candidate, after).unwrap_or(records.saturating_sub(after.len()));
            let allowed = Some(self.allowed(name, *records, after.is_empty())).filter(|it| removed > *it)?;
            let is_half = self.default != DefaultLimit::Tenth && allowed == records / 2;
            let facts = match (after.is_empty(), is_half) {
                (true, _) => format!("all {records} records would be removed"),
                (_, true) => format!("{removed} of {records} records would be removed, more than half"),
                _ => format!(
                    "{removed} of {records} records would be removed, more than the limit of {allowed}"
                ),
            };
            Some(
                Finding::new(facts + ": check that the source is complete")
                    .of_type(name)
                    .or(Advice::AllowShrink),
            )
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
