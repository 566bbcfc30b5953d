//! Packed snapshots on the heap and on tmpfs, where a second form of the rows could never leave memory.
#![cfg(target_os = "linux")]

use hollowcast::consumer::{Memory, Packing};
use hollowcast::internal::prelude::*;
use hollowcast::state::Row;
use hollowcast::{Consumer, ErrorKind};
use tempfile::TempDir;

use super::{Site, is_packed};
use crate::support::cities::{cities, schema};
use crate::support::packing::packed;

fn places() -> (TempDir, [Memory; 2]) {
    let folder = tempfile::tempdir_in("/dev/shm").unwrap();
    let on_tmpfs = Memory::Mapped(Some(folder.path().into()));
    (folder, [Memory::Heap, on_tmpfs])
}

#[track_caller]
fn assert_has_only_packed_rows(consumer: &Consumer) {
    let state = consumer.read();
    assert_eq!(consumer.packing(), Some(Packing::Finished));
    assert!(state.table("City").unwrap().rows().all(|row| row.is_packed() && row.lacks_plain_form()));
}

#[tokio::test(start_paused = true)]
async fn rows_stay_packed_through_compactions_and_restarts() {
    let (_folder, places) = places();
    for memory in places {
        let mut site = Site::packed(300).await;
        let consumer = site.compacting().memory(memory.clone()).start().await.unwrap();
        assert_has_only_packed_rows(&consumer);
        site.cause_new_base(1, &consumer).await;
        assert_has_only_packed_rows(&consumer);
        let restarted = site.compacting().memory(memory).start().await.unwrap();
        site.cause_new_base(2, &restarted).await;
        assert_has_only_packed_rows(&restarted);
    }
}

#[tokio::test]
async fn a_program_that_asks_for_packed_rows_gets_plain_rows_only_when_it_borrows() {
    let (site, (_folder, places)) = (Site::packed(300).await, places());
    for memory in places {
        let consumer = site.builder().memory(memory).start().await.unwrap();
        assert_has_only_packed_rows(&consumer);
        assert_eq!(cities(&consumer.read()), site.cities);
    }
}

#[tokio::test]
async fn a_part_that_is_cut_from_a_wider_shard_has_only_plain_rows() {
    let (site, (_folder, places)) = (Site::packed(300).await, places());
    for memory in places {
        let consumer =
            packed(site.front_end().memory(memory).part(1, 4, ["City"]).start().await.unwrap()).await;
        let state = consumer.read();
        site.check(&state);
        assert_eq!(state.held("City").unwrap().rows().filter(Row::is_packed).count(), 0);
    }
}

#[tokio::test]
async fn a_recorded_plain_state_does_not_block_the_start_after_the_dataset_has_become_packed() {
    let (mut site, (_folder, [_, on_tmpfs])) =
        (Site::with(300, |builder| builder.packed_snapshots(false)).await, places());
    site.front_end().memory(on_tmpfs.clone()).start().await.unwrap().settled().await;
    let refusal = site.builder().memory(on_tmpfs.clone()).start().await.err().unwrap();
    assert_eq!(refusal.kind(), ErrorKind::Invalid);

    site.producer = site.fixture.producer_builder(schema()).packed_snapshots(true).start().await.unwrap();
    site.change(1, 0..3, false).await;
    let consumer = site.builder().memory(on_tmpfs).start().await.unwrap();
    assert!(is_packed(&consumer.read()));
    site.check(&consumer.read());
}

#[tokio::test(start_paused = true)]
async fn a_host_that_has_followed_the_switch_admits_its_plain_rows_until_a_compaction_packs_them() {
    let (mut site, (_folder, [_, on_tmpfs])) =
        (Site::with(300, |builder| builder.packed_snapshots(false)).await, places());
    let running = site.front_end().memory(on_tmpfs.clone()).start().await.unwrap();
    site.producer = site.fixture.producer_builder(schema()).packed_snapshots(true).start().await.unwrap();
    site.change(1, 0..3, false).await;
    running.refresh().await.unwrap();
    drop(running);

    let restarted = site.compacting().memory(on_tmpfs).start().await.unwrap();
    assert_eq!((restarted.packing(), is_packed(&restarted.read())), (None, false));
    site.cause_new_base(2, &restarted).await;
    assert_has_only_packed_rows(&restarted);
}
