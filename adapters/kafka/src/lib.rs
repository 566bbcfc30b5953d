//! Announces versions of Hollowcast datasets on [Kafka](https://kafka.apache.org), so that consumers follow within milliseconds.
//!
//! A [`KafkaBus`] connects producers and consumers through a topic:
//!
//! ```no_run
//! # async fn example(schema: hollowcast::Schema) -> Result<(), Box<dyn std::error::Error>> {
//! use hollowcast::{Consumer, Dataset, Producer};
//! use hollowcast_kafka::KafkaBus;
//!
//! let bus = KafkaBus::open("kafka://kafka1.example.com,kafka2.example.com")?;
//! let movies = Dataset::open("./data/movies")?;
//!
//! // In the producer
//! let producer = Producer::builder(&movies, schema).bus(&bus).start().await?;
//!
//! // In each service
//! let consumer = Consumer::builder(&movies).bus(&bus).start().await?;
//! # Ok(())
//! # }
//! ```
//!
//! # Address
//!
//! `kafka://HOST[:PORT][,HOST[:PORT]…][/TOPIC][?PROPERTY=VALUE&…]`. The default port is 9092, the default topic `hollowcast`. Properties have the names of
//! [librdkafka](https://github.com/confluentinc/librdkafka/blob/master/CONFIGURATION.md). `?properties=FILE` reads more of them from a
//! `client.properties`, which may also have the names of the Java client.
//!
//! A user and password stand before the first host, `kafka://USER:PASSWORD@HOST`, or in the environment. They select
//! SASL PLAIN, unless `sasl.mechanism` says otherwise. PLAIN reveals the password, so `security.protocol` must then be
//! set. Write `?`, `@`, `%` and `:` in them as `%3F`, `%40`, `%25` and `%3A`.
//!
//! | variable | property |
//! |---|---|
//! | `KAFKA_USER` | `sasl.username` |
//! | `KAFKA_PASSWORD` | `sasl.password` |
//! | `KAFKA_KEY_PASSWORD` | `ssl.key.password` |
//! | `KAFKA_CLIENT_SECRET` | `sasl.oauthbearer.client.secret` |
//!
//! TLS, client certificates, SCRAM and OAuth need the feature `tls`, which links the system's OpenSSL, or `tls-vendored`, which compiles it into the program:
//!
//! - SCRAM: `?security.protocol=SASL_SSL&sasl.mechanism=SCRAM-SHA-512&ssl.ca.location=ca.pem`
//! - client certificate: `?security.protocol=SSL&ssl.ca.location=ca.pem&ssl.certificate.location=client.pem&ssl.key.location=client.key`
//! - OAuth: `?sasl.oauthbearer.token.file=FILE`, `?sasl.oauthbearer.token.command=COMMAND`, or `?sasl.oauthbearer.token.endpoint.url=URL&sasl.oauthbearer.client.id=ID`
//!
//! When the brokers refuse a client, the files are read again, so renewed passwords and certificates need no restart.
//! It backs off to at most one connection in ten seconds.
//!
//! # Topic and rights
//!
//! The first announcement or watcher creates a missing topic, with one partition, compaction and the brokers' default replication. If the login may not
//! create topics, create it with `kafka-topics.sh --bootstrap-server HOST:9092 --create --topic hollowcast --partitions 1 --config cleanup.policy=compact`. A topic
//! without compaction works as well, and of several partitions only the first is used.
//!
//! Producers need the right to write the topic, and consumers that to read it. The bus uses no consumer group.
//!
//! # Beside other Kafka clients
//!
//! If your program has its own `rdkafka` client with OpenSSL, call `openssl_sys::init()` at the start of `main`.
//! Otherwise OpenSSL frees its state when the process exits, and the threads of the bus can then crash with SIGSEGV.
//! With the feature `tls`, [`KafkaBus::open`] makes that call too, but it only acts before the first use of OpenSSL.
//!
//! # While Kafka is away
//!
//! Nothing waits for Kafka: producers publish, consumers poll the store, and both connect again by themselves. Only the first announcement that fails
//! delays a version, by 2 s. Announcements are sent when the brokers are back, but they are only hints, so none has to arrive.

#![deny(unsafe_code)]

mod assignment;
mod client;
mod error;
mod events;
mod follower;
#[cfg(feature = "tls")]
mod https;
#[cfg(feature = "tls")]
mod oauth;
mod replacement;
mod sender;
mod settings;
#[cfg(feature = "source")]
mod source;
mod topic;
mod watcher;

/// What only the other crates of Hollowcast need. It promises no stable API.
#[cfg(feature = "source")]
#[doc(hidden)]
pub mod internal {
    pub use crate::source::{KafkaConfiguration, KafkaSource, decode_avro, decode_protobuf};
}

use std::fmt;
use std::sync::{Arc, Once};

use async_trait::async_trait;
use hollowcast::Dataset;
use hollowcast::announce::{AnnounceError, Announcement, AnnouncementWatcher, Bus};
use tokio::sync::OnceCell;

pub use error::KafkaError;
use sender::Sender;
use settings::Settings;
use watcher::Watchers;

/// A bus on Kafka, for any number of datasets. Cheap to clone; all clones share their connections.
#[derive(Clone)]
pub struct KafkaBus {
    settings: Settings,
    /// Started by the first announcement.
    sender: Arc<OnceCell<Arc<Sender>>>,
    watchers: Arc<Watchers>,
    /// Started by the first watcher.
    follower: Arc<Once>,
}

impl KafkaBus {
    /// Opens the bus at `url`; see the [documentation of the crate](crate#address) for its parts.
    ///
    /// The first announcement and the first watcher connect in the background, and connect again whenever the connection is lost.
    ///
    /// # Errors
    /// If the URL or a property is invalid, but not if the brokers cannot be reached.
    pub fn open(url: &str) -> Result<Self, KafkaError> {
        let settings = Settings::parse(url, |name| std::env::var(name).ok())?;
        Ok(Self {
            settings,
            sender: Arc::default(),
            watchers: Watchers::new(),
            follower: Arc::new(Once::new()),
        })
    }

    async fn sender(&self) -> Result<&Arc<Sender>, KafkaError> {
        self.sender.get_or_try_init(|| async { Sender::start(self.settings.clone()) }).await
    }
}

impl fmt::Debug for KafkaBus {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "KafkaBus(kafka://{}/{})", self.settings.brokers, self.settings.topic)
    }
}

#[async_trait]
impl Bus for KafkaBus {
    async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError> {
        let (dataset, bytes) = (&announcement.dataset, announcement.encode()?);
        let announced = async { self.sender().await?.send(dataset, bytes).await };
        announced.await.map_err(|error| AnnounceError::Bus { dataset: dataset.clone(), source: error.into() })
    }

    async fn flush(&self) -> Result<(), AnnounceError> {
        let Some(sender) = self.sender.get() else { return Ok(()) };
        sender.flush().await.map_err(|(dataset, error)| AnnounceError::Bus { dataset, source: error.into() })
    }

    fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher> {
        let watcher = self.watchers.watch(dataset);
        self.follower.call_once(|| follower::start(self.settings.clone(), &self.watchers));
        Box::new(watcher)
    }
}
