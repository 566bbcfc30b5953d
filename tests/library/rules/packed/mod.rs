//! Consumers of packed rows: their answers, their files and their memory.

mod files;
mod in_memory;
mod late_keys;
mod memory;
#[cfg(feature = "serde")]
mod paths;
mod restarts;
mod snapshots;
mod texts;
mod without_plain_rows;
mod writers;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use hollowcast::consumer::{ConsumerBuilder, Memory, Packing};
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOptions, Deltas, ProducerBuilder};
use hollowcast::state::RowBuffer;
use hollowcast::{Consumer, Producer, State, Store};

use super::fixture::Fixture;
use crate::support::cities::{add, delete, schema, text_record, upsert};
use crate::support::packing::packed;
use crate::support::published;

/// A dataset of cities and as many rivers, and what its newest version should have.
struct Site {
    fixture: Fixture,
    producer: Producer,
    cities: BTreeMap<u32, String>,
    count: u32,
}

fn name(id: u32, turn: u32) -> String {
    format!(
        "{} upon the river number {id}, turn {turn}",
        ["Newcastle", "Stratford", "Kingston"][id as usize % 3]
    )
}

fn river_key(id: u32) -> Vec<u8> {
    let name = name(id, 0);
    [&(name.len() as u32).to_le_bytes(), name.as_bytes()].concat()
}

impl Site {
    /// A dataset with plain snapshots, which hosts pack themselves.
    async fn new(count: u32, deltas: Deltas) -> Self {
        Self::with(count, |builder| builder.deltas(deltas).packed_snapshots(false)).await
    }

    async fn with(count: u32, configure: impl FnOnce(ProducerBuilder) -> ProducerBuilder) -> Self {
        let fixture = Fixture::on_disk();
        let mut producer = configure(fixture.producer_builder(schema()).parts(4)).start().await.unwrap();
        let cities: BTreeMap<_, _> = (0..count).map(|id| (id, name(id, 0))).collect();
        let cycle = producer.cycle(|writer| {
            cities.iter().try_for_each(|(id, name)| {
                add(writer, &[(*id, name)])?;
                writer.add_words(writer.type_index("River")?, &text_record(Some(name)))
            })
        });
        published(cycle.await);
        Self { fixture, producer, cities, count }
    }

    fn builder(&self) -> ConsumerBuilder {
        self.fixture.quiet_consumer().memory(self.fixture.mapped()).packed(true)
    }

    async fn start(&self) -> Consumer {
        packed(self.builder().start().await.unwrap()).await
    }

    /// Renames the cities `ids`, and removes the city and the river that have the number `turn` from the end.
    async fn change(&mut self, turn: u32, ids: impl Iterator<Item = u32>, snapshot: bool) {
        let (renamed, gone): (Vec<_>, _) = (ids.map(|id| (id, name(id, turn))).collect(), self.count - turn);
        let options = CycleOptions { snapshot, ..CycleOptions::default() };
        let cycle = self.producer.incremental_with(options, |writer| {
            renamed.iter().try_for_each(|(id, name)| upsert(writer, &[(*id, name)]))?;
            delete(writer, gone)?;
            writer.delete_bytes(writer.type_index("River")?, &river_key(gone))
        });
        published(cycle.await);
        self.cities.extend(renamed);
        self.cities.remove(&gone);
    }

    /// Looks up every seventh city that exists or existed, and some that never did.
    #[track_caller]
    fn check(&self, state: &State) {
        let (table, mut buffer) = (state.held_records("City").unwrap(), RowBuffer::new());
        for id in (0..self.count + 50).rev().step_by(7) {
            if state.held("City").unwrap().check_key(&id.to_le_bytes()).is_err() {
                assert!(buffer.get(table, id).is_err());
                continue;
            }
            let found = buffer.get(table, id).unwrap().map(|city| city.reader().text(0).unwrap().unwrap());
            assert_eq!(found, self.cities.get(&id).map(String::as_str), "city {id}");
        }
    }

    /// The files of the sections in the state directory, the largest first.
    fn sections(&self) -> Vec<PathBuf> {
        let files = fs::read_dir(self.fixture.folder.path().join("segments")).unwrap();
        let mut paths: Vec<_> = files.map(|file| file.unwrap().path()).collect();
        paths.retain(|path| path.extension().is_some_and(|kind| kind == "seg"));
        paths.sort_by_key(|path| std::cmp::Reverse(length(path)));
        paths
    }
}

fn length(path: &Path) -> u64 {
    path.metadata().unwrap().len()
}

/// Tells whether all of the base is packed, and whether that is most of the cities.
fn is_packed(state: &State) -> bool {
    let cities = state.held("City").unwrap();
    2 * cities.rows().filter(hollowcast::state::Row::is_packed).count() as u64 > cities.len()
}

#[tokio::test]
async fn the_start_serves_plain_rows_and_the_same_state_gets_packed_ones() {
    let site = Site::new(3000, Deltas::Rows).await;
    // No task of the consumer runs before this one waits again.
    let consumer = site.builder().start().await.unwrap();
    let (state, plain_bytes) = (consumer.state(), consumer.read().memory_bytes());
    assert_eq!((consumer.packing(), is_packed(&state)), (Some(Packing::Running), false));
    site.check(&state);
    let _consumer = packed(consumer).await;
    assert!(is_packed(&state) && state.memory_bytes() < plain_bytes / 2, "{}", state.memory_bytes());
    site.check(&state);
    assert_eq!(site.builder().packed(false).start().await.unwrap().packing(), None);
}

#[tokio::test]
async fn stats_tell_the_size_before_packing() {
    let site = Site::new(3000, Deltas::Rows).await;
    let plain = site.fixture.consumer().await.state();
    let expected = hollowcast::tools::TypeStats::packed_bytes(plain.table("City").unwrap());
    let found = site.start().await.read().table("City").unwrap().memory_bytes();
    assert!(expected.abs_diff(found) < found / 5, "{expected} for {found}");
}

#[tokio::test]
async fn a_later_snapshot_is_packed_before_a_test_sees_it() {
    let mut site = Site::new(2000, Deltas::Rows).await;
    let builder = site.builder().accept(|old, new| match old.is_none() || is_packed(new) {
        true => Ok(()),
        false => Err("plain rows".into()),
    });
    let consumer = packed(builder.start().await.unwrap()).await;
    for turn in 1..=3 {
        site.change(turn, 0..1990, turn == 3).await;
    }
    let refresh = consumer.refresh().await.unwrap();
    assert_eq!(refresh.route, Some(hollowcast::consumer::RefreshRoute::Snapshot));
    assert_eq!(consumer.packing(), Some(Packing::Finished));
    site.check(&consumer.read());
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn packing_is_refused_where_plain_rows_cannot_leave_memory() {
    let site = Site::new(10, Deltas::Rows).await;
    let in_memory = tempfile::tempdir_in("/dev/shm").unwrap();
    for (memory, place) in
        [(Memory::Heap, "on the heap"), (Memory::Mapped(Some(in_memory.path().into())), "tmpfs")]
    {
        let error = site.builder().memory(memory.clone()).start().await.err().unwrap();
        assert_eq!(error.kind(), hollowcast::ErrorKind::Invalid);
        assert!(error.to_string().contains(place) && error.to_string().contains("on a disk"), "{error}");
        site.builder().memory(memory).packed(false).start().await.unwrap();
    }
}

#[tokio::test]
async fn a_configuration_chooses_unless_the_program_does() {
    let folder = crate::support::packing::folder_on_disk();
    let url = format!("file://{}/store", folder.path().display());
    let builder = |text| {
        let store = Store::open(&url, &[("hollowcast.state.packed", text)]).unwrap();
        Consumer::builder(&store.dataset("places").unwrap())
            .memory(Memory::Mapped(Some(folder.path().join("state"))))
    };
    let dataset = Store::open(&url, &[]).unwrap().dataset("places").unwrap();
    let mut producer = Producer::builder(&dataset, schema()).memory(Memory::Heap).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(1, "Bonn")])).await);
    for (text, packs) in [("true", true), ("ON", true), ("0", false), ("", false)] {
        assert_eq!(builder(text).start().await.unwrap().packing().is_some(), packs, "{text}");
        assert_eq!(builder(text).packed(!packs).start().await.unwrap().packing().is_some(), !packs, "{text}");
    }
    let error = builder("maybe").start().await.err().unwrap().to_string();
    assert_eq!(error, "state.packed = \"maybe\": expected true or false");
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_part_follows_patches_and_rows_forwards_and_back() {
        for deltas in [Deltas::Fields, Deltas::Rows] {
            let mut site = Site::new(2000, deltas).await;
            let builder = site.builder().part(1, 4, ["City"]).kept_states(0);
            let (consumer, first) = (packed(builder.start().await.unwrap()).await, site.cities.clone());
            for turn in 1..=3 {
                site.change(turn, (0..1900).step_by(7 * turn as usize), false).await;
                consumer.refresh().await.unwrap();
                assert!(is_packed(&consumer.read()));
                site.check(&consumer.read());
            }
            consumer.pin(hollowcast::Version(1)).await.unwrap();
            site.cities = first;
            site.check(&consumer.read());
        }
    }
}
