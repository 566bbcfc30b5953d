//! A dataset of cities in a store with a script, and a clock that tests can pause.

use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use futures::stream::TryStreamExt;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};

use hollowcast::consumer::{Compacted, ConsumerBuilder, Memory, PollOptions, Refresh, RefreshListener, Wait};
use hollowcast::environment::{Environment, PausableClock, SeededRandom};
use hollowcast::internal::loader::VersionLoader;
use hollowcast::producer::{Compression, ProducerBuilder, SnapshotBuilder, TakeoverPolicy};
use hollowcast::store::RetryOptions;
use hollowcast::tools::{VerificationReport, VerifyOptions, verify};
use hollowcast::{Consumer, Dataset, Operator, Producer, Result, Retention, RetentionPolicy, Schema, Store};

use super::store::ScriptedStore;
use crate::support::cities::{add, schema, upsert};
use crate::support::packing::folder_on_disk;
use crate::support::published;

/// Name of the dataset.
pub(crate) const DATASET: &str = "places";

/// A store, a folder for the state directory of a host, a clock and randomness.
pub(crate) struct Fixture {
    pub(crate) store: ScriptedStore,
    pub(crate) environment: Environment,
    pub(crate) folder: tempfile::TempDir,
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let start = SystemTime::UNIX_EPOCH + Duration::from_secs(1_800_000_000);
        let clock = Arc::new(PausableClock::starting_at(start));
        let random = Arc::new(SeededRandom::new(7));
        Self {
            store: ScriptedStore::new(),
            environment: Environment { clock, random },
            folder: tempfile::tempdir().unwrap(),
        }
    }

    /// A fixture whose host can pack rows.
    pub(crate) fn on_disk() -> Self {
        Self { folder: folder_on_disk(), ..Self::new() }
    }

    pub(crate) fn dataset(&self) -> Dataset {
        self.dataset_through(&self.store)
    }

    /// The dataset as a process sees it whose requests go through `client`.
    pub(crate) fn dataset_through(&self, client: &ScriptedStore) -> Dataset {
        let store = Store::new("memory://rules", Arc::new(client.clone()));
        // Some tests cannot pause the clock, and wait until a store that is down is given up.
        let retries = RetryOptions { limit: Duration::from_secs(2), ..RetryOptions::default() };
        store.dataset(DATASET).unwrap().with_environment(self.environment.clone()).with_retries(retries)
    }

    /// A producer on the heap that takes over from any other, and may remove any number of keys.
    pub(crate) fn producer_builder(&self, schema: Schema) -> ProducerBuilder {
        self.guarded_builder(schema).allow_shrink()
    }

    /// The same without any consent.
    pub(crate) fn guarded_builder(&self, schema: Schema) -> ProducerBuilder {
        let builder = Producer::builder(&self.dataset(), schema);
        builder.memory(Memory::Heap).takeover(TakeoverPolicy::TakeOver)
    }

    pub(crate) async fn producer(&self) -> Producer {
        self.producer_builder(schema()).start().await.unwrap()
    }

    /// A producer that has published these cities as version 1.
    pub(crate) async fn producer_with(&self, cities: &[(u32, &str)]) -> Producer {
        let mut producer = self.producer().await;
        assert_eq!(published(producer.cycle(|writer| add(writer, cities)).await).version.0, 1);
        producer
    }

    /// A consumer on the heap that does not wait for a first version.
    pub(crate) fn consumer_builder(&self) -> ConsumerBuilder {
        Consumer::builder(&self.dataset()).memory(Memory::Heap).wait(Wait::Never)
    }

    /// The same, but it refreshes only when the test asks it to.
    pub(crate) fn quiet_consumer(&self) -> ConsumerBuilder {
        self.consumer_builder().poll(hourly_polls())
    }

    pub(crate) async fn consumer(&self) -> Consumer {
        self.consumer_builder().start().await.unwrap()
    }

    /// The state directory of the host.
    pub(crate) fn mapped(&self) -> Memory {
        Memory::Mapped(Some(self.folder.path().to_owned()))
    }

    pub(crate) fn operator(&self) -> Operator {
        Operator::new(&self.dataset(), "ops")
    }

    /// Loads versions onto the heap.
    pub(crate) fn loader(&self) -> VersionLoader {
        VersionLoader::open(&self.dataset(), &Memory::Heap).unwrap()
    }

    /// Builds snapshots as a separate process does.
    pub(crate) fn snapshot_builder(&self) -> SnapshotBuilder {
        SnapshotBuilder::new(self.loader(), "builder", Compression::default())
    }

    /// Retention that keeps this number of versions, whatever their age.
    pub(crate) fn retention(&self, versions: u64) -> Retention {
        self.retention_by(RetentionPolicy { versions, max_age: Duration::ZERO })
    }

    pub(crate) fn retention_by(&self, policy: RetentionPolicy) -> Retention {
        // Without the test of the store, all deletions are those of retention.
        Retention::new(
            &self.dataset().with_writers(hollowcast::store::Writers::SingleWriter),
            "keeper",
            policy,
        )
    }

    /// Fetches and checks every object that the log leads to.
    pub(crate) async fn verify(&self) -> Result<VerificationReport> {
        verify(&self.dataset(), VerifyOptions::default()).await
    }

    /// Paths of the objects in `folder` of the dataset, sorted.
    pub(crate) async fn objects(&self, folder: &str) -> Vec<String> {
        let prefix = Path::from(format!("{DATASET}/{folder}"));
        let listed = self.store.inner().list(Some(&prefix)).map_ok(|object| object.location.to_string());
        let mut names: Vec<String> = listed.try_collect().await.unwrap();
        names.sort();
        names
    }

    /// Deletes the dataset.
    pub(crate) async fn remove(&self) {
        for folder in ["log", "manifests", "snapshots", "deltas", "reverse", "hints"] {
            for object in self.objects(folder).await {
                self.store.inner().delete(&Path::from(object)).await.unwrap();
            }
        }
    }

    /// Flips a bit in the middle of an object.
    pub(crate) async fn damage(&self, object: &str) {
        let path = Path::from(object);
        let mut bytes = self.store.inner().get(&path).await.unwrap().bytes().await.unwrap().to_vec();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0x40;
        self.store.inner().put(&path, bytes.into()).await.unwrap();
    }
}

/// Publishes `count` more versions, each with a new city. Returns the versions that came with a snapshot.
pub(crate) async fn grow(producer: &mut Producer, count: u32) -> Vec<u64> {
    let mut with_snapshot = Vec::new();
    for _ in 0..count {
        let id = 100 + producer.version().next().0 as u32;
        let publication = published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
        with_snapshot.extend(publication.bytes.snapshot.map(|_| publication.version.0));
    }
    with_snapshot
}

/// Polls so seldom that no test sees one.
pub(crate) fn hourly_polls() -> PollOptions {
    let hour = Duration::from_secs(3600);
    PollOptions { interval: hour, unprompted: hour }
}

/// Records the events of a consumer.
#[derive(Default)]
pub(crate) struct Events {
    refreshes: Mutex<Vec<Refresh>>,
    failures: Mutex<Vec<String>>,
    compactions: Mutex<Vec<Compacted>>,
    failed_compactions: Mutex<Vec<String>>,
}

impl Events {
    pub(crate) fn refreshes(&self) -> Vec<Refresh> {
        self.refreshes.lock().unwrap().clone()
    }

    pub(crate) fn failures(&self) -> Vec<String> {
        self.failures.lock().unwrap().clone()
    }

    pub(crate) fn compactions(&self) -> Vec<Compacted> {
        self.compactions.lock().unwrap().clone()
    }

    pub(crate) fn failed_compactions(&self) -> Vec<String> {
        self.failed_compactions.lock().unwrap().clone()
    }
}

impl RefreshListener for Events {
    fn refreshed(&self, refresh: &Refresh) {
        self.refreshes.lock().unwrap().push(refresh.clone());
    }

    fn failed(&self, error: &hollowcast::Error) {
        self.failures.lock().unwrap().push(error.to_string());
    }

    fn compacted(&self, compacted: &Compacted) {
        self.compactions.lock().unwrap().push(compacted.clone());
    }

    fn compaction_failed(&self, error: &hollowcast::Error) {
        self.failed_compactions.lock().unwrap().push(error.to_string());
    }
}
