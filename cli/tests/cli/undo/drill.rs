//! Follows `docs/undo.md` through an incident, whatever writes the dataset. The trials on PostgreSQL use it too.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use hollowcast::consumer::Memory;
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::log::{EntryKind, last_entries};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Consumer, Dataset, State, Version};
use serde_json::Value;

const PAGE: &str = include_str!("../../../../docs/undo.md");
const CHECKLIST: &str = include_str!("../../../../docs/production.md");
const BAD_PRICE: u64 = 666;
const PATIENCE: Duration = Duration::from_secs(120);

/// Whether there is a policy, and the number of bad versions.
pub(crate) const INCIDENTS: [(bool, u64); 4] = [(false, 1), (false, 3), (true, 1), (true, 3)];

/// The `name` and the `price` of each `id` of the type `Price`.
pub(crate) type Prices = BTreeMap<u64, (String, u64)>;

/// A source, and what publishes it.
pub(crate) trait Writer {
    /// Whether each version changes one record of the version before.
    const IS_BY_RECORD: bool = false;

    fn url(&self) -> String;

    /// Runs `hollowcast`, which must succeed.
    fn run(&self, arguments: &[&str]);

    /// Changes the source. `published` are the records of the newest version.
    fn write(&self, prices: &Prices, published: &Prices);
}

/// The records that the dataset must have at the start.
pub(crate) fn good_prices() -> Prices {
    (0..40).map(|id| (id, ("tea".to_owned(), 3))).collect()
}

pub(crate) async fn run<W: Writer>(writer: &W, (has_policy, bad_versions): (bool, u64)) {
    println!("policy: {has_policy}, bad versions: {bad_versions}");
    let mut drill = Drill::start(writer).await;
    let rules =
        CHECKLIST.lines().find_map(|line| line.strip_prefix("hollowcast rules s3://acme-data/airports"));
    drill.command(&format!(
        "rules URL {} --max-field-change price=20%",
        rules.unwrap().replace("Airport", "Price")
    ));
    if has_policy {
        drill.command("rollout policy URL --plan canary:1h,100%");
    }
    // Each bad version just keeps the limit, so the correction exceeds it.
    let at_once = if W::IS_BY_RECORD { 1 } else { 8 };
    for number in 1..=bad_versions {
        drill.finish_rollouts().await;
        drill.source.range_mut(..number * at_once).for_each(|(_, (_, price))| *price = BAD_PRICE);
        drill.publish().await;
    }
    drill.served().await;

    drill.follow("## 1. ").await;
    drill.change_a_name().await;
    if W::IS_BY_RECORD {
        drill.follow("### If you change").await;
    }
    drill.source.iter_mut().for_each(|(id, (_, price))| *price = if *id == 39 { 4 } else { 3 });
    drill.publish().await;
    drill.change_a_name().await;
    assert_eq!(drill.served().await, [good_prices(), good_prices()]);
    drill.follow("## 3. ").await;
    drill.change_a_name().await;
    drill.finish_rollouts().await;

    assert_eq!(drill.served().await, [drill.source.clone(), drill.source.clone()]);
    drill.check_targets_since_the_pin().await;
}

struct Drill<'w, W> {
    writer: &'w W,
    dataset: Dataset,
    source: Prices,
    good_version: Version,
    /// One in the ring `canary`, and one without a ring.
    consumers: Vec<Consumer>,
}

impl<'w, W: Writer> Drill<'w, W> {
    async fn start(writer: &'w W) -> Self {
        let dataset = Dataset::open(writer.url()).unwrap();
        let mut consumers = Vec::new();
        for builder in [Consumer::builder(&dataset).ring("canary"), Consumer::builder(&dataset)] {
            consumers.push(Box::pin(builder.memory(Memory::Heap).start()).await.unwrap());
        }
        let good_version = consumers[0].read().version();
        Self { writer, dataset, source: good_prices(), good_version, consumers }
    }

    /// Runs a command line, in which single quotes join words. 1 stands for the good version, and 3 for its correction.
    fn command(&self, line: &str) {
        let (url, good) = (self.writer.url(), self.good_version.to_string());
        let parts = line.split('\'').enumerate();
        let words = parts
            .flat_map(|(at, part)| if at % 2 == 0 { part.split_whitespace().collect() } else { vec![part] });
        let words = words.map(|word| match word {
            "URL" | "./data/prices" => url.as_str(),
            "1" => good.as_str(),
            "3" => "latest",
            _ => word,
        });
        self.writer.run(&words.collect::<Vec<_>>());
    }

    /// Runs the commands below a heading of the page.
    async fn follow(&self, heading: &str) {
        let section = PAGE.split_once(heading).unwrap().1.split("\n#").next().unwrap();
        let commands: Vec<_> =
            section.lines().filter_map(|line| line.strip_prefix("$ hollowcast ")).collect();
        assert!(!commands.is_empty(), "{heading}");
        for command in commands {
            self.command(command);
        }
        assert!(self.served().await.iter().all(is_good), "after {heading}");
    }

    async fn change_a_name(&mut self) {
        self.source.get_mut(&30).unwrap().0.push('s');
        self.publish().await;
        assert!(self.served().await.iter().all(is_good));
    }

    /// Writes the source, and waits until it is the newest version.
    async fn publish(&self) {
        self.writer.write(&self.source, &self.records(None).await);
        let deadline = Instant::now() + PATIENCE;
        while self.records(None).await != self.source {
            assert!(Instant::now() < deadline, "the source is not published");
            tokio::time::sleep(Duration::from_millis(300)).await;
        }
    }

    async fn finish_rollouts(&self) {
        while self.chain().await.entry().active_rollout().is_some() {
            self.command("rollout promote URL");
        }
    }

    /// Refreshes the consumers, and returns their records.
    async fn served(&self) -> Vec<Prices> {
        let mut served = Vec::new();
        for consumer in &self.consumers {
            consumer.refresh().await.unwrap();
            served.push(prices_of(&consumer.read()));
        }
        served
    }

    /// Covers the consumers that refresh at any other moment.
    async fn check_targets_since_the_pin(&self) {
        let entries = last_entries(&self.dataset, usize::MAX).await.unwrap();
        let pin = entries.iter().find(|entry| entry.kind == EntryKind::Pin).unwrap().sequence;
        for entry in entries.iter().filter(|entry| entry.sequence >= pin) {
            for target in &entry.targets {
                assert!(is_good(&self.records(Some(target.version())).await), "{entry:?}");
            }
        }
    }

    async fn chain(&self) -> Chain {
        Box::pin(Chain::open(&self.dataset)).await.unwrap()
    }

    async fn records(&self, version: Option<Version>) -> Prices {
        let (loader, chain) =
            (VersionLoader::open(&self.dataset, &Memory::Heap).unwrap(), self.chain().await);
        let found = Box::pin(loader.load(&chain, version, None)).await.unwrap();
        prices_of(&found.state)
    }
}

fn is_good(prices: &Prices) -> bool {
    prices.values().all(|(_, price)| *price != BAD_PRICE)
}

fn prices_of(state: &State) -> Prices {
    let (printer, structure) = (JsonPrinter::new(state.schema()), state.schema().types()[0].structure);
    let records = state.table("Price").unwrap().rows().map(|row| {
        let mut json = Vec::new();
        printer.print(structure, row.reader(), &mut json).unwrap();
        let record: Value = serde_json::from_slice(&json).unwrap();
        let [id, price] = ["id", "price"].map(|field| record[field].as_u64().unwrap());
        (id, (record["name"].as_str().unwrap().to_owned(), price))
    });
    records.collect()
}
