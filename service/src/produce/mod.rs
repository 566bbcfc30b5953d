//! The producer service: publishes files, or the output of a command, again and again.
//!
//! Several instances can run for one dataset. One of them is active, the others [stand by](Standby) and follow its versions. In its *turn*, an instance waits
//! for its source, publishes it and deletes old versions. The turn ends when another producer takes over, and the instance stands by again.
//!
//! Only a dataset that a key-value store feeds ends the service. A refused source leaves the newest version in place until the source changes; anything else is tried again.
//!
//! [`produce_changes`] is the same service for a source that streams its changes.

mod changes;
mod command;
mod configuration;
mod ending;
mod files;
mod older_files;
mod privacy;
mod publisher;
mod rollouts;
mod source;
mod turn;
mod wording;

use std::sync::Arc;
use std::time::Duration;

use hollowcast::announce::Bus;
use hollowcast::identity::user_and_host;
use hollowcast::internal::log::LogError;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::StandbyListener;
use hollowcast::internal::tasks;
use hollowcast::producer::{DEFAULT_SNAPSHOT_EVERY, Memory, Producer, Standby};
use hollowcast::store::{StoreError, uploads_aborted};
use hollowcast::{Dataset, ErrorKind, Result, Schema};
use hollowcast_records::publication::Publisher;
use hollowcast_runtime::bus_metric;
use hollowcast_runtime::producing::condition::{self, Condition};
use hollowcast_runtime::producing::{Readiness, loadability, renewal};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::http::monitor;
use crate::metrics::Metrics;
use crate::rollout::RolloutMetrics;
use crate::shutdown;
pub use changes::produce_changes;
pub use configuration::{ChecksConfiguration, ProducerConfiguration};
use ending::Shutdown;
pub use hollowcast_runtime::http::MonitoringConfiguration;
pub use hollowcast_runtime::producing::{Outage, ProducerMetrics, RetentionConfiguration, retention};
use older_files::OlderFiles;
use source::Source;
use turn::Turn;

/// The longest pause after a takeover that failed because of keys. Such an attempt writes nothing, and a corrected file should count soon.
const LOOK_AT_KEYS: Duration = Duration::from_secs(5);

/// A producer service that is ready to run.
pub struct ProducerService {
    configuration: ProducerConfiguration,
    dataset: Dataset,
    publisher: Publisher,
    bus: Option<Arc<dyn Bus>>,
    metrics: Arc<ProducerMetrics>,
    readiness: Arc<Readiness>,
    condition: watch::Sender<Condition>,
    older_files: OlderFiles,
}

/// Runs the producer service until the process is told to end.
///
/// # Errors
/// The configuration cannot be used, or a key-value store feeds the dataset.
pub async fn produce(configuration: ProducerConfiguration, bus: Option<Arc<dyn Bus>>) -> anyhow::Result<()> {
    let shutdown = shutdown::on_signal()?;
    let metrics = Metrics::new();
    let service = ProducerService::new(configuration, bus, &metrics)?;
    let (_trial, readiness) = (service.readiness.begin(wording::settings), Arc::clone(&service.readiness));
    let obstacles = move || readiness.obstacles();
    // Metrics are useful until the end.
    let _answers = monitor(service.configuration.http.listen, &metrics, obstacles).await?;
    let dataset = &service.dataset;
    let _bus = bus_metric::watch(&metrics, dataset, service.bus.as_ref());
    let controller = rollouts::controller(&service.configuration.rollout, dataset, service.bus.as_ref())?;
    let _rollouts = rollouts::begin(dataset, controller, RolloutMetrics::new(&metrics, dataset));
    Ok(service.run(shutdown).await?)
}

/// The name of this instance in the log.
fn writer() -> String {
    format!("{}{}", hollowcast::internal::log::liveness::PRODUCER_SERVICE, user_and_host())
}

impl ProducerService {
    /// Opens the dataset of `configuration`. Sends no request yet.
    ///
    /// # Errors
    /// `Invalid` if the URL, the options of the store or the state directory cannot be used.
    pub fn new(
        configuration: ProducerConfiguration,
        bus: Option<Arc<dyn Bus>>,
        metrics: &Metrics,
    ) -> Result<Self> {
        let dataset = configuration.open_dataset()?;
        let metrics = Arc::new(ProducerMetrics::new(metrics, &dataset));
        let publisher = publisher::configured(&configuration);
        let readiness = Arc::new(Readiness::new(&dataset));
        let condition = watch::Sender::new(Condition::Unknown);
        let older_files = OlderFiles::default();
        let service =
            Self { configuration, dataset, publisher, bus, metrics, readiness, condition, older_files };
        service.stand_by()?;
        Ok(service)
    }

    /// Publishes until `shutdown` is cancelled. Then completes or gives up the current cycle, and releases the dataset.
    ///
    /// # Errors
    /// `Conflict` if a key-value store feeds the dataset.
    pub async fn run(self, shutdown: CancellationToken) -> Result<()> {
        let shutdown = Shutdown::begin(shutdown, self.configuration.shutdown_timeout);
        let current = self.condition.subscribe();
        let _condition = condition::begin(&self.dataset, move || current.borrow().clone());
        let _loadability = loadability::begin(&self.dataset, &self.metrics);
        let (runtime, deadline) = (Handle::current(), shutdown.clone());
        // Reading files blocks its thread, which must not delay heartbeats and metrics.
        let turns = tokio::task::spawn_blocking(move || {
            runtime.block_on(tasks::catch("producer", self.take_turns(&shutdown)))?
        });
        tokio::select! {
            ended = turns => ended.expect("its panic is caught"),
            never = deadline.exit_when_over() => match never {},
        }
    }

    async fn take_turns(&self, shutdown: &Shutdown) -> Result<()> {
        let mut source = Source::new(&self.configuration, shutdown)?;
        let mut outage = Outage::new("taking over the dataset", &self.dataset);
        let mut standby = tokio::select! {
            standby = self.stand_by_unless_fed() => Some(standby?),
            () = shutdown.requested() => return Ok(()),
        };
        while !shutdown.is_requested() {
            let taken = tokio::select! {
                taken = self.take_over(standby.take()) => taken,
                () = shutdown.requested() => return Ok(()),
            };
            match taken {
                Ok(producer) => {
                    outage.ends();
                    self.condition.send_replace(Condition::Unknown);
                    standby = Some(Box::pin(self.turn(producer, &mut source, shutdown)).await?);
                }
                Err(error) => {
                    self.metrics.cannot_take_over(&error);
                    self.readiness.cannot_take_over(&error);
                    let is_about_keys =
                        error.kind() == ErrorKind::Untrusted || self.dataset.ensure_keys_suffice().is_err();
                    let error = error.worded(wording::settings);
                    self.condition.send_replace(Condition::Fails(error.to_string()));
                    let pause = outage.fails(&error);
                    let pause = if is_about_keys { pause.min(LOOK_AT_KEYS) } else { pause };
                    tokio::select! {
                        () = tokio::time::sleep(pause) => {}
                        () = shutdown.requested() => return Ok(()),
                    }
                }
            }
        }
        // The parts of an interrupted upload would otherwise stay in the store and cost money.
        uploads_aborted().await;
        Ok(())
    }

    /// Looks for a feed before the first claim, which would disturb it. Each turn looks again.
    async fn stand_by_unless_fed(&self) -> Result<Standby> {
        let mut standby = self.stand_by()?;
        self.metrics.stands_by();
        match standby.newest().await {
            Ok(newest) => newest.map_or(Ok(()), |newest| self.publisher.refuse_fed(newest))?,
            Err(error) => self.readiness.followed(Some(&error)),
        }
        Ok(standby)
    }

    /// Waits until no other producer is live.
    async fn take_over(&self, standby: Option<Standby>) -> Result<Producer> {
        let standby = match standby {
            Some(standby) => standby,
            None => self.stand_by()?,
        };
        tracing::info!("standing by for {}", self.dataset);
        self.metrics.stands_by();
        let taken = standby.take_over_telling(Arc::clone(&self.readiness) as _).await;
        // Retention belongs to a turn, which cannot begin without space for the claim.
        if let Err(error) = &taken
            && let Some(LogError::Store(StoreError::Full { .. })) = error.downcast_ref()
        {
            retention::once(&self.dataset, &self.configuration.retention, &self.metrics).await;
        }
        taken
    }

    fn stand_by(&self) -> Result<Standby> {
        let mut producer = Producer::builder(&self.dataset, Schema::default())
            .memory(Memory::Mapped(self.configuration.state_dir.clone()))
            .writer(writer())
            .snapshot_every(self.configuration.snapshot_every.unwrap_or(DEFAULT_SNAPSHOT_EVERY))
            .background_snapshots(true)
            .validator(self.older_files.clone())
            .listener(Arc::clone(&self.metrics) as _);
        if let Some(bus) = &self.bus {
            producer = producer.bus(bus);
        }
        if let Some(deltas) = self.configuration.deltas {
            producer = producer.deltas(deltas);
        }
        if let Some(parts) = self.configuration.parts {
            producer = producer.parts(parts);
        }
        if let Some(are_packed) = self.configuration.packed_snapshots {
            producer = producer.packed_snapshots(are_packed);
        }
        self.publisher.stand_by(producer)
    }

    async fn set_policy(&self) -> Result<()> {
        self.configuration.rollout.set_policy(rollouts::operator(&self.dataset, self.bus.as_ref())).await
    }

    /// Publishes until another producer takes over or the service ends. Then releases the dataset.
    async fn turn(&self, producer: Producer, source: &mut Source, shutdown: &Shutdown) -> Result<Standby> {
        if let Err(error) = self.publisher.refuse_fed(producer.state()) {
            producer.stop().await;
            return Err(error);
        }
        tracing::info!("active in epoch {}", producer.epoch());
        self.readiness.has_taken_over();
        self.metrics.begins_turn(&producer);
        source.begin_turn();
        self.older_files.set_in_step(false);
        let _retention = retention::begin(&self.dataset, &self.configuration.retention, &self.metrics);
        let _renewal = renewal::begin(&self.dataset);
        let mut turn = Turn::new(self, producer, source, shutdown);
        turn.run().await;
        self.condition.send_replace(Condition::Unknown);
        Ok(turn.end().await)
    }
}
