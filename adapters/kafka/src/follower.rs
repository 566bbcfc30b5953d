//! Reads announcements.

use std::collections::HashSet;
use std::mem::{Discriminant, discriminant};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use hollowcast::internal::tasks;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaError::PartitionEOF;
use rdkafka::{Message, Offset};

use crate::KafkaError;
use crate::assignment::Assignment;
use crate::client::KafkaClient;
use crate::events::Events;
use crate::replacement::{self, Replacements};
use crate::settings::Settings;
use crate::topic::Topic;
use crate::watcher::{Connection, Watchers};

/// Number of earlier announcements to read. They include those that were made while the first watcher connected.
const EARLIER: i64 = 1000;
/// Time between looks at the state.
const PAUSE: Duration = Duration::from_millis(500);
/// Time after which a failed connection counts as lost.
const PATIENCE: Duration = Duration::from_secs(2);
/// Time for an answer while no failure is known. A login at a distant broker takes many round trips.
const FIRST_PATIENCE: Duration = Duration::from_secs(10);
/// Time without announcements after which the brokers must confirm the position. A stalled client looks like an idle topic.
const SILENCE: Duration = Duration::from_secs(60);

/// Reads the announcements for all watchers of a process.
struct Follower {
    settings: Settings,
    watchers: Weak<Watchers>,
    topic: Topic,
    replacements: Replacements,
    next: Offset,
    /// Time of the last answer of the brokers.
    confirmed_at: Option<Instant>,
    /// Time of the first failure or doubt since then.
    failing_since: Option<Instant>,
    /// The failure of the previous client, which is reported if it lasts into the pause after it.
    cause: Option<KafkaError>,
    /// The kinds of failure that were logged since then.
    logged: HashSet<Discriminant<KafkaError>>,
}

/// Starts a thread that reads announcements until `watchers` are dropped.
pub(crate) fn start(settings: Settings, watchers: &Arc<Watchers>) {
    let mut follower = Follower {
        topic: Topic::new(settings.clone()),
        settings: settings.with(&[("group.id", "")]),
        watchers: Arc::downgrade(watchers),
        replacements: Replacements::new(),
        next: Offset::OffsetTail(EARLIER),
        confirmed_at: None,
        failing_since: None,
        cause: None,
        logged: HashSet::new(),
    };
    if let Err(error) = tasks::spawn_thread("kafka-follows", move || follower.run()) {
        tracing::error!(%error, "no announcements are read, only the store is polled");
        watchers.set_connection(Connection::Broken(format!("no thread: {error}")));
    }
}

impl Follower {
    fn run(&mut self) {
        while self.watchers.strong_count() > 0 {
            let pause = self.follow().unwrap_or_else(|error| {
                self.cause = None;
                self.report(&error);
                self.replacements.next_pause()
            });
            replacement::wait(pause, || {
                if let Some(cause) = self.cause.clone().filter(|_| self.failing_for() >= PATIENCE) {
                    self.report(&cause);
                }
                self.watchers.strong_count() > 0
            });
        }
    }

    /// Reads with a new client until it must be replaced. Returns the pause before the next one.
    fn follow(&mut self) -> Result<Duration, KafkaError> {
        self.failing_since.get_or_insert_with(Instant::now);
        let properties = self.settings.properties()?.closing_idle_connections();
        let consumer = self.settings.client_with::<BaseConsumer<Events>>(&properties)?;
        let assignment = Assignment::new(&consumer, &self.settings.topic, self.next)?;
        let events = consumer.events();
        while let Some(watchers) = self.watchers.upgrade() {
            match consumer.poll(PAUSE) {
                Some(Ok(message)) => {
                    watchers.wake(&message);
                    self.next = Offset::Offset(message.offset() + 1);
                    self.succeed(events, &watchers);
                }
                Some(Err(PartitionEOF(_))) => self.succeed(events, &watchers),
                // Only now, because events would wait for it.
                None if self.failing_since.is_some() && consumer.knows_brokers() => {
                    self.topic.ensure(consumer.client());
                }
                // `Events` notes other errors.
                Some(Err(_)) | None => {}
            }
            let is_silent = self.confirmed_at.is_some_and(|at| at.elapsed() >= SILENCE);
            if (events.take_suspicion() || is_silent) && self.failing_since.is_none() {
                self.failing_since = Some(Instant::now());
                assignment.restart(self.next);
            }
            // An idle partition is confirmed when the running fetch and the next one have ended.
            self.report_lasting_failure(events, 2 * properties.extra_fetch_wait());
            if let Some(pause) = self.replacements.due(&*consumer, self.failing_for()) {
                self.failing_since.get_or_insert_with(Instant::now);
                self.cause = events.failure_after(self.cause.as_ref());
                return Ok(pause);
            }
        }
        Ok(Duration::ZERO)
    }

    fn failing_for(&self) -> Duration {
        self.failing_since.map_or_default(|since| since.elapsed())
    }

    /// Reports a failure that has lasted for the usual time and the `extra` one.
    fn report_lasting_failure(&mut self, events: &Events, extra: Duration) {
        let failure = events.failure_after(self.cause.as_ref());
        let is_lost = self.confirmed_at.is_some() && failure.is_some();
        let is_certain = is_lost || events.refusal().is_some() || events.are_all_brokers_down();
        if self.failing_for() < extra + if is_certain { PATIENCE } else { FIRST_PATIENCE } {
            return;
        }
        match failure {
            Some(error) => self.report(&error),
            None if self.logged.is_empty() => self.report(&KafkaError::no_answer(&self.settings.brokers)),
            // The cause that the previous client has found still stands.
            None => {}
        }
    }

    fn succeed(&mut self, events: &Events, watchers: &Watchers) {
        self.confirmed_at = Some(Instant::now());
        if self.failing_since.take().is_some() {
            events.succeed();
            self.cause = None;
            if !std::mem::take(&mut self.logged).is_empty() {
                tracing::info!("Kafka is back: announcements arrive on topic {}", self.settings.topic);
            }
            watchers.set_connection(Connection::Working);
        }
    }

    fn report(&mut self, error: &KafkaError) {
        if self.logged.insert(discriminant(error)) {
            tracing::warn!("no announcements arrive, trying again until they do: {error}");
        }
        if let Some(watchers) = self.watchers.upgrade() {
            watchers.set_connection(Connection::Broken(error.to_string()));
        }
    }
}
