//! The checks that a dataset stores for all its writers. The library keeps them as text, and this module gives them their meaning.

use std::fmt::Display;
use std::str::FromStr;
use std::sync::Arc;

use hollowcast::advice::escaped;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::Scope;
use hollowcast::internal::rules::Rule;
use hollowcast::producer::{
    Candidate, CountChange, DanglingReferences, Finding, Limit, MinimumCount, ProducerBuilder, Validator,
};
use hollowcast::{Error, ErrorKind, Result, Schema, State};

use super::references::{has_references, lost_references};
pub use super::rules::LimitReview;
use super::{
    Checks, CountLimit, MaxFieldChange, MaxRemoved, NoOverlap, OfType, OptionsError, Require, Rules, Unique,
};

/// Begins the name of the validator of a stored rule.
const STORED: &str = "stored rule ";
const NO_REFERENCES: &str = "the schema declares no reference that it could check";

/// Makes `producer` obey the rules that `hollowcast rules` stores with its dataset. A [`Publisher`](super::Publisher) does this by itself.
/// [`ProducerBuilder::skip_stored_rules`] overrides it.
///
/// Each cycle then looks for new rules, which costs a request. It fails if they cannot be read, or if this release does not know one of them.
///
/// ```
/// use hollowcast::{Producer, Schema, Store};
/// use hollowcast_records::publication::obey_stored_rules;
///
/// let producer = obey_stored_rules(Producer::builder(&Store::memory().dataset("items")?, Schema::default()));
/// # Ok::<(), hollowcast::Error>(())
/// ```
#[must_use]
pub fn obey_stored_rules(producer: ProducerBuilder) -> ProducerBuilder {
    producer.stored_rules(validator_of)
}

/// Returns the options of a command as rules to store. Those that loosen a check have no such form.
#[must_use]
pub fn rules_of(checks: &Checks, rules: &Rules) -> Vec<Rule> {
    fn all(kind: &str, values: &[impl Display]) -> Vec<Rule> {
        values.iter().map(|value| Rule { kind: kind.to_owned(), text: value.to_string() }).collect()
    }
    [
        all("min-count", &checks.min_count),
        all("max-shrink", &checks.max_shrink),
        all("max-change", &checks.max_change),
        all("max-removed", &rules.max_removed),
        all("no-dangling", checks.no_dangling.then_some("").as_slice()),
        all("require", &rules.require),
        all("max-field-change", &rules.max_field_change),
        all("unique", &rules.unique),
        all("no-overlap", &rules.no_overlap),
    ]
    .concat()
}

/// Tells whether `new` takes the place of `old`: it is the same rule, or another limit for the same type or field.
#[must_use]
pub fn replaces(new: &Rule, old: &Rule) -> bool {
    let subject = |rule: &Rule| rule.text.rsplit_once('=').map(|(subject, _)| subject.trim().to_owned());
    let is_limit = new.kind.starts_with("min-") || new.kind.starts_with("max-");
    new == old || is_limit && new.kind == old.kind && subject(new) == subject(old)
}

/// Returns the validator of a stored rule.
///
/// # Errors
/// `Invalid` if this release does not understand the rule.
pub fn validator_of(rule: &Rule) -> Result<Arc<dyn Validator>> {
    Ok(Arc::new(compile(rule)?))
}

/// Adds the validators of `rules` to `producer`, for a trial in place of the stored ones.
pub fn add_all(rules: &[Rule], producer: ProducerBuilder) -> Result<ProducerBuilder> {
    let producer = producer.skip_stored_rules("a trial");
    rules.iter().try_fold(producer, |producer, rule| Ok(producer.validator(compile(rule)?)))
}

/// Returns the validator of a stored rule for a task, which knows its name and the text of its check. Returns `None` for any other name.
pub(super) fn of_task(name: &str, text: &str) -> Option<Result<Arc<dyn Validator>>> {
    let kind = Rule::from(name.strip_prefix(STORED)?).kind;
    Some(validator_of(&Rule { kind, text: text.to_owned() }))
}

fn compile(rule: &Rule) -> Result<Stored> {
    let check: Box<dyn Validator> = match rule.kind.as_str() {
        "min-count" => {
            let OfType { type_name, value } = parsed(rule)?;
            Box::new(MinimumCount { type_name, records: value })
        }
        "max-shrink" => Box::new(count_change(rule, CountChange::shrinkage)?),
        "max-change" => Box::new(count_change(rule, CountChange::either_way)?),
        "max-removed" => Box::new(parsed::<MaxRemoved>(rule)?),
        "no-dangling" if rule.text.is_empty() => Box::new(KeptReferences::default()),
        "require" => Box::new(parsed::<Require>(rule)?),
        "max-field-change" => Box::new(parsed::<MaxFieldChange>(rule)?),
        "unique" => Box::new(parsed::<Unique>(rule)?),
        "no-overlap" => Box::new(parsed::<NoOverlap>(rule)?),
        _ => return Err(unknown(rule)),
    };
    Ok(Stored { name: format!("{STORED}{}", escaped(&rule.to_string())), check })
}

/// Refuses options that could check nothing in a dataset with `schema`, or would refuse each of its versions.
pub fn refuse_misfits(checks: &Checks, rules: &Rules, schema: &Schema) -> Result<()> {
    let removals = rules.max_removed.iter().map(|rule| &rule.0);
    let limits =
        checks.max_shrink.iter().chain(&checks.max_change).chain(removals).map(|limit| &limit.type_name);
    let mut named = checks.min_count.iter().map(|count| &count.type_name).chain(limits).flatten();
    if let Some(name) = named.find(|name| schema.find_type(name).is_none()) {
        return Err(OptionsError(format!("the dataset has no type {name}")).into());
    }
    if checks.no_dangling && !has_references(schema) {
        let advice = "first declare one with `hollowcast publish URL --reference TYPE.FIELD=TYPE`";
        return Err(OptionsError(format!(
            "the rule no-dangling does not fit the dataset: {NO_REFERENCES}; {advice}"
        ))
        .into());
    }
    rules.refuse_misfits(schema)
}

fn parsed<T: FromStr>(rule: &Rule) -> Result<T> {
    rule.text.parse().map_err(|_| unknown(rule))
}

fn count_change(rule: &Rule, with: fn(Limit) -> CountChange) -> Result<CountChange> {
    let OfType { type_name, value: CountLimit(limit) } = parsed(rule)?;
    Ok(CountChange { type_name, ..with(limit) })
}

fn unknown(rule: &Rule) -> Error {
    let (rule, advice) =
        (rule.to_string(), "upgrade this writer, or change the rules with `hollowcast rules`");
    Error::new(
        ErrorKind::Invalid,
        format!("this release cannot check the {STORED}{}: {advice}", escaped(&rule)),
    )
}

/// A check whose findings say that it is stored, because the writer's options do not have it.
struct Stored {
    name: String,
    check: Box<dyn Validator>,
}

impl Validator for Stored {
    fn name(&self) -> &str {
        &self.name
    }

    fn limits_change(&self) -> bool {
        self.check.limits_change()
    }

    fn removal_limit(&self) -> Option<(Option<&str>, Limit)> {
        self.check.removal_limit()
    }

    fn can_compare_with(&self, pinned: &State, type_name: &str) -> bool {
        self.check.can_compare_with(pinned, type_name)
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        self.check.judge(candidate)
    }

    fn judge_unchanged(&self, newest: &State) -> Vec<Finding> {
        self.check.judge_unchanged(newest)
    }

    fn scope(&self) -> Scope<'_> {
        self.check.scope()
    }
}

/// [`DanglingReferences`] that a writer cannot escape by replacing a type with one that declares no reference.
#[derive(Default)]
struct KeptReferences(DanglingReferences);

impl Validator for KeptReferences {
    fn name(&self) -> &str {
        self.0.name()
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let (before, after) = (candidate.before().schema(), candidate.after().schema());
        let lost = lost_references(before, after).into_iter();
        let mut findings: Vec<_> = lost
            .map(|reference| {
                Finding::new(format!("the reference {reference} would be lost: declare it again"))
            })
            .collect();
        if findings.is_empty() && !has_references(after) {
            findings.push(Finding::new(NO_REFERENCES));
        }
        findings.extend(self.0.judge(candidate));
        findings
    }
}
