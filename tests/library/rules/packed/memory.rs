//! The pages of the state directory that are in memory, by `mincore`.

use std::ffi::{c_int, c_void};
use std::fs::File;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hollowcast::Version;
use hollowcast::consumer::{Compacted, RefreshListener, RefreshRoute, StateChange};
use hollowcast::internal::prelude::*;
use hollowcast::producer::Deltas;
use hollowcast::schema::DeclaredType;
use hollowcast::state::{IndexDefinition, Row, RowBuffer};

use super::{Site, is_packed, length, name, river_key};
use crate::rules::fixture::Events;
use crate::support::cities::{cities, city};
use crate::support::declarations::{self, fields};
use crate::support::packing::packed;
use crate::support::published;

fn resident(paths: &[PathBuf]) -> u64 {
    unsafe extern "C" {
        fn mincore(start: *mut c_void, length: usize, pages: *mut u8) -> c_int;
    }
    let page = rustix::param::page_size();
    let of_file = |path| {
        // SAFETY: the mapping is not read.
        let map = unsafe { memmap2::Mmap::map(&File::open(path).unwrap()) }.unwrap();
        let mut pages = vec![0_u8; map.len().div_ceil(page)];
        // SAFETY: `pages` has a byte for each page.
        assert_eq!(unsafe { mincore(map.as_ptr().cast_mut().cast(), map.len(), pages.as_mut_ptr()) }, 0);
        pages.iter().map(|state| u64::from(state & 1) * page as u64).sum::<u64>()
    };
    paths.iter().map(of_file).sum()
}

/// Remembers the number of changed cities and the names of the removed rivers of the last change.
#[derive(Default)]
struct Keys(Mutex<(usize, Vec<String>)>);

impl RefreshListener for Keys {
    fn changed(&self, change: &StateChange) {
        let rivers = change.keys("River").unwrap().removed.iter().map(ToString::to_string).collect();
        *self.0.lock().unwrap() = (change.keys("City").unwrap().changed.len(), rivers);
    }
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn lookups_refreshes_and_listeners_touch_no_plain_row() {
        for deltas in [Deltas::Fields, Deltas::Rows] {
            let mut site = Site::new(10_000, deltas).await;
            let keys = Arc::new(Keys::default());
            let builder = site.builder().listener(Arc::clone(&keys) as _).kept_states(0);
            let builder = builder.index(IndexDefinition::unique("unique", "City", ["name"]));
            let builder = builder.index(IndexDefinition::sorted("sorted", "City", ["name"]));
            let consumer = packed(builder.start().await.unwrap()).await;
            let mut plain = site.sections();
            // The runs of the indexes are as large, but they are resident.
            plain.retain(|path| length(path) > 400_000 && resident(std::slice::from_ref(path)) == 0);
            assert_eq!(plain.len(), 2, "the rows of cities and rivers");

            let mut buffer = RowBuffer::new();
            for turn in 1..=5 {
                site.change(turn, (turn..9000).step_by(90), false).await;
                consumer.refresh().await.unwrap();
                assert_eq!(*keys.0.lock().unwrap(), (100, vec![name(10_000 - turn, 0)]));
                let state = consumer.read();
                site.check(&state);
                let rivers = state.table("River").unwrap().get_many_bytes((9900..10_100).map(river_key));
                assert_eq!(rivers.flatten().count() as u32, 100 - turn);
                let row =
                    state.index("unique").unwrap().get(&[name(77, 0).as_str().into()]).unwrap().unwrap();
                assert_eq!(buffer.read(row).u32(0), 77);
                let rows = state.index("sorted").unwrap().starting_with(&["Kingston".into()]).unwrap();
                assert!(rows.map(|row| buffer.read(row).u32(0) % 3).take(500).eq([2; 500]));
            }
            assert_eq!(consumer.pin(Version(5)).await.unwrap().route, Some(RefreshRoute::ReverseDelta));
            assert_eq!(resident(&plain), 0);
            assert!(consumer.read().resident_bytes() < consumer.read().memory_bytes() + 200_000);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn plain_rows_that_were_read_leave_again() {
        let site = Site::new(10_000, Deltas::Rows).await;
        let consumer = site.start().await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        let (state, plain) = (consumer.state(), &site.sections()[..2]);
        let idle = state.resident_bytes();
        assert_eq!(resident(plain), 0);
        let city = state.records("City").unwrap().get(7).unwrap().unwrap();
        assert_eq!(city.reader().text(0).unwrap().unwrap(), name(7, 0));
        assert!(
            (1..=4).contains(&(resident(plain) / rustix::param::page_size() as u64)),
            "nothing is read ahead"
        );
        let rows = state.table("City").unwrap().rows();
        assert!(
            rows.map(|row| row.reader()).all(|city| city.text(0).unwrap().unwrap() == name(city.u32(0), 0))
        );
        assert!(resident(plain) >= length(&plain[0]));
        assert_eq!(state.resident_bytes(), idle + resident(plain));
        tokio::time::sleep(Duration::from_secs(61)).await;
        assert!(resident(plain) >= length(&plain[0]), "they were in use during that minute");
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!((resident(plain), state.resident_bytes()), (0, idle));

        drop((state, consumer));
        // No task of the consumer runs before this one waits again.
        let _restarted = site.builder().start().await.unwrap();
        assert_eq!(resident(plain), 0, "the start has hashed them");
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(resident(plain), 0);
    }

    /// No usual threshold is reached here.
    #[tokio::test(start_paused = true)]
    async fn changes_stay_small_and_old_files_leave_memory() {
        for is_hot in [false, true] {
            let mut site = Site::new(30_000, Deltas::Rows).await;
            let events = Arc::new(Events::default());
            let builder = site.builder().types(["City"]).listener(Arc::clone(&events) as _);
            let consumer = packed(builder.start().await.unwrap()).await;
            let (first, plain) = (resident(&site.sections()), length(&site.sections()[0]));
            for turn in 1..=7 {
                let start = if is_hot { 0 } else { turn * 2900 };
                site.change(turn, start..start + 2900, false).await;
                consumer.refresh().await.unwrap();
                tokio::time::sleep(Duration::from_secs(1)).await;
                assert!(resident(&site.sections()) < first + 1_200_000, "turn {turn}");
                assert!(is_packed(&consumer.read()));
            }
            assert_eq!(cities(&consumer.read()), site.cities);
            let bases = site.sections().iter().filter(|path| length(path) > plain * 9 / 10).count();
            assert_eq!((events.compactions().len(), bases), (1, if is_hot { 1 } else { 2 }));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_old_base_stays_in_memory_until_the_listeners_know_of_the_compaction() {
        #[derive(Default)]
        struct OldBase {
            files: Mutex<Vec<PathBuf>>,
            resident_when_told: Mutex<u64>,
        }
        impl RefreshListener for OldBase {
            fn compacted(&self, _: &Compacted) {
                *self.resident_when_told.lock().unwrap() = resident(&self.files.lock().unwrap());
            }
        }
        let (mut site, old) = (Site::new(30_000, Deltas::Rows).await, Arc::new(OldBase::default()));
        let builder = site.builder().types(["City"]).listener(Arc::clone(&old) as _);
        let consumer = packed(builder.start().await.unwrap()).await;
        *old.files.lock().unwrap() = site.sections();
        site.change(1, 0..15_000, false).await;
        consumer.refresh().await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert!(*old.resident_when_told.lock().unwrap() > resident(&old.files.lock().unwrap()));
    }

    #[tokio::test(start_paused = true)]
    async fn a_compaction_does_not_hold_old_and_new_plain_rows_together() {
        let mut site = Site::new(30_000, Deltas::Rows).await;
        let events = Arc::new(Events::default());
        let builder = site.builder().types(["City"]).listener(Arc::clone(&events) as _);
        let builder = builder.index(IndexDefinition::unique("unique", "City", ["name"]));
        let consumer = packed(builder.start().await.unwrap()).await;
        let (folder, old) = (site.fixture.folder.path().join("segments"), site.sections().swap_remove(0));
        let has_ended = Arc::new(AtomicBool::new(false));
        let watcher = std::thread::spawn({
            let (has_ended, plain) = (Arc::clone(&has_ended), length(&old));
            move || {
                let mut most = None;
                while !has_ended.load(Ordering::Relaxed) {
                    let files = std::fs::read_dir(&folder).unwrap().map(|file| file.unwrap().path());
                    let mut others = files.filter(|path| *path != old && path.extension() == old.extension());
                    if others.any(|path| path.metadata().is_ok_and(|file| file.len() > plain * 9 / 10)) {
                        most = most.max(Some(resident(std::slice::from_ref(&old))));
                    }
                    std::thread::sleep(Duration::from_millis(1));
                }
                most
            }
        });
        site.change(1, 0..15_000, false).await;
        assert_eq!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
        tokio::time::sleep(Duration::from_secs(1)).await;
        has_ended.store(true, Ordering::Relaxed);
        assert_eq!(watcher.join().unwrap(), Some(0), "bytes of the old rows beside the new ones");
        assert_eq!(events.compactions().len(), 1);
        let (state, mut buffer) = (consumer.read(), RowBuffer::new());
        site.check(&state);
        let index = state.index("unique").unwrap();
        for (id, name) in &site.cities {
            let rows = index.find(&[name.as_str().into()]).unwrap();
            assert!(rows.map(|row| buffer.read(row).u32(0)).eq([*id]), "{name}");
        }
    }

    /// Its records are too few for a usual threshold.
    #[tokio::test(start_paused = true)]
    async fn a_type_that_was_empty_or_is_new_gets_packed() {
        let place = || fields(&[("id", DeclaredType::UInt32), ("name", DeclaredType::Text)]);
        let with_lakes = declarations::schema(vec![
            ("City", &["id"], place()),
            ("River", &["name"], fields(&[("name", DeclaredType::Text)])),
            ("Motto", &[], fields(&[("text", DeclaredType::Text)])),
            ("Lake", &["id"], place()),
        ]);
        let lake = |id| name(id, 0).repeat(20);
        for is_new in [true, false] {
            let mut site = Site::new(10_000, Deltas::Rows).await;
            site.producer.set_schema(with_lakes.clone());
            if !is_new {
                site.change(1, 0..0, true).await;
            }
            let (consumer, plain) = (site.start().await, site.builder().packed(false).start().await.unwrap());
            let cycle = site.producer.incremental(|writer| {
                (0..2000)
                    .try_for_each(|id| writer.upsert_words(writer.type_index("Lake")?, &city(id, &lake(id))))
            });
            published(cycle.await);
            assert_eq!(consumer.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
            plain.refresh().await.unwrap();
            tokio::time::sleep(Duration::from_secs(1)).await;
            let (state, mut buffer) = (consumer.read(), RowBuffer::new());
            let lakes = state.table("Lake").unwrap();
            assert_eq!(lakes.rows().filter(Row::is_packed).count(), 2000, "new: {is_new}");
            assert!(lakes.memory_bytes() < plain.read().table("Lake").unwrap().memory_bytes() / 2);
            let found = buffer.get(state.records("Lake").unwrap(), 77).unwrap().unwrap();
            assert_eq!(found.reader().text(0).unwrap().unwrap(), lake(77));
        }
    }
}
