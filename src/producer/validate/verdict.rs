//! The results of validators.

use std::collections::BTreeSet;
use std::fmt;

use crate::advice::{Advice, Message};

/// The maximum number of examples in a finding.
pub const MAX_EXAMPLES: usize = 10;

/// The result of one validator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The name of the validator.
    pub validator: String,
    /// All problems that it found.
    pub findings: Vec<Finding>,
}

impl Verdict {
    /// Tells whether the validator found no problem.
    #[must_use]
    pub fn passed(&self) -> bool {
        self.findings.is_empty()
    }
}

/// A problem that a validator found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Finding {
    /// The type that has the problem; `None` if the problem concerns the whole version.
    pub type_name: Option<String>,
    /// The description of the problem.
    pub reason: String,
    /// The expected and the found value.
    pub figures: Option<(String, String)>,
    /// The number of records or references that have the problem; 0 if it does not concern single ones.
    pub count: u64,
    /// The keys of some of them, at most [`MAX_EXAMPLES`].
    pub examples: Vec<String>,
    /// The way to publish the version in spite of the problem.
    pub advice: Option<Advice>,
    /// Whether the reason states the count, so that the text does not repeat it.
    has_count_in_reason: bool,
    /// The ways on, if there are several.
    remedy: Option<Message>,
    /// The fields that would lose their values, under their names in manifests.
    lost_fields: Vec<String>,
    /// Whether it names columns of a file, which are private values if the file has lost its header.
    pub(in crate::producer) is_private: bool,
}

impl Finding {
    /// Describes a problem, in lower case and without a full stop.
    #[must_use]
    pub fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), ..Self::default() }
    }

    pub(super) fn no_such_type(type_name: &str) -> Self {
        Self::new("the dataset has no such type").of_type(type_name)
    }

    /// Sets the type that has the problem.
    #[must_use]
    pub fn of_type(mut self, type_name: impl Into<String>) -> Self {
        self.type_name = Some(type_name.into());
        self
    }

    /// Sets the expected and the found value, such as "at least 100 records" and 7.
    #[must_use]
    pub fn expected(mut self, expected: impl fmt::Display, found: impl fmt::Display) -> Self {
        self.figures = Some((expected.to_string(), found.to_string()));
        self
    }

    /// Sets the number of records that have the problem, and the keys of some of them. Drops the keys after the first [`MAX_EXAMPLES`].
    #[must_use]
    pub fn records(mut self, count: u64, examples: impl IntoIterator<Item = String>) -> Self {
        self.count = count;
        self.examples = examples.into_iter().take(MAX_EXAMPLES).collect();
        self
    }

    /// Sets the way to publish the version in spite of the problem. The text then ends with ", or" and this advice.
    #[must_use]
    pub fn or(mut self, advice: Advice) -> Self {
        self.advice = Some(advice);
        self
    }

    /// Sets the ways on. The text then ends with a semicolon and this remedy.
    pub(in crate::producer) fn advising(self, remedy: Message) -> Self {
        Self { remedy: Some(remedy), ..self }
    }

    /// Sets the fields of the type that would lose their values, so that their readers can be named.
    pub(in crate::producer) fn losing(self, lost_fields: Vec<String>) -> Self {
        Self { lost_fields, ..self }
    }

    /// Returns each of those fields with its type.
    pub(in crate::producer) fn lost_fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.lost_fields.iter().filter_map(|field| Some((self.type_name.as_deref()?, &field[..])))
    }

    /// Returns the text of the finding with its advice.
    #[must_use]
    pub fn message(&self) -> Message {
        let facts = Message::new(Facts(self).to_string());
        let facts = self.remedy.iter().fold(facts, |facts, remedy| facts + "; " + remedy.clone());
        self.advice.iter().fold(facts, |facts, advice| facts + ", or " + advice.clone())
    }
}

/// Methods of [`Finding`] that only Hollowcast's own crates use.
pub trait FailingFinding {
    /// Describes the records that fail a condition, with the keys of some of them.
    #[must_use]
    fn failing(condition: &str, count: u64, examples: impl IntoIterator<Item = String>) -> Self;
}

impl FailingFinding for Finding {
    fn failing(condition: &str, count: u64, examples: impl IntoIterator<Item = String>) -> Self {
        let records_fail = if count == 1 { "record fails" } else { "records fail" };
        let reason = format!("{count} {records_fail} `{condition}`");
        Self { reason, has_count_in_reason: true, ..Self::default() }.records(count, examples)
    }
}

/// Writes for example `type City: it has too few records: expected at least 4, found 3`.
impl fmt::Display for Finding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.message().fmt(out)
    }
}

/// A finding without its advice.
struct Facts<'f>(&'f Finding);

impl fmt::Display for Facts<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(finding) = self;
        if let Some(type_name) = &finding.type_name {
            write!(out, "type {type_name}: ")?;
        }
        out.write_str(&finding.reason)?;
        if let Some((expected, found)) = &finding.figures {
            write!(out, ": expected {expected}, found {found}")?;
        }
        if finding.count > 0 && !finding.has_count_in_reason {
            write!(out, ", {} in all", finding.count)?;
        }
        match finding.examples.as_slice() {
            [] => Ok(()),
            examples if examples.len() as u64 == finding.count => write!(out, ": {}", examples.join("; ")),
            examples => write!(out, ", among them {}", examples.join("; ")),
        }
    }
}

/// Counts records and keeps the first keys in order, so that the same candidate always has the same findings.
#[derive(Default)]
pub(super) struct Examples {
    count: u64,
    first: BTreeSet<String>,
}

impl Examples {
    pub(super) fn add(&mut self, key: String) {
        self.count += 1;
        self.keep(key);
    }

    pub(super) fn merge(&mut self, other: Self) {
        self.count += other.count;
        other.first.into_iter().for_each(|key| self.keep(key));
    }

    /// Adds the records to `finding`. Returns `None` if there are none.
    pub(super) fn describe(self, finding: Finding) -> Option<Finding> {
        (self.count > 0).then(|| finding.records(self.count, self.first))
    }

    fn keep(&mut self, key: String) {
        self.first.insert(key);
        if self.first.len() > MAX_EXAMPLES {
            self.first.pop_last();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finding_has_a_few_keys_and_the_number_of_all() {
        let keys = |count: u64| (0..count).map(|key| key.to_string());
        let many = Finding::new("prices double").of_type("Product").records(12, keys(12));
        assert_eq!(many.examples.len(), MAX_EXAMPLES);
        let text = "type Product: prices double, 12 in all, among them 0; 1; 2; 3; 4; 5; 6; 7; 8; 9";
        assert_eq!(many.to_string(), text);
        let few = Finding::new("prices double").expected("at most 1", 2).records(2, keys(2));
        assert_eq!(few.to_string(), "prices double: expected at most 1, found 2, 2 in all: 0; 1");
    }
}
