//! The indexes in the configuration of the read service.

use std::collections::{BTreeMap, HashSet};

use hollowcast::state::{IndexDefinition, IndexKind};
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
    /// A copy of the settings for datasets, which stays if a program replaces the options of the store in a
    /// [`ServeConfiguration`](super::ServeConfiguration). No other field of that struct has room for it.
    #[serde(skip)]
    pub(super) dataset_settings: BTreeMap<String, String>,
}

/// The fields of an index: `airports/Airport/country+elevation`. Commas would split the value of an environment variable.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
struct IndexedFields {
    dataset: String,
    type_name: String,
    fields: Vec<String>,
}

impl IndexesConfiguration {
    /// Returns all indexes, each with the name of its dataset.
    pub(super) fn definitions(&self) -> Vec<(String, IndexDefinition)> {
        let kinds = [
            (IndexKind::Sorted, &self.sorted),
            (IndexKind::Hash, &self.hash),
            (IndexKind::Unique, &self.unique),
        ];
        kinds.into_iter().flat_map(|(kind, all)| all.iter().map(move |each| each.define(kind))).collect()
    }

    /// Refuses an index of a dataset that none of `sources` can have, and one that is listed twice.
    pub(super) fn check(&self, sources: &[Source]) -> Result<(), ConfigurationError> {
        let mut listed = HashSet::new();
        for (name, index) in self.definitions() {
            let refused = |reason| Err(ConfigurationError::new(format!("indexes.{}", index.kind), reason));
            if !listed.insert((name.clone(), index.name.clone())) {
                return refused(format!("the index {} of {name} is listed twice; remove one", index.name));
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
    fn define(&self, kind: IndexKind) -> (String, IndexDefinition) {
        let Self { dataset, type_name, fields } = self.clone();
        let name = format!("{kind} {type_name}/{}", fields.join("+"));
        (dataset, IndexDefinition { name, kind, type_name, fields })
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
