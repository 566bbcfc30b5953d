//! Sends announcements.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hollowcast::internal::tasks;
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::producer::{BaseProducer, BaseRecord};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::KafkaError;
use crate::client::KafkaClient;
use crate::events::Events;
use crate::replacement::{self, Replacements};
use crate::settings::Settings;
use crate::topic::Topic;

/// Time that an announcement may delay a version.
const PATIENCE: Duration = Duration::from_secs(2);
/// Time between looks at whether the sender is still needed.
const PAUSE: Duration = Duration::from_secs(1);
/// The same for a client that no broker has answered. A refused one must end before it connects again.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
/// Time between looks at whether a flush is over.
const FLUSH_PAUSE: Duration = Duration::from_millis(20);

/// All announcements are in this partition, so that consumers need no other if the topic has several.
pub(crate) const PARTITION: i32 = 0;

/// An announcement, with the answer of the brokers.
pub(crate) struct Outgoing {
    value: Vec<u8>,
    result: watch::Sender<Option<Result<(), KafkaError>>>,
}

impl Outgoing {
    pub(crate) fn finish(&self, result: Result<(), KafkaError>) {
        self.result.send_replace(Some(result));
    }

    fn result(&self) -> Option<Result<(), KafkaError>> {
        self.result.borrow().clone()
    }
}

/// Sends announcements.
pub(crate) struct Sender {
    settings: Settings,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    producer: Option<Arc<BaseProducer<Events>>>,
    /// The newest announcement of each dataset, until it is confirmed. A new client sends them again.
    unconfirmed: HashMap<String, Arc<Outgoing>>,
    /// The time when the first of them failed.
    failing_since: Option<Instant>,
    /// Why there is no client, or else the cause to report until the client knows one.
    cause: Option<KafkaError>,
    /// Whether the brokers closed all connections of the previous client, without an answer.
    have_all_hung_up: bool,
}

impl Sender {
    /// Starts the thread that creates the clients.
    pub(crate) fn start(settings: Settings) -> Result<Arc<Self>, KafkaError> {
        let sender = Arc::new(Self { settings, state: Mutex::default() });
        let served = Arc::clone(&sender);
        let started = tasks::spawn_thread("kafka-announces", move || served.serve());
        started.map_err(|error| KafkaError::Properties { reason: format!("no thread: {error}") })?;
        Ok(sender)
    }

    /// Sends an announcement and waits until the brokers have it.
    ///
    /// While they are away, it fails at once, and the announcement is sent as soon as they are back.
    pub(crate) async fn send(&self, key: &str, value: Vec<u8>) -> Result<(), KafkaError> {
        let (result, mut answers) = watch::channel(None);
        let outgoing = Arc::new(Outgoing { value, result });
        {
            let mut state = self.state();
            let is_away =
                state.failing_since.is_some() && state.unconfirmed.values().any(|it| it.result().is_none());
            state.unconfirmed.insert(key.to_owned(), Arc::clone(&outgoing));
            if let Some(producer) = &state.producer {
                self.enqueue(producer, key, &outgoing);
            }
            if is_away {
                return Err(self.failure(&state));
            }
        }
        _ = timeout(PATIENCE, answers.changed()).await;
        let mut state = self.state();
        let result = outgoing.result().unwrap_or_else(|| Err(self.failure(&state)));
        if result.is_err() {
            state.failing_since.get_or_insert_with(Instant::now);
        }
        result
    }

    /// Waits until the brokers have the newest announcements, unless they refuse them or are all down. An error comes with its dataset.
    pub(crate) async fn flush(&self) -> Result<(), (String, KafkaError)> {
        while !self.is_flushed()? {
            sleep(FLUSH_PAUSE).await;
        }
        Ok(())
    }

    fn is_flushed(&self) -> Result<bool, (String, KafkaError)> {
        let state = self.state();
        let Some((dataset, outgoing)) = state.unconfirmed.iter().next() else { return Ok(true) };
        if let Some(Err(error)) = outgoing.result() {
            return Err((dataset.clone(), error));
        }
        let failure = self.failure(&state);
        let are_all_down = match &state.producer {
            Some(producer) => producer.events().are_all_brokers_down(),
            None => state.have_all_hung_up,
        };
        if failure.is_refusal() || are_all_down { Err((dataset.clone(), failure)) } else { Ok(false) }
    }

    /// Locks the state, and forgets the announcements that were confirmed meanwhile.
    fn state(&self) -> MutexGuard<'_, State> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let before = state.unconfirmed.len();
        state.unconfirmed.retain(|_, outgoing| !matches!(outgoing.result(), Some(Ok(()))));
        if state.unconfirmed.len() < before {
            state.cause = None;
        }
        if state.unconfirmed.is_empty() && state.failing_since.take().is_some() {
            tracing::info!("announces on Kafka again, topic {}", self.settings.topic);
        }
        state
    }

    fn failure(&self, state: &State) -> KafkaError {
        let failure = state
            .producer
            .as_ref()
            .and_then(|producer| producer.events().failure_after(state.cause.as_ref()));
        failure
            .or_else(|| state.cause.clone())
            .unwrap_or_else(|| KafkaError::no_answer(&self.settings.brokers))
    }

    fn enqueue(&self, producer: &BaseProducer<Events>, key: &str, outgoing: &Arc<Outgoing>) {
        let record = BaseRecord::with_opaque_to(&self.settings.topic, Arc::clone(outgoing));
        if let Err((error, _)) = producer.send(record.partition(PARTITION).key(key).payload(&outgoing.value))
            && error.rdkafka_error_code() != Some(RDKafkaErrorCode::QueueFull)
        {
            producer.events().reject(outgoing, &error);
        }
    }

    /// Runs one client after another until nobody else uses the sender. Creating and destroying them blocks.
    fn serve(self: &Arc<Self>) {
        let (mut topic, mut replacements) = (Topic::new(self.settings.clone()), Replacements::new());
        while Arc::strong_count(self) > 1 {
            let pause = match self.settings.client() {
                Ok(producer) => self.run(&producer, &mut topic, &mut replacements),
                Err(error) => {
                    self.state().cause = Some(error);
                    replacements.next_pause()
                }
            };
            replacement::wait(pause, || Arc::strong_count(self) > 1);
        }
    }

    /// Handles the events of `producer` until it must be replaced. Returns the pause before the next one.
    fn run(
        self: &Arc<Self>,
        producer: &Arc<BaseProducer<Events>>,
        topic: &mut Topic,
        replacements: &mut Replacements,
    ) -> Duration {
        let mut state = self.state();
        state.producer = Some(Arc::clone(producer));
        for (key, outgoing) in &state.unconfirmed {
            self.enqueue(producer, key, outgoing);
        }
        drop(state);
        let (mut is_new, mut failing_for, mut pause) = (true, None, None);
        while Arc::strong_count(self) > 1 && pause.is_none() {
            if producer.knows_brokers()
                && (std::mem::take(&mut is_new) || failing_for.is_some())
                && topic.ensure(producer.base())
            {
                self.state().cause = Some(KafkaError::Unconfirmed { topic: self.settings.topic.clone() });
            }
            producer.poll(if is_new { FIRST_PAUSE } else { PAUSE });
            failing_for = self.state().failing_since.map(|since| since.elapsed());
            pause = replacements.due(&**producer, failing_for.unwrap_or_default());
        }
        let mut state = self.state();
        (state.cause, state.producer) = (Some(self.failure(&state)), None);
        state.have_all_hung_up = producer.events().have_all_hung_up() && !producer.was_answered();
        pause.unwrap_or_default()
    }
}
