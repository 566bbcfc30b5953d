//! A topic, as an application and its operator use it.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use futures::executor::block_on;
use rdkafka::admin::{
    AdminClient, AdminOptions, AlterConfig, NewPartitions, NewTopic, ResourceSpecifier, TopicReplication,
    TopicResult,
};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::BorrowedMessage;
use rdkafka::producer::{BaseProducer, BaseRecord, Producer};
use rdkafka::{ClientConfig, Message, Offset, TopicPartitionList};

use crate::{PATIENCE, eventually};

const PAUSE: Duration = Duration::from_millis(100);

/// A topic with a client that writes to it.
pub struct Topic {
    /// The address of the broker.
    pub broker: SocketAddr,
    /// The name.
    pub name: String,
    partitions: i32,
    producer: BaseProducer,
}

impl Topic {
    /// Creates a topic, which is compacted unless `settings` say otherwise.
    pub fn create(
        broker: SocketAddr,
        name: &str,
        partitions: i32,
        settings: &[(&str, &str)],
    ) -> Result<Self> {
        let producer = client(broker).set("enable.idempotence", "true").create()?;
        let topic = Self { broker, name: name.to_owned(), partitions, producer };
        let policy = settings
            .iter()
            .all(|(name, _)| *name != "cleanup.policy")
            .then_some(&("cleanup.policy", "compact"));
        let new = NewTopic::new(name, partitions, TopicReplication::Fixed(1));
        let new = settings.iter().chain(policy).fold(new, |new, (name, value)| new.set(name, value));
        let admin = topic.admin()?;
        eventually(PAUSE, || succeeded(block_on(admin.create_topics([&new], &AdminOptions::new()))?))?;
        topic.wait_for_partitions()?;
        Ok(topic)
    }

    /// Waits until another program has created a topic with this number of partitions.
    pub fn open(broker: SocketAddr, name: &str, partitions: i32) -> Result<Self> {
        let topic = Self { broker, name: name.to_owned(), partitions, producer: client(broker).create()? };
        topic.wait_for_partitions().map(|()| topic)
    }

    /// Replaces all settings of a compacted topic.
    pub fn configure(&self, settings: &[(&str, &str)]) -> Result<()> {
        let all = AlterConfig::new(ResourceSpecifier::Topic(&self.name)).set("cleanup.policy", "compact");
        let all = settings.iter().fold(all, |all, (name, value)| all.set(name, value));
        let results = block_on(self.admin()?.alter_configs([&all], &AdminOptions::new()))?;
        results.into_iter().try_for_each(|result| result.map(drop).map_err(|(_, code)| code.into()))
    }

    /// Closes the segments until the broker has dropped all tombstones. The topic must have the settings [`EAGER`](crate::EAGER).
    ///
    /// Only a further message closes a segment. It is a tombstone for the key `filler`, which no record may have.
    pub fn drop_tombstones(&self, filler: &[u8]) -> Result<()> {
        eventually(Duration::from_secs(2), || {
            (0..self.partitions).try_for_each(|at| self.queue(self.message(filler, None).partition(at)))?;
            self.flush()?;
            let mut left = 0;
            self.read(|message| {
                left += usize::from(message.payload().is_none() && message.key() != Some(filler));
            })?;
            ensure!(left == 0, "the topic {} still has {left} tombstones", self.name);
            Ok(())
        })
    }

    /// Deletes the topic.
    pub fn delete(self) -> Result<()> {
        succeeded(block_on(self.admin()?.delete_topics(&[&self.name], &AdminOptions::new()))?)
    }

    /// Raises the number of partitions.
    pub fn grow(&mut self, partitions: i32) -> Result<()> {
        let more = NewPartitions::new(&self.name, partitions as usize);
        succeeded(block_on(self.admin()?.create_partitions([&more], &AdminOptions::new()))?)?;
        self.partitions = partitions;
        self.wait_for_partitions()
    }

    /// Removes the messages of the first partition before an offset.
    pub fn remove_before(&self, offset: i64) -> Result<()> {
        let mut list = TopicPartitionList::new();
        list.add_partition_offset(&self.name, 0, Offset::Offset(offset))?;
        let removed = block_on(self.admin()?.delete_records(&list, &AdminOptions::new()))?;
        Ok(removed
            .elements()
            .iter()
            .try_for_each(rdkafka::topic_partition_list::TopicPartitionListElem::error)?)
    }

    /// Begins a message. Without a value, it is a tombstone.
    #[must_use]
    pub fn message<'m>(&'m self, key: &'m [u8], value: Option<&'m [u8]>) -> BaseRecord<'m, [u8], [u8]> {
        BaseRecord { payload: value, ..BaseRecord::to(&self.name).key(key) }
    }

    /// Queues a message.
    pub fn queue(&self, mut message: BaseRecord<'_, [u8], [u8]>) -> Result<()> {
        let begun = Instant::now();
        while let Err((error, back)) = self.producer.send(message) {
            let is_full = error.rdkafka_error_code() == Some(RDKafkaErrorCode::QueueFull);
            ensure!(is_full && begun.elapsed() < PATIENCE, error);
            self.producer.poll(PAUSE);
            message = back;
        }
        Ok(())
    }

    /// Waits until the broker has all queued messages.
    pub fn flush(&self) -> Result<()> {
        Ok(self.producer.flush(PATIENCE)?)
    }

    /// Writes a message.
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<()> {
        self.queue(self.message(key.as_ref(), Some(value.as_ref())))?;
        self.flush()
    }

    /// Writes a tombstone.
    pub fn remove(&self, key: impl AsRef<[u8]>) -> Result<()> {
        self.queue(self.message(key.as_ref(), None))?;
        self.flush()
    }

    /// Returns a client for transactions.
    pub fn transactions(&self) -> Result<BaseProducer> {
        let producer: BaseProducer = client(self.broker)
            .set("transactional.id", &self.name)
            .set("transaction.timeout.ms", "600000")
            .create()?;
        producer.init_transactions(PATIENCE)?;
        Ok(producer)
    }

    /// Reads all messages, as a plain consumer does.
    pub fn read(&self, mut each: impl FnMut(&BorrowedMessage<'_>)) -> Result<()> {
        let mut settings = client(self.broker);
        settings.set("group.id", "plain").set("enable.auto.commit", "false");
        let consumer: BaseConsumer =
            settings.set("enable.partition.eof", "true").set("fetch.queue.backoff.ms", "10").create()?;
        let mut list = TopicPartitionList::new();
        list.add_partition_range(&self.name, 0, self.partitions - 1);
        list.set_all_offsets(Offset::Beginning)?;
        consumer.assign(&list)?;
        let (mut ends, begun) = (0, Instant::now());
        while ends < self.partitions {
            match consumer.poll(PAUSE) {
                Some(Err(KafkaError::PartitionEOF(_))) => ends += 1,
                Some(message) => each(&message?),
                None => ensure!(begun.elapsed() < PATIENCE, "the topic has no end"),
            }
        }
        Ok(())
    }

    fn admin(&self) -> Result<AdminClient<DefaultClientContext>> {
        Ok(client(self.broker).create()?)
    }

    fn wait_for_partitions(&self) -> Result<()> {
        let client = self.producer.client();
        eventually(PAUSE, || {
            let metadata = client.fetch_metadata(Some(&self.name), PATIENCE)?;
            let found = metadata.topics().first().context("no topic")?.partitions().len();
            ensure!(found == self.partitions as usize, "{found} partitions");
            (0..self.partitions).try_for_each(|partition| {
                Ok(client.fetch_watermarks(&self.name, partition, PATIENCE).map(drop)?)
            })
        })
    }
}

fn client(broker: SocketAddr) -> ClientConfig {
    let mut settings = ClientConfig::new();
    settings.set("bootstrap.servers", broker.to_string());
    settings
}

fn succeeded(results: Vec<TopicResult>) -> Result<()> {
    results
        .into_iter()
        .try_for_each(|result| result.map(drop).map_err(|(topic, code)| anyhow!("{topic}: {code}")))
}
