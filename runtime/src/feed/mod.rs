//! Publishes the changes of a [`ChangeSource`] as versions of a dataset, each of them once.
//!
//! The tags of a version state the position that it has reached, so one log entry commits both content and position. A [`Feed`] keeps no other
//! state: after a crash, a takeover or any error, it continues from the tags of the newest version. In doubt it copies all records again, and
//! consumers get only the difference.
//!
//! [`Safeguards`] may refuse a version. Its changes are not acknowledged then, and are tried again together with later ones. If they fill the
//! memory, or one of them is invalid, the feed tries copies.

mod context;
mod copies;
mod fills;
mod health;
mod losses;
mod metrics;
mod pace;
mod pending;
mod refusal;
mod safeguards;
mod session;
mod source;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use hollowcast::advice::{Wording, command_line};
use hollowcast::announce::Bus;
use hollowcast::identity::user_and_host;
use hollowcast::internal::log::LogError;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::SourceKind;
use hollowcast::producer::{Memory, Producer, ProducerBuilder, Standby};
use hollowcast::store::{StoreError, uploads_aborted};
use hollowcast::{Dataset, ErrorKind, Schema, State};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::producing::{Outage, RetentionConfiguration, condition, loadability, renewal, retention};
pub use context::SourceContext;
pub use fills::{Fill, TypeFills, fill_advice};
pub use health::Health;
pub use pace::DEFAULT_SNAPSHOT_EVERY;
pub use safeguards::Safeguards;
use session::Session;
pub use source::{Batch, ChangeSource, CopyAgain, Description, FullCopy, Preparation};

/// The longest pause after an error.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);
/// The longest wait for the store when the feed gives up the dataset.
const RELEASE: Duration = Duration::from_secs(5);

/// One of the instances that feed a dataset. One of them is active, and the others stand by.
pub struct Feed {
    /// The dataset to publish.
    pub dataset: Dataset,
    /// The shortest time between two versions.
    pub interval: Duration,
    /// The number of versions after which a snapshot is due.
    pub snapshot_every: u64,
    /// The message of each version. If it is empty, only copies have one, which their source words.
    pub message: String,
    /// Announces the versions.
    pub bus: Option<Arc<dyn Bus>>,
    /// The state directory; none for the default one.
    pub state_dir: Option<PathBuf>,
    /// The deletion of old versions.
    pub retention: RetentionConfiguration,
    /// Without them, each version is published, and the source alone decides what it may replace.
    pub safeguards: Option<Safeguards>,
    /// Learns of lag and errors.
    pub health: Arc<Health>,
    /// Ends the feed.
    pub shutdown: CancellationToken,
}

impl Feed {
    /// Feeds the dataset, or stands by for another feed, until the shutdown. Needs a runtime with several threads.
    ///
    /// # Errors
    /// The state directory cannot be used. Other errors are logged and retried.
    pub async fn run(&self, mut source: impl ChangeSource) -> Result<()> {
        let wording =
            self.safeguards.as_ref().map_or(command_line as Wording, |safeguards| safeguards.wording);
        let _trial = self.health.readiness.begin(wording);
        let max_lag = self.safeguards.as_ref().and_then(|safeguards| safeguards.context.max_lag);
        self.health.allows(max_lag.map(|max_lag| max_lag.saturating_add(self.interval)));
        let health = Arc::clone(&self.health);
        let _condition = condition::begin(&self.dataset, move || health.condition());
        let _loadability = loadability::begin(&self.dataset, &self.health.producer);
        let mut outage = Outage::new("taking over the dataset", &self.dataset);
        while !self.shutdown.is_cancelled() {
            let standby = self.standby(source.packed_snapshots())?;
            let taken = Box::pin(self.take_over(&mut source, standby));
            match self.shutdown.run_until_cancelled(taken).await {
                Some(Ok(mut producer)) => {
                    outage.ends();
                    self.shutdown.run_until_cancelled(Box::pin(self.turn(&mut source, &mut producer))).await;
                    let _ = timeout(RELEASE, producer.stand_by()).await;
                }
                Some(Err(error)) => self.rest(&mut outage, error).await,
                None => {}
            }
        }
        // The parts of an interrupted upload would otherwise stay in the store and cost money.
        let _ = timeout(RELEASE, uploads_aborted()).await;
        Ok(())
    }

    /// Reports an error to the log and to [`Health`], and waits before the next attempt.
    pub async fn rest(&self, outage: &mut Outage, error: anyhow::Error) {
        if !self.shutdown.is_cancelled() {
            self.health.fails(&error);
            self.shutdown.run_until_cancelled(sleep(outage.fails(&error).min(LONGEST_PAUSE))).await;
        }
    }

    async fn take_over<S: ChangeSource>(&self, source: &mut S, mut standby: Standby) -> Result<Producer> {
        self.health.stands_by();
        let newest = standby.newest().await.map(|newest| newest.map(AsRef::as_ref));
        match self.continued::<S>(newest) {
            Err(error) if self.safeguards.is_some() => return Err(error.into()),
            newest => source.admit(newest).await?,
        }
        tracing::info!("standing by for {}", self.dataset);
        self.health.works(0);
        let taken = standby.take_over_telling(Arc::clone(&self.health.readiness) as _).await;
        if let Err(error) = &taken {
            self.health.producer.cannot_take_over(error);
            self.health.readiness.cannot_take_over(error);
            // Retention belongs to a turn, which cannot begin without space for the claim.
            if let Some(LogError::Store(StoreError::Full { .. })) = error.downcast_ref() {
                retention::once(&self.dataset, &self.retention, &self.health.producer).await;
            }
        }
        Ok(taken?)
    }

    /// Returns the version that the source has to continue.
    fn continued<'s, S: ChangeSource>(
        &self,
        newest: hollowcast::Result<Option<&'s State>>,
    ) -> hollowcast::Result<Option<&'s State>> {
        match &self.safeguards {
            Some(safeguards) => safeguards.continued(newest, S::NAME),
            None => newest,
        }
    }

    fn standby(&self, packed_snapshots: Option<bool>) -> hollowcast::Result<Standby> {
        let producer = Producer::builder(&self.dataset, Schema::default())
            .memory(Memory::Mapped(self.state_dir.clone()))
            .writer(format!("{}{}", hollowcast::internal::log::liveness::FEED, user_and_host()))
            .snapshot_every(self.snapshot_every)
            .background_snapshots(true)
            // Without safeguards, the source has acknowledged its writes.
            .source_kind(SourceKind::Acknowledged)
            // The source decides whether an unreadable version may be replaced.
            .break_if_unreadable(true)
            .listener(Arc::clone(&self.health.producer) as _);
        let producer = packed_snapshots.into_iter().fold(producer, ProducerBuilder::packed_snapshots);
        let producer = self.safeguards.iter().fold(producer, |producer, guards| guards.add_to(producer));
        match &self.bus {
            Some(bus) => producer.bus(bus).stand_by(),
            None => producer.stand_by(),
        }
    }

    /// Publishes until another producer takes over, or until the source may no longer continue the dataset.
    async fn turn(&self, source: &mut impl ChangeSource, producer: &mut Producer) {
        tracing::info!("active in epoch {}", producer.epoch());
        self.health.readiness.has_taken_over();
        self.health.begins_turn(producer);
        let _renewal = renewal::begin(&self.dataset);
        let mut outage = Outage::new("feeding", &self.dataset);
        let mut session = Session::new(self, source, producer);
        // After the shutdown there is no pause, so an error that needs no waiting would repeat for ever.
        while !self.shutdown.is_cancelled() {
            let Err(error) = session.run(&mut outage).await;
            let kind = error.downcast_ref().map(hollowcast::Error::kind);
            if kind == Some(ErrorKind::Fenced) {
                return tracing::warn!("{error}");
            }
            self.rest(&mut outage, error).await;
            if kind == Some(ErrorKind::Conflict) {
                return;
            }
        }
    }
}
