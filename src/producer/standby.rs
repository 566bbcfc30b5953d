//! A producer that waits for its turn (keeps semantics 10).

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Producer;
use super::background_snapshot::BackgroundSnapshot;
use super::builder::Settings;
use super::newest::{self, Newest};
use super::tracker::CycleTracker;
use crate::announce::{AnnouncementWatcher, HintWriter, PollOptions, StoreWatcher};
use crate::environment::{Backoff, Environment, backoff};
use crate::error::{Classify, Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::loader::{COMPACTION_RETRY, DueTables, Loaded, Purger, VersionLoader};
use crate::log::liveness::{TakeoverPolicy, with_holder};
use crate::log::{Log, LogEntry, LogError, Ownership, Tail};
use crate::schema::Schema;
use crate::state::{CompactionThresholds, State};
use crate::store::Writers;
use crate::store::dataset::DatasetInternals;

/// The first pause after a failure. Most failures are short.
const FIRST_RETRY: Duration = Duration::from_millis(500);
/// The longest pause while the store does not answer. It is much shorter than a takeover may take.
const LONGEST_RETRY: Duration = Duration::from_secs(5);
/// The longest pause before a version that could not be loaded is tried again.
const LONGEST_LOAD_RETRY: Duration = Duration::from_secs(60);

/// Waits until no other producer is live, and takes over from it.
///
/// Meanwhile it follows the newest version, so that the takeover takes a moment only. A producer counts as gone when it has said so, when its
/// process on the same host has ended, or when it has shown no sign of life for 15 s. A producer that was only paused is
/// [fenced](ErrorKind::Fenced) when it wakes up, and can [stand by](Producer::stand_by) in turn.
///
/// Producers send heartbeats from a task. Use a runtime with several threads, because a closure that states records blocks its thread.
///
/// ```no_run
/// # async fn example(builder: hollowcast::producer::ProducerBuilder) -> hollowcast::Result<()> {
/// use hollowcast::ErrorKind;
///
/// let mut standby = builder.stand_by()?;
/// loop {
///     let mut producer = standby.take_over().await?;
///     let fenced = loop {
///         match producer.incremental(|_writer| Ok(/* state changes */ ())).await {
///             Ok(_) => tokio::time::sleep(std::time::Duration::from_secs(1)).await,
///             Err(error) if error.kind() == ErrorKind::Conflict => (), // another version was published: run the cycle again
///             Err(error) => break error,
///         }
///     };
///     if fenced.kind() != ErrorKind::Fenced {
///         return Err(fenced);
///     }
///     standby = producer.stand_by().await;
/// }
/// # }
/// ```
pub struct Standby {
    pub(super) settings: Settings,
    pub(super) log: Log,
    pub(super) loader: VersionLoader,
    /// The newest version that was followed.
    pub(super) loaded: Option<Loaded>,
    pub(super) purger: Box<Purger>,
}

/// Learns whether a [`Standby`] could take over.
pub trait StandbyListener: Send + Sync {
    /// The standby has accepted the log, and waits for its owner.
    fn waits(&self);

    /// The standby has loaded the newest version, or `failure` would fail a takeover too.
    fn followed(&self, failure: Option<&Error>);
}

impl Standby {
    /// Waits until no other producer is live, then claims the dataset and restores its newest version.
    ///
    /// The wait continues while the store does not answer. It can be cancelled at any time.
    ///
    /// # Errors
    /// As [`ProducerBuilder::start`](super::ProducerBuilder::start), except that a live producer is no error.
    pub fn take_over(self) -> BoxFuture<'static, Result<Producer>> {
        self.take_over_unless(|_| false, None)
    }

    fn take_over_unless(
        mut self,
        gives_up: fn(&LogError) -> bool,
        listener: Option<Arc<dyn StandbyListener>>,
    ) -> BoxFuture<'static, Result<Producer>> {
        async move {
            let ownership = {
                let Self { settings, log, loader, loaded, purger } = &mut self;
                tokio::select! {
                    biased;
                    ownership = claim_in_turn(log, settings.writers, gives_up, listener.as_deref()) => ownership?,
                    never = follow(loader, loaded, purger, settings.break_if_unreadable, listener.as_deref()) => match never {},
                }
            };
            let mut pauses = backoff(FIRST_RETRY, LONGEST_RETRY);
            let restored = loop {
                match self.restore(&ownership).await {
                    Err(error) if error.kind() == ErrorKind::Unavailable => {
                        pause(&mut pauses, self.log.dataset().environment(), &error).await;
                    }
                    restored => break restored,
                }
            };
            self.into_producer(ownership, restored).await
        }
        .boxed()
    }

    /// The newest version that was followed; [`Version::NONE`] before the first.
    #[must_use]
    pub fn version(&self) -> Version {
        self.loaded.as_ref().map_or(Version::NONE, |loaded| loaded.state.version())
    }

    /// Loads the newest version, for example to extend its schema. Returns `None` if there is none.
    ///
    /// # Errors
    /// The reason why the version cannot be read.
    pub async fn newest(&mut self) -> Result<Option<&Arc<State>>> {
        load_newest(&self.loader, self.log.tail(), &mut self.loaded).await?;
        Ok(self.loaded.as_ref().map(|loaded| &loaded.state))
    }

    /// Replaces the schema of the records to publish.
    pub fn set_schema(&mut self, schema: Schema) {
        self.settings.schema = schema;
    }

    /// Claims the dataset and restores its newest version; see [`ProducerBuilder::start`](super::ProducerBuilder::start).
    ///
    /// # Errors
    /// As [`ProducerBuilder::start`](super::ProducerBuilder::start).
    pub fn start(mut self) -> BoxFuture<'static, Result<Producer>> {
        async move {
            let ownership = match self.log.claim(self.settings.takeover, self.settings.writers).await {
                Ok(ownership) => ownership,
                Err(error) => return Err(with_holder(error, self.log.tail()).boxed().await),
            };
            let restored = self.restore(&ownership).await;
            self.into_producer(ownership, restored).await
        }
        .boxed()
    }

    async fn restore(&mut self, ownership: &Ownership) -> Result<(Newest, LogEntry)> {
        if self.loader.notices_repair(self.log.tail()) {
            self.loaded = None;
        }
        let (loaded, tail, claim) = (self.loaded.as_ref(), self.log.tail(), ownership.claim.clone());
        newest::restore(&self.settings, &self.loader, loaded, tail, ownership, claim).await
    }

    /// Creates the producer, or releases the dataset if it was not restored.
    async fn into_producer(
        self,
        ownership: Ownership,
        restored: Result<(Newest, LogEntry)>,
    ) -> Result<Producer> {
        let Self { settings, mut log, loader, purger, .. } = self;
        let (newest, entry) = match restored {
            Ok(restored) => restored,
            Err(error) => {
                log.release(ownership).await;
                return Err(error);
            }
        };
        let clock = Arc::clone(&log.dataset().environment().clock);
        Ok(Producer {
            tracker: CycleTracker::new(settings.listeners.clone(), clock),
            hints: HintWriter::start(log.dataset()),
            settings,
            log,
            loader,
            ownership,
            newest,
            entry: Box::new(entry),
            is_stale: false,
            known_pin: None,
            background_snapshot: BackgroundSnapshot::default(),
            purger,
            has_begun_a_cycle: false,
        })
    }
}

/// Methods of [`Standby`] that only Hollowcast's own crates use.
pub trait StandbyTakeover {
    /// Like [`Standby::take_over`], but fails if the store has no space for the claim, so that the caller can delete old versions.
    /// Tells `listener` how the wait goes.
    fn take_over_telling(self, listener: Arc<dyn StandbyListener>) -> BoxFuture<'static, Result<Producer>>;
}

impl StandbyTakeover for Standby {
    fn take_over_telling(self, listener: Arc<dyn StandbyListener>) -> BoxFuture<'static, Result<Producer>> {
        self.take_over_unless(LogError::is_full, Some(listener))
    }
}

/// Claims the dataset as soon as no other producer is live.
async fn claim_in_turn(
    log: &mut Log,
    writers: Writers,
    gives_up: fn(&LogError) -> bool,
    mut untold: Option<&dyn StandbyListener>,
) -> Result<Ownership, LogError> {
    let mut pauses = backoff(FIRST_RETRY, LONGEST_RETRY);
    loop {
        // Without time to wait, the claim tells of an owner at once.
        match log.claim(TakeoverPolicy::Wait(untold.map(|_| Duration::ZERO)), writers).await {
            Err(LogError::Live { .. }) => untold.take().into_iter().for_each(StandbyListener::waits),
            Err(LogError::Overtaken { .. }) => pauses = backoff(FIRST_RETRY, LONGEST_RETRY),
            Err(error) if error.kind() == ErrorKind::Unavailable && !gives_up(&error) => {
                pause(&mut pauses, log.dataset().environment(), &error).await;
            }
            claimed => return claimed,
        }
    }
}

/// Waits after the store did not answer.
async fn pause(pauses: &mut Backoff, environment: &Environment, error: &impl std::fmt::Display) {
    tracing::warn!(%error, "standing by: the store does not answer");
    environment.clock.sleep(environment.jitter(pauses.next().unwrap_or_default())).await;
}

/// Keeps the newest version in `loaded`, and compacts it. Errors end nothing, because the claim restores the version anyway.
async fn follow(
    loader: &VersionLoader,
    loaded: &mut Option<Loaded>,
    purger: &mut Purger,
    break_if_unreadable: bool,
    listener: Option<&dyn StandbyListener>,
) -> Infallible {
    let mut tail = Tail::new(loader.dataset().clone());
    let mut watcher = StoreWatcher::new(loader.dataset().clone(), PollOptions::default());
    let mut compact_at = Duration::ZERO;
    let environment = loader.dataset().environment();
    let mut pauses = backoff(FIRST_RETRY, LONGEST_LOAD_RETRY);
    loop {
        let failure = load_newest(loader, &mut tail, loaded).await.err();
        if let Some(error) = &failure {
            tracing::warn!(%error, "standing by: the newest version cannot be loaded");
        }
        // A takeover waits for a store that does not answer.
        if let Some(listener) = listener
            && failure.as_ref().is_none_or(|error| error.kind() != ErrorKind::Unavailable)
        {
            listener.followed(failure.as_ref().filter(|error| !(break_if_unreadable && error.is_loss())));
        }
        if let Some(loaded) = loaded {
            compact_if_due(loader, loaded, &mut compact_at).await;
            if let Some(known) = tail.known().filter(|known| purger.is_due(loader, &known.entry)) {
                purger.purge(loader, &known.entry, &mut loaded.state).boxed().await;
            }
        }
        if failure.is_some() {
            tokio::select! {
                biased;
                _ = watcher.next() => {}
                () = environment.clock.sleep(environment.jitter(pauses.next().unwrap_or_default())) => {}
            }
        } else {
            pauses = backoff(FIRST_RETRY, LONGEST_LOAD_RETRY);
            watcher.next().await;
        }
    }
}

async fn load_newest(loader: &VersionLoader, tail: &mut Tail, loaded: &mut Option<Loaded>) -> Result<()> {
    let Some(entry) = tail.find().await?.map(|found| found.entry.clone()) else { return Ok(()) };
    if loader.notices_repair(tail) {
        *loaded = None;
    }
    let Some(latest) = entry.latest else { return Ok(()) };
    if loaded.as_ref().is_none_or(|loaded| loaded.reference != latest || loaded.state.has_wrong_rows()) {
        *loaded = Some(loader.move_to(loaded.as_ref(), &entry, &latest).await?.loaded);
    }
    Ok(())
}

/// Compacts the state if it has reached a threshold. After a failure, waits until `compact_at` on the monotonic clock.
async fn compact_if_due(loader: &VersionLoader, loaded: &mut Loaded, compact_at: &mut Duration) {
    let environment = loader.dataset().environment();
    let thresholds = CompactionThresholds::default().on_disk(&loaded.state, loader.segments());
    if environment.clock.monotonic() < *compact_at || !loaded.state.is_compaction_due(&thresholds) {
        return;
    }
    if let Err(error) = loader.compact_in_place(&mut loaded.state, DueTables::Reaching(thresholds)).await {
        tracing::warn!(%error, "standing by: the state cannot be compacted");
        *compact_at = environment.clock.monotonic() + environment.jitter(COMPACTION_RETRY);
    }
}
