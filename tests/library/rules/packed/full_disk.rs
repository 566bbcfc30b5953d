//! The plain rows that searches have left behind give way to a new version.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use hollowcast::producer::Deltas;
use hollowcast::state::{IndexDefinition, RowBuffer};
use hollowcast::{Consumer, Version};
use tokio::time::sleep;

use super::without_plain_rows::{MOMENT, has_plain_rows, search};
use super::{Site, name};

const LIMIT_BYTES: u64 = 2 << 20;
/// Sections cannot use this part of the limit.
const RESERVED_BYTES: u64 = 128 << 10;

fn disk_usage(path: &Path) -> u64 {
    let entries = fs::read_dir(path).into_iter().flatten();
    let below: u64 = entries.map(|entry| disk_usage(&entry.unwrap().path())).sum();
    512 * path.metadata().unwrap().blocks() + below
}

async fn start(site: &Site) -> Consumer {
    let builder = site.front_end().index(IndexDefinition::unique("name", "City", ["name"]));
    builder.state_limit(LIMIT_BYTES).start().await.unwrap()
}

/// Returns a host at version 2 whose cities have plain rows. Version 3 fits only in their place.
async fn crowded_host() -> (Site, Consumer) {
    let mut site = Site::with(2000, |builder| builder.packed_snapshots(true).deltas(Deltas::Rows)).await;
    let consumer = start(&site).await;
    site.change(1, 1000..1005, false).await;
    consumer.refresh().await.unwrap();
    assert_eq!([search(&consumer).await, search(&consumer).await], [false, true]);
    let folder = site.fixture.folder.path();
    let ballast_bytes = LIMIT_BYTES - RESERVED_BYTES - disk_usage(folder) - 10_000;
    fs::write(folder.join("ballast"), vec![1; ballast_bytes as usize]).unwrap();
    sleep(5 * MOMENT).await;
    site.change(2, 0..600, false).await;
    (site, consumer)
}

#[track_caller]
fn assert_is_current(site: &Site, consumer: &Consumer) {
    let state = consumer.read();
    assert_eq!((state.version(), has_plain_rows(consumer)), (Version(3), false));
    site.check(&state);
    let row = state.index("name").unwrap().get(&[name(900, 0).as_str().into()]).unwrap().unwrap();
    assert_eq!(RowBuffer::new().read(row).u32(0), 900);
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn plain_rows_make_room_for_a_version() {
        let (site, consumer) = crowded_host().await;
        consumer.refresh().await.unwrap();
        assert_is_current(&site, &consumer);
    }

    #[tokio::test(start_paused = true)]
    async fn plain_rows_make_room_after_a_restart() {
        let (site, consumer) = crowded_host().await;
        drop(consumer);
        sleep(MOMENT).await;
        assert_is_current(&site, &start(&site).await);
    }

    #[tokio::test(start_paused = true)]
    async fn plain_rows_make_room_when_their_last_reader_ends() {
        let (site, consumer) = crowded_host().await;
        let held = consumer.state();
        let error = consumer.refresh().await.unwrap_err();
        assert!(error.to_string().contains("no space for version 3"), "{error}");
        assert_eq!([search(&consumer).await, search(&consumer).await], [false, false]);
        drop(held);
        sleep(2 * MOMENT).await;
        consumer.refresh().await.unwrap();
        assert_is_current(&site, &consumer);
    }

    #[tokio::test(start_paused = true)]
    async fn plain_rows_that_two_processes_share_make_room_for_both() {
        let (site, first) = crowded_host().await;
        let builder = site.front_end().state_limit(LIMIT_BYTES).pinned(Version(2));
        let second = builder.start().await.unwrap();
        assert_eq!([search(&second).await, search(&second).await], [false, true]);
        assert!(first.refresh().await.is_err());
        second.unpin().await.unwrap();
        first.refresh().await.unwrap();
        assert_is_current(&site, &first);
    }

    #[tokio::test(start_paused = true)]
    async fn plain_rows_return_when_there_is_room_again() {
        let (site, consumer) = crowded_host().await;
        consumer.refresh().await.unwrap();
        fs::remove_file(site.fixture.folder.path().join("ballast")).unwrap();
        sleep(6 * 60 * MOMENT).await;
        assert!(search(&consumer).await);
    }
}
