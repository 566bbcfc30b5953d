//! What all rules share: their text, and the types that they apply to.

use std::fmt::Display;

use hollowcast::advice::escaped;
use hollowcast::producer::Finding;
use hollowcast::schema::RecordType;
use hollowcast::state::Table;
use hollowcast::{Error, Result, Schema, State};

use crate::filter::FilterError;
use crate::publication::typed::is_type_name;

/// A rule as the user wrote it. It does not depend on a schema.
pub(super) trait Rule: Display {
    /// The rule for one type.
    type Compiled;

    /// The type that the rule names.
    fn type_name(&self) -> Option<&str>;

    fn compile(&self, schema: &Schema, record: &RecordType) -> Result<Self::Compiled, FilterError>;

    /// Compiles the rule for the type that it names, or else for each type that has its fields. Fails if there is no such type.
    fn for_types<'s>(&self, schema: &'s Schema) -> Result<Vec<(&'s str, Self::Compiled)>, String> {
        let misfit = |reason: String| {
            escaped(&format!("the rule {self} does not fit the dataset: {reason}")).into_owned()
        };
        let (mut compiled, mut unknown) = (Vec::new(), Vec::new());
        for record in
            schema.types().iter().filter(|record| self.type_name().is_none_or(|name| name == record.name))
        {
            match self.compile(schema, record) {
                Ok(rule) => compiled.push((record.name.as_str(), rule)),
                Err(error @ FilterError::UnknownField { .. }) => unknown.push(error.to_string()),
                Err(error) => return Err(misfit(format!("type {}: {error}", record.name))),
            }
        }
        match self.type_name() {
            _ if !compiled.is_empty() => Ok(compiled),
            Some(name) if unknown.is_empty() => {
                let known: Vec<_> = schema.types().iter().map(|record| record.name.as_str()).collect();
                Err(misfit(format!("it has no type {name}, only {}", known.join(", "))))
            }
            _ => Err(misfit(unknown.join("; "))),
        }
    }

    /// Returns what `judge` finds in each table of `state` that the rule applies to.
    fn findings(
        &self,
        state: &State,
        judge: impl Fn(&Table, &Self::Compiled) -> Result<Option<Finding>>,
    ) -> Vec<Finding> {
        let types = match self.for_types(state.schema()) {
            Ok(types) => types,
            Err(misfit) => return vec![Finding::new(misfit)],
        };
        let findings = types.iter().filter_map(|(name, compiled)| {
            let found = judge(state.table(name).expect("a producer loads all types"), compiled);
            let found = found.unwrap_or_else(|error| Some(Finding::new(self.unchecked(&error))));
            Some(of_type(found?, name))
        });
        findings.collect()
    }

    /// Describes an error that keeps the rule from being checked.
    fn unchecked(&self, error: &Error) -> String {
        format!("the rule {self} cannot be checked: {error}")
    }
}

/// Names the type of a finding, and escapes the names in its reason.
pub(super) fn of_type(mut finding: Finding, name: &str) -> Finding {
    finding.reason = escaped(&finding.reason).into_owned();
    finding.of_type(name)
}

/// Splits `TYPE:` off the text of a rule.
pub(super) fn split_type(text: &str) -> (Option<String>, &str) {
    match text.split_once(':') {
        Some((name, rest)) if is_type_name(name.trim()) => (Some(name.trim().to_owned()), rest),
        _ => (None, text),
    }
}

/// Reads the names of fields between commas. Either all are plain, or all are JSON strings.
pub(super) fn field_names(text: &str) -> Option<Vec<String>> {
    if text.trim_start().starts_with('"') {
        return serde_json::from_str(&format!("[{text}]")).ok();
    }
    text.split(',').map(str::trim).map(|name| (!name.is_empty()).then(|| name.to_owned())).collect()
}

/// Lets a rule that has `FromStr` and a field `text` be read from a configuration, and be printed as it was written.
macro_rules! rule_as_text {
    ($rule:ty) => {
        impl<'de> serde::Deserialize<'de> for $rule {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                <String as serde::Deserialize>::deserialize(deserializer)?
                    .parse()
                    .map_err(serde::de::Error::custom)
            }
        }

        impl std::fmt::Display for $rule {
            fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                out.write_str(&self.text)
            }
        }
    };
}
pub(super) use rule_as_text;
