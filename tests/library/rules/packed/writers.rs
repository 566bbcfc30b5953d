//! A restarted producer unpacks the newest version only for a full cycle.

use hollowcast::consumer::Memory;
use hollowcast::producer::Deltas;
use hollowcast::state::Row;

use super::Site;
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
