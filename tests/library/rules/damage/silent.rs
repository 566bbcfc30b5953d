//! Bits that the disk flips in the state directory, while each file keeps its inode, size and time (semantics 24).
//!
//! A seal once vouched for such a file until the next boot. Consumers then served wrong values, and a writer built the
//! next fingerprint on a wrong row, so that no other host could load the version.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{CompactionThresholds, ConsumerBuilder};
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOptions, CycleOutcome, Deltas, ProducerBuilder};
use hollowcast::state::{IndexDefinition, RowBuffer};
use hollowcast::{Consumer, ErrorKind, Producer, Result, State};
use tokio::time::sleep;

use super::{Cities, flips, print_counts};
use crate::rules::fixture::{Events, Fixture};
use crate::rules::store::Answer;
use crate::support::cities::{add, cities, delete, schema, upsert};
use crate::support::packing::packed;
use crate::support::published;

const COUNT: u32 = 300;
/// A city that shares no block with the name of city 7, so that a delta for it does not meet damage there.
const FAR_FROM_7: std::ops::Range<u32> = 2..3;

/// A file with one flipped bit.
struct Flip {
    file: File,
    at: u64,
}

impl Flip {
    fn at(path: &Path, at: u64) -> Self {
        fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
        let flip = Self { file: File::options().read(true).write(true).open(path).unwrap(), at };
        flip.toggle();
        flip
    }

    /// Flips a bit at the place `number` of `count`, which are spread over the file.
    fn spread(path: &Path, number: usize, count: usize) -> Self {
        Self::at(path, path.metadata().unwrap().len() * (2 * number as u64 + 1) / (2 * count as u64))
    }

    fn toggle(&self) {
        let (modified, mut byte) = (self.file.metadata().unwrap().modified().unwrap(), [0]);
        self.file.read_exact_at(&mut byte, self.at).unwrap();
        self.file.write_all_at(&[byte[0] ^ (1 << (self.at % 5))], self.at).unwrap();
        self.file.set_modified(modified).unwrap();
    }
}

/// A dataset, and the cities that its newest version should have. One host has its state directory on a disk.
struct Site {
    fixture: Fixture,
    producer: Producer,
    cities: Cities,
}

fn name(id: u32, turn: u32) -> String {
    format!("Kingston upon the river number {id}, turn {turn}.")
}

impl Site {
    /// The producer keeps its records on the heap, unless `configure` gives it the state directory.
    async fn new(configure: impl FnOnce(ProducerBuilder, &Fixture) -> ProducerBuilder) -> Self {
        let fixture = Fixture::on_disk();
        let producer = configure(fixture.producer_builder(schema()), &fixture).start().await.unwrap();
        let mut site = Self { fixture, producer, cities: (0..COUNT).map(|id| (id, name(id, 0))).collect() };
        published(site.publish_all().await);
        site
    }

    /// The producer has plain rows in the state directory.
    async fn of_writer(configure: impl FnOnce(ProducerBuilder) -> ProducerBuilder) -> Self {
        Self::new(|builder, fixture| configure(builder.memory(fixture.mapped()).packed_snapshots(false)))
            .await
    }

    async fn publish_all(&mut self) -> Result<CycleOutcome> {
        let all: Vec<_> = self.cities.iter().map(|(id, name)| (*id, name.as_str())).collect();
        self.producer.cycle(|writer| add(writer, &all)).await
    }

    async fn rename(&mut self, ids: std::ops::Range<u32>, snapshot: bool) -> Result<CycleOutcome> {
        let turn = self.producer.version().0 as u32;
        let renamed: Cities = ids.map(|id| (id, name(id, turn))).collect();
        let changes: Vec<_> = renamed.iter().map(|(id, name)| (*id, name.as_str())).collect();
        let options = CycleOptions { snapshot, ..CycleOptions::default() };
        let outcome = self.producer.incremental_with(options, |writer| upsert(writer, &changes)).await?;
        self.cities.extend(renamed);
        Ok(outcome)
    }

    fn consumer(&self) -> ConsumerBuilder {
        let builder = self.fixture.quiet_consumer().memory(self.fixture.mapped());
        builder.index(IndexDefinition::unique("name", "City", ["name"]))
    }

    fn sections(&self) -> Vec<PathBuf> {
        let files = fs::read_dir(self.fixture.folder.path().join("segments")).unwrap();
        let mut paths: Vec<_> = files.map(|file| file.unwrap().path()).collect();
        paths.retain(|path| path.extension().is_some_and(|kind| kind == "seg"));
        paths.sort();
        paths
    }

    /// Returns the files that have the name of a city, each with its place.
    fn files_of_city(&self, id: u32) -> Vec<(PathBuf, u64)> {
        let name = self.cities[&id].as_bytes();
        let place =
            |path: &PathBuf| fs::read(path).unwrap().windows(name.len()).position(|text| text == name);
        let files: Vec<_> =
            self.sections().iter().filter_map(|path| Some((path.clone(), place(path)? as u64))).collect();
        assert!(!files.is_empty(), "no file has city {id}");
        files
    }

    /// Changes one letter in the name of a city, in each file that has it.
    fn damage_city(&self, id: u32) {
        self.files_of_city(id).iter().for_each(|(path, at)| drop(Flip::at(path, *at)));
    }

    /// Returns a city that the producer does not find with its name.
    fn misread_city(&self) -> Option<u32> {
        let (table, mut buffer) = (self.producer.state().table("City").unwrap(), RowBuffer::new());
        let misread = self.cities.iter().find(|(id, name)| {
            let row = table.get_bytes(&id.to_le_bytes());
            row.is_none_or(|row| buffer.read(row).text(0) != Ok(Some(name.as_str())))
        });
        misread.map(|(id, _)| *id)
    }

    /// Reads the cities in a scan, by their keys, and through the index if there is one.
    #[track_caller]
    fn check(&self, state: &State, context: &str) {
        assert!(cities(state) == self.cities, "{context}: a scan has wrong records");
        let (table, mut buffer) = (state.table("City").unwrap(), RowBuffer::new());
        for (id, name) in &self.cities {
            let by_name = state.index("name").map(|index| index.get(&[name.as_str().into()]).unwrap());
            for row in by_name.into_iter().chain([table.get_bytes(&id.to_le_bytes())]) {
                let record = buffer.read(row.unwrap_or_else(|| panic!("{context}: city {id} is missing")));
                assert_eq!((record.u32(0), record.text(0).unwrap()), (*id, Some(name.as_str())), "{context}");
            }
        }
    }

    /// Loads the newest version on a new host, and checks each blob of the dataset.
    async fn check_dataset(&self, context: &str) {
        self.check(&self.fixture.consumer().await.read(), context);
        self.fixture.verify().await.expect(context);
    }
}

/// Waits until the background work of a consumer is done.
async fn settled(consumer: Consumer) -> Consumer {
    sleep(Duration::from_secs(5)).await;
    packed(consumer).await
}

/// Flips bits in each section of a consumer in turn, and restarts it without the store and with it.
async fn damage_consumer(is_packed: bool, configure: fn(ConsumerBuilder) -> ConsumerBuilder) {
    let mut site = Site::new(|builder, _| builder.packed_snapshots(is_packed).deltas(Deltas::Fields)).await;
    let consumer = settled(configure(site.consumer()).start().await.unwrap()).await;
    for ids in [0..50, 60..62] {
        assert!(published(site.rename(ids, false).await).bytes.snapshot.is_none());
        consumer.refresh().await.unwrap();
        sleep(Duration::from_secs(5)).await;
    }
    drop(settled(consumer).await);
    let (count, mut outcomes) = (flips().div_ceil(8), Vec::new());
    for path in site.sections() {
        for number in (0..count).filter(|_| path.exists()) {
            let flip = Flip::spread(&path, number, count);
            let context = format!("byte {} of {}", flip.at, path.display());
            site.fixture.store.answer("", Answer::Fail);
            let outcome = match configure(site.consumer()).start().await {
                Ok(consumer) => {
                    site.check(&consumer.read(), &context);
                    site.check(&settled(consumer).await.read(), &context);
                    "the next start goes on even without the store"
                }
                Err(error) => {
                    assert_eq!(error.kind(), ErrorKind::Unavailable, "{context}: {error}");
                    assert!(error.to_string().contains(path.to_str().unwrap()), "{context}: {error}");
                    "the next start goes on with the store"
                }
            };
            outcomes.push(outcome.to_owned());
            site.fixture.store.recover();
            let consumer = configure(site.consumer()).start().await.expect(&context);
            site.check(&consumer.read(), &context);
            site.check(&settled(consumer).await.read(), &context);
            // The file is still there if no start needs it.
            flip.toggle();
        }
    }
    assert!(outcomes.iter().any(|outcome| outcome.ends_with("with the store")), "no damage was noticed");
    print_counts("sections that keep their time", &outcomes);
}

/// Flips a bit in all sections of a writer, and restarts it to publish a change of all records.
async fn damage_writer(is_packed: bool, is_full: bool) {
    let mut site = Site::new(|builder, _| builder.packed_snapshots(is_packed)).await;
    let count = flips().div_ceil(8);
    for number in 0..count {
        for is_damaged in [false, true] {
            if is_damaged {
                site.sections().iter().for_each(|path| drop(Flip::spread(path, number, count)));
            }
            let builder = site.fixture.producer_builder(schema()).memory(site.fixture.mapped());
            site.producer = builder.compares_all_records(is_full).start().await.unwrap();
            site.check(site.producer.state(), "the writer");
            if is_full {
                site.cities.insert(7, name(7, site.producer.version().0 as u32));
                published(site.publish_all().await);
            } else {
                published(site.rename(0..if is_damaged { COUNT } else { 3 }, false).await);
            }
        }
        site.check_dataset(&format!("flip {number}")).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_running_producer_rechecks_before_a_full_cycle_and_a_snapshot_semantics_24() {
    let mut site = Site::of_writer(|builder| builder).await;
    site.damage_city(7);
    assert!(matches!(site.publish_all().await.unwrap(), CycleOutcome::Unchanged(_)));
    site.damage_city(8);
    assert!(published(site.rename(8..9, true).await).bytes.snapshot.is_some());
    site.check_dataset("").await;
}

#[tokio::test(start_paused = true)]
async fn a_running_producer_rechecks_from_time_to_time_and_not_for_each_delta_semantics_24() {
    let mut site = Site::of_writer(|builder| builder).await;
    site.damage_city(7);
    published(site.rename(FAR_FROM_7, false).await);
    assert!(cities(site.producer.state()) != site.cities, "the delta has not hashed the rows");
    sleep(Duration::from_secs(120)).await;
    published(site.rename(7..8, false).await);
    site.check_dataset("").await;

    site.damage_city(9);
    sleep(Duration::from_secs(600)).await;
    site.producer.restore().await.unwrap();
    site.check(site.producer.state(), "an idle producer");
}

/// The row is damaged between two rechecks. The delta once built its fingerprint on it, and no host could load it.
#[tokio::test(start_paused = true)]
async fn a_delta_checks_the_rows_that_it_builds_on_semantics_24() {
    for (deltas, is_in_base) in [(Deltas::Rows, true), (Deltas::Fields, true), (Deltas::Rows, false)] {
        let mut site = Site::of_writer(|builder| builder.deltas(deltas)).await;
        published(site.rename(7..8, false).await);
        let id = if is_in_base { 8 } else { 7 };
        site.damage_city(id);
        let error = site.rename(id..id + 1, false).await.unwrap_err();
        assert_eq!((error.kind(), site.producer.version().0), (ErrorKind::Conflict, 2), "{error}");
        assert!(published(site.rename(id..id + 1, false).await).bytes.snapshot.is_none());
        site.check_dataset(&format!("{deltas:?}")).await;
    }
}

/// The damaged row equals the stated one, so the change would be lost.
#[tokio::test(start_paused = true)]
async fn a_damaged_row_does_not_hide_a_change_semantics_24() {
    let mut site = Site::of_writer(|builder| builder).await;
    site.damage_city(7);
    let damaged = cities(site.producer.state())[&7].clone();
    let change = |writer: &_| upsert(writer, &[(7, &damaged)]);
    assert_eq!(site.producer.incremental(change).await.unwrap_err().kind(), ErrorKind::Conflict);
    published(site.producer.incremental(change).await);
    site.cities.insert(7, damaged);
    site.check_dataset("").await;
}

#[tokio::test(start_paused = true)]
async fn damage_during_a_full_cycle_is_not_published_semantics_24() {
    let mut site = Site::of_writer(|builder| builder).await;
    let files = site.files_of_city(7);
    let all: Vec<_> = site.cities.iter().map(|(id, name)| (*id, name.as_str())).collect();
    let populate = |writer: &_| {
        files.iter().for_each(|(path, at)| drop(Flip::at(path, *at)));
        add(writer, &all)
    };
    assert_eq!(site.producer.cycle(populate).await.unwrap_err().kind(), ErrorKind::Conflict);
    assert!(matches!(site.publish_all().await.unwrap(), CycleOutcome::Unchanged(_)));
    site.check_dataset("").await;
}

/// Flips bits in each file of a writer with a base and an overlay, and changes a city that it then reads wrongly.
async fn damage_running_writer(is_packed: bool) {
    let (mut refused, count) = (0, flips());
    for (file, number) in (0..3).flat_map(|file| (0..count).map(move |number| (file, number))) {
        let mut site = Site::new(|builder, _| builder.packed_snapshots(is_packed)).await;
        published(site.rename(0..40, false).await);
        let builder = site.fixture.producer_builder(schema()).memory(site.fixture.mapped());
        site.producer = builder.start().await.unwrap();
        assert_eq!(site.producer.state().table("City").unwrap().rows().any(|row| row.is_packed()), is_packed);
        // A restarted writer has the sums of a file after two cycles have read it, and these cycles read them all.
        for _ in 0..number % 3 {
            let all: Vec<_> = site.cities.iter().map(|(id, name)| (*id, name.as_str())).collect();
            site.producer.incremental(|writer| upsert(writer, &all)).await.unwrap();
        }
        // These are the rows of the base, those of the overlay, and the pilots.
        let mut paths = site.sections();
        paths.sort_by_key(|path| std::cmp::Reverse(path.metadata().unwrap().len()));
        let flip = Flip::spread(&paths[file], number, count);
        let Some(id) = site.misread_city() else { continue };
        for tries in 1.. {
            let outcome = match number % 2 {
                0 => site.rename(id..id + 1, false).await,
                _ => site.producer.incremental(|writer| delete(writer, id)).await,
            };
            let Err(error) = outcome else { break };
            assert_eq!((error.kind(), tries), (ErrorKind::Conflict, 1), "{error}");
            refused += 1;
        }
        site.cities.retain(|own, _| number % 2 == 0 || *own != id);
        site.check_dataset(&format!("byte {} of file {file}", flip.at)).await;
    }
    assert!(refused >= count, "only {refused} cycles have met damage");
}

#[tokio::test(start_paused = true)]
async fn a_cycle_that_meets_damage_publishes_nothing_and_the_next_one_succeeds_semantics_24() {
    let mut site = Site::of_writer(|builder| builder).await;
    site.damage_city(7);
    // Only the size of this delta makes a snapshot due.
    let error = site.rename(0..COUNT, false).await.unwrap_err();
    assert_eq!((error.kind(), site.producer.version().0), (ErrorKind::Conflict, 1), "{error}");
    assert!(error.to_string().contains("state directory was damaged"), "{error}");
    assert!(published(site.rename(0..COUNT, false).await).bytes.snapshot.is_some());
    site.check_dataset("").await;
}

#[tokio::test(start_paused = true)]
async fn a_background_snapshot_reveals_damage_to_its_producer_semantics_24() {
    let mut site = Site::of_writer(|builder| builder.background_snapshots(true).snapshot_every(1)).await;
    site.damage_city(7);
    published(site.rename(FAR_FROM_7, false).await);
    sleep(Duration::from_millis(100)).await;
    published(site.rename(7..8, false).await);
    site.check_dataset("").await;
}

#[tokio::test(start_paused = true)]
async fn a_compaction_does_not_give_a_damaged_row_a_new_hash_semantics_24() {
    let few_steps = CompactionThresholds { steps: 2, ..CompactionThresholds::default() };
    let new_base = CompactionThresholds { base_records: 0, ..CompactionThresholds::default() };
    for thresholds in [few_steps, new_base] {
        let mut site = Site::new(|builder, _| builder.packed_snapshots(false).deltas(Deltas::Rows)).await;
        let events = Arc::new(Events::default());
        let builder = site.consumer().compaction(thresholds).listener(Arc::clone(&events) as _);
        let consumer = builder.start().await.unwrap();
        published(site.rename(7..8, false).await);
        consumer.refresh().await.unwrap();
        site.damage_city(7);
        published(site.rename(100..150, false).await);
        consumer.refresh().await.unwrap();
        sleep(Duration::from_secs(1)).await;
        let failures = events.failed_compactions();
        assert!(failures.len() == 1 && failures[0].contains("check the disk"), "{failures:?}");
        consumer.refresh().await.unwrap();
        site.check(&consumer.read(), "the running consumer");
        site.check(&site.consumer().start().await.unwrap().read(), "a restart");
    }
}

#[tokio::test(start_paused = true)]
async fn a_delta_that_meets_damage_is_not_blamed_semantics_24() {
    for deltas in [Deltas::Rows, Deltas::Fields] {
        let mut site = Site::new(|builder, _| builder.packed_snapshots(false).deltas(deltas)).await;
        let consumer = site.consumer().start().await.unwrap();
        // The runs of the index are damaged too, and must not pass to the new state.
        site.damage_city(7);
        for path in site.sections().iter().filter(|path| path.metadata().unwrap().len() < 10_000) {
            Flip::spread(path, 1, 2);
        }
        published(site.rename(7..8, false).await);
        let refresh = consumer.refresh().await.unwrap();
        assert!(refresh.refused.is_empty(), "{:?}", refresh.refused);
        site.check(&consumer.read(), &format!("{deltas:?}"));
    }
}

mod busy {
    use super::*;

    /// These are the rows and keys of a snapshot, expanded patches, and the runs of an index.
    #[tokio::test(start_paused = true)]
    async fn a_consumer_of_plain_rows_reads_no_wrong_value_after_a_restart_semantics_24() {
        damage_consumer(false, |builder| builder).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_consumer_of_packed_rows_reads_no_wrong_value_after_a_restart_semantics_24() {
        damage_consumer(true, ConsumerBuilder::unpacks_lookups).await;
    }

    #[tokio::test(start_paused = true)]
    async fn rows_that_the_host_has_packed_or_unpacked_are_right_after_a_restart_semantics_24() {
        damage_consumer(false, |builder| builder.packed(true).unpacks_lookups()).await;
        damage_consumer(true, |builder| builder.packed(false)).await;
    }

    #[tokio::test(start_paused = true)]
    async fn compacted_bases_are_right_after_a_restart_semantics_24() {
        for is_packed in [false, true] {
            damage_consumer(is_packed, |builder| {
                let thresholds = CompactionThresholds { base_records: 0, ..CompactionThresholds::default() };
                builder.compaction(thresholds).unpacks_lookups()
            })
            .await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_running_writer_publishes_no_damage_semantics_24() {
        damage_running_writer(false).await;
        damage_running_writer(true).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_restarted_writer_publishes_no_damage_semantics_24() {
        for (is_packed, is_full) in [(false, false), (false, true), (true, false), (true, true)] {
            damage_writer(is_packed, is_full).await;
        }
    }
}
