//! Consumers over HTTP, behind a cache whose answers the test chooses.

use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use async_trait::async_trait;
use bytes::Bytes;
use hollowcast::announce::{Announcement, InProcessBus};
use hollowcast::consumer::{ConsumerBuilder, Memory, PollOptions, RefreshListener, Replacement, Wait};
use hollowcast::internal::log::{Tail, TailObject};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectName, WebServer};
use hollowcast::{Consumer, Dataset, ErrorKind, Operator, Producer, Store, Version};
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{GetOptions, GetResult, ObjectStore, ObjectStoreExt};
use tokio::time::sleep;

use super::fixture::{Events, Fixture, grow, hourly_polls};
use crate::support::cities::{cities, schema, upsert};
use crate::support::published;

const TAIL: &str = "places/mirror/tail";

/// Serves the objects of a store, and the tail object that the test has chosen.
#[derive(Debug)]
pub(crate) struct Cache {
    origin: Mutex<Arc<dyn ObjectStore>>,
    tail: Mutex<Option<Bytes>>,
    /// Paths with one of these parts get a 404.
    absent: Mutex<&'static [&'static str]>,
    requests: Mutex<Vec<String>>,
}

#[async_trait]
impl WebServer for Cache {
    async fn get(&self, path: &Path, options: GetOptions) -> object_store::Result<GetResult> {
        self.requests.lock().unwrap().push(path.to_string());
        let (copies, tail) = (InMemory::new(), self.tail.lock().unwrap().clone());
        if let Some(tail) = tail {
            copies.put(&TAIL.into(), tail.into()).await?;
        }
        let is_absent = self.absent.lock().unwrap().iter().any(|part| path.as_ref().contains(part));
        if is_absent || path.as_ref() == TAIL {
            return copies.get_opts(path, options).await;
        }
        let origin = Arc::clone(&self.origin.lock().unwrap());
        origin.get_opts(path, options).await
    }
}

impl Cache {
    pub(crate) fn before(origin: &Dataset) -> (Arc<Self>, Dataset) {
        let cache = Arc::new(Self {
            origin: Mutex::new(Arc::clone(origin.store().client())),
            tail: Mutex::default(),
            absent: Mutex::default(),
            requests: Mutex::default(),
        });
        let dataset = Store::web("https://cdn.example.com", Arc::clone(&cache) as _).dataset("places");
        (cache, dataset.unwrap().with_environment(origin.environment().clone()))
    }

    pub(crate) fn answer(&self, tail: &Bytes) {
        *self.tail.lock().unwrap() = Some(tail.clone());
    }

    /// Serves the newest entry of `origin`, and returns the tail object.
    pub(crate) async fn show(&self, origin: &Dataset, generation: u64) -> Bytes {
        let stored = Tail::new(origin.clone()).find().await.unwrap().unwrap().clone();
        let (confirmed_at, sequence) = (origin.environment().clock.now(), stored.entry.sequence);
        let tail = TailObject { generation, confirmed_at, sequence, entry: stored.bytes }.encode();
        *self.origin.lock().unwrap() = Arc::clone(origin.store().client());
        self.answer(&tail);
        tail
    }

    fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.requests.lock().unwrap())
    }
}

#[derive(Default)]
struct Replacements(Mutex<Vec<Replacement>>);

impl RefreshListener for Replacements {
    fn refreshed(&self, _: &hollowcast::consumer::Refresh) {}

    fn failed(&self, _: &hollowcast::Error) {}

    fn replaced(&self, replacement: &Replacement) {
        self.0.lock().unwrap().push(replacement.clone());
    }
}

/// A dataset in whose version 1 city 1 is Rome, behind a cache.
struct Site {
    fixture: Fixture,
    producer: Producer,
    cache: Arc<Cache>,
    web: Dataset,
    first: Bytes,
    replacements: Arc<Replacements>,
}

impl Site {
    async fn new() -> Self {
        let fixture = Fixture::new();
        let producer = fixture.producer_with(&[(1, "Rome")]).await;
        let (cache, web) = Cache::before(&fixture.dataset());
        let first = cache.show(&fixture.dataset(), 5).await;
        Self { fixture, producer, cache, web, first, replacements: Arc::default() }
    }

    async fn publish(&mut self, name: &str) -> Bytes {
        published(self.producer.incremental(|writer| upsert(writer, &[(1, name)])).await);
        self.cache.show(&self.fixture.dataset(), 5).await
    }

    fn consumer(&self) -> ConsumerBuilder {
        let builder = Consumer::builder(&self.web).memory(Memory::Heap).wait(Wait::Never);
        builder.poll(hourly_polls()).listener(Arc::clone(&self.replacements) as _)
    }

    /// Starts on a host with a state directory, and waits for the first refresh.
    async fn restart(&self) -> Consumer {
        let builder = self.consumer().memory(self.fixture.mapped());
        let consumer = builder.first_refresh(Duration::from_secs(600)).start().await.unwrap();
        let _ = consumer.refresh().await;
        consumer
    }

    fn replacements(&self) -> usize {
        self.replacements.0.lock().unwrap().len()
    }

    /// The first tail again, as after a restore from a backup.
    fn restored(&self) -> Bytes {
        TailObject { generation: self.new_generation(), ..TailObject::decode(&self.first).unwrap() }.encode()
    }

    fn new_generation(&self) -> u64 {
        self.fixture.environment.clock.now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64
    }
}

fn served(consumer: &Consumer) -> String {
    cities(&consumer.read())[&1].clone()
}

fn each_second() -> PollOptions {
    PollOptions { interval: Duration::from_secs(1), ..PollOptions::default() }
}

#[tokio::test(start_paused = true)]
async fn a_consumer_polls_one_object_and_asks_only_for_files_that_exist() {
    let mut site = Site::new().await;
    let consumer = site.consumer().poll(each_second()).start().await.unwrap();
    sleep(Duration::from_secs(200)).await;
    let mut requests = site.cache.take_requests();
    requests.retain(|path| path != TAIL);
    let first = [site.fixture.objects("manifests").await, site.fixture.objects("snapshots").await];
    assert_eq!(requests, first.concat());

    site.publish("Oslo").await;
    while served(&consumer) != "Oslo" {
        sleep(Duration::from_millis(10)).await;
        assert!(site.cache.requests.lock().unwrap().len() < 10, "the version does not arrive");
    }
    let manifest = site.fixture.objects("manifests").await.pop().unwrap();
    let delta = site.fixture.objects("deltas").await.pop().unwrap();
    assert_eq!(site.cache.take_requests(), [TAIL.to_owned(), manifest, delta]);
}

#[tokio::test(start_paused = true)]
async fn a_bus_does_not_slow_the_polls_down() {
    let mut site = Site::new().await;
    let builder = Consumer::builder(&site.web).memory(Memory::Heap).bus(&InProcessBus::default());
    let consumer = builder.start().await.unwrap();
    sleep(Duration::from_secs(1)).await;
    site.publish("Oslo").await;
    sleep(Duration::from_secs(13)).await;
    assert_eq!(served(&consumer), "Oslo");
}

#[tokio::test(start_paused = true)]
async fn a_stale_cache_is_no_replaced_log_however_long_it_lasts_r9() {
    let mut site = Site::new().await;
    site.publish("Oslo").await;
    let events = Arc::new(Events::default());
    let consumer = site.consumer().poll(each_second()).listener(events.clone()).start().await.unwrap();
    let confirmed_at = consumer.confirmed_at();
    site.cache.answer(&site.first);
    // With a LIST, these two signs would mean a restore.
    *site.cache.absent.lock().unwrap() = &["log/", "manifests/"];
    sleep(Duration::from_secs(3600)).await;
    assert_eq!((served(&consumer), site.replacements()), ("Oslo".to_owned(), 0));
    assert_eq!((consumer.confirmed_at(), events.failures()), (confirmed_at, Vec::new()));
    *site.cache.absent.lock().unwrap() = &[];
    site.publish("Bern").await;
    sleep(Duration::from_secs(2)).await;
    assert_eq!(served(&consumer), "Bern");
}

#[tokio::test(start_paused = true)]
async fn a_cached_404_or_a_cut_tail_only_delays() {
    let mut site = Site::new().await;
    let consumer = site.consumer().poll(each_second()).start().await.unwrap();
    for (absent, name) in [(&["manifests/"][..], "Oslo"), (&["deltas/", "snapshots/"], "Bern")] {
        let before = served(&consumer);
        *site.cache.absent.lock().unwrap() = absent;
        site.publish(name).await;
        sleep(Duration::from_secs(100)).await;
        assert_eq!(served(&consumer), before);
        *site.cache.absent.lock().unwrap() = &[];
        sleep(Duration::from_secs(40)).await;
        assert_eq!(served(&consumer), name);
    }
    let tail = site.publish("Riga").await;
    for (answer, kind) in [(None, ErrorKind::NotFound), (Some(tail.slice(..200)), ErrorKind::Unavailable)] {
        *site.cache.tail.lock().unwrap() = answer;
        assert_eq!(consumer.refresh().await.unwrap_err().kind(), kind);
    }
    site.cache.answer(&site.first);
    let _ = consumer.refresh().await;
    assert_eq!(served(&consumer), "Bern", "the position outlasts a 404");
    site.cache.answer(&tail);
    sleep(Duration::from_secs(40)).await;
    assert_eq!((served(&consumer), site.replacements()), ("Riga".to_owned(), 0));
}

#[tokio::test(start_paused = true)]
async fn a_start_outlasts_a_404_and_a_damaged_copy() {
    let site = Site::new().await;
    let manifest = site.fixture.objects("manifests").await.remove(0);
    site.fixture.damage(&manifest).await;
    *site.cache.tail.lock().unwrap() = None;
    let start = tokio::spawn(site.consumer().wait(Wait::Forever).start());
    sleep(Duration::from_secs(60)).await;
    site.cache.answer(&site.first);
    sleep(Duration::from_secs(60)).await;
    assert!(!start.is_finished());
    site.fixture.damage(&manifest).await;
    assert_eq!(served(&start.await.unwrap().unwrap()), "Rome");
}

#[tokio::test(start_paused = true)]
async fn a_pinned_start_waits_until_the_cache_has_its_version() {
    let mut site = Site::new().await;
    let start = tokio::spawn(site.consumer().pinned(Version(2)).wait(Wait::Forever).start());
    sleep(Duration::from_secs(60)).await;
    site.publish("Oslo").await;
    assert_eq!(served(&start.await.unwrap().unwrap()), "Oslo");
}

#[tokio::test(start_paused = true)]
async fn a_higher_generation_replaces_the_log_and_the_old_one_never_returns_r9() {
    let mut site = Site::new().await;
    let lost = site.publish("Oslo").await;
    let consumer = site.consumer().start().await.unwrap();
    for answer in [site.restored(), lost] {
        site.cache.answer(&answer);
        consumer.refresh().await.unwrap();
        assert_eq!((served(&consumer), site.replacements()), ("Rome".to_owned(), 1));
    }
}

#[tokio::test(start_paused = true)]
async fn a_higher_generation_with_the_same_history_is_followed_by_delta() {
    let mut site = Site::new().await;
    let consumer = site.consumer().start().await.unwrap();
    grow(&mut site.producer, 1).await;
    site.cache.show(&site.fixture.dataset(), 6).await;
    consumer.refresh().await.unwrap();
    assert_eq!((consumer.read().version(), site.replacements()), (Version(2), 0));
}

#[tokio::test(start_paused = true)]
async fn a_consumer_follows_either_of_two_mirrors_at_one_address() {
    let mut site = Site::new().await;
    let consumer = site.consumer().start().await.unwrap();
    let (dataset, younger) = (site.fixture.dataset(), site.new_generation());
    let behind = site.cache.show(&dataset, younger).await;
    consumer.refresh().await.unwrap();
    for (pause, name, expected) in [(30, "Oslo", "Rome"), (40, "Bern", "Bern"), (1, "Riga", "Riga")] {
        sleep(Duration::from_secs(pause)).await;
        site.publish(name).await;
        consumer.refresh().await.unwrap();
        assert_eq!(served(&consumer), expected);
        site.cache.answer(&behind);
        consumer.refresh().await.unwrap();
        assert_eq!((served(&consumer), site.replacements()), (expected.to_owned(), 0));
    }
    site.publish("Lima").await;
    site.cache.show(&dataset, younger).await;
    consumer.refresh().await.unwrap();
    assert_eq!((served(&consumer), site.replacements()), ("Lima".to_owned(), 0));
}

#[tokio::test(start_paused = true)]
async fn another_dataset_replaces_the_log_whatever_its_generation_r9() {
    let mut site = Site::new().await;
    let old = site.publish("Oslo").await;
    let consumer = site.consumer().start().await.unwrap();
    sleep(Duration::from_secs(1)).await;
    let other = Fixture { environment: site.fixture.environment.clone(), ..Fixture::new() };
    other.producer_with(&[(1, "Lima")]).await;
    let new = site.cache.show(&other.dataset(), 5).await;
    for answer in [new, old] {
        site.cache.answer(&answer);
        consumer.refresh().await.unwrap();
        assert_eq!((served(&consumer), site.replacements()), ("Lima".to_owned(), 1));
    }
}

#[tokio::test]
async fn a_restart_tells_a_stale_cache_from_a_replaced_log_r9() {
    let mut site = Site::new().await;
    let lost = site.publish("Oslo").await;
    assert_eq!(served(&site.restart().await), "Oslo");
    site.cache.answer(&site.first);
    let consumer = site.restart().await;
    let error = consumer.refresh().await.unwrap_err();
    assert!(error.kind() == ErrorKind::Unavailable && error.to_string().contains("lags behind"), "{error}");
    assert_eq!((served(&consumer), site.replacements()), ("Oslo".to_owned(), 0));
    drop(consumer);
    for answer in [site.restored(), lost] {
        site.cache.answer(&answer);
        assert_eq!((served(&site.restart().await), site.replacements()), ("Rome".to_owned(), 1));
    }
}

#[tokio::test(start_paused = true)]
async fn a_mirror_that_has_stopped_confirms_nothing() {
    let site = Site::new().await;
    let (dataset, clock) = (site.fixture.dataset(), &site.fixture.environment.clock);
    let stopped_at = TailObject::decode(&site.first).unwrap().confirmed_at;
    // A consumer that lists the log finds the tail object through the hint.
    let mut hint = Announcement::last(&dataset).await.unwrap().unwrap();
    hint.dataset += "/mirror/tail";
    dataset.put(&ObjectName::AnnouncedHint, hint.encode().unwrap()).await.unwrap();
    let (store, path) = (site.fixture.store.inner(), Path::from(TAIL));
    store.put(&path, site.first.clone().into()).await.unwrap();
    sleep(Duration::from_secs(100)).await;
    let over_http = site.consumer().poll(each_second()).start().await.unwrap();
    let listing = site.fixture.consumer().await;
    sleep(Duration::from_secs(3600)).await;
    assert_eq!([over_http.confirmed_at(), listing.confirmed_at()], [stopped_at; 2]);

    let renewed = site.cache.show(&dataset, 5).await;
    store.put(&path, renewed.clone().into()).await.unwrap();
    sleep(Duration::from_secs(100)).await;
    let renewed = TailObject::decode(&renewed).unwrap();
    assert_eq!([over_http.confirmed_at(), listing.confirmed_at()], [renewed.confirmed_at; 2]);

    let confirmed_at = clock.now() + Duration::from_hours(24);
    site.cache.answer(&TailObject { confirmed_at, ..renewed }.encode());
    over_http.refresh().await.unwrap();
    assert_eq!(over_http.confirmed_at(), clock.now(), "the mirror's clock is ahead");
}

#[tokio::test(start_paused = true)]
async fn writers_are_refused() {
    let site = Site::new().await;
    let producer = Producer::builder(&site.web, schema()).memory(Memory::Heap).start().await.map(drop);
    let unpinned = Operator::new(&site.web, "ops").unpin("").await.map(drop);
    for error in [producer.unwrap_err(), unpinned.unwrap_err()] {
        assert!(error.kind() == ErrorKind::Invalid && error.to_string().contains("read-only"), "{error}");
    }
    assert!(site.cache.take_requests().iter().all(|path| path == TAIL));
}
