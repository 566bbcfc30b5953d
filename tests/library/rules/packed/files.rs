//! Packed sections in the state directory.

use std::fs;
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::time::Duration;

use hollowcast::consumer::{Packing, StateDirectoryOptions};
use hollowcast::internal::cache::StateDirectory;
use hollowcast::producer::Deltas;

use super::{Site, is_packed, length};
use crate::support::packing::packed;

impl Site {
    /// Packs the first version, and returns the files that this adds.
    async fn packed_files(&self) -> Vec<PathBuf> {
        drop(self.builder().packed(false).start().await.unwrap());
        let plain = self.sections();
        drop(self.start().await);
        let added: Vec<_> = self.sections().into_iter().filter(|path| !plain.contains(path)).collect();
        assert_eq!(added.len(), 2, "cities and rivers");
        added
    }
}

#[tokio::test]
async fn a_restart_packs_nothing_again() {
    let site = Site::new(3000, Deltas::Rows).await;
    let files = site.packed_files().await;
    let inodes = || files.iter().map(|path| path.metadata().unwrap().ino()).collect::<Vec<_>>();
    let before = inodes();
    let consumer = site.builder().start().await.unwrap();
    assert_eq!((consumer.packing(), is_packed(&consumer.read())), (Some(Packing::Finished), true));
    site.check(&consumer.read());
    assert_eq!(inodes(), before);
}

#[tokio::test]
async fn packed_files_that_a_restart_needs_are_evicted_last() {
    let site = Site::new(3000, Deltas::Rows).await;
    let files = site.packed_files().await;
    let used: u64 = site.sections().iter().map(|path| length(path)).sum();
    let options = StateDirectoryOptions { budget_bytes: used + 250_000, ..StateDirectoryOptions::default() };
    let path = site.fixture.folder.path();
    // The last consumer has freed its state when nothing else holds the lock.
    let is_free = |path: &PathBuf| fs::File::open(path).unwrap().try_lock().is_ok();
    crate::support::waiting::until(|| files.iter().all(is_free)).await;
    let directory = StateDirectory::open(path, options, site.fixture.environment.clone()).unwrap();
    let count = site.sections().len();
    for number in 0..6 {
        let mut words = vec![number; 10_000];
        words[0] = 9999_u64 << 32;
        let mut writer = directory.create(80_000).unwrap();
        writer.write_all(bytemuck::cast_slice(&words)).unwrap();
        writer.finish(None).unwrap().seal().unwrap();
    }
    assert!(site.sections().len() < count + 6, "the budget has evicted nothing");
    assert!(files.iter().all(|path| path.exists()));
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_damaged_packed_file_is_packed_anew() {
        let site = Site::new(3000, Deltas::Rows).await;
        let path = site.packed_files().await.remove(0);
        let whole = fs::read(&path).unwrap();
        let mut flipped = whole.clone();
        flipped[whole.len() / 2] ^= 4;
        for damaged in [Some(&flipped[..]), Some(&whole[..whole.len() / 2]), None] {
            fs::remove_file(&path).unwrap();
            damaged.into_iter().for_each(|bytes| fs::write(&path, bytes).unwrap());
            let consumer = site.builder().start().await.unwrap();
            site.check(&consumer.read());
            site.check(&packed(consumer).await.read());
            assert!(fs::read(&path).unwrap() == whole);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn plain_rows_serve_until_the_limit_has_room_for_both_forms() {
        let mut site = Site::new(10_000, Deltas::Rows).await;
        let plain = site.fixture.consumer().await.read().memory_bytes();
        let ballast = site.fixture.folder.path().join("ballast");
        fs::write(&ballast, vec![1; plain as usize]).unwrap();
        let consumer = site.builder().state_limit(2 * plain + 500_000).start().await.unwrap();
        tokio::time::sleep(Duration::from_secs(30)).await;
        assert_eq!((consumer.packing(), is_packed(&consumer.read())), (Some(Packing::Running), false));
        site.change(1, 0..5, false).await;
        consumer.refresh().await.unwrap();
        site.check(&consumer.read());

        fs::remove_file(ballast).unwrap();
        tokio::time::sleep(Duration::from_secs(400)).await;
        assert_eq!((consumer.packing(), is_packed(&consumer.read())), (Some(Packing::Finished), true));
        site.check(&consumer.read());
    }
}
