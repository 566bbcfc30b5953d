//! Hosts that have only the packed form of their rows.

use std::fs;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::Consumer;
use hollowcast::consumer::ConsumerBuilder;
use hollowcast::internal::prelude::*;
use hollowcast::state::{CompactionThresholds, IndexDefinition, RowBuffer};
use hollowcast::tools::TypeStats;
use tokio::time::sleep;

use super::{Site, name, river_key};
use crate::rules::fixture::Events;
use crate::rules::store::Answer;
use crate::support::cities::cities;
use crate::support::packing::packed;

const MOMENT: Duration = Duration::from_secs(1);

pub(super) fn has_packed_rows(path: &Path) -> bool {
    fs::read(path).unwrap()[8..].starts_with(&[0, 0, 0, 0, 4, 0, 0, 0])
}

impl Site {
    pub(super) fn compacting(&self) -> ConsumerBuilder {
        self.front_end()
            .compaction(CompactionThresholds { base_records: 0, ..CompactionThresholds::default() })
    }

    /// Publishes a change after which `consumer` writes a new base of the cities.
    pub(super) async fn cause_new_base(&mut self, turn: u32, consumer: &Consumer) {
        self.change(turn, 100..160, false).await;
        consumer.refresh().await.unwrap();
        sleep(MOMENT).await;
        assert!(consumer.read().table("City").unwrap().rows().all(|row| row.is_packed()));
        self.check(&consumer.read());
    }

    /// Lets all rows begin beyond their section, without a trace in the times of the files.
    pub(super) fn damage_packed_files(&self) {
        for path in self.sections().iter().filter(|path| has_packed_rows(path)) {
            let bytes = fs::read(path).unwrap();
            let half = |at: usize| u32::from_le_bytes(bytes[4 * at..][..4].try_into().unwrap());
            let (slots, blocks_at) = (half(5), 8 * (6 + half(8) + half(9) + half(10)));
            let modified = path.metadata().unwrap().modified().unwrap();
            fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
            let file = fs::File::options().write(true).open(path).unwrap();
            file.write_all_at(&vec![0x7F; 4 * slots.div_ceil(32) as usize], blocks_at.into()).unwrap();
            file.set_modified(modified).unwrap();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn compactions_indexes_and_restarts_write_no_plain_rows() {
    let mut site = Site::packed(300).await;
    for turn in 1..=2 {
        let builder = site.compacting().index(IndexDefinition::unique("name", "City", ["name"]));
        let consumer = builder.start().await.unwrap();
        site.cause_new_base(turn, &consumer).await;
        let state = consumer.read();
        let row = state.index("name").unwrap().get(&[name(120, turn).as_str().into()]).unwrap().unwrap();
        assert_eq!((RowBuffer::new().read(row).u32(0), site.plain_files()), (120, 0));
    }
    site.fixture.store.answer("", Answer::Fail);
    assert_eq!(cities(&site.builder().packed(false).start().await.unwrap().read()), site.cities);
}

#[tokio::test(start_paused = true)]
async fn the_sizes_of_fields_are_measured_without_leaving_plain_rows() {
    let mut site = Site::packed(300).await;
    site.change(1, 10..20, false).await;
    let state = site.front_end().start().await.unwrap().state();
    let measured = TypeStats::of_state(&state).unwrap();
    assert_eq!(site.plain_files(), 0);
    let of_plain_rows = TypeStats::of_state(&site.fixture.consumer().await.read()).unwrap();
    assert_eq!(format!("{measured:?}"), format!("{of_plain_rows:?}"));
}

#[tokio::test(start_paused = true)]
async fn a_damaged_row_is_an_error_and_causes_a_download() {
    let site = Site::packed(300).await;
    let consumer = packed(site.front_end().start().await.unwrap()).await;
    site.damage_packed_files();
    let (state, mut buffer) = (consumer.state(), RowBuffer::new());
    for (type_name, key) in [("City", 7_u32.to_le_bytes().to_vec()), ("River", river_key(7))] {
        let table = state.table(type_name).unwrap();
        for row in table.get_many_bytes([&key]).chain([table.get_bytes(&key)]) {
            let record = buffer.read(row.expect("the record is not missing"));
            assert!(record.undamaged().is_err() && record.text(0).is_err());
        }
    }
    assert!(consumer.refresh().await.unwrap().fetched_bytes > 0);
    site.check(&consumer.read());
    assert_eq!(site.plain_files(), 0);
}

#[tokio::test(start_paused = true)]
async fn no_plain_rows_are_derived_from_a_damaged_file() {
    let site = Site::packed(300).await;
    let consumer = packed(site.front_end().start().await.unwrap()).await;
    site.damage_packed_files();
    let damaged = consumer.state();
    for row in damaged.table("River").unwrap().rows() {
        let expected = row.reader().undamaged().err().unwrap().to_string();
        let error = damaged.records("River").unwrap().key(row).err().unwrap();
        assert_eq!(error.to_string(), expected);
    }
    assert!(!damaged.is_intact() && damaged.table("River").unwrap().lacks_plain_rows());
    assert_eq!(cities(&site.builder().packed(false).start().await.unwrap().read()), site.cities);
}

#[tokio::test(start_paused = true)]
async fn known_damage_is_repaired_without_waiting_for_a_poll() {
    let site = Site::packed(300).await;
    let consumer = packed(site.front_end().start().await.unwrap()).await;
    for _damage in 0..2 {
        sleep(10 * MOMENT).await;
        site.damage_packed_files();
        let state = consumer.state();
        let row = state.table("City").unwrap().get_bytes(&7_u32.to_le_bytes()).unwrap();
        assert!(RowBuffer::new().read(row).undamaged().is_err());
        sleep(MOMENT).await;
        assert!(consumer.read().is_intact());
        site.check(&consumer.read());
    }
}

#[tokio::test(start_paused = true)]
async fn damage_during_the_check_is_not_blamed_on_the_snapshot_semantics_24() {
    let (site, events) = (Site::packed(300).await, Arc::new(Events::default()));
    // No task of the consumer runs before this one waits again.
    let consumer = site.front_end().listener(Arc::clone(&events) as _).start().await.unwrap();
    site.damage_packed_files();
    sleep(MOMENT).await;
    assert!(events.failures().is_empty(), "{:?}", events.failures());
    site.check(&consumer.read());
    assert!(site.is_sealed());
    for note in site.check_notes().iter().map(|note| fs::read_to_string(note).unwrap()) {
        assert!(!note.contains("failed"), "{note}");
    }
}
