//! A limit on the keys that a version removes.

use std::fmt::{self, Display};
use std::str::FromStr;

use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::Scope;
use hollowcast::producer::{Candidate, CountChange, Finding, Limit, Validator};
use hollowcast::state::Table;
use serde::Deserialize;

use crate::publication::{CountLimit, OfType, OptionsError};

/// Refuses a version that removes too many keys of a type, however many it adds: `10%`, `1000` or `Item=10%`.
///
/// A type that is dropped or gets another key loses all its keys. For a type without a key, the decrease of its number of
/// records counts.
///
/// ```
/// use hollowcast::{Producer, Schema, Store};
/// use hollowcast_records::publication::MaxRemoved;
///
/// let builder = Producer::builder(&Store::memory().dataset("items")?, Schema::default())
///     .validator("10%".parse::<MaxRemoved>()?);
/// # Ok::<(), hollowcast::Error>(())
/// ```
#[derive(Clone, Debug, Deserialize)]
#[serde(transparent)]
pub struct MaxRemoved(pub(in crate::publication) OfType<CountLimit>);

impl FromStr for MaxRemoved {
    type Err = OptionsError;

    fn from_str(text: &str) -> Result<Self, OptionsError> {
        text.parse().map(Self).map_err(OptionsError)
    }
}

impl Display for MaxRemoved {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}

impl Validator for MaxRemoved {
    fn name(&self) -> &'static str {
        "max removed"
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn removal_limit(&self) -> Option<(Option<&str>, Limit)> {
        Some((self.0.type_name.as_deref(), self.0.value.0))
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let OfType { type_name, value: CountLimit(limit) } = &self.0;
        let checked = candidate.before().tables().iter().filter(|table| {
            !table.keys().is_keyless() && type_name.as_ref().is_none_or(|name| name == table.name())
        });
        let mut findings: Vec<_> = checked.filter_map(|table| self.judge_keys(candidate, table)).collect();
        // Only counts are known of a type without a key, and of a previous version that cannot be read.
        let by_count = CountChange { type_name: type_name.clone(), ..CountChange::shrinkage(*limit) };
        for finding in by_count.judge(candidate) {
            if findings.iter().all(|known| known.type_name != finding.type_name) {
                findings.push(finding);
            }
        }
        findings
    }
}

impl MaxRemoved {
    fn judge_keys(&self, candidate: &Candidate<'_>, before: &Table) -> Option<Finding> {
        let (name, keys, CountLimit(limit)) = (before.name(), before.len(), self.0.value);
        let has_records = candidate.after().table(name).is_some_and(|after| !after.is_empty());
        let (removed, reason) = match has_records.then(|| candidate.removed_keys(name)).flatten() {
            Some(removed) => (removed, "too many keys would be removed"),
            None => (keys, "it would be emptied, dropped or get another key, which removes all its keys"),
        };
        (removed > limit.of(keys)).then(|| {
            let found = format!("{removed} ({:.1} %)", removed as f64 * 100.0 / keys as f64);
            Finding::new(reason).of_type(name).expected(format!("at most {limit} of {keys}"), found)
        })
    }
}
