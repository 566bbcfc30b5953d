//! Takes the settings of all front ends to a builder, and resolves those that they leave open.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use super::host::default_host;
use super::{ConsumerBuilder, Wait};
use crate::announce::PollOptions;
use crate::cache::{Memory, StateDirectory, StateDirectoryOptions, StateSources};
use crate::error::Result;
use crate::fleet::{Fleet, Place};
use crate::identifiers::Version;
use crate::identity::host;
use crate::loader::Purger;
use crate::schema::TypeFilter;
use crate::state::DeclaredIndex;

/// A shorter time between two polls would only load the store.
const SHORTEST_POLL: Duration = Duration::from_millis(10);

/// What the user of a front end has set explicitly. `None` sets nothing.
///
/// Budget, limit, modes and group belong to all users of a state directory, so they are options of the store.
#[derive(Clone, Default)]
pub struct ConsumerSettings {
    /// The name in the fleet.
    pub name: Option<String>,
    /// The ring; empty for none.
    pub ring: Option<String>,
    /// The name of the host.
    pub host: Option<String>,
    /// Where records are kept.
    pub memory: Option<Memory>,
    /// Whether rows are packed.
    pub packed: Option<bool>,
    /// The only types to load.
    pub types: Option<Vec<String>>,
    /// The index and the count of the part, and its types.
    pub part: Option<(u32, u32, Vec<String>)>,
    /// Further indexes.
    pub indexes: Vec<DeclaredIndex>,
    /// Further types whose references are tracked, each with the excluded ones.
    pub tracked: Vec<(String, Vec<String>)>,
    /// The version to stay at.
    pub pinned: Option<Version>,
    /// The longest wait for a first version.
    pub wait: Option<Duration>,
    /// The time between two polls of the store.
    pub poll: Option<Duration>,
    /// The time after which the log is read without an announcement. By default it follows `poll`.
    pub poll_log: Option<Duration>,
    /// The shortest time between two new versions.
    pub pace: Option<Duration>,
    /// The time between two reports.
    pub report_interval: Option<Duration>,
    /// Environment variables that prevail over those of the process. A worker thread of Node.js has its own.
    pub variables: BTreeMap<String, String>,
}

impl ConsumerSettings {
    /// Returns the times between polls, unless neither is set.
    #[must_use]
    pub fn poll_options(&self) -> Option<PollOptions> {
        self.poll.or(self.poll_log)?;
        let poll = self.poll.map_or_default(|time| PollOptions::every(time.max(SHORTEST_POLL)));
        Some(PollOptions { unprompted: self.poll_log.unwrap_or(poll.unprompted), ..poll })
    }
}

/// What a consumer starts with, once all sources of settings are read.
pub(super) struct Resolved {
    pub(super) storage: Storage,
    /// `None` unless the program or the host has chosen a form of rows.
    pub(super) is_packed: Option<bool>,
    /// Where it reports; `None` without a name.
    pub(super) fleet: Option<Fleet>,
    pub(super) purger: Purger,
}

/// Where a consumer keeps its sections.
pub(super) struct Storage {
    pub(super) memory: Memory,
    pub(super) options: StateDirectoryOptions,
    pub(super) limit: Option<u64>,
}

impl ConsumerBuilder {
    /// Reads the ring, the host and the other settings. What the builder was given prevails.
    pub(super) fn resolve(&mut self) -> Result<Resolved> {
        let variable = |name: &str| {
            let own = self.variables.get(name).map(OsString::from);
            own.or_else(|| std::env::var_os(name)).filter(|value| !value.is_empty())
        };
        let text = |name: &str| variable(name)?.into_string().ok();
        self.identity.ring = self.ring.take().or_else(|| text("HOLLOWCAST_RING")).unwrap_or_default();
        self.host = self.host.take().or_else(|| text("HOLLOWCAST_HOST"));
        self.identity.pod = text("HOLLOWCAST_POD");
        let is_named = !self.identity.name.is_empty();
        let fleet = is_named.then(|| Fleet::with_variables(&self.dataset, text)).transpose()?;
        let purger = Purger::with_variables(&self.dataset, text)?;

        let named = variable("HOLLOWCAST_STATE_DIR").map(PathBuf::from);
        let memory = match self.memory.take().unwrap_or_default() {
            Memory::Mapped(None) => Memory::Mapped(named),
            memory => memory,
        };
        // The remaining variables are for the processes that share a state directory.
        let is_mapped = matches!(memory, Memory::Mapped(_));
        let variable = |name: &str| text(name).filter(|_| is_mapped);
        let sources = StateSources { store: self.dataset.store(), variable: &variable };
        let is_packed = if self.packed.is_some() { self.packed } else { sources.packs_rows()? };
        let options = self.state_directory.take().map_or_else(|| sources.options(), Ok)?;
        let storage = Storage { memory, options, limit: sources.limit(self.state_limit)? };
        Ok(Resolved { storage, is_packed, fleet, purger })
    }

    /// Completes the identity with the host and its place. A random name of the host is kept in `directory`.
    pub(super) fn name_host(&mut self, directory: Option<&StateDirectory>) {
        self.identity.host = self.host.take().unwrap_or_else(|| default_host(host(), directory));
        self.identity.place = Place::of(self.dataset.name(), &self.identity.host);
    }
}

/// Methods of [`ConsumerBuilder`] that only Hollowcast's own crates use.
pub trait ApplySettings {
    /// Applies the settings of a front end.
    #[must_use]
    fn settings(self, given: ConsumerSettings) -> Self;
}

impl ApplySettings for ConsumerBuilder {
    fn settings(mut self, given: ConsumerSettings) -> Self {
        self.poll = given.poll_options().or(self.poll);
        self.identity.name = given.name.unwrap_or(self.identity.name);
        self.ring = given.ring.or(self.ring);
        self.host = given.host.or(self.host);
        self.memory = given.memory.or(self.memory);
        self.packed = given.packed.or(self.packed);
        self.types = given.types.map_or(self.types, TypeFilter::only);
        self.part = given.part.or(self.part);
        self.pinned = given.pinned.or(self.pinned);
        self.wait = given.wait.map_or(self.wait, Wait::AtMost);
        self.pace = given.pace.unwrap_or(self.pace);
        self.report_interval = given.report_interval.unwrap_or(self.report_interval);
        self.variables.extend(given.variables);
        for (type_name, excluded) in given.tracked {
            self.indexes.track(&type_name, excluded);
        }
        given.indexes.into_iter().fold(self, |builder, index| match index {
            DeclaredIndex::Ordinary(index) => builder.index(index),
            DeclaredIndex::IgnoringCase(index) => builder.index_ignoring_case(index),
            DeclaredIndex::Intervals(index) => builder.interval_index(index),
        })
    }
}
