//! The start of a consumer.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use arc_swap::{ArcSwap, ArcSwapOption};
use futures::FutureExt;
use futures::future;
use tokio::sync::{Mutex, Notify};
use tokio_util::sync::CancellationToken;

use super::first_state::{FirstLimit, first_state, recorded_state};
use super::settings::Resolved;
use super::{ConsumerBuilder, SHORTEST_REFRESH, Wait};
use crate::announce::watch;
use crate::cache::SegmentStore;
use crate::consumer::compaction::Compactor;
use crate::consumer::follower::{Follower, FollowerOptions};
use crate::consumer::kept::KeptStates;
use crate::consumer::packing::Packer;
use crate::consumer::reaper::Reaper;
use crate::consumer::restart::{LONGEST_RESTART, RestartLimits};
use crate::consumer::scheduler::Scheduler;
use crate::consumer::{Consumer, ConsumerError, Meter, RefreshListener, Shared, StateChange};
use crate::environment::{Environment, backoff};
use crate::error::Result;
use crate::fleet::{Membership, Reporter, Starting};
use crate::listeners::Listeners;
use crate::loader::{Chain, Purger, RowPolicy, VersionLoader};
use crate::log::{LogEntry, check_ring_name};
use crate::part::Part;
use crate::state::Indexer;
use crate::store::dataset::DatasetInternals;
use crate::unfilled::Need;
use crate::{tasks, workers};

/// The pause after the first failed refresh. Most failures are short.
pub(super) const FIRST_RETRY: Duration = Duration::from_millis(500);
/// The longest pause between failed refreshes. The fleet must not overload a store that recovers.
pub(super) const LONGEST_RETRY: Duration = Duration::from_secs(30);

impl ConsumerBuilder {
    /// Starts the consumer, and returns as soon as there is a state to read: the target version, or the state that the host served last if the store does not
    /// answer soon, or if the download fails, stalls or takes [too long](ConsumerBuilder::first_refresh)
    /// (keeps semantics 23, 24).
    ///
    /// # Errors
    /// `NotFound` or `Unavailable` if there is no state after the time set with [`ConsumerBuilder::wait`]; at once if a chosen type or the pinned version does
    /// not exist, if data is corrupt, or if the program refuses the target and no rollout names a version before it.
    /// `Internal` if the worker threads cannot be started.
    pub async fn start(mut self) -> Result<Consumer> {
        let begun = self.dataset.environment().clock.monotonic();
        let Resolved { storage, is_packed, fleet, purger } = self.resolve()?;
        check_ring_name(&self.identity.ring)?;
        if let Some((index, count, types)) = self.part.take() {
            let part = Part::new(index, count)?;
            if types.is_empty() {
                return Err(ConsumerError::NoPartialType { part }.into());
            }
            self.types = self.types.with_part(part, types);
            self.identity.part = Some(part);
        }
        workers::start()?;
        let segments = storage.memory.open_with_limit(&self.dataset, storage.options, storage.limit)?;
        self.name_host(segments.state_directory());
        let rows = RowPolicy::of_consumer(is_packed, self.reads, &segments);
        let Some(fleet) = fleet else {
            return Box::pin(self.follow(segments, rows, purger, None, begun)).await;
        };
        let membership = Membership::open(
            &self.dataset,
            self.identity.clone(),
            segments.state_directory(),
            self.remote.clone().map(|remote| remote as _),
        );
        let reporter = Reporter::start(Arc::clone(&membership), &self.dataset, fleet, self.report_interval);
        let reporter = Arc::new(reporter);
        let starting = Starting::begin(&reporter);
        // The program may die again as soon as it has a state.
        reporter.deliver_trouble(self.first_refresh.unwrap_or(SHORTEST_REFRESH)).await;
        let started = Box::pin(self.follow(segments, rows, purger, Some(membership), begun)).await;
        if started.is_err() {
            reporter.leave().await;
        }
        starting.finish();
        Ok(Consumer { reporter: Some(reporter), ..started? })
    }

    /// Returns the limits of a restart, which count from the beginning of the start.
    fn restart_limits(&self) -> RestartLimits {
        // A reader that has outlived its agent is running already.
        let is_running = self.remote.as_ref().is_some_and(|remote| remote.has_outlived());
        let longest = match self.wait {
            _ if is_running => Duration::ZERO,
            Wait::AtMost(longest) if !self.waits_for_download => longest.min(LONGEST_RESTART),
            Wait::Never if !self.waits_for_download => Duration::ZERO,
            _ => LONGEST_RESTART,
        };
        RestartLimits { longest, compacts: self.first_refresh.is_none() && !is_running }
    }

    /// Loads a first state, and starts the tasks that keep it current.
    async fn follow(
        mut self,
        segments: SegmentStore,
        rows: RowPolicy,
        purger: Purger,
        membership: Option<Arc<Membership>>,
        begun: Duration,
    ) -> Result<Consumer> {
        let (environment, limits) = (self.dataset.environment().clone(), self.restart_limits());
        let dataset = self.dataset.reading_ahead_alone();
        let meter = Meter::built_in(self.metrics_name, self.listeners.is_empty());
        self.listeners.insert(0, meter.clone());
        let listeners = Arc::new(Listeners::new(self.listeners));
        let logged_as = self.remote.is_none().then_some(dataset.name());
        self.field_watch.connect(logged_as, membership.as_ref());
        self.field_watch.require(Need::Presence, |names| names.indexed.merge(self.indexes.paths()));
        self.field_watch.name(|names| names.indexed = self.indexes.paths());
        let indexer = Indexer::new(self.indexes, segments.clone())?;
        let packer = Arc::new(Packer::new(&segments, rows, dataset.name()));
        let loader = VersionLoader::new(&dataset.clone().with_own_traffic(), segments)
            .with_rows(rows)
            .with_chosen_transfer(self.transfer)
            .with_types(self.types)
            .with_indexer(indexer.clone())
            .with_progress(self.progress);
        loader.download_limits()?;
        let compactor = Compactor {
            thresholds: self.compaction,
            loader: loader.clone(),
            indexer: indexer.clone(),
            packer: Arc::clone(&packer),
            turn: Mutex::default(),
            failed_at: AtomicU64::new(0),
        };
        let options = FollowerOptions {
            identity: self.identity,
            membership,
            tests: self.tests,
            derivations: self.derivations,
            tests_only_wait: self.tests_only_wait,
            remote: self.remote,
            indexer,
            packer,
            listeners: Arc::clone(&listeners),
            kept: KeptStates::new(self.kept_states),
            pinned: self.pinned,
            pace: self.pace,
            reaper: Arc::new(Reaper::new(environment.clone())),
            handles: Arc::default(),
            field_watch: self.field_watch,
            keys: self.keys,
        };
        let mut follower = Follower::new(loader, options);
        // A process that was running already must not lose its state to the limit.
        let limit = FirstLimit::new(self.wait, begun, self.waits_for_download || !limits.compacts);
        recorded_state(&mut follower, limit, &environment).await?;
        let (mut watcher, bus_status) = watch(&dataset, self.bus, self.poll, self.spread);
        let mut is_served = follower.has_state();
        if !is_served {
            let limit = FirstLimit::new(self.wait, begun, self.waits_for_download);
            is_served =
                workers::awaited(first_state(&mut follower, &mut *watcher, limit, &environment)).await?;
        }
        follower.settle_rows();
        let shared = Arc::new(Shared::new(follower, compactor, listeners, environment.clone()));
        shared.tell_changed(&StateChange::first(shared.state.load_full()));
        let first = if is_served {
            let left = (begun + limits.longest).saturating_sub(environment.clock.monotonic());
            let longest = self.first_refresh.unwrap_or(left.max(SHORTEST_REFRESH));
            let rest = shared.restart(RestartLimits { longest, ..limits }).boxed().await;
            if limits.compacts {
                shared.refuse_deleted_pin().boxed().await?;
            }
            rest
        } else {
            future::ready(true).boxed()
        };
        let following = (Arc::clone(&shared), Some(first), watcher);
        let tasks = [
            tasks::spawn("follower", following, |(shared, first, watcher)| {
                shared.follow(first.take(), &mut **watcher, || backoff(FIRST_RETRY, LONGEST_RETRY)).boxed()
            }),
            tasks::spawn("scheduler", Scheduler::new(Arc::clone(&shared), purger), Scheduler::run),
            tasks::spawn("reaper", Arc::clone(&shared.reaper), |reaper| Arc::clone(reaper).run().boxed()),
        ];
        Ok(Consumer {
            _closes_when_dropped: Arc::new(shared.closing.clone().drop_guard()),
            shared,
            tasks: Arc::new(tasks),
            requested: Arc::default(),
            reporter: None,
            bus_status,
            meter,
        })
    }
}

impl Shared {
    /// Shares the state of `follower`, which has one.
    fn new(
        follower: Follower,
        compactor: Compactor,
        listeners: Arc<Listeners<dyn RefreshListener>>,
        environment: Environment,
    ) -> Self {
        let loaded = follower.loaded().expect("there is a first state");
        Self {
            state: ArcSwap::new(Arc::clone(&loaded.state)),
            manifest: ArcSwapOption::new(loaded.manifest.clone()),
            confirmed_at: ArcSwap::new(Arc::new(follower.confirmed_at())),
            pinned: ArcSwapOption::new(follower.pinned().map(Arc::new)),
            hold: ArcSwapOption::new(follower.hold().cloned().map(Arc::new)),
            signed: ArcSwapOption::new(follower.signed().cloned().map(Arc::new)),
            reaper: Arc::clone(follower.reaper()),
            handles: Arc::clone(follower.handles()),
            field_watch: Arc::clone(follower.field_watch()),
            identity: follower.identity().clone(),
            environment,
            is_local: follower.is_local(),
            entry: Arc::clone(follower.entry()),
            follower: Mutex::new(follower),
            compactor,
            paced_until: ArcSwapOption::empty(),
            waiters: Arc::default(),
            refreshed: Notify::new(),
            listeners,
            closing: CancellationToken::new(),
            running_check: Arc::default(),
        }
    }

    /// Fails if the consumer has started with a recorded state of its pinned version, which the log no longer has.
    async fn refuse_deleted_pin(&self) -> Result<()> {
        let (Some(version), Some(entry)) = (self.pinned.load_full(), self.entry.load_full()) else {
            return Ok(());
        };
        if *version < entry.floor && entry.dataset == self.state.load().dataset() {
            Chain::at(self.compactor.loader.dataset(), LogEntry::clone(&entry)).find(Some(*version)).await?;
        }
        Ok(())
    }
}
