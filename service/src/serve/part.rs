//! The part that the read service holds.

use std::collections::BTreeMap;

use hollowcast::Part;
use hollowcast::schema::TypeFilter;
use serde::Deserialize;

use super::indexes::{IndexedFields, IndexesConfiguration};
use crate::configuration::ConfigurationError;
use crate::read::Source;

/// The table `[part]` of the configuration.
#[derive(Clone, Debug, Default, Deserialize)]
#[non_exhaustive]
pub struct PartConfiguration {
    /// The number of parts; 0 if all types are whole.
    pub count: u32,
    /// The number of this instance in its group, from 0. It holds the partition `ordinal` modulo `count`.
    pub ordinal: u32,
    /// The types that are held in part, as `DATASET/TYPE`, or as `TYPE` if there is only one dataset.
    pub types: Vec<String>,
}

impl PartConfiguration {
    /// Returns the filter of each dataset that has partial types.
    pub(super) fn filters(
        &self,
        indexes: &IndexesConfiguration,
        sources: &[Source],
    ) -> Result<BTreeMap<String, TypeFilter>, ConfigurationError> {
        let Some(part) = self.part()? else { return Ok(BTreeMap::new()) };
        let mut types = BTreeMap::<_, Vec<_>>::new();
        for text in &self.types {
            let (dataset, type_name) = place_of(text, sources)?;
            types.entry(dataset.to_owned()).or_default().push(type_name);
        }
        for (key, IndexedFields { dataset, type_name, .. }) in indexes.all() {
            if types.get(dataset).is_some_and(|types| types.contains(&type_name.as_str())) {
                let reason = format!(
                    "{dataset}/{type_name} is partitioned, so it cannot be searched: remove its index"
                );
                return Err(ConfigurationError::new(format!("indexes.{key}"), reason));
            }
        }
        Ok(types
            .into_iter()
            .map(|(dataset, types)| (dataset, TypeFilter::all().with_part(part, types)))
            .collect())
    }

    fn part(&self) -> Result<Option<Part>, ConfigurationError> {
        match (self.count, self.types.is_empty()) {
            (0, true) => Ok(None),
            (0, false) => {
                let reason =
                    "types are to be partitioned, but no partition is chosen: set part.count, or pass --part";
                Err(ConfigurationError::new("part.count", reason))
            }
            (_, true) => {
                let reason =
                    "a partition is chosen, but no type to partition: set part.types, or pass --partial-type";
                Err(ConfigurationError::new("part.types", reason))
            }
            (count, false) => Part::new(self.ordinal % count, count)
                .map(Some)
                .map_err(|error| ConfigurationError::new("part.count", error)),
        }
    }
}

/// Returns the names of dataset and type.
fn place_of<'t>(text: &'t str, sources: &'t [Source]) -> Result<(&'t str, &'t str), ConfigurationError> {
    let is_followed = |name: &str| {
        sources.iter().any(|source| !matches!(source, Source::Dataset(other) if other.name() != name))
    };
    let reason = match (&text.split('/').collect::<Vec<_>>()[..], sources) {
        ([name], [Source::Dataset(only)]) if !name.is_empty() => return Ok((only.name(), name)),
        ([dataset, name], _) if !dataset.is_empty() && !name.is_empty() => {
            if is_followed(dataset) {
                return Ok((dataset, name));
            }
            let urls = sources.iter().map(Source::url).collect::<Vec<_>>().join(", ");
            format!("{text} names none of the followed datasets ({urls}): use the last part of its URL")
        }
        _ => format!("expected DATASET/TYPE, or TYPE if only one dataset is followed, found {text:?}"),
    };
    Err(ConfigurationError::new("part.types", reason))
}
