//! Announces versions of Hollowcast datasets on [NATS](https://nats.io), so that consumers follow within milliseconds.
//!
//! A [`NatsBus`] connects producers and consumers through a key-value bucket, for which the servers need `jetstream`:
//!
//! ```no_run
//! # async fn example(schema: hollowcast::Schema) -> Result<(), Box<dyn std::error::Error>> {
//! use hollowcast::{Consumer, Dataset, Producer};
//! use hollowcast_nats::NatsBus;
//!
//! let bus = NatsBus::open("nats://nats.example.com")?;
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
//! `nats://HOST[:PORT][,HOST[:PORT]…][/BUCKET][?PARAMETER=VALUE&…]`, or `tls://…` to refuse servers without TLS. The default port is 4222, the default bucket
//! `hollowcast`. A user and password, or a token, stand before the first host: `nats://USER:PASSWORD@HOST`.
//! A list of URLs, such as `nats://a,nats://b`, works too.
//!
//! | parameter | variable | |
//! |---|---|---|
//! | | `NATS_USER`, `NATS_PASSWORD` | user and password, or a token as the user alone |
//! | | `NATS_TOKEN` | a token, if there is no other login |
//! | `credentials` | `NATS_CREDS` | credentials file with a user's JWT and key |
//! | `nkey` | `NATS_NKEY` | file with the seed of a user's key |
//! | `ca` | `NATS_CA` | certificates that the servers' certificates are verified against, instead of those of the system |
//! | `cert`, `key` | `NATS_CERT`, `NATS_KEY` | certificate and private key of the client |
//! | `tls_first` | | `true` to begin with the TLS handshake, for servers with `handshake_first` |
//! | `inbox_prefix` | | replaces `_INBOX` in the subjects of answers |
//!
//! The variables are those of the command `nats`. They apply if the URL does not have the setting; a login in the URL replaces every login of the environment.
//! The files are read again for each connection.
//!
//! # Permissions
//!
//! | | publish | subscribe |
//! |---|---|---|
//! | producer | `$KV.BUCKET.>` | `_INBOX.>` |
//! | consumer | `$JS.API.DIRECT.GET.KV_BUCKET.>` | `$KV.BUCKET.>`, `_INBOX.>` |
//!
//! The first announcement creates a missing bucket, which takes the right to publish to `$JS.API.>`. Without it, create the bucket with `nats kv add BUCKET`.
//!
//! # While NATS is away
//!
//! Nothing waits for NATS: producers publish, consumers poll the store, and both connect again by themselves. Announcements are only hints, so none has to arrive.

#![forbid(unsafe_code)]

mod bucket;
mod error;
mod link;
mod login;
mod outage;
mod outbox;
mod settings;
mod watcher;

use std::sync::Arc;

use async_trait::async_trait;
use hollowcast::Dataset;
use hollowcast::announce::{AnnounceError, Announcement, AnnouncementWatcher, Bus};

use bucket::Bucket;
pub use error::NatsError;
use outbox::Outbox;
use settings::Settings;
use watcher::Watcher;

/// A bus on NATS, for any number of datasets. Cheap to clone; all clones share a connection.
#[derive(Clone)]
pub struct NatsBus {
    bucket: Bucket,
    outbox: Arc<Outbox>,
}

impl NatsBus {
    /// Opens the bus at `url`; see the [documentation of the crate](crate#address) for its parts.
    ///
    /// The connection is made in the background, and made again whenever it is lost. Failures are logged.
    ///
    /// # Errors
    /// If the URL is invalid or a file that it names cannot be read, but not if the servers cannot be reached.
    ///
    /// # Panics
    /// Outside of a Tokio runtime.
    pub fn open(url: &str) -> Result<Self, NatsError> {
        let settings = Settings::parse(url, |name| std::env::var(name).ok())?;
        let bucket = Bucket::connect(settings)?;
        Ok(Self { outbox: Arc::new(Outbox::new(bucket.clone())), bucket })
    }
}

#[async_trait]
impl Bus for NatsBus {
    async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError> {
        let bytes = announcement.encode()?;
        let dataset = &announcement.dataset;
        let announced = self.outbox.put(dataset, bytes.into()).await;
        announced.map_err(|error| AnnounceError::Bus { dataset: dataset.clone(), source: error.into() })
    }

    async fn flush(&self) -> Result<(), AnnounceError> {
        let flushed = self.outbox.flush().await;
        flushed.map_err(|(dataset, error)| AnnounceError::Bus { dataset, source: error.into() })
    }

    fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher> {
        Box::new(Watcher::new(self.bucket.clone(), self.bucket.subject(&dataset.url())))
    }
}
