//! Feature flags that an operator changes while threads evaluate them: `cargo run --release --example flags -- --flips 100`.
//!
//! A flag is a record with the share of users that see the feature, the segments of users that always see it (a `$set`), and overrides for single
//! users (a `$map`). Threads evaluate flags in passes. Each pass reads one state, so it never mixes two versions: every user has exactly one of the
//! flags `checkout-old` and `checkout-new`, and each pass checks that.
//!
//! The example shows four operations:
//!
//! - **flip** a flag with an incremental version. Consumers learn of it through a bus, and the time until the first evaluation is measured.
//! - **refuse** a change that is too abrupt. A validator fails the cycle, and no version is published.
//! - **kill** a broken feature by pinning all consumers to the previous version. They still have that state and fetch nothing. Then the fixed flag is
//!   published and the pin is released.
//! - **roll back**: publish the content of an older version again.

mod evaluators;
mod flag;
mod listeners;

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Parser;

use hollowcast::announce::InProcessBus;
use hollowcast::consumer::{Memory, RefreshRoute};
use hollowcast::producer::{ChangedRecord, ChangedRecords};
use hollowcast::state::TypedTable;
use hollowcast::{Consumer, Operator, Producer, Schema, Store, Version};

use evaluators::Evaluators;
use flag::Flags;
use generated::flags_capnp::flag as record;
use listeners::{CommitTimes, Refreshes};

#[path = "../generated"]
mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod flags_capnp;
}

/// How long the evaluators may take to use a new version.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Parser)]
#[command(about = "Feature flags that an operator changes while threads evaluate them")]
struct Arguments {
    /// Number of flips
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    flips: u32,
    /// Number of users
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1_000..))]
    users: u64,
    /// Number of threads that evaluate flags
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..))]
    threads: u8,
}

#[tokio::main]
async fn main() -> Result<()> {
    Box::pin(run(&Arguments::parse())).await
}

async fn run(arguments: &Arguments) -> Result<()> {
    let mut service = Service::start(arguments).await?;
    service.flip(arguments.flips).await?;
    service.refuse().await?;
    service.kill().await?;
    service.check_exposure(arguments.users)?;
    service.roll_back(Version(1)).await?;
    service.check_exposure(arguments.users)?;
    service.stop().await
}

struct Service {
    producer: Producer,
    operator: Operator,
    consumer: Arc<Consumer>,
    table: TypedTable<record::Owned, String>,
    evaluators: Evaluators,
    commit_times: Arc<CommitTimes>,
    refreshes: Arc<Refreshes>,
    /// The expected content of the newest version.
    flags: Flags,
}

impl Service {
    async fn start(arguments: &Arguments) -> Result<Self> {
        let (dataset, bus) = (Store::memory().dataset("flags")?, InProcessBus::new());
        let (commit_times, refreshes) = (Arc::new(CommitTimes::default()), Arc::new(Refreshes::default()));
        let flags = Flags::initial();

        let mut producer = Producer::builder(&dataset, Schema::of::<record::Owned>()?)
            .memory(Memory::Heap)
            .bus(&bus)
            .listener(commit_times.clone())
            .validator(ChangedRecords::new("no flag goes from 0 to 100 % at once", "Flag", is_gradual))
            .start()
            .await?;
        producer.cycle(|writer| flags.write_all(writer)).await?;

        let consumer = Consumer::builder(&dataset)
            .memory(Memory::Heap)
            .bus(&bus)
            .listener(refreshes.clone())
            .start()
            .await?;
        let (table, consumer) = (consumer.table()?, Arc::new(consumer));
        let evaluators = Evaluators::start(&consumer, &table, arguments.threads, arguments.users);
        let operator = Operator::new(&dataset, "release desk").bus(&bus);
        Ok(Self { producer, operator, consumer, table, evaluators, commit_times, refreshes, flags })
    }

    /// Gives the new checkout to 80 % and 20 % of the users in turn, and adds an override each time.
    async fn flip(&mut self, flips: u32) -> Result<()> {
        for flip in 1..=flips {
            self.flags.set_checkout_share(if flip % 2 == 1 { 80 } else { 20 });
            self.flags.get_mut("dark-mode").overrides.insert(u64::from(flip), flip % 2 == 0);
            let version = self.publish().await?;
            self.wait_for(version).await?;
        }
        println!("{flips} flips, the newest version is {}", self.producer.version());
        Ok(())
    }

    /// Tries to give a feature to all users at once, which a validator refuses.
    async fn refuse(&mut self) -> Result<()> {
        let (version, flags) = (self.producer.version(), self.flags.clone());
        self.flags.get_mut("one-click").percents = 0..100;
        let error = self.publish().await.err().context("a flag went from 0 to 100 % at once")?;
        self.flags = flags;
        ensure!(self.producer.version() == version, "a refused cycle created a version");
        println!("refused: {error}");
        Ok(())
    }

    /// Publishes a broken feature, pins all consumers to the previous version, and releases them to a fixed one.
    async fn kill(&mut self) -> Result<()> {
        let previous = self.producer.version();
        self.flags.get_mut("search-v2").percents = 0..60;
        let broken = self.publish().await?;
        self.wait_for(broken).await?;

        let started = Instant::now();
        self.operator.pin("", previous, "search-v2 is broken").await?;
        self.wait_for(previous).await?;
        let elapsed = started.elapsed();
        // Listeners hear of a refresh after readers see its state, but before the next one begins.
        self.consumer.refresh().await?;
        let refresh = self.refreshes.latest_to(previous).context("the listener missed a refresh")?;
        let is_kept = refresh.route == Some(RefreshRoute::Kept) && refresh.fetched_bytes == 0;
        ensure!(is_kept, "expected a kept state without a fetch, found {refresh:?}");

        self.flags.get_mut("search-v2").percents = 0..0;
        let fixed = self.publish().await?;
        self.consumer.refresh().await?;
        ensure!(self.consumer.read().version() == previous, "the consumer left the pinned version");
        self.operator.unpin("").await?;
        self.wait_for(fixed).await?;
        println!("version {broken} was broken: back at {previous} within {elapsed:.1?}, fixed by {fixed}");
        Ok(())
    }

    /// Publishes the content of `version`, the first one, again.
    async fn roll_back(&mut self, version: Version) -> Result<()> {
        let newest = self.producer.rollback(version).await?.version();
        self.wait_for(newest).await?;
        self.flags = Flags::initial();
        println!("version {newest} has the content of version {version}");
        Ok(())
    }

    /// Writes all flags. The producer finds out which of them changed.
    async fn publish(&mut self) -> Result<Version> {
        Ok(self.producer.incremental(|writer| self.flags.write_changes(writer)).await?.version())
    }

    /// Waits until the consumer and the latest evaluation use `version`.
    async fn wait_for(&self, version: Version) -> Result<()> {
        let started = Instant::now();
        // The latest evaluation may have begun before the consumer left `version` and returned to it.
        while self.evaluators.latest_version() != version || self.consumer.read().version() != version {
            ensure!(started.elapsed() < TIMEOUT, "no evaluation uses version {version}");
            tokio::time::sleep(Duration::from_micros(200)).await;
        }
        Ok(())
    }

    /// Evaluates each flag for all users and compares the share that sees the feature with the expected one.
    fn check_exposure(&self, users: u64) -> Result<()> {
        let state = self.consumer.read();
        self.flags.check(&self.table, &state)?;
        println!("users that see each feature in version {}:", state.version());
        for flag in self.flags.iter() {
            let record = self.table.get(&state, flag.name).context("a flag is missing")?;
            let exposure = flag.exposure(record, users)?;
            println!("  {:14} {exposure}", flag.name);
            ensure!(exposure.is_expected(), "{} has the wrong exposure", flag.name);
        }
        Ok(())
    }

    async fn stop(self) -> Result<()> {
        let results = self.evaluators.stop()?;
        let latencies = self.commit_times.latencies(results.first_uses())?;
        println!("{results}");
        println!(
            "from the commit to the first evaluation: median {:.1?}, longest {:.1?}, {} versions",
            Duration::from_micros(latencies.value_at_quantile(0.5)),
            Duration::from_micros(latencies.max()),
            latencies.len()
        );
        self.producer.stop().await;
        results.check()
    }
}

/// Whether a flag may change like this. New and removed flags may have any share.
fn is_gradual(change: &ChangedRecord<'_>) -> bool {
    let (Some(before), Some(after)) = (change.before(), change.after()) else { return true };
    let [before, after] = [before, after].map(|row| {
        let flag = row.typed::<record::Owned>();
        flag.get_to_percent().saturating_sub(flag.get_from_percent())
    });
    (before, after) != (0, 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn runs() {
        let arguments = ["flags", "--flips", "5", "--users", "5000", "--threads", "1"];
        Box::pin(run(&Arguments::parse_from(arguments))).await.unwrap();
    }
}
