//! Metrics of a producer and its consumers: `cargo run --release --example metrics -- --items 100000`.
//!
//! A `Collector` listens to all cycles (`CycleListener`) and refreshes (`RefreshListener`) and counts them. Consumers also report the age of their
//! data (`confirmed_at`) and the number of old states that readers still hold (`retired`). Business figures are computed from a state, so they always
//! belong to one version.
//!
//! Threads read all the time, while these problems occur:
//!
//! - Some requests to the store fail. They are retried, and no refresh fails.
//! - A validator refuses a cycle. The collector counts the failure by stage.
//! - A delta is damaged in the store. Consumers refuse it and load the snapshot.
//! - An operator pins all consumers to the previous version, and releases them.
//! - The store is unreachable. Refreshes fail, the age of the data grows, and consumers serve the last state.
//!
//! After each of them, the program prints all metrics as a line of JSON (see `export::Export`):
//!
//! ```json
//! {"after": "damaged delta",
//!  "cycles": {"published": 9, "unchanged": 1, "failed": {"validate": 1}, "uploaded_bytes": 81920, "changed_records": 640,
//!             "stages": {"prepare": {"count": 10, "median_us": 900, "p99_us": 2100, "longest_us": 2100}}},
//!  "refreshes": {"succeeded": 20, "routes": {"delta": 16, "snapshot": 4}, "failed": {}, "refused_routes": {"Corrupt": 2}, "fetched_bytes": 65536,
//!                "compactions": 2, "failed_compactions": 0, "durations": {"count": 20, "median_us": 1500, "p99_us": 90000, "longest_us": 90000}},
//!  "consumers": [{"version": 9, "age_ms": 12, "held_by": null, "pinned_to": null, "retired_states": 0, "oldest_retired_ms": null}],
//!  "business": {"version": 9, "records": 10000, "categories": {"tools": {"records": 3333, "average_cents": 5012.5, "stock": 81234}}}}
//! ```

mod business;
mod collector;
mod expected;
mod export;
mod readers;
mod scrape;
mod unreliable;
mod warehouse;

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result, ensure};
use clap::Parser;
use futures::TryStreamExt;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStoreExt};

use hollowcast::consumer::{CompactionThresholds, Memory, PollOptions};
use hollowcast::producer::{ChangedRecords, CycleOptions, CycleOutcome};
use hollowcast::store::RetryOptions;
use hollowcast::{Consumer, Dataset, Operator, Producer, Schema, Store, Version};

use collector::Collector;
use expected::ExpectedCounts;
use generated::stock_capnp::item;
use readers::Readers;
use unreliable::UnreliableStore;
use warehouse::Warehouse;

#[path = "../generated"]
mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod stock_capnp;
}

const CONSUMERS: usize = 2;
/// Size of the first request for a blob, which reads its header.
const FIRST_REQUEST: u64 = 64 << 10;
/// How long background work may take.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Consumers do not poll, so that all refreshes can be counted.
const NEVER: Duration = Duration::from_secs(24 * 3600);

#[derive(Parser)]
#[command(about = "Metrics of a producer and its consumers, while problems occur")]
struct Arguments {
    /// Number of items in the warehouse
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(300..))]
    items: u32,
    /// Number of versions before the first problem
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(8..))]
    versions: u32,
}

#[tokio::main]
async fn main() -> Result<()> {
    run(&Arguments::parse()).await
}

async fn run(arguments: &Arguments) -> Result<()> {
    let mut scenario = Scenario::start(arguments.items).await?;
    let readers = Readers::start(&scenario.consumers, arguments.items)?;
    scenario.failing_requests(arguments.versions).await?;
    scenario.refused_cycle().await?;
    scenario.damaged_delta().await?;
    scenario.pinned_consumers().await?;
    scenario.outage(&readers).await?;
    println!("{}", readers.stop()?);
    scenario.stop().await
}

struct Scenario {
    dataset: Dataset,
    /// The store as the consumers see it.
    network: Arc<UnreliableStore>,
    producer: Producer,
    consumers: Vec<Arc<Consumer>>,
    collector: Arc<Collector>,
    expected: ExpectedCounts,
    warehouse: Warehouse,
}

impl Scenario {
    async fn start(items: u32) -> Result<Self> {
        let store = Store::memory();
        let dataset = store.dataset("stock")?;
        let (collector, mut warehouse) = (Arc::new(Collector::default()), Warehouse::new(items));
        let mut producer = Producer::builder(&dataset, Schema::of::<item::Owned>()?)
            .memory(Memory::Heap)
            .validator(ChangedRecords::new("every item has a price", "Item", |change| {
                change.after().is_none_or(|item| item.typed::<item::Owned>().get_cents() > 0)
            }))
            .listener(collector.clone())
            .start()
            .await?;
        let mut expected = ExpectedCounts::default();
        let started = Instant::now();
        let outcome = producer.cycle(|writer| warehouse.write_all(writer)).await;
        expected.add_cycle(&outcome, started, warehouse.take_changed());

        let network = Arc::new(UnreliableStore::new(Arc::clone(store.client())));
        // The outage lasts until the consumers give up.
        let retries = RetryOptions { limit: Duration::from_secs(5), ..RetryOptions::default() };
        let remote = Store::new(store.url(), network.clone()).dataset("stock")?.with_retries(retries);
        let mut consumers = Vec::new();
        for _ in 0..CONSUMERS {
            let started = Instant::now();
            let consumer = Consumer::builder(&remote)
                .memory(Memory::Heap)
                .poll(PollOptions { interval: NEVER, unprompted: NEVER })
                // Low enough for a compaction during this short program.
                .compaction(CompactionThresholds { sections: 6, ..CompactionThresholds::default() })
                .listener(collector.clone());
            consumers.push(Arc::new(consumer.start().await?));
            expected.add_start(started);
        }
        // A start does not return the number of fetched bytes, and listeners count only sections.
        let (fetched, received) = (collector.refreshes().fetched_bytes, network.blob_bytes());
        let headers = FIRST_REQUEST * CONSUMERS as u64;
        ensure!(fetched > 0, "the collector counted no fetched bytes");
        ensure!(
            (fetched..=fetched + headers).contains(&received),
            "{fetched} bytes fetched, {received} received"
        );
        expected.fetched_bytes = fetched;
        let scenario = Self { dataset, network, producer, consumers, collector, expected, warehouse };
        // Consumers refresh when they start, and again when they begin to follow the log.
        let refreshes = 2 * CONSUMERS as u64;
        scenario
            .wait_until("all consumers follow", |it| it.collector.refreshes().succeeded >= refreshes)
            .await?;
        Ok(scenario)
    }

    /// Publishes versions while every seventh request of the consumers fails and a reader holds an old state.
    async fn failing_requests(&mut self, versions: u32) -> Result<()> {
        self.network.fail_every(7);
        let old_state = self.consumers[0].state();
        for _ in 0..versions {
            self.warehouse.trade();
            self.publish(CycleOptions::default()).await?;
            self.refresh().await;
        }
        let outcome = self.publish(CycleOptions::default()).await?;
        ensure!(matches!(outcome, CycleOutcome::Unchanged(_)), "a version was published without changes");
        self.network.fail_every(0);
        ensure!(self.network.failures() > 0, "no request failed");
        println!("{} requests failed and were retried", self.network.failures());

        self.wait_until("a compaction", |it| it.collector.refreshes().compactions > 0).await?;
        ensure!(self.consumers[0].retired().count > 0, "the state that a reader holds is not counted");
        let exported = self.export("failing requests")?;
        let retired = scrape::number(&exported["consumers"][0]["retired_states"])?;
        ensure!(retired > 0, "the state that a reader holds is not exported");
        drop(old_state);
        let has_no_retired = |it: &Self| it.consumers.iter().all(|consumer| consumer.retired().count == 0);
        self.wait_until("all old states are freed", has_no_retired).await
    }

    /// Tries to publish an item without a price.
    async fn refused_cycle(&mut self) -> Result<()> {
        let version = self.producer.version();
        let started = Instant::now();
        let outcome = self.producer.incremental(Warehouse::write_without_price).await;
        self.expected.add_cycle(&outcome, started, 0);
        println!("refused: {}", outcome.err().context("an item without a price was published")?);
        ensure!(self.producer.version() == version, "a refused cycle created a version");
        self.refresh().await;
        self.export("refused cycle").map(drop)
    }

    /// Damages the delta of a version before the consumers fetch it.
    async fn damaged_delta(&mut self) -> Result<()> {
        self.warehouse.trade();
        self.publish(CycleOptions { snapshot: true, ..CycleOptions::default() }).await?;
        self.damage_newest("deltas").await?;
        let refused = self.expected.refused_routes;
        self.refresh().await;
        let refused = self.expected.refused_routes - refused;
        ensure!(refused == CONSUMERS as u64, "{refused} of {CONSUMERS} consumers refused a damaged delta");
        self.export("damaged delta").map(drop)
    }

    /// Pins all consumers to the previous version, and releases them.
    async fn pinned_consumers(&mut self) -> Result<()> {
        let mut operator = Operator::new(&self.dataset, "ops");
        let newest = self.producer.version();
        let previous = Version(newest.0 - 1);
        operator.pin("", previous, "prices look wrong").await?;
        self.check_hold("pin", Some("ops"), previous).await?;
        operator.unpin("").await?;
        self.check_hold("release", None, newest).await
    }

    /// Refreshes all consumers and checks which hold and version they export.
    async fn check_hold(&mut self, after: &str, held_by: Option<&str>, version: Version) -> Result<()> {
        self.refresh().await;
        let exported = self.export(after)?;
        for consumer in exported["consumers"].as_array().context("no consumers were exported")? {
            let found = (consumer["held_by"].as_str(), scrape::number(&consumer["version"])?);
            ensure!(found == (held_by, version.0), "after the {after}, a consumer exports {consumer}");
        }
        Ok(())
    }

    /// Publishes versions while the store is unreachable for the consumers.
    async fn outage(&mut self, readers: &Readers) -> Result<()> {
        let confirmed_at =
            |it: &Self| it.consumers.iter().map(|each| each.confirmed_at()).collect::<Vec<_>>();
        let before: Vec<SystemTime> = confirmed_at(self);
        let (version, lookups) = (self.consumers[0].read().version(), readers.lookups());
        let started = Instant::now();
        self.network.set_down(true);
        for _ in 0..2 {
            self.warehouse.trade();
            self.publish(CycleOptions::default()).await?;
        }
        self.refresh().await;
        ensure!(self.consumers[0].read().version() == version, "a consumer refreshed without the store");
        ensure!(readers.lookups() > lookups, "the readers waited for the store");
        ensure!(confirmed_at(self) == before, "a consumer confirmed its version without the store");
        let elapsed = started.elapsed();
        let exported = self.export("outage")?;
        for consumer in exported["consumers"].as_array().context("no consumers were exported")? {
            let age = Duration::from_millis(scrape::number(&consumer["age_ms"])?);
            ensure!(age + scrape::TOLERANCE >= elapsed, "an age of {age:?} after an outage of {elapsed:?}");
        }

        self.network.set_down(false);
        self.refresh().await;
        let is_confirmed = confirmed_at(self).iter().zip(&before).all(|(after, before)| after != before);
        ensure!(is_confirmed, "a consumer did not confirm its version after the outage");
        Ok(())
    }

    /// Publishes the content of the warehouse.
    async fn publish(&mut self, options: CycleOptions) -> Result<CycleOutcome> {
        let (started, changed) = (Instant::now(), self.warehouse.take_changed());
        let outcome = self.producer.cycle_with(options, |writer| self.warehouse.write_all(writer)).await;
        self.expected.add_cycle(&outcome, started, changed);
        Ok(outcome?)
    }

    /// Refreshes all consumers. Errors are only counted.
    async fn refresh(&mut self) {
        let started = Instant::now();
        for result in futures::future::join_all(self.consumers.iter().map(|each| each.refresh())).await {
            self.expected.add_refresh(&result, started);
        }
    }

    /// Flips a bit in the middle of the newest object in a folder.
    async fn damage_newest(&self, folder: &str) -> Result<()> {
        let objects = self.objects(folder).await?.into_iter().map(|object| object.location);
        let newest = objects.max().context("the folder is empty")?;
        let client = self.dataset.store().client();
        let mut bytes = client.get(&newest).await?.bytes().await?.to_vec();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        client.put(&newest, bytes.into()).await?;
        Ok(())
    }

    async fn objects(&self, folder: &str) -> Result<Vec<ObjectMeta>> {
        let folder = Path::from(format!("{}/{folder}", self.dataset.name()));
        Ok(self.dataset.store().client().list(Some(&folder)).try_collect().await?)
    }

    /// Prints all metrics as JSON, and checks and returns them.
    fn export(&self, after: &str) -> Result<serde_json::Value> {
        let started = Instant::now();
        let export = export::Export::new(after, &self.collector, &self.consumers)?;
        let line = serde_json::to_string(&export)?;
        println!("{line}");
        scrape::parse(&line, started, &self.collector, &self.consumers)
    }

    async fn wait_until(&self, event: &str, has_happened: impl Fn(&Self) -> bool) -> Result<()> {
        let started = Instant::now();
        while !has_happened(self) {
            ensure!(started.elapsed() < TIMEOUT, "timeout after {TIMEOUT:?} while waiting for: {event}");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        Ok(())
    }

    /// Compares the collector with the expected counts, and the consumers with the warehouse.
    async fn stop(mut self) -> Result<()> {
        self.export("end")?;
        for folder in ["snapshots", "deltas", "reverse"] {
            let bytes = self.objects(folder).await?.iter().map(|object| object.size).sum::<u64>();
            self.expected.uploaded_bytes += bytes;
        }
        self.collector.check(&self.expected)?;
        let (fetched, received) = (self.expected.fetched_bytes, self.network.blob_bytes());
        ensure!(fetched <= received, "{fetched} bytes fetched, {received} received");
        for consumer in &self.consumers {
            self.warehouse.check(&business::Figures::of(&consumer.read())?)?;
        }
        self.producer.stop().await;
        println!("checked: the collector has the expected counts: {:?}", self.expected);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn runs() {
        run(&Arguments::parse_from(["metrics", "--items", "300", "--versions", "10"])).await.unwrap();
    }
}
