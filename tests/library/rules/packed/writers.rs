//! A restarted producer finds its own snapshot on its host, and unpacks any other snapshot only for a full cycle.

use std::os::unix::fs::MetadataExt;

use hollowcast::consumer::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::producer::Deltas;
use hollowcast::state::Row;

use super::Site;
use crate::rules::fixture::Fixture;
use crate::support::cities::{add, cities, schema};
use crate::support::published;

impl Site {
    async fn restart_producer(&mut self, deltas: Deltas) {
        let builder = self.fixture.producer_builder(schema()).memory(self.fixture.mapped());
        self.producer = builder.deltas(deltas).start().await.unwrap();
    }

    /// Renames one city in a full cycle that keeps the rivers.
    async fn publish_all_cities(&mut self) {
        self.cities.insert(7, "Bath".to_owned());
        let all: Vec<_> = self.cities.iter().map(|(id, name)| (*id, name.as_str())).collect();
        let options = hollowcast::producer::CycleOptions { allow_empty: true, ..Default::default() };
        published(self.producer.cycle_with(options, |writer| add(writer, &all)).await);
    }

    /// Follows the deltas forwards and backwards, on a new host.
    async fn check_history(&self) {
        let consumer = self.fixture.quiet_consumer().memory(Memory::Heap).start().await.unwrap();
        assert_eq!(cities(&consumer.read()), self.cities);
        self.fixture.verify().await.unwrap();
    }
}

#[tokio::test]
async fn changes_are_published_without_plain_rows() {
    for deltas in [Deltas::Fields, Deltas::Rows] {
        let mut site = Site::with(2000, |builder| builder.packed_snapshots(true).deltas(deltas)).await;
        for turn in 1..=2 {
            site.restart_producer(deltas).await;
            site.change(turn, 100..103 + turn, false).await;
        }
        assert_eq!(site.plain_files(), 0);
        site.check_history().await;
    }
}

/// Each producer opens the state directory anew, as another process does.
#[tokio::test]
async fn the_next_producer_neither_downloads_nor_unpacks_the_own_snapshot_semantics_9() {
    let fixture = Fixture::on_disk();
    let start =
        |is_full| fixture.producer_builder(schema()).memory(fixture.mapped()).compares_all_records(is_full);
    let name = |id: u64| format!("City {:032x}", xxhash_rust::xxh3::xxh3_128(&id.to_le_bytes()));
    let names: Vec<_> = (0..6000).map(name).collect();
    let all: Vec<_> = (0..).zip(names.iter().map(String::as_str)).collect();
    let mut first = start(true).start().await.unwrap();
    let length = published(first.cycle(|writer| add(writer, &all)).await).bytes.snapshot.unwrap();
    first.stop().await;
    let files = || {
        let files = std::fs::read_dir(fixture.folder.path().join("segments")).unwrap();
        let files = files.map(|file| file.unwrap().path()).filter(|path| path.extension().unwrap() == "seg");
        files.map(|path| (path.metadata().unwrap().ino(), path)).collect::<std::collections::BTreeSet<_>>()
    };
    let before = files();
    assert!(length > 100_000, "the request for the header would get all {length} bytes");
    for is_full in [true, false] {
        fixture.store.fetched_bytes();
        fixture.store.requests();
        let next = start(is_full).start().await.unwrap();
        let requests = fixture.store.requests();
        let of_snapshot = requests.iter().filter(|request| request.contains("snapshots/"));
        assert_eq!(of_snapshot.count(), 1, "only its header is fetched: {requests:?}");
        assert!(fixture.store.fetched_bytes() <= 64 << 10);
        assert_eq!(files(), before);
        assert!(cities(next.state()).into_values().eq(names.iter().cloned()));
        next.stop().await;
    }
}

#[tokio::test]
async fn a_full_cycle_compares_with_plain_rows() {
    let mut site = Site::packed(300).await;
    site.restart_producer(Deltas::Fields).await;
    assert_eq!(site.producer.state().table("City").unwrap().rows().filter(Row::is_packed).count(), 300);
    site.publish_all_cities().await;
    assert_eq!(site.producer.state().table("City").unwrap().rows().filter(Row::is_packed).count(), 0);
    site.check_history().await;
}

#[tokio::test]
async fn a_full_cycle_downloads_damaged_packed_rows_again() {
    let mut site = Site::packed(300).await;
    site.restart_producer(Deltas::Fields).await;
    site.damage_packed_files();
    site.publish_all_cities().await;
    site.check_history().await;
}
