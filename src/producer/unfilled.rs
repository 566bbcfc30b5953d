//! Lists the unfilled fields of each version.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::builder::Settings;
use super::gate::Caveats;
use super::newest::{Baseline, Newest};
use super::{Producer, Standby};
use crate::format::{Manifest, Tags};
use crate::schema::Schema;
use crate::schema::stored_fields::filled_fields_of;
use crate::store::Dataset;
use crate::unfilled::{FieldsByType, UNFILLED, lacking_fields, next_list};

/// Adds the list of unfilled fields to the tags of a manifest. Returns whether at least the types that have some fit.
pub(super) fn list_unfilled(unfilled: &FieldsByType, tags: &mut Tags) -> bool {
    UNFILLED.write(unfilled, tags) || UNFILLED.write(&unfilled.iter().collect(), tags)
}

/// Methods of [`Producer`] that only Hollowcast's own crates use.
pub trait ProducerFields {
    /// Returns the fields that the newest version does not fill.
    #[must_use]
    fn unfilled_fields(&self) -> FieldsByType;

    /// Says which fields of the producer's schema the records of the next cycles lack, for the types in `lacking`.
    ///
    /// Stored fields that the schema itself lacks need not be named.
    fn set_lacking_fields(&mut self, lacking: FieldsByType);

    /// Tells the gate what else is known about the records of the next cycles.
    fn set_caveats(&mut self, caveats: Caveats);
}

impl ProducerFields for Producer {
    fn unfilled_fields(&self) -> FieldsByType {
        self.newest.unfilled()
    }

    fn set_lacking_fields(&mut self, lacking: FieldsByType) {
        self.settings.lacking.0.extend(lacking.0);
    }

    fn set_caveats(&mut self, caveats: Caveats) {
        *self.settings.caveats = caveats;
    }
}

/// Methods of [`Standby`] that only Hollowcast's own crates use.
pub trait StandbyFields {
    /// The dataset.
    #[must_use]
    fn dataset(&self) -> &Dataset;

    /// Returns the fields that the loaded version does not fill.
    #[must_use]
    fn unfilled_fields(&self) -> FieldsByType;

    /// As [`Producer::set_lacking_fields`].
    fn set_lacking_fields(&mut self, lacking: FieldsByType);

    /// As [`Producer::set_caveats`].
    fn set_caveats(&mut self, caveats: Caveats);
}

impl StandbyFields for Standby {
    fn dataset(&self) -> &Dataset {
        self.log.dataset()
    }

    fn unfilled_fields(&self) -> FieldsByType {
        list_of(self.loaded.as_ref().and_then(|loaded| loaded.manifest.as_deref()))
    }

    fn set_lacking_fields(&mut self, lacking: FieldsByType) {
        self.settings.lacking.0.extend(lacking.0);
    }

    fn set_caveats(&mut self, caveats: Caveats) {
        *self.settings.caveats = caveats;
    }
}

impl Newest {
    pub(super) fn unfilled(&self) -> FieldsByType {
        list_of(self.manifest.as_deref())
    }
}

/// The version whose records a rollback states.
pub(super) struct Restored {
    pub(super) schema: Arc<Schema>,
    pub(super) unfilled: FieldsByType,
}

impl Baseline {
    /// Returns the list of the next version, which follows one with the list `before`.
    pub(super) fn unfilled(&self, settings: &Settings, before: &FieldsByType) -> FieldsByType {
        let schema = self.parent.schema();
        let Some(restored) = &self.restored else {
            let mut list = next_list(before, schema, &self.stated, |name| self.lacking(settings, name));
            // An empty list would claim that all fields are filled.
            list.0.retain(|name, fields| {
                !fields.is_empty() || !settings.caveats.uncertain_types.contains(name)
            });
            return list;
        };
        // Nothing of the newest version stays, so its list does not count.
        next_list(&FieldsByType::default(), schema, &self.stated, |name| {
            let added_since = lacking_fields(schema, &restored.schema, name);
            joined(Some(added_since).filter(|fields| !fields.is_empty()), restored.unfilled.get(name))
        })
    }

    /// Returns the fields that the stated records of a type lack, or `None` if their writer cannot tell.
    fn lacking(&self, settings: &Settings, name: &str) -> Option<BTreeSet<String>> {
        let own = &settings.schema;
        let by_schema = || own.find_type(name).map(|_| lacking_fields(self.parent.schema(), own, name));
        self.lacking.get(name).cloned().or_else(|| joined(by_schema(), settings.lacking.get(name)))
    }

    /// Returns the fields that at least one stated record of a type has.
    pub(super) fn given(&self, settings: &Settings, name: &str) -> BTreeSet<String> {
        let told = self.given.get(name).or(settings.caveats.given.get(name));
        told.cloned().unwrap_or_else(|| {
            self.lacking(settings, name).map_or_default(|lacking| {
                filled_fields_of(self.parent.schema(), &FieldsByType::of_type(name, lacking), name)
            })
        })
    }
}

pub(super) fn list_of(manifest: Option<&Manifest>) -> FieldsByType {
    manifest.map_or_default(|manifest| UNFILLED.read(&manifest.tags))
}

fn joined(left: Option<BTreeSet<String>>, right: Option<&BTreeSet<String>>) -> Option<BTreeSet<String>> {
    match (left, right) {
        (Some(left), Some(right)) => Some(&left | right),
        (left, right) => left.or_else(|| right.cloned()),
    }
}
