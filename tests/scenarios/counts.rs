//! What listeners and gauges report must agree with return values and with the store, also while things go wrong.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures::TryStreamExt;
use hollowcast::consumer::{Compacted, CompactionThresholds, Memory, PollOptions, Refresh, RefreshListener};
use hollowcast::producer::{
    ChangedRecords, CycleEvent, CycleListener, CycleOptions, CycleOutcome, CycleStep,
};
use hollowcast::rollout::Staging;
use hollowcast::store::RetryOptions;
use hollowcast::{Consumer, Dataset, Error, Operator, Producer, Schema, Store, Version};
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};

use crate::generated::stock_capnp::item;
use crate::reader::Reader;
use crate::store::{Answer, ScriptedStore};
use crate::waiting::until;

const ITEMS: u32 = 300;
/// The consumer does not poll, so that the test knows of all its refreshes.
const NEVER: Duration = Duration::from_hours(24);

#[derive(Default)]
struct Counts(Mutex<BTreeMap<&'static str, u64>>);

impl Counts {
    fn add(&self, name: &'static str, amount: u64) {
        *self.0.lock().unwrap().entry(name).or_default() += amount;
    }

    fn get(&self, name: &str) -> u64 {
        self.0.lock().unwrap().get(name).copied().unwrap_or_default()
    }
}

impl CycleListener for Counts {
    fn reached(&self, event: &CycleEvent<'_>) {
        match event.step {
            CycleStep::Published(publication) => {
                let (bytes, (_, _, changes)) = (publication.bytes, &publication.types[0]);
                self.add("published", 1);
                self.add(
                    "uploaded bytes",
                    [bytes.snapshot, bytes.delta, bytes.reverse].iter().flatten().sum(),
                );
                self.add("changed records", changes.added + changes.removed + changes.changed);
            }
            CycleStep::Unchanged(_) => self.add("unchanged", 1),
            CycleStep::Failed { .. } | CycleStep::Abandoned { .. } => self.add("failed cycles", 1),
            _ => (),
        }
    }
}

impl RefreshListener for Counts {
    fn refreshed(&self, refresh: &Refresh) {
        self.add("refreshes", 1);
        self.add("moves", refresh.route.is_some().into());
        self.add("refused routes", refresh.refused.len() as u64);
        self.add("fetched bytes", refresh.fetched_bytes);
    }

    fn failed(&self, _: &Error) {
        self.add("failed refreshes", 1);
    }

    fn compacted(&self, _: &Compacted) {
        self.add("compactions", 1);
    }

    fn compaction_failed(&self, _: &Error) {
        self.add("failed compactions", 1);
    }
}

fn dataset(store: &ScriptedStore) -> Dataset {
    let retries = RetryOptions { limit: Duration::from_secs(5), ..RetryOptions::default() };
    Store::new("memory://counts", Arc::new(store.clone())).dataset("stock").unwrap().with_retries(retries)
}

/// Publishes all items at 100 cents, except for the first 50.
async fn publish(producer: &mut Producer, cents: u32, snapshot: bool) -> hollowcast::Result<CycleOutcome> {
    let cycle = producer.cycle_with(CycleOptions { snapshot, ..CycleOptions::default() }, |writer| {
        (0..ITEMS).try_for_each(|sku| {
            writer.add::<item::Owned>(|mut item| {
                item.set_sku(sku);
                item.set_cents(if sku < 50 { cents } else { 100 });
            })
        })
    });
    cycle.await
}

/// Starts a consumer that compacts early, and a thread that looks up all items.
async fn reader(network: &ScriptedStore, heard: &Arc<Counts>) -> Reader {
    let consumer = Consumer::builder(&dataset(network)).memory(Memory::Heap).listener(heard.clone());
    let consumer = consumer.compaction(CompactionThresholds { steps: 6, ..CompactionThresholds::default() });
    let consumer = consumer.poll(PollOptions { interval: NEVER, unprompted: NEVER }).start().await.unwrap();
    // A consumer refreshes when it starts, and again when it begins to follow the log.
    until(|| heard.get("refreshes") == 2).await;
    let items = consumer.table::<item::Owned, u32>().unwrap();
    Reader::start(consumer, move |state| {
        let is_right =
            |sku| items.get(state, sku).is_some_and(|it| it.get_sku() == sku && it.get_cents() > 0);
        assert!((0..ITEMS).step_by(7).all(is_right));
    })
}

async fn objects(store: &ScriptedStore, folder: &str) -> Vec<ObjectMeta> {
    store.inner().list(Some(&format!("stock/{folder}").into())).try_collect().await.unwrap()
}

async fn damage_newest_delta(store: &ScriptedStore) {
    let newest = objects(store, "deltas").await.into_iter().map(|object| object.location).max().unwrap();
    let mut bytes = store.inner().get(&newest).await.unwrap().bytes().await.unwrap().to_vec();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    store.inner().put(&newest, bytes.into()).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn counts_and_gauges_are_right_through_faults_a_pin_and_an_outage() {
    let (store, heard) = (ScriptedStore::new(), Arc::new(Counts::default()));
    let has_price = ChangedRecords::new("every item has a price", "Item", |change| {
        change.after().is_none_or(|item| item.typed::<item::Owned>().get_cents() > 0)
    });
    let producer = Producer::builder(&dataset(&store), Schema::of::<item::Owned>().unwrap());
    let mut producer =
        producer.memory(Memory::Heap).validator(has_price).listener(heard.clone()).start().await.unwrap();
    publish(&mut producer, 100, false).await.unwrap();
    let network = store.another_client();
    let reader = reader(&network, &heard).await;
    let consumer = &reader.consumer;
    // Listeners count only sections. The first request for a blob reads 64 KiB, which include its header.
    let (mut fetched, received) = (heard.get("fetched bytes"), network.fetched_bytes());
    assert!(
        fetched > 0 && (fetched..=fetched + (64 << 10)).contains(&received),
        "{fetched} of {received} bytes"
    );
    let mut refresh = async || {
        let begun = Instant::now();
        let refresh = consumer.refresh().await.unwrap();
        assert!(refresh.elapsed <= begun.elapsed(), "a refresh is not longer than its call");
        fetched += refresh.fetched_bytes;
        (refresh.to.0, refresh.refused.len())
    };

    // Every seventh request fails and is retried. A reader holds the first state meanwhile.
    let (first, mut requests) = (consumer.state(), 0);
    network.script(move |request| {
        requests += u32::from(!request.starts_with("SHOW"));
        if !request.starts_with("SHOW") && requests % 7 == 0 { Answer::Fail } else { Answer::Normal }
    });
    for version in 2..=11 {
        publish(&mut producer, 100 + version, false).await.unwrap();
        assert_eq!(refresh().await, (version.into(), 0));
    }
    network.recover();
    until(|| heard.get("compactions") > 0).await;
    assert!(consumer.retired().count > 0 && consumer.retired().oldest.is_some());
    drop(first);
    until(|| matches!(consumer.retired(), retired if retired.count == 0 && retired.oldest.is_none())).await;

    assert!(matches!(publish(&mut producer, 111, false).await, Ok(CycleOutcome::Unchanged(Version(11)))));
    publish(&mut producer, 0, false).await.unwrap_err();
    assert_eq!(refresh().await, (11, 0));

    publish(&mut producer, 112, true).await.unwrap();
    damage_newest_delta(&store).await;
    assert_eq!(refresh().await, (12, 1), "the consumer refuses the delta, and takes the snapshot");

    let mut operator = Operator::new(&dataset(&store), "ops");
    operator.pin("", Version(11), "prices look wrong").await.unwrap();
    assert_eq!(refresh().await, (11, 0));
    assert_eq!((consumer.hold().unwrap().by.as_str(), consumer.pinned()), ("ops", None));
    operator.unpin_at("", Version(12), Staging::ByPolicy).await.unwrap();
    assert_eq!((refresh().await, consumer.hold().is_some()), ((12, 0), false));

    // During an outage, lookups go on, and the data grows old.
    let confirmed_at = consumer.confirmed_at();
    network.answer("", Answer::Fail);
    publish(&mut producer, 113, false).await.unwrap();
    let (failed, ()) = tokio::join!(consumer.refresh(), reader.reaches(Version(12)));
    failed.unwrap_err();
    assert_eq!((consumer.read().version().0, consumer.confirmed_at()), (12, confirmed_at));
    network.recover();
    assert_eq!(refresh().await, (13, 0));
    assert_ne!(consumer.confirmed_at(), confirmed_at);

    let items = consumer.table::<item::Owned, u32>().unwrap();
    assert_eq!(items.iter(&consumer.read()).map(item::Reader::get_cents).sum::<u32>(), 50 * 113 + 250 * 100);
    assert!(fetched <= received + network.fetched_bytes());
    let blobs =
        futures::future::join_all(["snapshots", "deltas", "reverse"].map(|folder| objects(&store, folder)));
    let uploaded = blobs.await.iter().flatten().map(|object| object.size).sum();
    let of_cycles = ["published", "unchanged", "failed cycles", "changed records", "uploaded bytes"];
    assert_eq!(of_cycles.map(|name| heard.get(name)), [13, 1, 1, 300 + 12 * 50, uploaded]);
    // Two refreshes at the start, and 15 calls. The second one and the call after the refused cycle did not move.
    let of_refreshes =
        ["refreshes", "moves", "refused routes", "fetched bytes", "failed refreshes", "failed compactions"];
    assert_eq!(of_refreshes.map(|name| heard.get(name)), [17, 15, 1, fetched, 1, 0]);
    reader.stop();
}
