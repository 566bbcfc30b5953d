//! Moves a consumer to the versions that the log names.

mod admission;
mod derivation;
mod history;
mod keys;
mod mirror;
mod oversized;
mod pace;
mod packed;
mod refusals;
mod room;
mod transfer;
mod warm;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use arc_swap::ArcSwapOption;
use futures::FutureExt;
use futures::future::{self, BoxFuture};

use super::error::ConsumerError;
use super::handles::Handles;
use super::kept::KeptStates;
use super::listener::{Refresh, RefreshListener};
use super::packing::Packer;
use super::reaper::Reaper;
use super::remote::Remote;
use crate::announce::Announcement;
use crate::error::{Error, ErrorKind, Result};
use crate::fleet::{Identity, Membership};
use crate::format::ManifestReference;
use crate::identifiers::Version;
use crate::listeners::Listeners;
use crate::loader::{Chain, Cutoff, Loaded, REPLANS, VersionLoader};
use crate::log::position::LogPosition;
use crate::log::{Hold, LogEntry, Signed, Tail, TailObject};
use crate::state::{Indexer, State};
use crate::store::dataset::DatasetInternals;
use crate::store::web::WebDataset;
use crate::unfilled::FieldWatch;
pub(super) use admission::Test;
pub(super) use derivation::Derivations;
use history::History;
pub(super) use keys::KnownKeys;
use mirror::Mirror;
use oversized::OversizedVersions;
use pace::Pace;
use refusals::Refusals;
pub(super) use room::with_room;
use transfer::Transfer;

/// Follows the log of one dataset.
pub(super) struct Follower {
    loader: VersionLoader,
    indexer: Indexer,
    packer: Arc<Packer>,
    tail: Tail,
    identity: Identity,
    /// `None` for a consumer without a name.
    membership: Option<Arc<Membership>>,
    /// The key under which the state directory records the current state.
    record_key: String,
    listeners: Arc<Listeners<dyn RefreshListener>>,
    loaded: Option<Loaded>,
    kept: KeptStates,
    reaper: Arc<Reaper<State>>,
    /// The version of the consumer's own pin.
    pinned: Option<Version>,
    /// The pin with which it has started.
    first_pin: Option<Version>,
    /// The hold on the consumer's ring in the log.
    hold: Option<Hold>,
    position: LogPosition,
    history: History,
    pace: Pace,
    /// The newest log entry that was read.
    entry: Arc<ArcSwapOption<LogEntry>>,
    confirmed_at: SystemTime,
    mirror: Mirror,
    handles: Arc<Handles>,
    field_watch: Arc<FieldWatch>,
    keys: KnownKeys,
    tests: Vec<Test>,
    derivations: Derivations,
    tests_only_wait: bool,
    remote: Option<Arc<dyn Remote>>,
    refusals: Refusals,
    oversized: OversizedVersions,
}

/// Settings and state of a new follower.
pub(super) struct FollowerOptions {
    pub(super) identity: Identity,
    pub(super) membership: Option<Arc<Membership>>,
    pub(super) tests: Vec<Test>,
    pub(super) derivations: Derivations,
    pub(super) tests_only_wait: bool,
    pub(super) remote: Option<Arc<dyn Remote>>,
    pub(super) indexer: Indexer,
    pub(super) packer: Arc<Packer>,
    pub(super) listeners: Arc<Listeners<dyn RefreshListener>>,
    pub(super) kept: KeptStates,
    pub(super) pinned: Option<Version>,
    pub(super) pace: Duration,
    pub(super) reaper: Arc<Reaper<State>>,
    pub(super) handles: Arc<Handles>,
    pub(super) field_watch: Arc<FieldWatch>,
    pub(super) keys: KnownKeys,
}

impl Follower {
    pub(super) fn new(loader: VersionLoader, options: FollowerOptions) -> Self {
        let mut tail = Tail::new(loader.dataset().clone());
        tail.keep_position_in(loader.segments().state_directory());
        let confirmed_at = loader.dataset().environment().clock.now();
        let (loaded, hold, position) = (None, None, LogPosition::default());
        Self {
            loader,
            indexer: options.indexer,
            packer: options.packer,
            tail,
            record_key: options.identity.ring.clone(),
            identity: options.identity,
            membership: options.membership,
            listeners: options.listeners,
            loaded,
            kept: options.kept,
            reaper: options.reaper,
            pinned: options.pinned,
            first_pin: options.pinned,
            hold,
            position,
            history: History::default(),
            pace: Pace { interval: options.pace, ..Pace::default() },
            entry: Arc::default(),
            confirmed_at,
            mirror: Mirror::default(),
            handles: options.handles,
            field_watch: options.field_watch,
            keys: options.keys,
            tests: options.tests,
            derivations: options.derivations,
            tests_only_wait: options.tests_only_wait,
            remote: options.remote,
            refusals: Refusals::default(),
            oversized: OversizedVersions::default(),
        }
    }

    /// The current state.
    pub(super) fn loaded(&self) -> Option<&Loaded> {
        self.loaded.as_ref()
    }

    /// The version of the consumer's own pin.
    pub(super) fn pinned(&self) -> Option<Version> {
        self.pinned
    }

    /// The hold on the consumer's ring in the log.
    pub(super) fn hold(&self) -> Option<&Hold> {
        self.hold.as_ref()
    }

    /// The last accepted entry of a signed dataset.
    pub(super) fn signed(&self) -> Option<&Signed> {
        self.tail.signed()
    }

    /// Whether there is a state to serve; with a pin, it must be the pinned version.
    pub(super) fn has_state(&self) -> bool {
        let loaded = self.loaded.as_ref().map(|loaded| loaded.state.version());
        loaded.is_some() && self.pinned.is_none_or(|version| loaded == Some(version))
    }

    /// The checks of the consumer's handles.
    pub(super) fn handles(&self) -> &Arc<Handles> {
        &self.handles
    }

    /// The fields that the program names.
    pub(super) fn field_watch(&self) -> &Arc<FieldWatch> {
        &self.field_watch
    }

    /// Frees retired states.
    pub(super) fn reaper(&self) -> &Arc<Reaper<State>> {
        &self.reaper
    }

    pub(super) fn is_local(&self) -> bool {
        self.loader.dataset().url().starts_with("file:")
    }

    pub(super) fn is_web(&self) -> bool {
        self.loader.dataset().is_web()
    }

    /// The ring and the place of the consumer.
    pub(super) fn identity(&self) -> &Identity {
        &self.identity
    }

    /// The newest log entry that was read. It changes before the consumer moves.
    pub(super) fn entry(&self) -> &Arc<ArcSwapOption<LogEntry>> {
        &self.entry
    }

    /// When the log last confirmed the current version as the target.
    pub(super) fn confirmed_at(&self) -> SystemTime {
        self.confirmed_at
    }

    /// Starts to read what the next refresh will probably need (rule R10).
    pub(super) fn expect(&mut self, announcement: &Announcement) {
        self.mirror.is_hinted |= announcement.dataset.ends_with(TailObject::NAME);
        if announcement.sequence <= self.position.seen() {
            return;
        }
        self.tail.expect(announcement.sequence);
        let version = self.loaded.as_ref().map_or(Version::NONE, |loaded| loaded.state.version());
        let stays = self.pinned.is_some() || self.hold.is_some() || announcement.target == version;
        if !stays && !self.is_early() {
            self.loader.read_ahead(announcement, version);
        }
    }

    /// Reads the log and moves to its target, or stays at the pinned version (keeps R9, semantics 16, 17).
    ///
    /// If the refresh `is_paced`, it leaves a new version that comes too early for later.
    pub(super) async fn refresh(&mut self, is_paced: bool) -> Result<Refresh> {
        let refreshed = self.read_and_move(self.pinned, is_paced).await;
        self.loader.dataset().read_ahead([]);
        if refreshed.is_ok() {
            self.find_manifest().await;
        }
        match refreshed {
            Err(error) if self.loaded.is_none() => Err(self.loader.segments().explain_failed_start(error)),
            refreshed => refreshed,
        }
    }

    /// Fetches the manifest of a state that a restart has found, if a listener needs it.
    async fn find_manifest(&mut self) {
        let Some(own) = self.own().filter(|own| own.manifest.is_none()) else { return };
        if self.listeners.any(<dyn RefreshListener>::needs_manifest) {
            let manifest = self.loader.manifest(own.state.dataset(), &own.reference).boxed().await;
            if let Some(loaded) = &mut self.loaded {
                loaded.manifest = manifest.ok().map(Arc::new);
                *loaded = loaded.clone().with_unfilled_list();
                self.field_watch.serve(&loaded.state);
            }
        }
    }

    /// Replaces the current state by its compacted form.
    pub(super) fn replace_compacted(&mut self, state: Arc<State>) {
        if let Some(loaded) = &mut self.loaded {
            assert_eq!(state.version(), loaded.state.version(), "a compaction keeps the version");
            let state = state.with_derived_values(loaded.state.derived_values());
            self.reaper.retire(std::mem::replace(&mut loaded.state, state));
            // The manifest may have been found during the compaction.
            *loaded = loaded.clone().with_unfilled_list();
        }
    }

    /// Drops the kept states with rows of deleted versions. Returns `None` if there is nothing to purge.
    pub(super) fn drop_deleted_states(&mut self) -> Option<Cutoff> {
        let entry = self.entry.load_full()?;
        let cutoff = Cutoff::new(&entry, Some(&self.own()?.state))?;
        for dropped in self.kept.take_if(|kept| cutoff.drops(&kept.state)) {
            self.reaper.retire(dropped.state);
        }
        Some(cutoff)
    }

    /// Moves to `version` and stays there (keeps semantics 21). If that fails, nothing changes.
    pub(super) async fn pin(&mut self, version: Version) -> Result<Refresh> {
        self.forget_failures();
        self.read_and_move(Some(version), false).await
    }

    /// Lets the next move call `derive` again for the versions for which it has failed.
    pub(super) fn forget_failures(&mut self) {
        self.refusals.forget_failures();
    }

    /// Follows the log again from the next refresh on.
    pub(super) fn unpin(&mut self) {
        self.pinned = None;
        self.forget_failures();
    }

    /// Reports a refresh to listeners, and records the new state for the next start. Readers see the state already.
    pub(super) async fn conclude(&self, refreshed: &Result<Refresh>) {
        match refreshed {
            Ok(refresh) => self.listeners.tell(|listener| listener.refreshed(refresh)),
            Err(error) => self.tell_failed(error),
        }
        self.tell_fleet(refreshed.as_ref().err());
        if refreshed.as_ref().is_ok_and(|refresh| refresh.route.is_some()) {
            self.record().await;
        }
    }

    fn tell_failed(&self, error: &Error) {
        self.listeners.tell(|listener| listener.failed(error));
    }

    fn tell_fleet(&self, error: Option<&Error>) {
        let Some(membership) = &self.membership else { return };
        let entry = self.entry.load();
        membership.observe(
            self.own().map(|loaded| loaded.reference),
            entry.as_deref(),
            error,
            self.pace.interval,
            self.pace.is_waiting,
            self.confirmed_at,
        );
    }

    fn read_and_move(&mut self, pin: Option<Version>, is_paced: bool) -> BoxFuture<'_, Result<Refresh>> {
        async move {
            let started = self.now();
            let mut replans = 0;
            loop {
                let entry = Arc::new(self.read_log().await?);
                self.entry.store(Some(Arc::clone(&entry)));
                self.loader.dataset().warn_of_ignored_signatures();
                if self.mirror.is_hinted {
                    self.look_at_mirror(&entry).boxed().await;
                }
                // The position of a signed dataset is written while the version is fetched.
                let recorded = self.tail.recorded();
                let followed = async {
                    self.check_history(&entry).await?;
                    Ok::<_, Error>(self.follow(&entry, pin, is_paced, started).await)
                };
                let result = future::join(recorded, followed).await.1?;
                let overtaken = match &result {
                    Err(error) if error.kind() == ErrorKind::NotFound && replans < REPLANS => {
                        let tail = self.tail.find().await?;
                        tail.is_some_and(|tail| tail.entry.sequence > entry.sequence)
                    }
                    _ => false,
                };
                if !overtaken {
                    return result;
                }
                replans += 1;
            }
        }
        .boxed()
    }

    /// Learns the target without moving. The next refresh meets a failure again, and reports it.
    pub(super) async fn look_at_log(&mut self) {
        if let Ok(entry) = self.read_log().boxed().await {
            self.entry.store(Some(Arc::new(entry)));
        }
    }

    /// Returns the tail. If it is not trusted, a consumer without a state takes the last entry that is.
    async fn read_log(&mut self) -> Result<LogEntry> {
        let error =
            match self.tail.find_unrecorded().await.map(|found| found.map(|found| found.entry.clone())) {
                Ok(entry) => return entry.ok_or_else(|| self.no_version()),
                Err(error) => Error::from(error),
            };
        if error.kind() == ErrorKind::Untrusted
            && !self.has_state()
            && !self.is_web()
            && let Some(entry) = self.tail.last_trusted().await?.filter(|entry| entry.latest.is_some())
        {
            self.tell_failed(&error);
            return Ok(entry);
        }
        Err(error)
    }

    /// Moves to the target of `entry`, or to the version `pin`.
    async fn follow(
        &mut self,
        entry: &LogEntry,
        pin: Option<Version>,
        is_paced: bool,
        started: Duration,
    ) -> Result<Refresh> {
        self.pace.is_waiting = false;
        let from = self.own().map_or(Version::NONE, |loaded| loaded.state.version());
        if self.stays(entry, pin) {
            self.arrive(entry, pin);
            return Ok(self.report(from, Transfer::default(), started));
        }
        let target = self.target(entry, pin).await?;
        if self.is_ring_pinned(entry) && self.hold != self.identity.target(entry).hold {
            self.forget_fallback(entry.dataset).await;
        }
        if is_paced && pin.is_none() && self.is_early() && self.can_wait(entry, &target).await {
            self.pace.is_waiting = true;
            self.hold.clone_from(&self.identity.target(entry).hold);
            self.confirm();
            self.replace_lost_records(entry).await;
            return Ok(self.report(from, Transfer::default(), started));
        }
        let transfer = match self.go(entry, &target).await {
            Err(error) if pin.is_none() && ConsumerError::is_refusal(&error) => {
                self.fall_back(entry, &target, error).await?
            }
            moved => moved.inspect(|_| self.arrive(entry, pin))?,
        };
        if transfer.route.is_some() && !self.pace.interval.is_zero() {
            self.pace.due = self.now().saturating_add(self.pace.interval);
        }
        self.replace_lost_records(entry).await;
        Ok(self.report(from, transfer, started))
    }

    /// Moves to the version before the rollout of a refused `target`. Fails with the `refusal` if there is no such move.
    async fn fall_back(
        &mut self,
        entry: &LogEntry,
        target: &ManifestReference,
        refusal: Error,
    ) -> Result<Transfer> {
        self.hold.clone_from(&self.identity.target(entry).hold);
        let Some(before) = self.substitute(entry, target) else { return Err(refusal) };
        self.tell_failed(&refusal);
        self.go(entry, &before).await
    }

    /// Whether the current state stays because it is the pinned version.
    fn stays(&self, entry: &LogEntry, pin: Option<Version>) -> bool {
        let Some(loaded) = self.loaded.as_ref().filter(|_| !self.has_wrong_snapshot()) else { return false };
        // A pin names a version of one dataset, and outlasts it. A state that was only recorded was never pinned.
        let outlasts = self.position.is_pinned() && loaded.state.dataset() != entry.dataset;
        pin == Some(loaded.state.version()) && self.pinned == pin && (self.own().is_some() || outlasts)
    }

    /// Finds the version to move to.
    async fn target(&self, entry: &LogEntry, pin: Option<Version>) -> Result<ManifestReference> {
        let Some(version) = pin else {
            let target = self.identity.target(entry).manifest;
            return target.ok_or_else(|| self.no_version());
        };
        let own = self.own().filter(|own| own.state.version() == version);
        match own.or_else(|| self.kept.find(entry.dataset, version)) {
            Some(own) if (entry.floor..=entry.latest_version()).contains(&version) => Ok(own.reference),
            _ => {
                let chain = Chain::at(self.loader.dataset(), entry.clone());
                chain.find(Some(version)).await
            }
        }
    }

    /// Records that the consumer is at the target of `entry`, or at the version of its own pin.
    fn arrive(&mut self, entry: &LogEntry, pin: Option<Version>) {
        self.pinned = pin;
        self.hold.clone_from(&self.identity.target(entry).hold);
        // A pinned consumer may still have a state of a dataset that was replaced, which this log does not confirm.
        if self.own().is_some() {
            self.learn_keys();
            self.confirm();
            if self.position.may_follow(entry) {
                self.record_key = self.key_after(entry);
            }
            match pin {
                Some(_) => self.position.pin(entry),
                None => self.position.follow(entry),
            }
        }
    }

    fn report(&self, from: Version, transfer: Transfer, started: Duration) -> Refresh {
        let state = self.loaded.as_ref().map(|loaded| &loaded.state);
        Refresh {
            from,
            to: state.map_or(Version::NONE, |state| state.version()),
            sequence: self.position.seen(),
            pinned: self.pinned,
            hold: self.hold.clone(),
            route: transfer.route,
            blobs: transfer.blobs,
            fetched_bytes: transfer.fetched_bytes,
            records: state.map_or(0, |state| state.len()),
            elapsed: self.now().saturating_sub(started),
            refused: transfer.refused,
        }
    }

    /// Returns the error of a start whose wait has ended during a refresh.
    pub(super) fn start_takes_too_long(&self) -> Error {
        let dataset = self.loader.dataset();
        let reason = match dataset.traffic.last_failure() {
            Some(failure) => format!("check that the store is available; a request has failed: {failure}"),
            None => "check that the store answers, or allow a longer wait".to_owned(),
        };
        Error::new(
            ErrorKind::Unavailable,
            format!("no version of {dataset} was loaded within the wait; {reason}"),
        )
    }

    fn no_version(&self) -> Error {
        if self.is_web() && self.tail.known().is_none() {
            return self.loader.dataset().no_mirror();
        }
        let dataset = self.loader.dataset();
        let error = Error::from(ConsumerError::NoVersion { dataset: dataset.to_string() });
        let Some(loaded) = self.loaded.as_ref().filter(|_| self.has_state()) else { return error };
        let facts = format!(
            "{dataset} is missing or empty, so this host keeps serving version {}",
            loaded.state.version()
        );
        let advice = match self.is_local() {
            true => "check that its folder is mounted, and was not moved or deleted",
            false => "check that it was not moved or deleted",
        };
        error.with_message(format!("{facts}; {advice}").into())
    }

    fn now(&self) -> Duration {
        self.loader.dataset().environment().clock.monotonic()
    }
}
