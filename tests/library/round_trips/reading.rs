//! Round trips of reading: how many requests wait for each other.

use std::time::Duration;

use hollowcast::announce::{Announcement, Bus, InProcessBus};
use hollowcast::consumer::{ConsumerBuilder, Memory, PollOptions};
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::log::last_entries;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use hollowcast::producer::{ChangeWriter, Compression};
use hollowcast::tools::{History, HistoryOptions, VerifyOptions, verify};
use hollowcast::{Consumer, Producer};

use super::{Distant, ROUND_TRIP, takes};
use crate::support::cities::{add, add_many, schema, upsert};
use crate::support::published;
use crate::support::waiting::until;

/// So many cities that a snapshot, and a delta that changes a third of them, are longer than the request for a header.
const CITIES: u32 = 9000;

impl Distant {
    /// A producer that has published all cities.
    async fn producer(&self) -> Producer {
        let builder = Producer::builder(&self.near, schema()).memory(Memory::Heap);
        let mut producer =
            builder.compression(Compression::Plain).packed_snapshots(false).start().await.unwrap();
        published(producer.cycle(|writer| add_many(writer, CITIES)).await);
        producer
    }

    /// Publishes `count` versions. Each of them changes city 1.
    async fn with_versions(self, count: u32) -> Self {
        let mut producer = self.producer().await;
        for version in 2..=count {
            let name = format!("Rome {version}");
            published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await);
        }
        self
    }

    /// A consumer that looks at the store only when it is told to.
    fn consumer(&self) -> ConsumerBuilder {
        let hour = Duration::from_secs(3600);
        let poll = PollOptions { interval: hour, unprompted: hour };
        Consumer::builder(&self.far).memory(self.memory()).poll(poll).spread(Duration::ZERO)
    }

    /// Loads the newest version as a command does that runs once.
    async fn load(&self) {
        let loader = VersionLoader::open(&self.far, &self.memory()).unwrap();
        let chain = Chain::open(&self.far).await.unwrap();
        loader.load(&chain, None, None).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_consumer_starts_and_refreshes_in_few_round_trips() {
    let distant = Distant::new();
    let mut producer = distant.producer().await;
    drop(takes(3, "cold start", distant.consumer().start()).await.unwrap());
    let bus = InProcessBus::new();
    let consumer = takes(1, "warm start", distant.consumer().bus(&bus).start()).await.unwrap();
    // The consumer looks at the store once more after its start.
    tokio::time::sleep(5 * ROUND_TRIP).await;
    let rename =
        |writer: &ChangeWriter| (0..CITIES / 3).try_for_each(|id| upsert(writer, &[(id, "Renamed")]));
    published(producer.incremental(rename).await);
    let hint = distant.near.get(&ObjectName::AnnouncedHint, Announcement::LIMIT).await.unwrap();
    let announcement = Announcement::decode(&hint).unwrap();
    let refreshed = async {
        bus.announce(&announcement).await.unwrap();
        until(|| consumer.read().version().0 >= 2).await;
    };
    takes(1, "refresh", refreshed).await;
}

#[tokio::test(start_paused = true)]
async fn a_command_loads_a_version_in_few_round_trips() {
    let distant = Distant::new().with_versions(8).await;
    takes(3, "cold get", distant.load()).await;
    takes(2, "warm get", distant.load()).await;
}

#[tokio::test(start_paused = true)]
async fn independent_requests_go_together() {
    let distant = Distant::new().with_versions(31).await;
    let entries = takes(4, "log", last_entries(&distant.far, usize::MAX)).await.unwrap();
    assert_eq!(entries.len(), 32);
    let chain = Chain::open(&distant.far).await.unwrap();
    takes(3, "versions", chain.manifests()).await.unwrap();
    let report = takes(25, "verify", verify(&distant.far, VerifyOptions::default())).await.unwrap();
    assert_eq!((report.versions, report.deltas), (31, 60));
    let options = HistoryOptions { memory: distant.memory(), ..HistoryOptions::default() };
    let history = History::open_with(&distant.far, options).await.unwrap();
    let changes = async {
        let mut changes = history.changes::<u32>("City", 1).unwrap();
        let mut count = 0;
        while changes.next().await.unwrap().is_some() {
            count += 1;
        }
        count
    };
    assert_eq!(takes(7, "history", changes).await, 31);
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_deltas_of_a_start_are_fetched_together() {
        let distant = Distant::new();
        let builder = Producer::builder(&distant.near, schema()).memory(Memory::Heap).snapshot_every(128);
        let mut producer =
            builder.compression(Compression::Plain).packed_snapshots(false).start().await.unwrap();
        // Each delta is longer than the request for a header, and all are too small for another snapshot.
        let name = |id: u32| format!("{id:07}").repeat(10_000);
        published(producer.cycle(|writer| (0..600).try_for_each(|id| add(writer, &[(id, &name(id))]))).await);
        for id in 0..127 {
            let version =
                published(producer.incremental(|writer| upsert(writer, &[(id, &name(id + 1))])).await);
            assert_eq!(version.bytes.snapshot, None);
        }
        let consumer = takes(5, "start", distant.consumer().start()).await.unwrap();
        assert_eq!(consumer.read().fingerprint(), producer.state().fingerprint());
    }
}
