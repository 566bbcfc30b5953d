//! Random histories, of which some versions are distributed builds. A second dataset gets all of them from an ordinary producer.

use std::collections::BTreeMap;

use hollowcast::environment::{Random, SeededRandom};
use hollowcast::internal::format::sections::sharding::ShardSizes;
use hollowcast::internal::loader::Chain;
use hollowcast::producer::distributed::Driver;
use hollowcast::producer::{
    Compression, CycleOptions, CycleOutcome, Deltas, ProducerBuilder, TransferOptions, Writer,
};
use hollowcast::state::Table;
use hollowcast::{Consumer, Version};

use super::engine::{Input, build_with};
use super::on_one_thread;
use crate::rules::fixture::Fixture;
use crate::support::cities::{later_city, later_schema, schema, text_record};

const SEEDS: u64 = 3;
const VERSIONS: u64 = 9;
const IDS: u64 = 300;

/// The name and the people of each city.
type Cities = BTreeMap<u32, (String, u32)>;

struct History {
    random: SeededRandom,
    mixed: Fixture,
    ordinary: Fixture,
    /// Of each version.
    cities: Vec<Cities>,
}

impl History {
    fn below(&self, end: u64) -> u64 {
        self.random.next_u64() % end
    }

    fn pick<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }

    fn next_cities(&self, has_people: bool) -> Cities {
        let mut cities = self.cities.last().cloned().unwrap_or_default();
        for _ in 0..if cities.is_empty() { IDS } else { self.pick(&[0, 1, 10, 200]) } {
            let (id, people) = (self.below(IDS) as u32, if has_people { self.below(3) as u32 } else { 0 });
            match self.below(4) {
                0 => cities.remove(&id),
                _ => cities.insert(id, ("x".repeat(self.below(40) as usize), people)),
            };
        }
        cities
    }

    /// Publishes the same records to both datasets. The cities get people from the fifth step on.
    async fn step(&mut self, number: u64) {
        ShardSizes::intend_on_this_thread(self.pick(&[300, 3000, 1 << 20]));
        let cities = self.next_cities(number >= 4);
        let records = cities.iter().map(|(id, (name, people))| later_city(*id, name, *people));
        let mut inputs = vec![Input::new("City", self.pick(&[1, 2, 3, 8, 16]), records)];
        for name in ["River", "Motto"].into_iter().filter(|_| self.below(3) == 0) {
            let records = (0..=self.below(20)).map(|number| text_record(Some(&number.to_string())));
            inputs.push(Input::new(name, self.pick(&[1, 4]), records));
        }
        let options = CycleOptions {
            snapshot: self.below(5) == 0,
            tags: [("step".to_owned(), number.to_string())].into(),
            ..CycleOptions::default()
        };
        let deltas = self.pick(&[None, None, Some(Deltas::Rows), Some(Deltas::Fields), Some(Deltas::Fields)]);
        let parts = if number == 0 { Some(4) } else { self.pick(&[None, None, None, Some(4), Some(64)]) };
        let compression = self.pick(&[Compression::Plain, Compression::default(), Compression::default()]);
        let transfer = TransferOptions { requests: 3, range_length: self.pick(&[700, 1 << 20]) };
        let builder = |fixture: &Fixture| {
            let builder = fixture.producer_builder(if number >= 4 { later_schema() } else { schema() });
            let builder = deltas.into_iter().fold(builder, ProducerBuilder::deltas);
            parts
                .into_iter()
                .fold(builder, ProducerBuilder::parts)
                .compression(compression)
                .transfer(transfer.clone())
        };
        let expected = cycle(builder(&self.ordinary), options.clone(), &inputs).await;
        let found = match self.below(4) {
            0 => cycle(builder(&self.mixed), options, &inputs).await,
            _ => {
                let mut driver = Driver::start(builder(&self.mixed)).await.unwrap();
                build_with(&mut driver, &self.mixed.dataset(), options, &inputs).await.unwrap()
            }
        };
        assert_eq!(found.version(), expected.version());
        if matches!(found, CycleOutcome::Published(_)) {
            self.cities.push(cities);
        }
        assert!(self.mixed.objects("staging").await.is_empty());
    }

    /// Moves the consumers to `version`. The first one is whole, and the others are all parts.
    async fn follow(&self, consumers: &[Consumer], version: usize) {
        self.mixed.operator().pin("", Version(version as u64), "").await.unwrap();
        for group in [&consumers[..1], &consumers[1..]] {
            let mut held = Vec::new();
            for consumer in group {
                let refresh = consumer.refresh().await.unwrap();
                assert!(refresh.refused.is_empty(), "{:?}", refresh.refused);
                held.extend(cities_of(consumer.read().held("City").unwrap()));
            }
            held.sort();
            assert_eq!(held, Vec::from_iter(self.cities[version - 1].clone()), "version {version}");
        }
    }
}

async fn cycle(builder: ProducerBuilder, options: CycleOptions, inputs: &[Input]) -> CycleOutcome {
    let populate = |writer: &Writer| {
        let types: Vec<_> = inputs.iter().map(|input| writer.type_index(input.name).unwrap()).collect();
        writer.carry_over_all_but(&types);
        let mut inputs = inputs.iter().zip(types);
        inputs.try_for_each(|(input, index)| {
            input.records.iter().try_for_each(|record| writer.add_words(index, record))
        })
    };
    builder.start().await.unwrap().cycle_with(options, populate).await.unwrap()
}

fn cities_of(table: &Table) -> Vec<(u32, (String, u32))> {
    let records = table.rows().map(|row| row.reader());
    records
        .map(|record| (record.u32(0), (record.text(0).unwrap().unwrap().to_owned(), record.u32(1))))
        .collect()
}

/// What the manifests say, as far as it does not depend on the seed.
async fn summaries(fixture: &Fixture) -> Vec<String> {
    let manifests = Chain::open(&fixture.dataset()).await.unwrap().manifests().await.unwrap();
    let summaries = manifests.into_iter().map(|(_, manifest)| {
        let choices = (manifest.patching.deltas, manifest.parts.count(), manifest.is_break());
        format!("{:?}", (manifest.types, manifest.schema_hash, manifest.tags, choices))
    });
    summaries.collect()
}

mod busy {
    use super::*;

    #[test]
    fn distributed_builds_publish_what_an_ordinary_producer_does() {
        for seed in 0..SEEDS {
            on_one_thread(1 << 20, async move || {
                println!("seed {seed}");
                let (random, mixed, ordinary) = (SeededRandom::new(seed), Fixture::new(), Fixture::new());
                let mut history = History { random, mixed, ordinary, cities: Vec::new() };
                for number in 0..VERSIONS {
                    history.step(number).await;
                }
                assert_eq!(summaries(&history.mixed).await, summaries(&history.ordinary).await);
                let newest = history.cities.len();
                assert_eq!(history.mixed.verify().await.unwrap().versions, newest as u64);

                // Consumers that come from the newest version have no older state to return to.
                for versions in [(1..=newest).collect::<Vec<_>>(), (1..=newest).rev().collect()] {
                    history.mixed.operator().pin("", Version(versions[0] as u64), "").await.unwrap();
                    let mut consumers = vec![history.mixed.quiet_consumer().start().await.unwrap()];
                    for index in 0..4 {
                        consumers.push(
                            history.mixed.quiet_consumer().part(index, 4, ["City"]).start().await.unwrap(),
                        );
                    }
                    for version in versions {
                        history.follow(&consumers, version).await;
                    }
                }
            });
        }
    }
}
