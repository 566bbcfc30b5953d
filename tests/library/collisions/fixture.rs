//! A dataset whose keys may collide, its producer and its consumers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hollowcast::consumer::{Memory, PollOptions, RefreshRoute, Wait};
use hollowcast::environment::{Environment, Random, SeededRandom, SystemClock};
use hollowcast::producer::Publication;
use hollowcast::{Consumer, Dataset, Producer, State, Store};

use super::keys::{add_all, colliding, delete, key_bytes, schema, upsert};
use crate::support::part_sums::check_part_sums;
use crate::support::published;

/// Seed of the randomness of every test here.
const RANDOM: u64 = 20_261;
/// A new seed moves the records to other parts.
const PARTS: u32 = 4;

/// Randomness whose next numbers a test can read in advance.
pub(crate) struct PredictableRandom {
    random: SeededRandom,
    drawn: AtomicU64,
}

impl Random for PredictableRandom {
    fn next_u64(&self) -> u64 {
        self.drawn.fetch_add(1, Ordering::SeqCst);
        self.random.next_u64()
    }
}

impl PredictableRandom {
    /// The next `count` numbers.
    pub(crate) fn next(&self, count: usize) -> Vec<u64> {
        let replay = SeededRandom::new(RANDOM);
        let numbers = std::iter::repeat_with(|| replay.next_u64());
        numbers.skip(self.drawn.load(Ordering::SeqCst) as usize).take(count).collect()
    }
}

/// A dataset, its producer, a consumer for each memory mode, and the records that all of them should have.
pub(crate) struct Fixture {
    pub(crate) producer: Producer,
    pub(crate) random: Arc<PredictableRandom>,
    pub(crate) dataset: Dataset,
    pub(crate) consumers: Vec<Consumer>,
    /// A consumer for each part.
    parts: Vec<Consumer>,
    pub(crate) expected: BTreeMap<Vec<u8>, u64>,
    /// Keys without a record at times, which collide with others. They are looked up as well.
    pub(crate) other_keys: Vec<Vec<u8>>,
    folder: tempfile::TempDir,
}

impl Fixture {
    pub(crate) async fn new() -> Self {
        let random =
            Arc::new(PredictableRandom { random: SeededRandom::new(RANDOM), drawn: AtomicU64::new(0) });
        let environment =
            Environment { clock: Arc::new(SystemClock::default()), random: Arc::clone(&random) as _ };
        let dataset = Store::memory().dataset("items").unwrap().with_environment(environment);
        Self {
            producer: Producer::builder(&dataset, schema())
                .memory(Memory::Heap)
                .parts(PARTS)
                .start()
                .await
                .unwrap(),
            random,
            dataset,
            consumers: Vec::new(),
            parts: Vec::new(),
            expected: BTreeMap::new(),
            other_keys: Vec::new(),
            folder: tempfile::tempdir().unwrap(),
        }
    }

    /// Keys for different members have the same hash under the dataset's current seed.
    pub(crate) fn colliding_key(&self, member: u64) -> Vec<u8> {
        colliding(self.producer.state().seed(), 7, member)
    }

    /// Publishes `keys` and a thousand others as the first version, and starts the consumers.
    pub(crate) async fn begin(&mut self, keys: &[&[u8]]) -> Publication {
        self.expected = (0..1000u64).map(|id| (id.to_le_bytes().to_vec(), id)).collect();
        self.expected.extend(keys.iter().map(|key| (key.to_vec(), 1)));
        let outcome = self.producer.cycle(|writer| add_all(writer, &self.expected));
        let publication = published(outcome.await);
        // A poll in the middle of a slow test would refresh the consumer before the test does.
        let hour = Duration::from_secs(3600);
        let polls = PollOptions { interval: hour, unprompted: hour };
        let consumer =
            |memory| Consumer::builder(&self.dataset).memory(memory).poll(polls.clone()).wait(Wait::Never);
        for memory in [Memory::Heap, Memory::Mapped(Some(self.folder.path().to_owned()))] {
            self.consumers.push(consumer(memory).start().await.unwrap());
        }
        for index in 0..PARTS {
            self.parts.push(consumer(Memory::Heap).part(index, PARTS, ["Item"]).start().await.unwrap());
        }
        self.check();
        publication
    }

    /// Publishes the expected records in a full cycle, or their changes since `before` in an incremental one.
    pub(crate) async fn publish_after(
        &mut self,
        before: &BTreeMap<Vec<u8>, u64>,
        is_full: bool,
    ) -> Publication {
        let after = &self.expected;
        if is_full {
            return published(self.producer.cycle(|writer| add_all(writer, after)).await);
        }
        let outcome = self.producer.incremental(|writer| {
            let changed = after.iter().filter(|(key, value)| before.get(*key) != Some(*value));
            changed.into_iter().try_for_each(|(key, value)| upsert(writer, key, *value))?;
            let gone = before.keys().filter(|key| !after.contains_key(*key));
            gone.into_iter().try_for_each(|key| delete(writer, key))
        });
        published(outcome.await)
    }

    /// Refreshes the consumers, which must take `route`, and checks their records.
    pub(crate) async fn follow(&mut self, route: &'static str) {
        for consumer in &self.consumers {
            let refresh = consumer.refresh().await.unwrap();
            assert_eq!(refresh.route.map(RefreshRoute::name), Some(route));
            assert!(refresh.refused.is_empty(), "{:?}", refresh.refused);
        }
        check_part_sums(&self.dataset, self.producer.state(), PARTS).await;
        self.check();
        self.check_parts().await;
    }

    /// Refreshes the consumers of parts, and checks that exactly one of them answers a key.
    async fn check_parts(&self) {
        let mut states = Vec::new();
        for consumer in &self.parts {
            assert!(consumer.refresh().await.unwrap().refused.is_empty());
            states.push(consumer.state());
        }
        let parts: Vec<_> = states.iter().map(|state| state.part("Item").unwrap()).collect();
        let held: u64 = parts.iter().map(|part| part.held().len()).sum();
        assert_eq!(held, self.expected.len() as u64);
        for key in self.expected.keys().step_by(50).chain(&self.other_keys) {
            let answers = parts.iter().filter_map(|part| part.get_bytes(&key_bytes(key)).ok());
            let answers: Vec<_> = answers.map(|row| row.map(|row| row.reader().u64(0))).collect();
            assert_eq!(answers, [self.expected.get(key).copied()], "{key:02x?}");
        }
    }

    pub(crate) fn check(&self) {
        check(self.producer.state(), &self.expected, &self.other_keys);
        for consumer in &self.consumers {
            check(&consumer.state(), &self.expected, &self.other_keys);
        }
    }
}

/// Compares a state with the expected records, by a scan and by lookups, also of `other_keys`.
pub(crate) fn check(state: &State, expected: &BTreeMap<Vec<u8>, u64>, other_keys: &[Vec<u8>]) {
    let table = state.table("Item").unwrap();
    let scanned: Vec<_> = table.rows().map(|row| row.reader()).collect();
    assert_eq!(scanned.len(), expected.len());
    let scanned: BTreeMap<_, _> =
        scanned.iter().map(|row| (row.data(0).unwrap().unwrap().to_vec(), row.u64(0))).collect();
    assert_eq!(scanned, *expected);
    for key in expected.keys().chain(other_keys) {
        let found = table.get_bytes(&key_bytes(key)).map(|row| row.reader().u64(0));
        assert_eq!(found, expected.get(key).copied(), "{key:02x?}");
    }
}

/// Whether the version has a snapshot and no deltas.
pub(crate) fn is_break(publication: &Publication) -> bool {
    let bytes = &publication.bytes;
    (bytes.snapshot.is_some(), bytes.delta.is_some(), bytes.reverse.is_some()) == (true, false, false)
}
