//! The settings of a consumer.

#[cfg(feature = "derive")]
mod derived;
mod first_state;
mod host;
pub(crate) mod settings;
mod start;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;

pub use settings::ConsumerSettings;

#[cfg(doc)]
use super::Consumer;
use super::follower::{Derivations, KnownKeys, Test};
use super::kept::DEFAULT_KEPT;
use super::listener::RefreshListener;
use super::{CompactionThresholds, Remote, StateChange};
use crate::announce::{AnnouncementWatcher, Bus, PollOptions};
use crate::cache::{Memory, StateDirectoryOptions};
use crate::error::Result;
use crate::fleet::{Identity, Place};
use crate::identifiers::Version;
use crate::loader::Reads;
use crate::loader::transfer::TransferOptions;
use crate::progress::Progress;
use crate::schema::{Schema, TypeFilter};
use crate::state::{Declarations, IndexDefinition, IntervalDefinition, NameListener, State, find_type};
use crate::store::Dataset;
use crate::unfilled::{FieldWatch, FieldsByType, Need, StoredField, fields_of, lacking_fields};

/// How long [`ConsumerBuilder::start`] waits for the first version of a dataset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wait {
    /// Until there is one.
    #[default]
    Forever,
    /// At most this long, including downloads and retries, or a second longer for the last try. Then the start fails
    /// with the reason. Zero is the same as `Never`.
    AtMost(Duration),
    /// Not at all. The start tries once to load a version, for as long as that takes.
    Never,
}

/// The reason why a function of [`ConsumerBuilder::accept`] or [`ConsumerBuilder::derive`] refuses a version: any
/// error, or a message with `.into()`.
pub type Objection = Box<dyn std::error::Error + Send + Sync>;

/// The settings of a [`Consumer`]. All of them have defaults, and what is set here prevails over environment variables.
pub struct ConsumerBuilder {
    dataset: Dataset,
    memory: Option<Memory>,
    state_directory: Option<StateDirectoryOptions>,
    state_limit: Option<u64>,
    packed: Option<bool>,
    reads: Reads,
    ring: Option<String>,
    host: Option<String>,
    /// Prevail over the environment variables of the process.
    variables: BTreeMap<String, String>,
    /// Has only the name until the start.
    identity: Identity,
    report_interval: Duration,
    tests: Vec<Test>,
    derivations: Derivations,
    tests_only_wait: bool,
    field_watch: Arc<FieldWatch>,
    keys: KnownKeys,
    remote: Option<Arc<dyn Remote>>,
    types: TypeFilter,
    /// The index and the count of the part, and its types.
    part: Option<(u32, u32, Vec<String>)>,
    indexes: Declarations,
    kept_states: usize,
    pinned: Option<Version>,
    wait: Wait,
    /// `None` unless the program has set it.
    first_refresh: Option<Duration>,
    /// See [`ConsumerBuilder::waits_for_download`].
    waits_for_download: bool,
    poll: Option<PollOptions>,
    pace: Duration,
    spread: Duration,
    transfer: Option<TransferOptions>,
    compaction: CompactionThresholds,
    bus: Option<Box<dyn AnnouncementWatcher>>,
    listeners: Vec<Arc<dyn RefreshListener>>,
    metrics_name: Option<String>,
    progress: Arc<dyn Progress>,
}

/// Consumers that a bus wakes at the same time spread their requests over this time. It hardly delays a version.
const SPREAD: Duration = Duration::from_millis(20);
/// The time that a refresh of a start gets, even if less is left of the wait.
const SHORTEST_REFRESH: Duration = Duration::from_secs(1);
/// The time between two reports. A thousand consumers then send about three requests a second.
const REPORT_INTERVAL: Duration = Duration::from_secs(300);

impl ConsumerBuilder {
    pub(super) fn new(dataset: Dataset) -> Self {
        let place = Place::of(dataset.name(), "");
        Self {
            dataset,
            memory: None,
            state_directory: None,
            state_limit: None,
            packed: None,
            reads: Reads::Undeclared,
            ring: None,
            host: None,
            variables: BTreeMap::new(),
            identity: Identity {
                name: String::new(),
                host: String::new(),
                pod: None,
                ring: String::new(),
                place,
                part: None,
            },
            report_interval: REPORT_INTERVAL,
            tests: Vec::new(),
            derivations: Derivations::default(),
            tests_only_wait: false,
            field_watch: Arc::default(),
            keys: KnownKeys::default(),
            remote: None,
            types: TypeFilter::all(),
            part: None,
            indexes: Declarations::default(),
            kept_states: DEFAULT_KEPT,
            pinned: None,
            wait: Wait::default(),
            first_refresh: None,
            waits_for_download: false,
            poll: None,
            pace: Duration::ZERO,
            spread: SPREAD,
            transfer: None,
            compaction: CompactionThresholds::default(),
            bus: None,
            listeners: Vec::new(),
            metrics_name: None,
            progress: Arc::new(()),
        }
    }

    /// Refreshes on each announcement on `bus`, in addition to polling the store. A dataset over HTTP uses no bus.
    #[must_use]
    pub fn bus(mut self, bus: &dyn Bus) -> Self {
        self.bus = Some(bus.watcher(&self.dataset));
        self
    }

    /// Sets how often the store is polled. Default: every 10 s. While a [bus](ConsumerBuilder::bus) fails, it is polled at least that often.
    #[must_use]
    pub fn poll(mut self, poll: PollOptions) -> Self {
        self.poll = Some(poll);
        self
    }

    /// Sets the shortest time between two new versions. When it is over, the consumer moves to its target in one step. Default: none.
    ///
    /// The log is read as often as without it. Pins, rollbacks, take-backs, [waits](Consumer::wait_for_position) and [`Consumer::refresh`] move the consumer at once.
    #[must_use]
    pub fn pace(mut self, shortest: Duration) -> Self {
        self.pace = shortest;
        self
    }

    /// Sets the longest random delay between a notification and the refresh. The delay spreads the requests of a fleet (keeps semantics 18).
    /// Default: 20 ms.
    #[must_use]
    pub fn spread(mut self, spread: Duration) -> Self {
        self.spread = spread;
        self
    }

    /// Sets where records are kept. Default: mapped from the state directory that the variable `HOLLOWCAST_STATE_DIR`
    /// names, or else from the [user's cache](crate::cache::StateDirectory::default_path).
    ///
    /// Without this call, the consumer logs a warning and uses the user's cache after all if the directory of the
    /// variable cannot be written, or if only the user's cache has a state of the dataset. `Memory::Mapped(None)` obeys
    /// the variable without these exceptions.
    #[must_use]
    pub fn memory(mut self, memory: Memory) -> Self {
        self.memory = Some(memory);
        self
    }

    /// Sets size and permissions of the state directory. By default, it stays
    /// [in proportion](StateDirectoryOptions::budget_bytes) to the data in use, and is accessible to owner and group.
    ///
    /// All processes of a host share the directory, so they should use the same options.
    /// Without this call, `HOLLOWCAST_STATE_BUDGET` and the variables for modes and group apply.
    #[must_use]
    pub fn state_directory(mut self, options: StateDirectoryOptions) -> Self {
        self.state_directory = Some(options);
        self
    }

    /// Sets a hard limit for all files of the state directory, in bytes (keeps semantics 24).
    /// Default: the variable `HOLLOWCAST_STATE_LIMIT`, or else none.
    ///
    /// A version that does not fit is refused, and the old one stays in use. Give all processes of the directory the same limit.
    #[must_use]
    pub fn state_limit(mut self, bytes: u64) -> Self {
        self.state_limit = Some(bytes);
        self
    }

    /// Sets whether rows are held packed, in much less memory. Most programs need not call this.
    ///
    /// By default, the variable `HOLLOWCAST_PACKED` decides. Without that variable, the rows of a dataset with
    /// [packed snapshots](crate::producer::ProducerBuilder::packed_snapshots) stay packed if the program declares at
    /// least one struct with `record`, and all declared structs own their fields. If such a program borrows a record
    /// after all, the consumer switches to plain rows. All other programs get plain rows from the start.
    ///
    /// With `true`, read owned structs, or use a [`TableReader`](crate::state::TableReader) or a
    /// [`RowBuffer`](crate::state::RowBuffer). All other methods return the same results, but a method that lends a
    /// record reads its plain row from the disk. If the dataset has plain snapshots, the consumer packs their rows in
    /// the background; see [`Consumer::packing`]. That needs a state directory on a disk, so such a start fails on
    /// the heap and on tmpfs.
    #[must_use]
    pub fn packed(mut self, is_packed: bool) -> Self {
        self.packed = Some(is_packed);
        self
    }

    /// Sets the part of the fleet that this consumer belongs to (keeps semantics 31). Default: the variable `HOLLOWCAST_RING`, or else "", no named ring.
    #[must_use]
    pub fn ring(mut self, ring: impl Into<String>) -> Self {
        self.ring = Some(ring.into());
        self
    }

    /// Sets the name of the host, which decides its [place](Consumer::place). Default: the variable `HOLLOWCAST_HOST`, or else the system's name.
    ///
    /// If the system's name is empty or `localhost`, the default is a random name, which the state directory keeps.
    #[must_use]
    pub fn host(mut self, host: impl Into<String>) -> Self {
        self.host = Some(host.into());
        self
    }

    /// Joins the [fleet](crate::fleet) under the name of the program, which all its instances share. Default: "", no member.
    ///
    /// A member reports its version and its trouble. If its process dies twice while it loads a version or within a
    /// minute of serving it, it starts with the version before (keeps semantics 33); this needs a state directory. A
    /// panic is a death, and so is every end of the process before the consumer is dropped or has
    /// [left](Consumer::leave).
    #[must_use]
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.identity.name = name.into();
        self
    }

    /// Sets the time between two regular reports, which is kept between a second and an hour. Default: 5 minutes.
    #[must_use]
    pub fn report_interval(mut self, interval: Duration) -> Self {
        self.report_interval = interval;
        self
    }

    /// Adds a test that each version must pass before readers see it (keeps semantics 32).
    ///
    /// The test gets the old state and the new one. There is no old state at the start and on the way to an older version. An error or a panic refuses
    /// the version: the old state stays in use, listeners and the fleet learn the reason, and the version is not tried again.
    /// [`State::unfilled_fields`] tells a test which fields the producer no longer writes.
    ///
    /// ```
    /// # fn example(builder: hollowcast::consumer::ConsumerBuilder) {
    /// let builder = builder.accept(|_old, new| match new.records("Feature")?.len() {
    ///     ..=200 => Ok(()),
    ///     count => Err(format!("{count} features, but there is room for 200").into()),
    /// });
    /// # }
    /// ```
    #[must_use]
    pub fn accept(
        mut self,
        test: impl Fn(Option<&State>, &State) -> Result<(), Objection> + Send + Sync + 'static,
    ) -> Self {
        self.tests.push(Arc::new(test));
        self
    }

    /// Computes a value of the program's own, such as a cache, for each version before readers see it.
    /// [`State::derived`] returns the value, so it always belongs to the records of that state.
    ///
    /// The function gets the previous value, which readers still use, and both states. There is no previous value at
    /// the start, or if the files of the previous state are damaged. That state then has no records.
    ///
    /// The function runs after the tests of [`accept`](Self::accept), for every switch, also back to a version that
    /// the consumer has served before. A compaction keeps the value. The value should not hold a state, which would
    /// keep old files mapped.
    ///
    /// After an error or a panic, the consumer keeps its version. It tries again after a pause that grows from a second
    /// to a minute, and at once after [`Consumer::refresh`] or a new pin.
    ///
    /// A consumer has one function for each type `T`, so a later one replaces an earlier one. Functions for several
    /// types run in the order of their declarations, and find the values of the earlier ones in the new state.
    ///
    /// ```
    /// use std::collections::BTreeSet;
    ///
    /// struct Keys(BTreeSet<String>);
    ///
    /// # fn example(builder: hollowcast::consumer::ConsumerBuilder) {
    /// let builder = builder.derive(|previous: Option<&Keys>, change| {
    ///     let mut keys = previous.map(|keys| keys.0.clone()).unwrap_or_default();
    ///     let changed = change.keys("Movie")?;
    ///     keys.extend(changed.added.iter().map(ToString::to_string));
    ///     for removed in &changed.removed {
    ///         keys.remove(&removed.to_string());
    ///     }
    ///     Ok(Keys(keys))
    /// });
    /// # }
    /// ```
    #[must_use]
    pub fn derive<T: Send + Sync + 'static>(
        mut self,
        compute: impl Fn(Option<&T>, &StateChange) -> Result<T, Objection> + Send + Sync + 'static,
    ) -> Self {
        self.derivations.add(compute);
        self
    }

    /// Follows for a program in another process.
    pub(crate) fn remote(mut self, remote: Arc<dyn Remote>) -> Self {
        self.remote = Some(remote);
        self
    }

    /// Sets the key that a program in another process has seen for a type.
    pub(crate) fn known_key(mut self, type_name: &str, fields: &[String]) -> Self {
        self.keys.0.insert(type_name.to_owned(), fields.to_vec());
        self
    }

    pub(crate) fn field_watch(&self) -> &Arc<FieldWatch> {
        &self.field_watch
    }

    /// Refuses versions that the generated type `T` cannot read, as a test of [`accept`](Self::accept).
    ///
    /// [`Consumer::table`] protects a running program. This also protects its start, which then serves the last version of the host.
    /// It also refuses a schema that lacks a field which `T` would read as 0, false or the first value of an enum.
    #[must_use]
    pub fn require<T: OwnedStruct + Introspect>(self) -> Self {
        let own = match Schema::of::<T>() {
            Ok(own) => own,
            Err(error) => {
                let reason = error.to_string();
                return self.accept(move |_, _| Err(reason.clone().into()));
            }
        };
        let type_name = own.types()[0].name.clone();
        let fields = fields_of(&own, &type_name).into_iter().filter(StoredField::reads_as_zero);
        let needed = FieldsByType::of_type(&type_name, fields.map(|field| field.name));
        self.field_watch.name_generated(&own);
        self.field_watch.require(Need::Presence, |names| names.stored.merge(needed.clone()));
        self.accept(move |_, new| {
            find_type(&own, new)?;
            let lacking = lacking_fields(&own, new.schema(), &type_name);
            let Some(field) = lacking.iter().find(|field| needed.contains(&type_name, field)) else {
                return Ok(());
            };
            let remedy = "publish the field first, or give it a default in the schema of this program";
            Err(format!("it has no field {field}; {remedy}").into())
        })
    }

    /// Loads only these types, and fetches nothing of the others (keeps semantics 22). Default: all types.
    ///
    /// The start fails if a type exists neither in the first version to load nor in the newest.
    #[must_use]
    pub fn types<N: AsRef<str>>(mut self, names: impl IntoIterator<Item = N>) -> Self {
        self.types = TypeFilter::only(names);
        self
    }

    /// Holds only part `index` of `count` of these types, and fetches only that (keeps semantics 37). Other types are whole. Default: no part.
    ///
    /// [`Consumer::part`] and [`State::part`] read such a type. Its scans, counts, indexes and changed keys cover the part.
    ///
    /// The start fails if there is no such [part](crate::Part::new), if a type does not exist or has no key, or if the owner of the dataset allows fewer
    /// parts. If a later version allows fewer, the consumer stays at its version.
    #[must_use]
    pub fn part<N: AsRef<str>>(mut self, index: u32, count: u32, types: impl IntoIterator<Item = N>) -> Self {
        self.part = Some((index, count, types.into_iter().map(|name| name.as_ref().to_owned()).collect()));
        self
    }

    /// Declares an index, which every state of the consumer then has (keeps semantics 28). [`Consumer::index`] and [`State::index`](crate::State::index) return it.
    ///
    /// The start or a refresh fails if the version lacks a field of the index, or has duplicates in a unique one.
    #[must_use]
    pub fn index(mut self, definition: IndexDefinition) -> Self {
        self.indexes.indexes.push((definition, false));
        self
    }

    /// Declares an [index](ConsumerBuilder::index) whose texts match in any letter case, by Unicode's simple case folding.
    ///
    /// A sorted index has the order of the folded texts, and a unique one refuses texts that differ only in case. Texts with a
    /// [logical type](crate::schema::Logical) are compared by value, as in other indexes.
    #[must_use]
    pub fn index_ignoring_case(mut self, definition: IndexDefinition) -> Self {
        self.indexes.indexes.push((definition, true));
        self
    }

    /// Declares an index that finds the ranges, networks or prefixes that contain a value. [`Consumer::interval_index`] and
    /// [`State::interval_index`](crate::State::interval_index) return it.
    ///
    /// The start or a refresh fails if the version lacks a field of the index, or if the fields make no interval.
    /// The start also fails if they are plain texts that hold numbers or addresses.
    #[must_use]
    pub fn interval_index(mut self, definition: IntervalDefinition) -> Self {
        self.indexes.intervals.push(definition);
        self
    }

    /// Follows the references of a type, and those of the types that it leads to, for
    /// [`StateChange::deep_keys`](super::StateChange::deep_keys).
    ///
    /// Each state then has an index for each pair of referring and referenced type. Types that are not loaded are
    /// skipped. The start fails if the type itself is not loaded, or if a reference leads into a
    /// [partial](ConsumerBuilder::part) type.
    #[must_use]
    pub fn track_references(self, type_name: &str) -> Self {
        self.track_references_except(type_name, [""; 0])
    }

    /// As [`ConsumerBuilder::track_references`], but does not follow the `excluded` references, such as
    /// `"Package.depends"`.
    ///
    /// The start fails if one of them is no reference. Later versions may lack them. Calls for the same type add up.
    #[must_use]
    pub fn track_references_except(
        mut self,
        type_name: &str,
        excluded: impl IntoIterator<Item: AsRef<str>>,
    ) -> Self {
        self.indexes.track(type_name, excluded.into_iter().map(|name| name.as_ref().to_owned()).collect());
        self
    }

    /// Sets how many old states are kept for a quick way back (keeps semantics 21). Default: 3.
    ///
    /// States usually share all unchanged data. After a refresh by snapshot they do not: with [`Memory::Heap`], an old state then takes as much memory as the
    /// new one.
    #[must_use]
    pub fn kept_states(mut self, count: usize) -> Self {
        self.kept_states = count;
        self
    }

    /// Starts at `version` and stays there, as after [`Consumer::pin`].
    #[must_use]
    pub fn pinned(mut self, version: Version) -> Self {
        self.pinned = Some(version);
        self
    }

    /// Limits the whole start. Default: no limit.
    ///
    /// A restart waits for another version and for a compaction for at most 30 s, or for this time if it is shorter. It
    /// then serves the version that the host has.
    #[must_use]
    pub fn wait(mut self, wait: Wait) -> Self {
        self.wait = wait;
        self
    }

    /// Sets a fixed limit for the first refresh if the state directory has a state to serve already
    /// (keeps semantics 24).
    /// Afterwards the consumer serves that state, and the refresh continues in the background.
    ///
    /// By default, the start waits for up to 30 s, unless the store refuses the connection, or brings nothing for 5 s.
    /// It also runs a compaction that is due, which a short job would never finish.
    #[must_use]
    pub fn first_refresh(mut self, longest: Duration) -> Self {
        self.first_refresh = Some(longest);
        self
    }

    /// Reports every refresh and compaction to `listener`.
    #[must_use]
    pub fn listener(mut self, listener: Arc<dyn RefreshListener>) -> Self {
        self.listeners.push(listener);
        self
    }

    /// Sets the label `dataset` of the [metrics](Consumer::metrics). Default: the name of the dataset.
    #[must_use]
    pub fn metrics_name(mut self, name: impl Into<String>) -> Self {
        self.metrics_name = Some(name.into());
        self
    }

    /// Reports the progress of long fetches to `progress`.
    #[must_use]
    pub fn progress(mut self, progress: Arc<dyn Progress>) -> Self {
        self.progress = progress;
        self
    }

    /// Sets how much is fetched at a time.
    #[must_use]
    pub fn transfer(mut self, transfer: TransferOptions) -> Self {
        self.transfer = Some(transfer);
        self
    }

    /// Sets when changes are merged in the background.
    #[must_use]
    pub fn compaction(mut self, thresholds: CompactionThresholds) -> Self {
        self.compaction = thresholds;
        self
    }
}

/// Methods of [`ConsumerBuilder`] that only Hollowcast's own crates use.
pub trait ConsumerBuilderInternals {
    /// Says that no lookup of the program reads a plain row, as in all front ends.
    ///
    /// Rows are then packed by default if the dataset has packed snapshots, and such a snapshot is served at the
    /// start before its fingerprints are checked. Plain rows are written only when something reads them.
    #[must_use]
    fn unpacks_lookups(self) -> Self;

    /// As [`ConsumerBuilder::unpacks_lookups`], but the start waits until the fingerprints are checked.
    #[must_use]
    fn unpacks_checked_lookups(self) -> Self;

    /// Says that the functions of `accept` and `derive` only wait for another thread. They then run outside of the
    /// worker pool, where they would hold up the searches of the program.
    #[must_use]
    fn tests_only_wait(self) -> Self;

    /// Says that the program reads the fields of a type with these dotted names.
    #[must_use]
    fn name_fields(self, type_name: &str, paths: Vec<String>) -> Self;

    /// Does the same for the members of a class; see `State::name_members`.
    #[must_use]
    fn name_members(self, type_name: &str, paths: Vec<crate::state::MemberPath>) -> Self;

    /// Says that a test of the program refuses versions for the field of a type with this dotted name.
    #[must_use]
    fn needs(self, type_name: &str, path: String, need: Need) -> Self;

    /// Says that a test of the program refuses versions without this type, or with other types for these `fields`.
    /// Each dotted name has a name of its type, or "" if any will do.
    #[must_use]
    fn needs_type(self, type_name: &str, fields: &BTreeMap<String, String>) -> Self;

    /// Lets [`wait`](ConsumerBuilder::wait) limit only the wait for a first version, and no download. This is for the
    /// default of a front end.
    #[must_use]
    fn waits_for_download(self) -> Self;
}

impl ConsumerBuilderInternals for ConsumerBuilder {
    fn unpacks_lookups(mut self) -> Self {
        self.reads = Reads::FrontEnd { defers_check: true };
        self
    }

    fn unpacks_checked_lookups(mut self) -> Self {
        self.reads = Reads::FrontEnd { defers_check: false };
        self
    }

    fn tests_only_wait(mut self) -> Self {
        self.tests_only_wait = true;
        self
    }

    fn name_fields(self, type_name: &str, paths: Vec<String>) -> Self {
        self.field_watch.name_paths(FieldsByType::of_type(type_name, paths));
        self
    }

    fn name_members(self, type_name: &str, paths: Vec<crate::state::MemberPath>) -> Self {
        self.field_watch.name_members(type_name, paths);
        self
    }

    fn needs(self, type_name: &str, path: String, need: Need) -> Self {
        self.field_watch.require(need, |names| names.indexed.insert(type_name, path));
        self
    }

    fn needs_type(self, type_name: &str, fields: &BTreeMap<String, String>) -> Self {
        self.field_watch.require_type(type_name, fields);
        self
    }

    fn waits_for_download(mut self) -> Self {
        self.waits_for_download = true;
        self
    }
}
