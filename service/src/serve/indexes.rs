//! The indexes in the configuration of the read service.

use std::collections::HashSet;

use hollowcast::internal::state::DeclaredIndex;
use serde::Deserialize;

use crate::configuration::ConfigurationError;
use crate::read::Source;

/// The table `[indexes]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IndexesConfiguration {
    sorted: Vec<IndexedFields>,
    hash: Vec<IndexedFields>,
    unique: Vec<IndexedFields>,
    #[serde(default)]
    ignore_case: Vec<IndexedFields>,
    #[serde(default)]
    interval: Vec<IndexedFields>,
    #[serde(default)]
    prefix_ignore_case: Vec<IndexedFields>,
}

/// The fields of an index: `airports/Airport/country+elevation`. Commas would split the value of an environment variable.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct IndexedFields {
    pub(super) dataset: String,
    pub(super) type_name: String,
    fields: Vec<String>,
}

impl IndexesConfiguration {
    /// Iterates over all indexes, each with its key in the table.
    pub(super) fn all(&self) -> impl Iterator<Item = (&'static str, &IndexedFields)> {
        let lists = [
            ("sorted", &self.sorted),
            ("hash", &self.hash),
            ("unique", &self.unique),
            ("ignore_case", &self.ignore_case),
            ("interval", &self.interval),
            ("prefix_ignore_case", &self.prefix_ignore_case),
        ];
        lists.into_iter().flat_map(|(key, list)| list.iter().map(move |index| (key, index)))
    }

    /// Returns all indexes, each with the name of its dataset.
    pub(super) fn definitions(&self) -> Vec<(String, DeclaredIndex)> {
        self.all().filter_map(|(key, index)| Some((index.dataset.clone(), index.define(key).ok()?))).collect()
    }

    /// Refuses an index of a dataset that none of `sources` can have, one with the wrong fields, and one that is listed twice.
    pub(super) fn check(&self, sources: &[Source]) -> Result<(), ConfigurationError> {
        let mut listed = HashSet::new();
        for (key, index) in self.all() {
            let name = &index.dataset;
            let refused = |reason| Err(ConfigurationError::new(format!("indexes.{key}"), reason));
            if let Err(expected) = index.define(key) {
                return refused(format!("expected {expected}, found {}", index.fields.join("+")));
            }
            if !listed.insert((name, index.name(key))) {
                return refused(format!(
                    "the index {} of {name} is listed twice; remove one",
                    index.name(key)
                ));
            }
            if sources.iter().all(|source| matches!(source, Source::Dataset(other) if other.name() != name)) {
                let urls = sources.iter().map(Source::url).collect::<Vec<_>>().join(", ");
                let reason = format!(
                    "expected the name of a followed dataset, which is the last part of its URL ({urls}), found {name}"
                );
                return refused(reason);
            }
        }
        Ok(())
    }
}

impl IndexedFields {
    fn name(&self, key: &str) -> String {
        format!("{key} {}/{}", self.type_name, self.fields.join("+"))
    }

    /// Returns the index that is listed under `key`. The error describes the fields that would fit.
    fn define(&self, key: &str) -> Result<DeclaredIndex, &'static str> {
        let (kind, ignores_case) = match (key, &self.fields[..]) {
            ("ignore_case", _) => ("sorted", true),
            ("prefix_ignore_case", [_, .., last]) if !last.ends_with(":prefix") => {
                return Err("one field with a prefix, or FIELD:prefix after other fields");
            }
            ("prefix_ignore_case", _) => ("interval", true),
            _ => (key, false),
        };
        DeclaredIndex::parse(&self.name(key), kind, &self.type_name, &self.fields, ignores_case)
            .map_err(|_| "FIRST+LAST, or one field with a network or a prefix")
    }
}

impl TryFrom<String> for IndexedFields {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        match text.splitn(3, '/').collect::<Vec<_>>()[..] {
            [dataset, type_name, fields] if !text.split(['/', '+']).any(str::is_empty) => Ok(Self {
                dataset: dataset.to_owned(),
                type_name: type_name.to_owned(),
                fields: fields.split('+').map(str::to_owned).collect(),
            }),
            _ => Err(format!("expected DATASET/TYPE/FIELD, with + before further fields, found {text:?}")),
        }
    }
}
