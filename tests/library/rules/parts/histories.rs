//! Random histories: on every route, the parts add up to the whole state and to a plain map.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::CompactionThresholds;
use hollowcast::dynamic::RecordBuilder;
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::identifiers::Fingerprint;
use hollowcast::internal::format::sections::sharding::ShardSizes;
use hollowcast::internal::signing::key_pair;
use hollowcast::producer::{CycleOptions, Deltas, Memory, TakeoverPolicy};
use hollowcast::signing::Signer;
use hollowcast::state::{IndexDefinition, Row, Table};
use hollowcast::{Consumer, Dataset, Part, Producer, State, Version};

use super::super::fixture::{Events, Fixture, hourly_polls};
use super::{index_of, run};
use crate::support::cities::{delete, later_schema, schema, text_record};
use crate::support::published;

const IDS: u32 = 200;
const VERSIONS: usize = 12;

/// The name and the people of each city.
type Cities = BTreeMap<u32, (Option<String>, u32)>;

struct World {
    fixture: Fixture,
    dataset: Dataset,
    random: SeededRandom,
    events: Arc<Events>,
    /// The cities of each version, from version 1.
    versions: Vec<Cities>,
}

impl World {
    async fn new(seed: u64, is_signed: bool) -> Self {
        let fixture = Fixture::new();
        let mut dataset = fixture.dataset();
        if is_signed {
            let [key, trust] = ["key.pem", "trust.toml"].map(|name| fixture.folder.path().join(name));
            std::fs::write(&key, key_pair([1; 32]).0).unwrap();
            dataset = dataset.with_signing_key(key);
            std::fs::write(&trust, Signer::new(&dataset, "ops").adopt().await.unwrap().table).unwrap();
            dataset = dataset.with_trust(trust);
        }
        Self {
            fixture,
            dataset,
            random: SeededRandom::new(seed),
            events: Arc::default(),
            versions: Vec::new(),
        }
    }

    fn below(&self, end: u32) -> u32 {
        (self.random.next_u64() % u64::from(end)) as u32
    }

    fn pick<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u32) as usize]
    }

    /// Halves the hashes `depth` times, and then one of the halves. All parts together have each hash once.
    fn parts(&self, depth: u32) -> Vec<Part> {
        let mut parts = vec![Part::new(0, 1).unwrap()];
        for _ in 0..depth {
            let (last, first) = (parts.pop().unwrap(), self.below(2));
            parts.extend(
                [first, 1 - first].map(|half| Part::new(2 * last.index() + half, 2 * last.count()).unwrap()),
            );
        }
        parts
    }

    /// Publishes a version with few or many changes, in few or many sections. The cities get people from the fifth version on.
    async fn publish(&mut self, deltas: Deltas) {
        ShardSizes::intend_on_this_thread(self.pick(&[60, 1000, 1 << 20]));
        let (before, has_people) =
            (self.versions.last().cloned().unwrap_or_default(), self.versions.len() > 3);
        let mut after = before.clone();
        for _ in 0..if before.is_empty() { IDS } else { self.pick(&[1, 10, 60]) } {
            // A patch of a text has other bytes if the text was null.
            let name = (self.below(4) > 0).then(|| format!("City {}", self.below(30)));
            match (self.below(5), self.below(IDS)) {
                (0, id) => after.remove(&id),
                (_, id) => after.insert(id, (name, self.below(1000) * u32::from(has_people))),
            };
        }
        let builder = Producer::builder(&self.dataset, if has_people { later_schema() } else { schema() });
        let builder = builder
            .memory(Memory::Heap)
            .takeover(TakeoverPolicy::TakeOver)
            .deltas(deltas)
            .parts(64)
            .allow_shrink();
        let mut producer = builder.start().await.unwrap();
        let river = text_record(Some(&format!("River {}", self.versions.len() + 1)));
        let outcome = if self.below(8) == 0 {
            // A type that is stated anew makes a break.
            let options = CycleOptions { drop_types: vec!["City".to_owned()], ..CycleOptions::default() };
            let cycle = producer.cycle_with(options, |writer| {
                writer.add_words(writer.type_index("River")?, &river)?;
                after.iter().try_for_each(|city| writer.add_words(writer.type_index("City")?, &words(city)))
            });
            cycle.await
        } else {
            let options = CycleOptions { snapshot: self.below(6) == 0, ..CycleOptions::default() };
            let cycle = producer.incremental_with(options, |writer| {
                writer.upsert_words(writer.type_index("River")?, &river)?;
                before.keys().filter(|id| !after.contains_key(id)).try_for_each(|id| delete(writer, *id))?;
                after
                    .iter()
                    .try_for_each(|city| writer.upsert_words(writer.type_index("City")?, &words(city)))
            });
            cycle.await
        };
        published(outcome);
        producer.stop().await;
        self.versions.push(after);
    }

    /// Starts the consumer of a part, or a whole one. Most share a state directory.
    async fn start(&self, part: Option<Part>) -> Consumer {
        let often = CompactionThresholds { base_share: 2, base_records: 1, sections: 2, steps: 3, files: 1 };
        let mut builder = Consumer::builder(&self.dataset)
            .memory(if self.below(4) == 0 { Memory::Heap } else { self.fixture.mapped() })
            .poll(hourly_polls())
            .kept_states(self.pick(&[0, 0, 3]))
            .compaction(self.pick(&[often, CompactionThresholds::default()]))
            .index(IndexDefinition::hash("by_name", "City", ["name"]))
            .listener(Arc::clone(&self.events) as _);
        if let Some(part) = part {
            builder = builder.part(part.index(), part.count(), ["City"]);
        }
        builder.start().await.unwrap()
    }

    /// Compares the consumers, of which the last one is whole, with each other and with the map of `version`.
    fn check(&self, consumers: &[Consumer], version: Version) {
        let states: Vec<_> = consumers.iter().map(Consumer::state).collect();
        let (whole, parts) = states.split_last().unwrap();
        let expected = &self.versions[version.0 as usize - 1];
        assert_eq!(whole.table("City").unwrap().rows().map(city).collect::<Cities>(), *expected);
        for state in parts {
            assert_eq!(state.version(), version);
            check_part(state, expected);
            assert_eq!(
                state.table("River").unwrap().fingerprint(),
                whole.table("River").unwrap().fingerprint()
            );
        }
        let tables = || parts.iter().map(|state| state.held("City").unwrap());
        assert_eq!(tables().map(Table::len).sum::<u64>(), expected.len() as u64);
        let sum: Fingerprint = tables().map(Table::fingerprint).sum();
        assert_eq!(sum, whole.table("City").unwrap().fingerprint());
    }
}

fn words((id, (name, people)): (&u32, &(Option<String>, u32))) -> Vec<u64> {
    let mut record = RecordBuilder::new();
    let root = record.root(1, 1).unwrap();
    record.set_bits_at(root, 0, 32, u64::from(*id));
    record.set_bits_at(root, 1, 32, u64::from(*people));
    if let Some(name) = name {
        record.set_text(record.pointer(root, 0), name).unwrap();
    }
    record.words().to_vec()
}

fn city(row: Row<'_>) -> (u32, (Option<String>, u32)) {
    let record = row.reader();
    (record.u32(0), (record.text(0).unwrap().map(str::to_owned), record.u32(1)))
}

/// Checks a part by lookups of all keys, by a scan, and by its index.
fn check_part(state: &State, all: &Cities) {
    let table = state.part("City").unwrap();
    let (part, mut own) = (table.part(), Vec::new());
    for id in 0..IDS {
        let found = table.get_bytes(&id.to_le_bytes()).map(|row| row.map(city));
        let index = index_of(state, id, part.count());
        if index == part.index() {
            assert_eq!(found, Ok(all.get(&id).map(|values| (id, values.clone()))), "part {part}");
            own.extend(found.unwrap());
        } else {
            assert_eq!(found.unwrap_err().part(), Part::new(index, part.count()).unwrap());
        }
    }
    let sorted = |rows: &mut dyn Iterator<Item = Row<'_>>| {
        let mut cities: Vec<_> = rows.map(city).collect();
        cities.sort();
        cities
    };
    assert_eq!(sorted(&mut table.held().rows()), own);
    own.retain(|(_, (name, _))| name.as_deref() == Some("City 7"));
    assert_eq!(sorted(&mut state.index("by_name").unwrap().find(&["City 7".into()]).unwrap()), own);
}

/// Plays one history, and returns what happened in it.
async fn play(seed: u64, deltas: Deltas, is_signed: bool) -> BTreeSet<&'static str> {
    let mut world = World::new(seed, is_signed).await;
    world.publish(deltas).await;
    let parts: Vec<_> = world.parts(seed as u32 % 7).into_iter().map(Some).chain([None]).collect();
    let mut consumers = Vec::new();
    for part in &parts {
        consumers.push(world.start(*part).await);
    }
    while world.versions.len() < VERSIONS {
        for _ in 0..world.pick(&[1, 1, 3]) {
            world.publish(deltas).await;
        }
        let newest = Version(world.versions.len() as u64);
        for (consumer, part) in consumers.iter_mut().zip(&parts) {
            if world.below(4) == 0 {
                *consumer = world.start(*part).await;
            }
            consumer.refresh().await.unwrap();
        }
        world.check(&consumers, newest);
        // Compactions run meanwhile.
        tokio::time::sleep(Duration::from_millis(10)).await;
        world.check(&consumers, newest);
        if world.below(2) == 0 {
            let older = Version(newest.0.saturating_sub(world.pick(&[1, 2, 5])).max(1));
            for consumer in &consumers {
                consumer.pin(older).await.unwrap();
            }
            world.check(&consumers, older);
            for consumer in &consumers {
                consumer.unpin().await.unwrap();
            }
            world.check(&consumers, newest);
        }
    }
    let (events, refreshes) = (&world.events, world.events.refreshes());
    assert_eq!((events.failures(), events.failed_compactions()), (Vec::new(), Vec::new()));
    // Another route would hide a wrong one.
    assert!(refreshes.iter().all(|refresh| refresh.refused.is_empty()), "{refreshes:?}");
    let routes = refreshes.iter().filter_map(|refresh| Some(refresh.route?.name()));
    routes.chain(events.compactions().first().map(|_| "compaction")).collect()
}

/// `HOLLOWCAST_PART_HISTORIES` multiplies the number of histories.
fn play_all(seeds: &[u64], deltas: Deltas, is_signed: bool) {
    let rounds = std::env::var("HOLLOWCAST_PART_HISTORIES").map_or(1, |rounds| rounds.parse().unwrap());
    let mut seen = BTreeSet::new();
    for seed in (0..rounds).flat_map(|round| seeds.iter().map(move |seed| 100 * round + seed)) {
        println!("seed {seed}");
        seen.extend(run(1 << 20, async move || Box::pin(play(seed, deltas, is_signed)).await));
    }
    assert_eq!(Vec::from_iter(seen), ["compaction", "delta", "kept state", "reverse delta", "snapshot"]);
}

mod busy {
    use super::*;

    #[test]
    fn parts_add_up_to_the_whole_semantics_37() {
        play_all(&[0, 1, 4, 6], Deltas::Rows, false);
    }

    #[test]
    fn parts_add_up_to_the_whole_with_patches_semantics_37() {
        play_all(&[7, 9, 10, 13], Deltas::Fields, false);
    }

    #[test]
    fn parts_of_a_signed_dataset_add_up_to_the_whole_semantics_36_37() {
        play_all(&[16, 19], Deltas::Rows, true);
    }

    #[test]
    fn parts_of_a_signed_dataset_add_up_to_the_whole_with_patches_semantics_36_37() {
        play_all(&[22, 27], Deltas::Fields, true);
    }
}
