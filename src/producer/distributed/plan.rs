//! What the driver tells its tasks.

use std::ops::Range;
use std::sync::Arc;

use super::super::{Scope, Validator};
use super::Router;
use super::codec::{Field, decode, encode, structs};
use super::error::BuildError;
use super::estimate::MAX_TASKS;
use crate::error::Result;
use crate::format::{Compression, MAX_TYPES, ManifestReference};
use crate::identifiers::{DatasetId, Epoch, KeySeed, Version};
use crate::log::LogEntry;
use crate::part::Part;
use crate::schema::Schema;

/// The tasks of one version. It has neither the place of the dataset nor any secret.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct Plan {
    /// A random number, which receipts repeat.
    pub(super) id: u64,
    pub(super) dataset: DatasetId,
    pub(super) epoch: Epoch,
    pub(super) parent: Option<ManifestReference>,
    pub(super) schema: Arc<Schema>,
    pub(super) seed: KeySeed,
    /// Whether the parent has another seed, and thus other ranges. An earlier plan has compared and checked the records then.
    pub(super) is_reseeded: bool,
    pub(super) is_signed: bool,
    pub(super) has_delta: bool,
    pub(super) has_snapshot: bool,
    pub(super) packs_rows: bool,
    pub(super) compression: Compression,
    /// The number of parts whose sums the manifest has.
    pub(super) parts: u32,
    pub(super) rules: Vec<(String, String)>,
    /// The types that have tasks, in the order of their numbers.
    pub(super) types: Vec<TypePlan>,
}

/// The tasks of one type.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct TypePlan {
    pub(super) name: String,
    /// A power of two.
    pub(super) tasks: u32,
    pub(super) has_input: bool,
    /// Whether the parent has records of the type.
    pub(super) has_records: bool,
    /// Whether the version builds on these records, which it does not across a break.
    pub(super) is_continued: bool,
    pub(super) has_patches: bool,
    /// This and the next two are the numbers of a [`RangeCut`](crate::format::RangeCut).
    pub(super) shards: u32,
    pub(super) changes: u32,
    pub(super) is_fixed: bool,
}

structs! {
    Plan {
        id, dataset, epoch, parent, schema, seed, is_reseeded, is_signed, has_delta, has_snapshot, packs_rows, compression,
        parts, rules, types,
    }
    TypePlan { name, tasks, has_input, has_records, is_continued, has_patches, shards, changes, is_fixed }
}

impl Plan {
    /// Returns the plan as bytes, for the same release on another machine.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        encode("plan", self)
    }

    /// Reverses [`Plan::to_bytes`].
    ///
    /// # Errors
    /// `Invalid` if the bytes are damaged, or come from another release.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        Ok(decode("plan", bytes, Self::is_possible)?)
    }

    /// Tells whether a driver can have made this plan.
    fn is_possible(&self) -> bool {
        let is_possible = |planned: &TypePlan| {
            [planned.tasks, planned.shards, planned.changes].iter().all(|count| count.is_power_of_two())
                && planned.tasks <= MAX_TASKS
                && (self.parent.is_some() || !(planned.has_records || planned.is_continued))
        };
        // A plan has the types of the new version, and those that it drops.
        self.types.len() <= 2 * MAX_TYPES
            && self.types.iter().all(is_possible)
            && self.parent_version().0 < u64::MAX
            && Part::new(0, self.parts).is_ok()
    }

    /// Returns the schema of the new version: that of the dataset, extended by the producer's.
    #[must_use]
    pub fn schema(&self) -> &Schema {
        &self.schema
    }

    /// Returns the number of tasks, which are counted from 0. Each of them must run, even if it gets no records.
    #[must_use]
    pub fn tasks(&self) -> u32 {
        self.types.iter().map(|planned| planned.tasks).sum()
    }

    /// Returns the router for the records of a type.
    ///
    /// # Errors
    /// `Invalid` if the driver had no [`Estimate`](super::Estimate) of the type.
    pub fn router(&self, type_name: &str) -> Result<Router> {
        let found = self.numbered().find(|(planned, _)| planned.name == type_name && planned.has_input);
        let router =
            found.and_then(|(_, tasks)| Some(Router::new(self, self.schema.find_type(type_name)?, tasks)));
        Ok(router.ok_or_else(|| BuildError::NoInput { type_name: type_name.to_owned() })?)
    }

    /// Iterates over the types with the numbers of their tasks.
    pub(super) fn numbered(&self) -> impl Iterator<Item = (&TypePlan, Range<u32>)> {
        self.types.iter().scan(0, |end, planned| {
            *end += planned.tasks;
            Some((planned, *end - planned.tasks..*end))
        })
    }

    /// Returns the type and the range of a task.
    pub(super) fn task(&self, number: u32) -> Result<(&TypePlan, Part), BuildError> {
        let found = self.numbered().find(|(_, tasks)| tasks.contains(&number));
        let (planned, tasks) = found.ok_or(BuildError::NoTask { number, tasks: self.tasks() })?;
        Ok((planned, Part::any(number - tasks.start, planned.tasks)))
    }

    pub(super) fn parent_version(&self) -> Version {
        self.parent.map_or(Version::NONE, |parent| parent.version)
    }

    pub(super) fn version(&self) -> Version {
        self.parent_version().next()
    }

    /// Fails unless the version can still be committed on top of `tail`.
    pub(super) fn confirm(&self, tail: &LogEntry) -> Result<(), BuildError> {
        let version = self.version();
        if (tail.dataset, tail.epoch) != (self.dataset, self.epoch) {
            return Err(BuildError::Fenced { version });
        }
        match tail.latest == self.parent {
            true => Ok(()),
            false => Err(BuildError::Outdated { version, found: tail.latest_version() }),
        }
    }
}

/// Methods of [`Plan`] that only Hollowcast's own crates use.
pub trait PlanRules {
    /// Returns the name and the text of each validator that the tasks need.
    #[must_use]
    fn rules(&self) -> &[(String, String)];
}

impl PlanRules for Plan {
    fn rules(&self) -> &[(String, String)] {
        &self.rules
    }
}

/// Returns what [`Plan::rules`] has for these validators. Fails if one of them needs the whole state.
pub(super) fn rules_of(validators: &[Arc<dyn Validator>]) -> Result<Vec<(String, String)>, BuildError> {
    let rules = validators.iter().filter_map(|validator| {
        let name = validator.name().to_owned();
        match validator.scope() {
            Scope::State => Some(Err(BuildError::WholeState { name })),
            Scope::Counts => None,
            Scope::Ranges(rule) => Some(Ok((name, rule.to_string()))),
        }
    });
    rules.collect()
}
