//! A dataset on an S3 server, with a producer and consumers behind a network that tests damage.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use hollowcast::announce::PollOptions;
use hollowcast::consumer::Memory;
use hollowcast::producer::{CycleOutcome, ProducerBuilder, TakeoverPolicy};
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Consumer, Dataset, Producer, Schema};
use hollowcast_integration::{Bucket, Proxy, S3Server, Toxiproxy};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::movies_capnp::movie;
use hollowcast_measure::record::GeneratedRecord;
use hollowcast_nats::NatsBus;
use tempfile::TempDir;

/// Number of consumers that follow from the beginning.
const CONSUMERS: usize = 3;
/// Number of records in the first version.
const RECORDS: u32 = 2_000;
/// Number of records that each further version changes.
const CHANGED: u32 = 20;
/// The longest time in which a published version reaches all consumers. They poll the store less often than this while they are connected to a bus, so that a
/// lost announcement fails the test.
const PATIENCE: Duration = Duration::from_secs(45);

/// The servers and all members of the fleet. They end with the test.
pub(crate) struct Site {
    pub(crate) s3: S3Server,
    /// The way of producer and consumers to the S3 server.
    pub(crate) network: Arc<Proxy>,
    /// The bucket behind the network.
    pub(crate) bucket: Bucket,
    producer: Producer,
    consumers: Vec<Consumer>,
    /// How long the last publish took, and when it ended.
    published: (Duration, Instant),
    /// The URL of the NATS bus.
    bus: String,
    /// The dataset without the network.
    direct: Dataset,
    folder: TempDir,
    _toxiproxy: Toxiproxy,
}

impl Site {
    /// Starts a fleet on the first version, with the NATS bus at this URL.
    pub(crate) async fn start(bus: &str) -> Result<Self> {
        Self::start_with(bus, |producer, _| producer).await
    }

    /// Starts a fleet whose producer has the settings of `adjust`.
    pub(crate) async fn start_with(
        bus: &str,
        adjust: impl FnOnce(ProducerBuilder, &Arc<Proxy>) -> ProducerBuilder,
    ) -> Result<Self> {
        let (s3, toxiproxy) = tokio::try_join!(S3Server::start(), Toxiproxy::start())?;
        let network = Arc::new(toxiproxy.proxy(s3.address()).await?);
        let direct = s3.create_bucket("releases")?;
        let bucket = direct.clone().through(&network);
        let folder = tempfile::tempdir()?;
        let builder = producer(&dataset(&bucket)?, folder.path().join("producer"))?;
        let producer = adjust(builder.bus(&NatsBus::open(bus)?), &network).start().await?;
        let mut site = Self {
            s3,
            network,
            bucket,
            producer,
            consumers: Vec::new(),
            published: (Duration::ZERO, Instant::now()),
            bus: bus.to_owned(),
            direct: dataset(&direct)?,
            folder,
            _toxiproxy: toxiproxy,
        };
        site.release_all(RECORDS).await?;
        for _ in 0..CONSUMERS {
            site.join().await?;
        }
        Ok(site)
    }

    /// Publishes a version with this number of records.
    pub(crate) async fn release_all(&mut self, records: u32) -> hollowcast::Result<CycleOutcome> {
        let (number, begun) = (next(&self.producer), Instant::now());
        let write = |id| move |movie: movie::Builder<'_>| Movie::write(id, number, movie);
        let outcome = self
            .producer
            .cycle(|writer| (0..records).try_for_each(|id| writer.add::<movie::Owned>(write(id))))
            .await;
        self.published = (begun.elapsed(), Instant::now());
        outcome
    }

    /// Publishes the next version, which changes a few records.
    pub(crate) async fn release(&mut self) -> hollowcast::Result<CycleOutcome> {
        let begun = Instant::now();
        let outcome = release(&mut self.producer).await;
        self.published = (begun.elapsed(), Instant::now());
        outcome
    }

    /// Lets the producer stand by until it is its turn again, and prints how long that took.
    pub(crate) async fn take_over(self) -> Result<Self> {
        let begun = Instant::now();
        let producer = self.producer.stand_by().await.take_over().await?;
        println!("a standby took over {:.1} s later", begun.elapsed().as_secs_f64());
        Ok(Self { producer, ..self })
    }

    /// Starts one more consumer, with a state directory of its own.
    pub(crate) async fn join(&mut self) -> Result<()> {
        let folder = self.folder_of(&format!("consumer-{}", self.consumers.len()));
        let builder = Consumer::builder(&dataset(&self.bucket)?).memory(Memory::Mapped(Some(folder)));
        let builder = builder.poll(PollOptions::beside_a_bus());
        self.consumers.push(builder.bus(&NatsBus::open(&self.bus)?).start().await?);
        Ok(())
    }

    /// Ends a consumer and starts it again with its state directory.
    pub(crate) async fn restart_consumer(&mut self) -> Result<()> {
        self.consumers.pop();
        self.join().await
    }

    /// Waits until all consumers have the newest version, prints how long that took, and checks that there is one undamaged chain of versions.
    pub(crate) async fn recovers(&self, after: &str) -> Result<()> {
        let newest = self.producer.state();
        let (took, published) = self.published;
        let (version, fingerprint) = (newest.version(), newest.fingerprint());
        for (number, consumer) in self.consumers.iter().enumerate() {
            while consumer.read().version() != version {
                let found = consumer.read().version();
                ensure!(
                    published.elapsed() < PATIENCE,
                    "{after}: consumer {number} stays at version {found}, expected {version}"
                );
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            assert_eq!(consumer.read().fingerprint(), fingerprint, "{after}: consumer {number}");
        }
        println!(
            "{after}: version {version} was published in {:.2} s and was everywhere {:.2} s later",
            took.as_secs_f64(),
            published.elapsed().as_secs_f64()
        );
        let found = verify(&self.direct, VerifyOptions::default()).await?;
        assert_eq!(found.versions, version.0, "{after}: versions in the chain");
        Ok(())
    }

    /// The folder of a member of the fleet.
    pub(crate) fn folder_of(&self, member: &str) -> PathBuf {
        self.folder.path().join(member)
    }
}

/// Opens the dataset. Each member of the fleet does this itself, so that it has connections of its own.
fn dataset(bucket: &Bucket) -> hollowcast::Result<Dataset> {
    bucket.store()?.dataset(Movie::DATASET)
}

/// Configures a producer whose state directory is `folder`.
pub(crate) fn producer(dataset: &Dataset, folder: PathBuf) -> Result<ProducerBuilder> {
    let builder = Producer::builder(dataset, Schema::of::<movie::Owned>()?);
    Ok(builder.memory(Memory::Mapped(Some(folder))).takeover(TakeoverPolicy::TakeOver).snapshot_every(4))
}

/// Publishes the next version, which changes a few records.
pub(crate) async fn release(producer: &mut Producer) -> hollowcast::Result<CycleOutcome> {
    let number = next(producer);
    let write = |id| move |movie: movie::Builder<'_>| Movie::write(id, number, movie);
    producer
        .incremental(|writer| (0..CHANGED).try_for_each(|id| writer.upsert::<movie::Owned>(write(id))))
        .await
}

/// The number of the next version, which its new records contain.
fn next(producer: &Producer) -> u32 {
    producer.version().0 as u32 + 1
}
