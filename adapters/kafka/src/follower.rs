//! Reads announcements.

use std::collections::HashSet;
use std::mem::{Discriminant, discriminant};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::{Duration, Instant};

use hollowcast::tasks;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaError::PartitionEOF;
use rdkafka::{Message, Offset, TopicPartitionList};

use crate::KafkaError;
use crate::client::KafkaClient;
use crate::events::{Events, REPLACE_REFUSED};
use crate::sender::PARTITION;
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
    next: Offset,
    /// Time of the last answer of the brokers.
    confirmed_at: Option<Instant>,
    /// Time of the first failure or doubt since then.
    failing_since: Option<Instant>,
    /// The kinds of failure that were logged since then.
    logged: HashSet<Discriminant<KafkaError>>,
}

/// Starts a thread that reads announcements until `watchers` are dropped.
pub(crate) fn start(settings: Settings, watchers: &Arc<Watchers>) {
    let mut follower = Follower {
        topic: Topic::new(settings.clone()),
        settings,
        watchers: Arc::downgrade(watchers),
        next: Offset::OffsetTail(EARLIER),
        confirmed_at: None,
        failing_since: None,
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
            match self.settings.client::<BaseConsumer<Events>>() {
                Ok(consumer) => self.follow(&consumer),
                Err(error) => {
                    self.report(&error);
                    thread::sleep(REPLACE_REFUSED);
                }
            }
        }
    }

    /// Reads with `consumer` until it must be replaced.
    fn follow(&mut self, consumer: &BaseConsumer<Events>) {
        let events = consumer.events();
        self.failing_since.get_or_insert_with(Instant::now);
        self.topic.ensure(consumer.client());
        self.begin(consumer);
        while let Some(watchers) = self.watchers.upgrade() {
            match consumer.poll(PAUSE) {
                Some(Ok(message)) => {
                    watchers.wake(&message);
                    self.next = Offset::Offset(message.offset() + 1);
                    self.succeed(events, &watchers);
                }
                Some(Err(PartitionEOF(_))) => self.succeed(events, &watchers),
                // Only now, because events would wait for it.
                None if self.failing_since.is_some() => _ = self.topic.ensure(consumer.client()),
                // `Events` notes other errors.
                Some(Err(_)) | None => {}
            }
            let is_silent = self.confirmed_at.is_some_and(|at| at.elapsed() >= SILENCE);
            if (events.take_suspicion() || is_silent) && self.failing_since.is_none() {
                self.begin(consumer);
            }
            let failing_for = self.failing_since.map(|since| since.elapsed()).unwrap_or_default();
            let is_lost = self.confirmed_at.is_some() && events.failure().is_some();
            let is_certain = is_lost || events.refusal().is_some() || events.are_all_brokers_down();
            if failing_for < if is_certain { PATIENCE } else { FIRST_PATIENCE } {
                continue;
            }
            match events.failure() {
                Some(error) => self.report(&error),
                None if self.logged.is_empty() => self.report(&KafkaError::no_answer(&self.settings.brokers)),
                // The cause that the previous client has found still stands.
                None => {}
            }
            if events.needs_replacement(failing_for) {
                return;
            }
        }
    }

    /// Begins to read, again after a failure. The brokers then confirm it with an announcement or the end of the partition.
    fn begin(&mut self, consumer: &BaseConsumer<Events>) {
        self.failing_since.get_or_insert_with(Instant::now);
        let mut partitions = TopicPartitionList::new();
        let assigned = partitions.add_partition_offset(&self.settings.topic, PARTITION, self.next);
        assigned.and_then(|()| consumer.assign(&partitions)).expect("the partition is valid");
    }

    fn succeed(&mut self, events: &Events, watchers: &Watchers) {
        self.confirmed_at = Some(Instant::now());
        if self.failing_since.take().is_some() {
            events.succeed();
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
