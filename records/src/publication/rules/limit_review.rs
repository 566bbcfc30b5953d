//! Finds stored limits that would stop a dataset by surprise, and the limits by type that can take their place.

use hollowcast::Schema;
use hollowcast::internal::format::TypeSummary;
use hollowcast::internal::rules::Rule;
use hollowcast::producer::Limit;

use super::MaxFieldChange;
use super::rule::{Rule as _, split_type};
use crate::publication::{CountLimit, OfType};

/// The limits that do not suit the types of a version, and a change of the rules that mends them all.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct LimitReview {
    /// A sentence for each such limit and type.
    pub warnings: Vec<String>,
    /// The limits by type to store.
    pub to_add: Vec<Rule>,
    /// The limits for all types to remove afterwards.
    pub to_remove: Vec<Rule>,
}

impl LimitReview {
    /// Compares `rules` with the `types` of a version. Without its `schema`, the limits on fields are left out.
    #[must_use]
    pub fn of(rules: &[Rule], types: &[TypeSummary], schema: Option<&Schema>) -> Self {
        let limits: Vec<_> = rules.iter().filter_map(|rule| StoredLimit::of(rule, types, schema)).collect();
        let mut review = Self::default();
        for limit in &limits {
            review.add(limit, &limits);
        }
        review
    }

    fn add(&mut self, limit: &StoredLimit<'_>, all: &[StoredLimit<'_>]) {
        let (rule, mut warnings, mut by_type) = (limit.rule, Vec::new(), Vec::new());
        for TypeSummary { name, records, .. } in &limit.types {
            let own: Vec<_> = all.iter().filter(|other| other.refines(limit, name)).collect();
            let is_too_small = limit.refuses_one_of(*records);
            if let Some(defeated) = own.iter().find(|own| own.allows_more_than(limit, *records)) {
                warnings.push(format!(
                    "the limit {} is defeated by {rule}, which holds for {name} too",
                    defeated.rule
                ));
            } else if is_too_small {
                warnings.push(format!(
                    "type {name} is so small that a single record of its {records} exceeds the limit {rule}, \
                     which then refuses the whole version"
                ));
            }
            if own.is_empty() {
                by_type
                    .push(limit.for_type(name, if is_too_small { Limit::Records(1) } else { limit.value }));
            }
        }
        if !warnings.is_empty() {
            self.warnings.extend(warnings);
            self.to_add.extend(by_type);
            self.to_remove.extend(limit.type_name.is_none().then(|| rule.clone()));
        }
    }
}

/// A stored limit on change.
struct StoredLimit<'r> {
    rule: &'r Rule,
    type_name: Option<String>,
    /// The field as the rule spells it, if the limit is on the changes of one.
    field: Option<&'r str>,
    value: Limit,
    /// The types that it applies to.
    types: Vec<&'r TypeSummary>,
}

impl<'r> StoredLimit<'r> {
    /// Returns `None` for any other rule.
    fn of(rule: &'r Rule, types: &'r [TypeSummary], schema: Option<&Schema>) -> Option<Self> {
        let mut types: Vec<_> = types.iter().collect();
        match rule.kind.as_str() {
            "max-shrink" | "max-change" | "max-removed" => {
                let OfType { type_name, value: CountLimit(value) } = rule.text.parse().ok()?;
                types.retain(|summary| type_name.as_ref().is_none_or(|name| *name == summary.name));
                Some(Self { rule, type_name, field: None, value, types })
            }
            "max-field-change" => {
                let parsed: MaxFieldChange = rule.text.parse().ok()?;
                let with_field = parsed.for_types(schema?).ok()?;
                types.retain(|summary| with_field.iter().any(|(name, _)| *name == summary.name));
                let (type_name, rest) = split_type(&rule.text);
                let field = Some(rest.rsplit_once('=')?.0.trim());
                Some(Self { rule, type_name, field, value: parsed.limit, types })
            }
            _ => None,
        }
    }

    /// Tells whether this limits for the type `name` what `general` limits for all types.
    fn refines(&self, general: &StoredLimit<'_>, name: &str) -> bool {
        general.type_name.is_none()
            && self.type_name.as_deref() == Some(name)
            && self.rule.kind == general.rule.kind
            && self.field == general.field
    }

    /// A limit of zero is meant to refuse a single record, and so is no surprise.
    fn refuses_one_of(&self, records: u64) -> bool {
        matches!(self.value, Limit::Percent(percent) if percent > 0.0)
            && records > 0
            && self.value.of(records) == 0
    }

    fn allows_more_than(&self, other: &StoredLimit<'_>, records: u64) -> bool {
        match (self.value, other.value) {
            (Limit::Percent(own), Limit::Percent(other)) => own > other,
            (own, other) => own.of(records) > other.of(records),
        }
    }

    fn for_type(&self, name: &str, value: Limit) -> Rule {
        let field = self.field.map_or_default(|field| format!(":{field}"));
        Rule { kind: self.rule.kind.clone(), text: format!("{name}{field}={}", CountLimit(value)) }
    }
}
