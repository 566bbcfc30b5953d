//! Validators for the number of records.

use std::fmt;

use super::{Candidate, Finding, Scope, Validator};
use crate::state::Table;

/// Refuses a version if a type has too few records.
#[derive(Clone, Debug)]
pub struct MinimumCount {
    /// The type to check; `None` for all types of the version.
    pub type_name: Option<String>,
    /// The least number of records.
    pub records: u64,
}

impl MinimumCount {
    /// Requires at least this number of records of each type.
    #[must_use]
    pub fn new(records: u64) -> Self {
        Self { type_name: None, records }
    }

    /// Checks only this type.
    #[must_use]
    pub fn of_type(mut self, type_name: impl Into<String>) -> Self {
        self.type_name = Some(type_name.into());
        self
    }
}

impl Validator for MinimumCount {
    fn name(&self) -> &'static str {
        "minimum count"
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let after = candidate.after();
        if let Some(name) = self.type_name.as_ref().filter(|name| after.table(name).is_none()) {
            return vec![Finding::no_such_type(name)];
        }
        let checked = after.tables().iter().filter(|table| is_checked(self.type_name.as_ref(), table.name()));
        let too_few = checked.filter(|table| table.len() < self.records).map(|table| {
            let finding = Finding::new("it has too few records").of_type(table.name());
            finding.expected(format_args!("at least {}", self.records), table.len())
        });
        too_few.collect()
    }
}

/// Tells whether a validator for the type `only`, or for all types, checks the type `name`.
fn is_checked(only: Option<&String>, name: &str) -> bool {
    only.is_none_or(|only| only == name)
}

/// The largest allowed change of a number of records.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Limit {
    /// A number of records.
    Records(u64),
    /// A percentage of the previous number of records. It allows any change of a type that had no records.
    Percent(f64),
}

impl Limit {
    /// Returns how many of `records` the limit allows to change.
    #[doc(hidden)]
    #[must_use]
    pub fn of(self, records: u64) -> u64 {
        match self {
            Self::Records(most) => most,
            Self::Percent(percent) => (percent * records as f64 / 100.0) as u64,
        }
    }

    fn is_exceeded(self, before: u64, difference: u64) -> bool {
        match self {
            Self::Records(limit) => difference > limit,
            Self::Percent(limit) => before > 0 && difference as f64 * 100.0 > limit * before as f64,
        }
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Records(records) => records.fmt(out),
            Self::Percent(percent) => write!(out, "{percent} %"),
        }
    }
}

/// Refuses a version if the number of records of a type changes too much.
///
/// The first version passes, and so do types that the previous version did not have. While everyone is pinned, a
/// version also passes if all limits on change hold against the pinned version.
#[derive(Clone, Debug)]
pub struct CountChange {
    /// The type to check; `None` for all types of the previous version.
    pub type_name: Option<String>,
    /// The largest allowed increase; `None` for any.
    pub growth: Option<Limit>,
    /// The largest allowed decrease; `None` for any.
    pub shrinkage: Option<Limit>,
}

impl CountChange {
    /// Limits the increase of each type.
    #[must_use]
    pub fn growth(limit: Limit) -> Self {
        Self { type_name: None, growth: Some(limit), shrinkage: None }
    }

    /// Limits the decrease of each type.
    #[must_use]
    pub fn shrinkage(limit: Limit) -> Self {
        Self { type_name: None, growth: None, shrinkage: Some(limit) }
    }

    /// Limits both the increase and the decrease of each type.
    #[must_use]
    pub fn either_way(limit: Limit) -> Self {
        Self { type_name: None, growth: Some(limit), shrinkage: Some(limit) }
    }

    /// Checks only this type.
    #[must_use]
    pub fn of_type(mut self, type_name: impl Into<String>) -> Self {
        self.type_name = Some(type_name.into());
        self
    }

    fn judge_type(&self, type_name: &str, before: u64, after: u64) -> Option<Finding> {
        let (limit, difference, direction) = match after < before {
            true => (self.shrinkage?, before - after, "fewer"),
            false => (self.growth?, after - before, "more"),
        };
        if !limit.is_exceeded(before, difference) {
            return None;
        }
        let share = match before {
            0 => String::new(),
            _ => format!(", {:.1} %", difference as f64 * 100.0 / before as f64),
        };
        let found = format!("{after} ({difference} {direction}{share})");
        let expected = format!("at most {limit} {direction} than {before}");
        let finding = Finding::new("the number of records changes too much").of_type(type_name);
        Some(finding.expected(expected, found))
    }
}

impl Validator for CountChange {
    fn name(&self) -> &'static str {
        "count change"
    }

    fn limits_change(&self) -> bool {
        true
    }

    fn removal_limit(&self) -> Option<(Option<&str>, Limit)> {
        // A limit in both directions is about the size of a type, and says nothing about its keys.
        Some((self.type_name.as_deref(), self.shrinkage.filter(|_| self.growth.is_none())?))
    }

    fn scope(&self) -> Scope<'_> {
        Scope::Counts
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let after = candidate.after();
        let is_checked = |(name, _): &&(String, u64)| is_checked(self.type_name.as_ref(), name);
        let mut checked = candidate.counts_before().iter().filter(is_checked).peekable();
        if let Some(name) = &self.type_name
            && checked.peek().is_none()
            && after.table(name).is_none()
        {
            return vec![Finding::no_such_type(name)];
        }
        if candidate.before().version().is_none() {
            return Vec::new();
        }
        let findings = checked.filter_map(|(name, records)| {
            self.judge_type(name, *records, after.table(name).map_or(0, Table::len))
        });
        findings.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refuses(change: &CountChange, before: u64, after: u64) -> bool {
        change.judge_type("City", before, after).is_some()
    }

    #[test]
    fn a_change_up_to_the_limit_is_allowed() {
        let tenth = CountChange::shrinkage(Limit::Percent(10.0));
        assert!(!refuses(&tenth, 30, 27) && refuses(&tenth, 30, 26) && !refuses(&tenth, 30, 300));
        assert!(!refuses(&tenth, 0, 0));
        let all = CountChange::shrinkage(Limit::Percent(100.0));
        assert!(!refuses(&all, 30, 0));
        let none = CountChange::either_way(Limit::Percent(0.0));
        assert!(refuses(&none, 1000, 999) && refuses(&none, 1000, 1001) && !refuses(&none, 1000, 1000));
        assert!(!refuses(&none, 0, 7), "a percentage of 0 allows any growth");
        let few = CountChange::growth(Limit::Records(5));
        assert!(!refuses(&few, 0, 5) && refuses(&few, 0, 6) && !refuses(&few, 9, 0));
    }

    #[test]
    fn a_finding_has_the_numbers_before_and_after() {
        let finding = CountChange::shrinkage(Limit::Percent(12.5)).judge_type("City", 200, 150).unwrap();
        assert_eq!(
            finding.to_string(),
            "type City: the number of records changes too much: \
             expected at most 12.5 % fewer than 200, found 150 (50 fewer, 25.0 %)"
        );
    }
}
