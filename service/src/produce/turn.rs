//! The time in which this instance is the producer of the dataset.

use std::time::{Duration, SystemTime};

use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::StandbyListener;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::producer::{Producer, Standby};
use hollowcast::{Error, ErrorKind};
use hollowcast_runtime::log::log_message;
use hollowcast_runtime::producing::condition::Condition;
use hollowcast_runtime::producing::{Readiness, described, kept, log_refusal};
use tokio::time::sleep;

use super::ending::Shutdown;
use super::publisher::{Failure, SourcePublisher};
use super::source::{Source, SourceInput};
use super::{Outage, ProducerMetrics, ProducerService};

/// The time between two looks at the log, which tell whether another producer has taken over.
const CONFIRMATION: Duration = Duration::from_secs(15);

/// The time in which this instance owns the dataset.
pub(super) struct Turn<'s> {
    service: &'s ProducerService,
    shutdown: &'s Shutdown,
    source: &'s mut Source,
    producer: Producer,
    /// The newest version has the content of the source, as far as that is known.
    is_current: bool,
    /// A check has refused the last input, so other rules or a new pin are a reason to try it again.
    is_refused: bool,
}

/// The turn is over: another producer has taken over, or the service ends.
struct Over;

impl<'s> Turn<'s> {
    pub(super) fn new(
        service: &'s ProducerService,
        producer: Producer,
        source: &'s mut Source,
        shutdown: &'s Shutdown,
    ) -> Self {
        Self { service, shutdown, source, producer, is_current: false, is_refused: false }
    }

    /// Publishes the source whenever it is ready, until the turn is over.
    pub(super) async fn run(&mut self) {
        tokio::select! {
            () = set_policy(self.service) => {}
            () = self.shutdown.requested() => return,
        }
        let mut publisher = SourcePublisher::new(self.service, self.shutdown);
        let mut outage = Outage::new("publishing", &self.service.dataset);
        while let Ok(input) = self.next_input().await {
            let result = publisher.publish(&mut self.producer, input).await;
            self.is_current = result.is_ok();
            self.is_refused = matches!(result, Err(Failure::Refused(_)));
            self.service.condition.send_modify(|condition| match &result {
                Ok(_) if matches!(condition, Condition::Works(_)) => {}
                Ok(_) => *condition = Condition::Works(SystemTime::now()),
                Err(Failure::Failed(error)) => {
                    *condition = Condition::Fails(publisher.privacy.failure(error));
                }
                Err(_) => *condition = Condition::Unknown,
            });
            match &result {
                Ok(outcome) => self.service.metrics.succeeded(outcome, self.producer.state()),
                Err(Failure::Invalid(_) | Failure::Refused(_)) => self.service.metrics.refused(),
                Err(Failure::Failed(_)) => self.service.metrics.failed(),
                Err(Failure::Over) => {}
            }
            if let Err(Failure::Invalid(error)) = &result {
                let message = self.service.configuration.message.clone();
                self.producer.record_refusal(message, vec![publisher.privacy.refusal(error)]).await;
            }
            match result {
                Ok(outcome) => {
                    outage.ends();
                    self.service.older_files.set_in_step(true);
                    self.service.readiness.followed(None);
                    with_version(outcome.version().0, || {
                        tracing::info!("{}", described(&outcome));
                    });
                    report_hold(self.producer.entry());
                }
                Err(Failure::Invalid(error) | Failure::Refused(error)) => {
                    outage.ends();
                    let kept = kept(self.producer.version());
                    let message = error.message() + format!("; {kept} until the source changes");
                    with_version(self.producer.version().0, || {
                        log_message(&message, log_refusal);
                    });
                    // Such an attempt may not read the log, and a frequent source leaves `watch` no time for that.
                    tokio::select! {
                        confirmed = confirm(&mut self.producer, None, &self.service.readiness) => {
                            if confirmed.is_err() {
                                return;
                            }
                        }
                        () = self.shutdown.requested() => return,
                    }
                }
                Err(Failure::Failed(error)) => self.source.retry_in(outage.fails(&error)),
                Err(Failure::Over) => return,
            }
        }
    }

    /// Releases the dataset at once. A background snapshot is given up; the next version starts another one.
    pub(super) async fn end(self) -> Standby {
        self.producer.stand_by().await
    }

    /// Waits until there is something to publish.
    async fn next_input(&mut self) -> Result<Result<SourceInput, Error>, Over> {
        let is_watched = self.is_current && self.source.is_watched();
        let metrics = is_watched.then_some(&*self.service.metrics);
        loop {
            tokio::select! {
                biased;
                () = self.shutdown.requested() => return Err(Over),
                input = self.source.next() => return Ok(input),
                watched = watch(&mut self.producer, metrics, &self.service.readiness, self.is_refused) => watched?,
            }
            self.is_refused = false;
            self.source.retry_in(Duration::ZERO);
        }
    }
}

/// Tries until the log has the configured policy. A version without it would reach all consumers at once.
async fn set_policy(service: &ProducerService) {
    let mut outage = Outage::new("setting the policy", &service.dataset);
    while let Err(error) = service.set_policy().await {
        service.metrics.failed();
        service.condition.send_replace(Condition::Fails(error.to_string()));
        sleep(outage.fails(&error)).await;
    }
    outage.ends();
}

/// Reads the log from time to time until another producer has taken over, or the newest version is lost. Meanwhile, `metrics` show that the newest version is up to date.
///
/// If the last input `is_refused`, it also ends when the stored rules have changed, or everyone has a new pin.
async fn watch(
    producer: &mut Producer,
    metrics: Option<&ProducerMetrics>,
    readiness: &Readiness,
    is_refused: bool,
) -> Result<(), Over> {
    loop {
        sleep(CONFIRMATION).await;
        confirm(producer, metrics, readiness).await?;
        if is_refused && (producer.notices_new_pin() || producer.has_new_rules().await) {
            return Ok(());
        }
    }
}

/// Reads the log once. Fails if another producer has taken over, or the newest version is lost.
async fn confirm(
    producer: &mut Producer,
    metrics: Option<&ProducerMetrics>,
    readiness: &Readiness,
) -> Result<(), Over> {
    let (published, version) = (producer.entry().latest, producer.version());
    let restored = producer.restore().await;
    readiness.followed(restored.as_ref().err().filter(|error| error.kind() == ErrorKind::Untrusted));
    match restored {
        // The store was restored from a backup. The next turn publishes the source again.
        Ok(()) if producer.entry().latest != published && producer.version() <= version => return Err(Over),
        Ok(()) => metrics.into_iter().for_each(ProducerMetrics::checked),
        Err(error) if error.kind() == ErrorKind::Fenced => {
            tracing::warn!("{error}");
            return Err(Over);
        }
        Err(error) => tracing::warn!("the log cannot be read: {error}"),
    }
    Ok(())
}

fn report_hold(entry: &LogEntry) {
    let version = entry.target("").version();
    if version != entry.latest_version() {
        with_version(version.0, || {
            tracing::info!("consumers stay at version {version}; `hollowcast rollout status` tells why");
        });
    }
}
