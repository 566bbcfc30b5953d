//! Asks the brokers about the topics. All functions block.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result, anyhow, bail, ensure};
use futures::executor::block_on;
use hollowcast_runtime::feed::CopyAgain;
use rdkafka::admin::{AdminClient, AdminOptions, ResourceSpecifier};
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::{Message as _, Offset, TopicPartitionList};

use super::position::Position;
use crate::client::KafkaClient;
use crate::events::Events;
use crate::settings::Settings;

/// The longest wait for an answer of the brokers.
const PATIENCE: Duration = Duration::from_secs(10);
/// The first waits for an answer. After each, a client that knows no broker gives up.
const FIRST_WAITS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];
/// The time after which a new client looks whether its login was refused.
const LOGIN: Duration = Duration::from_secs(2);
/// With a shorter life of tombstones, any pause would force a replay.
const SHORTEST_RETENTION: Duration = Duration::from_secs(10);

const READER: [(&str, &str); 2] = [("isolation.level", "read_committed"), ("auto.offset.reset", "error")];
/// The end of a partition must include open transactions.
const SURVEYOR: [(&str, &str); 2] = [("isolation.level", "read_uncommitted"), ("group.id", "")];

pub(super) struct Cluster {
    settings: Settings,
    topics: Vec<String>,
    allow_uncompacted: bool,
    /// Dropped after a failure, so that the next one has renewed credentials.
    surveyor: Mutex<Option<Arc<BaseConsumer<Events>>>>,
}

impl Cluster {
    pub(super) fn new(settings: Settings, topics: Vec<String>, allow_uncompacted: bool) -> Self {
        Self { surveyor: Mutex::default(), settings, topics, allow_uncompacted }
    }

    pub(super) fn brokers(&self) -> &str {
        &self.settings.brokers
    }

    /// Returns the first or the next offset of each partition. Fails with [`CopyAgain`] if a topic is missing.
    pub(super) fn survey(&self, side: Offset) -> Result<Position> {
        let kept = || self.surveyor.lock().unwrap_or_else(PoisonError::into_inner);
        let surveyor = kept().clone().filter(|surveyor| !surveyor.knows_no_broker());
        let surveyor = surveyor.map_or_else(|| self.connect(), Ok)?;
        let position = self.survey_with(&surveyor, side);
        *kept() = surveyor.events().failure().is_none().then(|| Arc::clone(&surveyor));
        position
    }

    fn connect(&self) -> Result<Arc<BaseConsumer<Events>>> {
        let surveyor = self.settings.with(&SURVEYOR).client::<BaseConsumer<Events>>()?;
        if surveyor.fetch_metadata(self.topics.first().map(String::as_str), LOGIN).is_err() {
            take_events(&surveyor);
            if let Some(refusal) = surveyor.events().refusal() {
                return Err(for_source(refusal));
            }
        }
        Ok(surveyor)
    }

    fn survey_with(&self, surveyor: &BaseConsumer<Events>, side: Offset) -> Result<Position> {
        let caught_up = SystemTime::now();
        take_events(surveyor);
        let counts =
            self.topics.iter().map(|topic| self.partitions(surveyor, topic)).collect::<Result<Vec<_>>>()?;
        let mut list = TopicPartitionList::new();
        for (topic, count) in self.topics.iter().zip(counts) {
            (0..count).try_for_each(|partition| list.add_partition_offset(topic, partition as i32, side))?;
        }
        let list = ask(surveyor, |wait| surveyor.offsets_for_times(list.clone(), wait))
            .map_err(|error| self.explain(surveyor, &error))?;
        let offsets = self.topics.iter().map(|topic| {
            let partitions = list.elements_for_topic(topic);
            let offsets = partitions.iter().map(|partition| match (partition.error(), partition.offset()) {
                (Ok(()), Offset::Offset(offset)) => Ok(offset),
                _ => Err(anyhow!("partition {} of the topic {topic} has no leader", partition.partition())),
            });
            offsets.collect::<Result<Vec<_>>>()
        });
        let offsets = offsets.collect::<Result<_>>()?;
        let cluster = surveyor.client().fetch_cluster_id(PATIENCE).context("Kafka has no cluster id")?;
        surveyor.events().succeed();
        Ok(Position { cluster, offsets, caught_up })
    }

    fn partitions(&self, surveyor: &BaseConsumer<Events>, topic: &str) -> Result<usize> {
        let metadata = ask(surveyor, |wait| surveyor.fetch_metadata(Some(topic), wait))
            .map_err(|error| self.explain(surveyor, &error))?;
        // Such a broker may not know the topic either.
        ensure!(
            !metadata.brokers().is_empty(),
            "Kafka lists no brokers, because the one that answers starts or stops"
        );
        let found = metadata.topics().first().with_context(|| format!("Kafka does not describe {topic}"))?;
        match found.error().map(RDKafkaErrorCode::from) {
            None => Ok(found.partitions().len()),
            Some(RDKafkaErrorCode::UnknownTopicOrPartition) => {
                Err(CopyAgain(format!("the topic {topic} does not exist: check kafka.topics")).into())
            }
            Some(code) => Err(for_source(surveyor.events().explain(code, format!("{topic}: {code}")))),
        }
    }

    /// Checks the settings of the topics, and returns the shortest time for which one of them keeps its tombstones.
    pub(super) fn tombstone_retention(&self) -> Result<Duration> {
        let admin = self.settings.client::<AdminClient<Events>>()?;
        let topics: Vec<_> = self.topics.iter().map(|topic| ResourceSpecifier::Topic(topic)).collect();
        let options = AdminOptions::new().request_timeout(Some(PATIENCE));
        let found = block_on(admin.describe_configs(&topics, &options)).map_err(|error| {
            // An admin client does not tell why its login has failed.
            self.connect()
                .err()
                .unwrap_or_else(|| anyhow!("Kafka does not tell the settings of the topics: {error}"))
        })?;
        // The client takes a tenth of a second to end. If no thread can be started, it ends here.
        drop(std::thread::Builder::new().spawn(move || drop(admin)));
        let mut shortest = Duration::MAX;
        for (topic, found) in self.topics.iter().zip(found) {
            let setting = |name| found.as_ref().ok()?.get(name)?.value.as_deref();
            let Some(policy) = setting("cleanup.policy") else {
                bail!(
                    "Kafka does not tell the settings of the topic {topic}: grant the permission DescribeConfigs on it"
                );
            };
            ensure!(
                policy == "compact" || self.allow_uncompacted,
                "the topic {topic} has cleanup.policy={policy}, so it loses records that nobody has deleted: \
                 run `{}`, or set kafka.allow_uncompacted",
                self.command(topic, "cleanup.policy=compact")
            );
            let retention = setting("delete.retention.ms").filter(|_| policy.contains("compact"));
            let retention =
                retention.and_then(|text| text.parse().ok()).map_or(Duration::MAX, Duration::from_millis);
            ensure!(
                retention >= SHORTEST_RETENTION,
                "the topic {topic} keeps tombstones for only {retention:?}, so deletions would be missed: run `{}`",
                self.command(topic, "delete.retention.ms=86400000")
            );
            shortest = shortest.min(retention);
        }
        Ok(shortest)
    }

    fn command(&self, topic: &str, setting: &str) -> String {
        let brokers = self.brokers();
        format!(
            "kafka-configs.sh --bootstrap-server {brokers} --alter --topic {topic} --add-config {setting}"
        )
    }

    /// Returns a client that reads all partitions from a position.
    pub(super) fn read_from(&self, position: &Position) -> Result<Arc<BaseConsumer<Events>>> {
        let mut list = TopicPartitionList::new();
        for (topic, offsets) in self.topics.iter().zip(&position.offsets) {
            for (partition, offset) in (0..).zip(offsets) {
                list.add_partition_offset(topic, partition, Offset::Offset(*offset))?;
            }
        }
        let consumer: Arc<BaseConsumer<Events>> = self.settings.with(&READER).client()?;
        consumer.assign(&list)?;
        Ok(consumer)
    }

    /// Finds the partitions of a topic that have no message from the offset in `starts` on. Returns them with the ends of their committed part.
    ///
    /// The position of a client moves only with messages, and its event for the end of a partition does not name the topic.
    pub(super) fn empty_tails(&self, topic: &str, starts: &[(i32, i64)]) -> Result<Vec<(i32, i64)>> {
        let consumer: Arc<BaseConsumer<Events>> =
            self.settings.with(&READER).with(&[("enable.partition.eof", "true")]).client()?;
        let (mut asked, mut assigned) = (TopicPartitionList::new(), TopicPartitionList::new());
        starts
            .iter()
            .try_for_each(|(partition, _)| asked.add_partition_offset(topic, *partition, Offset::End))?;
        // The ends are learnt first, so that no message before them can appear later.
        let (ends, mut open) =
            (ask(&consumer, |wait| consumer.offsets_for_times(asked.clone(), wait))?, HashMap::new());
        for &(partition, start) in starts {
            if let Some(Offset::Offset(end)) =
                ends.find_partition(topic, partition).map(|found| found.offset())
                && end > start
            {
                assigned.add_partition_offset(topic, partition, Offset::Offset(start))?;
                open.insert(partition, end);
            }
        }
        consumer.assign(&assigned)?;
        let (mut empty, begun) = (Vec::new(), Instant::now());
        while !open.is_empty() && begun.elapsed() < PATIENCE && !consumer.knows_no_broker() {
            match consumer.poll(Duration::from_millis(100)) {
                Some(Err(KafkaError::PartitionEOF(partition))) => empty.extend(open.remove_entry(&partition)),
                Some(Ok(message)) => drop(open.remove(&message.partition())),
                Some(Err(error))
                    if error.rdkafka_error_code() == Some(RDKafkaErrorCode::GroupAuthorizationFailed) => {}
                Some(Err(error)) => return Err(error.into()),
                None => {}
            }
        }
        Ok(empty)
    }

    /// Only the events of the client tell why a request has failed.
    fn explain(&self, surveyor: &BaseConsumer<Events>, error: &KafkaError) -> anyhow::Error {
        use RDKafkaErrorCode::{LeaderNotAvailable, NotLeaderForPartition};
        if matches!(error.rdkafka_error_code(), Some(LeaderNotAvailable | NotLeaderForPartition)) {
            return anyhow!("a partition of {} has no leader", self.settings.topic);
        }
        tracing::debug!("a request to Kafka has failed: {error}");
        take_events(surveyor);
        let refusal = Some(surveyor.events().explain_error(error)).filter(crate::KafkaError::is_refusal);
        let failure = refusal
            .or_else(|| surveyor.events().failure())
            .unwrap_or_else(|| crate::KafkaError::no_answer(self.brokers()));
        surveyor.events().fail(failure.clone());
        for_source(failure)
    }
}

/// Repeats `request` with longer waits, which add up to [`PATIENCE`], unless no answer can come any more.
fn ask<T>(client: &BaseConsumer<Events>, request: impl Fn(Duration) -> KafkaResult<T>) -> KafkaResult<T> {
    for wait in FIRST_WAITS {
        let answer = request(wait);
        if answer.is_ok() || client.knows_no_broker() {
            return answer;
        }
    }
    request(PATIENCE - FIRST_WAITS.iter().sum::<Duration>())
}

fn take_events(surveyor: &BaseConsumer<Events>) {
    while surveyor.poll(Duration::from_millis(1)).is_some() {}
}

/// Names the rights of a source instead of those of a bus.
pub(super) fn for_source(error: crate::KafkaError) -> anyhow::Error {
    match error {
        crate::KafkaError::Refused { topic, cause } => {
            anyhow!(
                "Kafka refused the request: {cause}; grant the permissions Read and DescribeConfigs on {topic}"
            )
        }
        error => error.into(),
    }
}
