//! Parts in a state directory that other processes share, and in the fleet.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::CompactionThresholds;
use hollowcast::fleet::Fleet;
use hollowcast::internal::fleet::missing_parts;
use hollowcast::producer::Deltas;
use hollowcast::tools::TypeStats;
use hollowcast::{ErrorKind, Version};

use super::super::fixture::{Events, Fixture};
use super::super::store::Answer;
use super::{check, held, producer, rename, run};
use crate::support::newest_entry;
use crate::support::waiting::until;

#[test]
fn only_the_same_part_restarts_from_a_recorded_one_semantics_24_37() {
    // The snapshot has one shard, or 64.
    for section_bytes in [1 << 20, 1500] {
        run(section_bytes, async || {
            let fixture = Fixture::new();
            rename(&mut producer(&fixture, Deltas::Rows, 400).await, 40).await;
            let resident = || fixture.quiet_consumer().memory(fixture.mapped());
            for index in [1, 2] {
                drop(resident().part(index, 4, ["City"]).start().await.unwrap());
            }
            fixture.store.answer("", Answer::Fail);
            for index in [1, 2] {
                let restarted = resident().part(index, 4, ["City"]).start().await.unwrap();
                assert_eq!(restarted.read().part("City").unwrap().part().index(), index);
                check(&restarted.read(), 400, 40);
            }
            for other in [resident(), resident().part(3, 4, ["City"]), resident().part(1, 2, ["City"])] {
                assert_eq!(other.start().await.err().unwrap().kind(), ErrorKind::Unavailable);
            }
            fixture.store.recover();
            assert_eq!(held(&resident().start().await.unwrap().read()).len(), 400);
        });
    }
}

#[tokio::test]
async fn a_wider_shard_is_fetched_once_for_a_host_and_stays_unsealed_semantics_19() {
    let fixture = Fixture::new();
    producer(&fixture, Deltas::Rows, 2000).await;
    let mut fetched = Vec::new();
    for index in [0, 1] {
        fixture.store.fetched_bytes();
        let builder = fixture.quiet_consumer().memory(fixture.mapped()).part(index, 4, ["City"]);
        check(&builder.start().await.unwrap().read(), 2000, 0);
        fetched.push(fixture.store.fetched_bytes());
    }
    assert!(fetched[1] * 10 < fetched[0], "{fetched:?}");
    let files =
        fs::read_dir(fixture.folder.path().join("segments")).unwrap().map(|file| file.unwrap().path());
    let largest = files.max_by_key(|file| file.metadata().unwrap().len()).unwrap();
    assert!(!largest.with_extension("seal").exists());
}

#[test]
fn a_compaction_gives_a_part_shards_of_the_usual_size() {
    run(8 << 10, async || {
        let (fixture, events) = (Fixture::new(), Arc::new(Events::default()));
        let mut producer = producer(&fixture, Deltas::Rows, 2400).await;
        let early = CompactionThresholds { base_records: 1, ..CompactionThresholds::default() };
        let builder = fixture.quiet_consumer().part(5, 8, ["City"]).compaction(early);
        let consumer = builder.listener(Arc::clone(&events) as _).start().await.unwrap();
        let shards = || TypeStats::of_state(&consumer.read()).unwrap()[0].shards;
        let of_snapshot = shards();
        rename(&mut producer, 600).await;
        consumer.refresh().await.unwrap();
        until(|| !events.compactions().is_empty()).await;
        assert_eq!((of_snapshot, shards(), consumer.read().version()), (64, 64, Version(2)));
        check(&consumer.read(), 2400, 600);
    });
}

#[tokio::test(start_paused = true)]
async fn reports_name_the_part_and_show_which_parts_a_ring_lacks() {
    let fixture = Fixture::new();
    producer(&fixture, Deltas::Rows, 10).await;
    let mut consumers = Vec::new();
    for (ring, index, count) in [("canary", 0, 4), ("canary", 2, 4), ("", 0, 2), ("", 2, 4), ("", 3, 4)] {
        let builder = fixture.quiet_consumer().name("shop").host("edge").ring(ring);
        consumers.push(builder.part(index, count, ["City"]).start().await.unwrap());
    }
    tokio::time::sleep(Duration::from_secs(1)).await;
    let members = Fleet::open(&fixture.dataset()).unwrap().members().await.unwrap();
    let reports = || members.iter().map(|member| &member.report);
    let half = reports().find(|report| report.host == "edge (part 0/2)").unwrap();
    assert_eq!((members.len(), half.part()), (5, "0/2".parse().ok()));
    assert_eq!(
        missing_parts(reports(), &newest_entry(&fixture.dataset()).await),
        [
            "in ring canary, no consumer named shop holds partition 1, 3 of 4, so the ring cannot notice bad records there"
        ]
    );
}
