//! Following a dataset and reading its records.
//!
//! A [`Consumer`] keeps the current version of a dataset in memory. In the background it waits for announcements, fetches what changed, and
//! switches to the new [`State`] with one pointer swap for all types; [`Consumer::read`] never waits. If a refresh fails, the old state stays in use and
//! [listeners](RefreshListener) are told.
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::{Consumer, Dataset};
//!
//! let consumer = Consumer::builder(&Dataset::open("./data/airports")?)
//!     .name("gateway") // reports its version and its trouble
//!     .ring("canary") // the part of the fleet that this consumer belongs to
//!     .types(["Airport"]) // fetches nothing of the other types
//!     .start()
//!     .await?;
//! let state = consumer.read();
//! println!("{} records in version {}", state.len(), state.version());
//! # Ok(())
//! # }
//! ```

pub(crate) mod builder;
mod change;
pub(crate) mod compaction;
mod error;
mod follower;
mod following;
mod handles;
mod index_merge;
pub(crate) mod internals;
mod kept;
mod listener;
pub(crate) mod meter;
mod old_names;
pub(crate) mod packing;
mod phase;
mod plain_switch;
mod purge;
mod reaper;
mod remote;
mod requested;
mod restart;
mod scheduler;
mod source_position;
mod status;
mod waiting;

use std::any::type_name;
use std::ffi::OsStr;
use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use arc_swap::{ArcSwap, ArcSwapOption};
use capnp::introspect::Introspect;
use capnp::traits::OwnedStruct;
use tokio::sync::{Mutex, Notify};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::AbortOnDropHandle;

pub use crate::announce::PollOptions;
pub use crate::cache::{Memory, StateDirectoryOptions};
pub use crate::loader::RouteFailure;
pub use crate::loader::transfer::TransferOptions;
pub use crate::log::{Hold, HoldReason, LogEntry};
pub use crate::state::CompactionThresholds;
pub(crate) use builder::ConsumerSettings;
pub use builder::{ConsumerBuilder, Objection, Wait};
pub use change::{ChangedKeys, StateChange};
pub use error::ConsumerError;
pub use listener::{Compacted, Refresh, RefreshListener, RefreshRoute, Replacement};
pub(crate) use meter::{Family, Meter};
pub use packing::Packing;
pub use reaper::RetiredStates;
pub(crate) use remote::{Remote, Veto};
pub use status::Status;

use crate::announce::{Announcement, SharedStatus};
use crate::environment::Environment;
use crate::error::{Error, ErrorKind, Result};
use crate::fleet::{Identity, Place, Reporter, Trouble, TroubleKind};
use crate::format::Manifest;
use crate::identifiers::Version;
use crate::listeners::Listeners;
use crate::log::Signed;
use crate::schema::Schema;
use crate::state::{
    IndexKey, Key, SortedIndex, State, TypedIndex, TypedIntervalIndex, TypedPart, TypedReference, TypedTable,
    find_type,
};
use crate::store::Dataset;
use crate::tasks;
use crate::unfilled::{FieldWatch, filled_fields};
use follower::Follower;
use handles::Handles;
use reaper::Reaper;
use requested::RequestedRefreshes;

/// Keeps the current version of a dataset in memory. Clones are cheap, and share everything.
///
/// Dropping the last clone ends the background tasks. States that readers still hold stay valid.
#[derive(Clone)]
pub struct Consumer {
    shared: Arc<Shared>,
    /// Follow the log, run the scheduler, free retired states.
    tasks: Arc<[AbortOnDropHandle<()>; 3]>,
    /// An aborted task stops its work on other threads only when the runtime next runs it.
    _closes_when_dropped: Arc<DropGuard>,
    requested: Arc<RequestedRefreshes>,
    /// `None` for a consumer without a name.
    reporter: Option<Arc<Reporter>>,
    bus_status: SharedStatus,
    meter: Arc<Meter>,
}

/// What the tasks of a consumer share. A task that needs both locks takes `compactor.turn` first, and then `follower`.
struct Shared {
    state: ArcSwap<State>,
    /// `None` after a restart, unless a listener needs it.
    manifest: ArcSwapOption<Manifest>,
    confirmed_at: ArcSwap<SystemTime>,
    pinned: ArcSwapOption<Version>,
    hold: ArcSwapOption<Hold>,
    signed: ArcSwapOption<Signed>,
    identity: Identity,
    environment: Environment,
    /// The dataset is in a folder, where a look at the log costs no request.
    is_local: bool,
    entry: Arc<ArcSwapOption<LogEntry>>,
    follower: Mutex<Follower>,
    compactor: compaction::Compactor,
    /// When the consumer takes the version that its pace delays, on the monotonic clock.
    paced_until: ArcSwapOption<Duration>,
    /// Each caller of [`Consumer::wait_until`] holds a clone, which suspends the pace.
    waiters: Arc<()>,
    /// Wakes the callers of [`Consumer::wait_until`].
    refreshed: Notify,
    reaper: Arc<Reaper<State>>,
    handles: Arc<Handles>,
    field_watch: Arc<FieldWatch>,
    listeners: Arc<Listeners<dyn RefreshListener>>,
    /// Stops the check of a snapshot for good.
    closing: CancellationToken,
    /// Held by the thread that checks a snapshot.
    running_check: Arc<std::sync::Mutex<()>>,
}

/// Borrows the current state for a short piece of work.
///
/// A guard keeps its state in memory, so drop it when the work is done. Use [`Consumer::state`] to keep a state for longer.
pub struct StateGuard(arc_swap::Guard<Arc<State>>);

impl Deref for StateGuard {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

impl Consumer {
    /// Follows the dataset at `url` with default settings; see [`Dataset::open`] for the forms of `url`.
    ///
    /// Waits until the dataset has a first version.
    ///
    /// # Errors
    /// As [`ConsumerBuilder::start`].
    pub async fn open(url: impl AsRef<OsStr>) -> Result<Self> {
        Self::builder(&Dataset::open(url)?).start().await
    }

    /// Collects the settings of a consumer of `dataset`.
    #[must_use]
    pub fn builder(dataset: &Dataset) -> ConsumerBuilder {
        ConsumerBuilder::new(dataset.clone())
    }

    /// Returns the current state for a short piece of work. Takes a few nanoseconds and never waits (keeps semantics 26).
    #[must_use]
    pub fn read(&self) -> StateGuard {
        StateGuard(self.shared.state.load())
    }

    /// Returns the current state to keep for any length of time (keeps semantics 15).
    #[must_use]
    pub fn state(&self) -> Arc<State> {
        self.shared.state.load_full()
    }

    /// When the log last confirmed the current version as the target.
    ///
    /// After a start without the network, this tells how old the state may be.
    #[must_use]
    pub fn confirmed_at(&self) -> SystemTime {
        **self.shared.confirmed_at.load()
    }

    /// Checks that the background tasks run, for the liveness probe of a program. A store that is down is no failure here.
    ///
    /// # Errors
    /// `Internal` if the Tokio runtime that started this consumer has shut down, or if any background task of this library keeps panicking.
    pub fn health(&self) -> Result<()> {
        const STOPPED: &str = "the consumer gets no new versions, because its Tokio runtime has shut down; keep the runtime as long as the consumer";
        let [follower, ..] = &*self.tasks;
        let failure = if follower.is_finished() { Some(STOPPED.to_owned()) } else { tasks::failures().pop() };
        failure.map_or(Ok(()), |failure| Err(Error::new(ErrorKind::Internal, failure)))
    }

    /// The newest log entry that this consumer has read, also if it could not move to its target. `None` after a start without the network.
    #[must_use]
    pub fn entry(&self) -> Option<Arc<LogEntry>> {
        self.shared.entry.load_full()
    }

    /// The newest version in the log. After a start without the network, this is the current version.
    #[must_use]
    pub fn newest(&self) -> Version {
        self.entry().map_or_else(|| self.read().version(), |entry| entry.latest_version())
    }

    /// The version that this consumer should be at: that of its own pin, or else the one that the log names for its ring and place.
    ///
    /// If a consumer stays at another version, its refreshes fail, and its [listeners](RefreshListener::failed) know the reason. While
    /// its [pace](ConsumerBuilder::pace) delays a new version, this is the current one.
    #[must_use]
    pub fn target(&self) -> Version {
        let is_paced = self.shared.paced_until.load().is_some();
        let in_log =
            || self.entry().filter(|_| !is_paced).map(|entry| self.shared.identity.target(&entry).version());
        self.pinned().or_else(in_log).unwrap_or_else(|| self.read().version())
    }

    /// The named ring of this consumer; "" if it has none.
    #[must_use]
    pub fn ring(&self) -> &str {
        &self.shared.identity.ring
    }

    /// The place of this consumer's host in the fleet, which decides the shares that it belongs to.
    #[must_use]
    pub fn place(&self) -> Place {
        self.shared.identity.place
    }

    /// Complains about the current version, so that its rollout is taken back (keeps semantics 34). The consumer serves it until then.
    ///
    /// This does not wait for the store, and only the first complaint about a version counts. Without a [name](ConsumerBuilder::name), it is only logged.
    pub fn report_problem(&self, message: impl Into<String>) {
        let state = self.read();
        let trouble =
            Trouble { version: state.version(), kind: TroubleKind::Complained, message: message.into() };
        match &self.reporter {
            Some(reporter) => reporter.membership().note(state.dataset(), trouble),
            None => tracing::warn!("a consumer without a name, which cannot report, {trouble}"),
        }
    }

    /// Tells whether rollouts cannot see this named consumer: its last report could not be written, or went to a mirror.
    #[must_use]
    pub fn is_report_failing(&self) -> bool {
        self.reporter.as_deref().is_some_and(Reporter::is_failing)
    }

    /// Leaves the fleet before the program ends: deletes the report, so that the consumer is not listed as silent, or delivers its trouble.
    ///
    /// Waits for the store for 5 s at most. Reads and refreshes go on, and the end of the process no longer counts as a death.
    pub async fn leave(&self) {
        if let Some(reporter) = &self.reporter {
            reporter.leave().await;
        }
    }

    /// The number of listener calls that panicked.
    #[must_use]
    pub fn listener_panics(&self) -> u64 {
        self.shared.listeners.panics()
    }

    /// Creates a handle that reads records of the generated type `T` by keys of type `K`: a number or `bool`, `String`, `Vec<u8>`, or a tuple of
    /// these for a key of several fields. The handle works with every state of this consumer.
    ///
    /// From now on the consumer refuses versions whose schema this handle cannot read, and stays at its version (keeps semantics 25).
    ///
    /// # Errors
    /// `Invalid` if the dataset has no such type, or another schema or key for it. A named consumer then [complains](Self::report_problem), so
    /// look for an optional type with [`State::table`] first.
    pub fn table<T, K>(&self) -> Result<TypedTable<T, K>>
    where
        T: OwnedStruct + Introspect + 'static,
        K: Key + ?Sized,
    {
        let table = self.handle::<T, _, _>(TypedTable::new)?;
        let handle = table.clone();
        self.shared.handles.add(type_name::<(T, Box<K>)>().to_owned(), move |state| handle.check(state));
        Ok(table)
    }

    /// As [`Consumer::table`], for a type that may be held in [part](ConsumerBuilder::part). The lookups of this handle fail for keys of other parts.
    ///
    /// # Errors
    /// As [`Consumer::table`].
    pub fn part<T, K>(&self) -> Result<TypedPart<T, K>>
    where
        T: OwnedStruct + Introspect + 'static,
        K: Key + ?Sized,
    {
        let part = self.handle::<T, _, _>(TypedPart::new)?;
        let handle = part.clone();
        self.shared.handles.add(type_name::<(T, Box<K>)>().to_owned(), move |state| handle.check(state));
        Ok(part)
    }

    /// Creates a handle that follows the references in the field `path` of `S` to records of `T`. [`State::reference`] explains paths.
    ///
    /// # Errors
    /// `Invalid` as for [`Consumer::table`], or if the field does not reference `T`.
    pub fn reference<S, T, K>(&self, path: &str) -> Result<TypedReference<S, T, K>>
    where
        S: OwnedStruct + Introspect + 'static,
        T: OwnedStruct + Introspect + 'static,
        K: Key + ?Sized,
    {
        let reference = self.handle::<T, _, _>(|state| TypedReference::new(state, path))?;
        self.name_fields_of::<S>();
        let (kind, path) = (format!("{} {path}", type_name::<(S, T, Box<K>)>()), path.to_owned());
        self.shared.handles.add(kind, move |state| TypedReference::<S, T, K>::new(state, &path).map(|_| ()));
        Ok(reference)
    }

    /// Creates a handle that finds records of the generated type `T` in the [declared](ConsumerBuilder::index) index `name`, by keys of type `K`.
    ///
    /// # Errors
    /// `Invalid` as for [`Consumer::table`], or if the index is not declared, or is on another type or on fields of other types.
    pub fn index<T, K>(&self, name: &str) -> Result<TypedIndex<T, K>>
    where
        T: OwnedStruct + Introspect + 'static,
        K: IndexKey,
    {
        let index = self.handle::<T, _, _>(|state| TypedIndex::new(state, name))?;
        let (kind, handle) = (format!("{} {name}", type_name::<TypedIndex<T, K>>()), index.clone());
        self.shared.handles.add(kind, move |state| handle.check(state));
        Ok(index)
    }

    /// Creates a handle for the sorted index `name`, which finds ranges and prefixes as well.
    ///
    /// # Errors
    /// `Invalid` as for [`Consumer::index`], or if the index is not sorted.
    pub fn sorted_index<T, K>(&self, name: &str) -> Result<SortedIndex<T, K>>
    where
        T: OwnedStruct + Introspect + 'static,
        K: IndexKey,
    {
        Ok(SortedIndex::new(&self.read(), self.index(name)?)?)
    }

    /// Creates a handle that finds records of the generated type `T` in the [index of intervals](ConsumerBuilder::interval_index) `name`.
    ///
    /// # Errors
    /// `Invalid` as for [`Consumer::table`], or if the index is not declared, or is on another type.
    pub fn interval_index<T>(&self, name: &str) -> Result<TypedIntervalIndex<T>>
    where
        T: OwnedStruct + Introspect + 'static,
    {
        let index = self.handle::<T, _, _>(|state| TypedIntervalIndex::new(state, name))?;
        let (kind, handle) = (format!("{} {name}", type_name::<TypedIntervalIndex<T>>()), index.clone());
        self.shared.handles.add(kind, move |state| handle.check(state));
        Ok(index)
    }

    /// Creates a handle that reads `T`. Most programs end if that fails, and their starts must not vouch for the version.
    fn handle<T, H, E>(&self, new: impl FnOnce(&State) -> Result<H, E>) -> Result<H, E>
    where
        T: OwnedStruct + Introspect + 'static,
        E: ToString,
    {
        let handle = new(&self.read()).inspect_err(|mismatch| {
            if self.reporter.is_some() {
                self.report_problem(mismatch.to_string());
            }
        })?;
        self.name_fields_of::<T>();
        Ok(handle)
    }

    fn name_fields_of<T: OwnedStruct + Introspect>(&self) {
        if let Ok(own) = Schema::of::<T>() {
            self.shared.field_watch.name_generated(&own);
        }
    }

    /// Refuses from now on all versions that lack the type `type_name` or change one of its present fields (keeps semantics 25).
    ///
    /// This protects a program that reads with [`State::records`] as [`Consumer::table`] protects generated code. New fields are accepted.
    /// The program then counts as a reader of the fields that the current version fills.
    ///
    /// # Errors
    /// As [`State::held_records`].
    pub fn require_layout(&self, type_name: &str) -> Result<()> {
        let state = self.read();
        state.held_records(type_name)?;
        let own = state.schema().with_types(|name| name == type_name)?;
        let unfilled = state.unfilled_list().cloned().unwrap_or_default();
        self.shared.field_watch.name_stored(filled_fields(&own, &unfilled));
        self.shared.handles.add(type_name.to_owned(), move |state| find_type(&own, state).map(|_| ()));
        Ok(())
    }

    /// Refreshes now instead of waiting for the next announcement, whatever the [pace](ConsumerBuilder::pace).
    ///
    /// A background refresh may have reached the target already, and the result then has no route. A [`RefreshListener`] learns of every move.
    ///
    /// To limit the wait, use `tokio::time::timeout`. Dropping the future cancels this refresh, and the state stays in
    /// use. The next refresh or poll continues with the sections that are in the state directory by then.
    ///
    /// # Errors
    /// The reason why the refresh failed. The current state stays in use (keeps semantics 17).
    pub async fn refresh(&self) -> Result<Refresh> {
        self.shared.refresh(None, false).await
    }

    /// Moves to `version` and stays there until [`Consumer::unpin`] (keeps semantics 21).
    ///
    /// This affects only this consumer; [`Operator::pin`](crate::Operator::pin) pins the fleet. Recently used versions need no fetch.
    ///
    /// # Errors
    /// `NotFound` if the version does not exist or is no longer kept; otherwise the reason why the move failed. Nothing changes then.
    pub async fn pin(&self, version: Version) -> Result<Refresh> {
        self.shared.pin(version).await
    }

    /// Ends the pin of [`Consumer::pin`] and refreshes.
    ///
    /// # Errors
    /// The reason why the refresh failed. The pin has ended nevertheless, and the next refresh moves the consumer.
    pub async fn unpin(&self) -> Result<Refresh> {
        self.shared.unpin().await
    }

    /// The version of [`Consumer::pin`], or `None` while the consumer follows the log.
    #[must_use]
    pub fn pinned(&self) -> Option<Version> {
        self.shared.pinned.load().as_deref().copied()
    }

    /// The pin, held-back version or rollout in the log that keeps this consumer from the newest version, if any.
    #[must_use]
    pub fn hold(&self) -> Option<Arc<Hold>> {
        self.shared.hold.load_full()
    }

    /// The last log entry that the trust file vouched for. `None` if signatures are not checked.
    #[must_use]
    pub fn signed(&self) -> Option<Signed> {
        self.shared.signed.load().as_deref().cloned()
    }

    /// Old states that readers still hold. If memory grows, a reader probably never drops its state.
    #[must_use]
    pub fn retired(&self) -> RetiredStates {
        self.shared.reaper.status()
    }
}

impl Shared {
    /// Refreshes, after an `announcement` if there was one.
    async fn refresh(&self, announcement: Option<Announcement>, is_paced: bool) -> Result<Refresh> {
        self.compact_if_crowded().await;
        let mut follower = self.follower.lock().await;
        if let Some(announcement) = announcement {
            follower.expect(&announcement);
        }
        if !is_paced {
            follower.forget_failures();
        }
        let refreshed = follower.refresh(is_paced && Arc::strong_count(&self.waiters) == 1).await;
        self.conclude(&follower, refreshed).await
    }

    async fn pin(&self, version: Version) -> Result<Refresh> {
        let mut follower = self.follower.lock().await;
        let refresh = follower.pin(version).await?;
        self.conclude(&follower, Ok(refresh)).await
    }

    async fn unpin(&self) -> Result<Refresh> {
        let mut follower = self.follower.lock().await;
        follower.unpin();
        self.show(&follower);
        let refreshed = follower.refresh(false).await;
        let refreshed = self.conclude(&follower, refreshed).await;
        // A compaction during the pin was not recorded.
        if refreshed.as_ref().is_ok_and(|refresh| refresh.route.is_none()) {
            follower.record().await;
        }
        refreshed
    }

    /// Shows the result of a refresh to readers, then does the rest.
    async fn conclude(&self, follower: &Follower, refreshed: Result<Refresh>) -> Result<Refresh> {
        let has_moved = refreshed.as_ref().is_ok_and(|refresh| refresh.route.is_some());
        let previous = has_moved.then(|| self.state.load_full());
        self.show(follower);
        if let Some(previous) = previous {
            self.tell_changed(&StateChange { previous, state: self.state.load_full() });
        }
        self.reaper.look();
        follower.conclude(&refreshed).await;
        refreshed
    }

    fn tell_changed(&self, change: &StateChange) {
        self.listeners.tell(|listener| listener.changed(change));
    }

    /// Shows the follower's state to readers.
    fn show(&self, follower: &Follower) {
        if let Some(loaded) = follower.loaded()
            && !Arc::ptr_eq(&self.state.load(), &loaded.state)
        {
            self.state.store(Arc::clone(&loaded.state));
        }
        self.manifest.store(follower.loaded().and_then(|loaded| loaded.manifest.clone()));
        self.confirmed_at.store(Arc::new(follower.confirmed_at()));
        self.pinned.store(follower.pinned().map(Arc::new));
        self.hold.store(follower.hold().cloned().map(Arc::new));
        self.signed.store(follower.signed().cloned().map(Arc::new));
        self.paced_until.store(follower.paced_until().map(Arc::new));
        self.compactor.packer.wake.notify_one();
        self.refreshed.notify_waiters();
    }
}
