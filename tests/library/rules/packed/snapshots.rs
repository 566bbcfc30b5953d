//! Packed snapshots: the setting, who serves them at once, and what a late check does (semantics 22).

use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{ConsumerBuilder, Memory, Packing, RefreshRoute};
use hollowcast::fleet::Fleet;
use hollowcast::internal::prelude::*;
use hollowcast::producer::distributed::Driver;
use hollowcast::producer::{CycleOptions, CycleOutcome, Deltas};
use hollowcast::state::{IndexDefinition, RowBuffer};
use hollowcast::{Consumer, ErrorKind, Version};
use object_store::ObjectStoreExt;
use tokio::time::sleep;

use super::{Site, is_packed, name};
use crate::distributed::engine::{Input, build};
use crate::rules::fixture::{Events, Fixture};
use crate::rules::store::Answer;
use crate::support::cities::{add, cities, city, schema, upsert};
use crate::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};
use crate::support::packing::packed;
use crate::support::published;
use crate::support::waiting::{Polling, until};

impl Site {
    pub(super) async fn packed(count: u32) -> Self {
        Self::with(count, |builder| builder.packed_snapshots(true)).await
    }

    /// A consumer such as `serve`, which does not choose a form of rows.
    pub(super) fn front_end(&self) -> ConsumerBuilder {
        self.fixture.quiet_consumer().memory(self.fixture.mapped()).unpacks_lookups()
    }

    /// The number of files that have plain rows.
    pub(super) fn plain_files(&self) -> usize {
        let text = name(30, 0);
        let has_text = |bytes: &Vec<u8>| bytes.windows(text.len()).any(|window| window == text.as_bytes());
        self.sections().iter().map(|path| std::fs::read(path).unwrap()).filter(has_text).count()
    }

    pub(super) fn is_sealed(&self) -> bool {
        self.sections().iter().all(|path| path.with_extension("seal").exists())
    }
}

/// The format version of each snapshot, oldest first.
async fn formats(fixture: &Fixture) -> Vec<u8> {
    let mut formats = Vec::new();
    for object in fixture.objects("snapshots").await {
        let stored = fixture.store.inner().get(&object.as_str().into()).await.unwrap();
        formats.push(stored.bytes().await.unwrap()[8]);
    }
    formats
}

#[tokio::test]
async fn a_scan_of_plain_rows_unpacks_them_itself() {
    let site = Site::packed(500).await;
    let consumer = site.front_end().start().await.unwrap();
    let state = consumer.state();
    let rows = state.table("City").unwrap().rows().map(|row| row.reader());
    let found = rows.map(|record| (record.u32(0), record.text(0).unwrap().unwrap().to_owned()));
    assert_eq!(found.collect::<std::collections::BTreeMap<_, _>>(), site.cities);
    packed(consumer).await;
    assert!(site.is_sealed());
}

#[tokio::test]
async fn all_other_consumers_are_checked_at_their_start_and_rust_keeps_choosing() {
    type Choice<'c> = &'c dyn Fn(&Site) -> ConsumerBuilder;
    let choices: [(Choice<'_>, bool); 7] = [
        (&|site| site.fixture.quiet_consumer().memory(site.fixture.mapped()), false),
        (&Site::builder, true),
        (&|site| site.front_end().packed(false), false),
        (&|site| site.front_end().memory(Memory::Heap), true),
        (&|site| site.front_end().unpacks_checked_lookups(), true),
        (&|site| site.front_end().part(0, 1, ["City"]), true),
        // This part is cut from a wider shard, and then packed by the host.
        (&|site| site.front_end().part(1, 4, ["City"]), true),
    ];
    for (number, (builder, expected)) in choices.into_iter().enumerate() {
        let site = Site::packed(400).await;
        for _restart in 0..2 {
            let consumer = builder(&site).start().await.unwrap();
            assert!(!consumer.is_unpacking(), "choice {number}");
            let consumer = packed(consumer).await;
            site.check(&consumer.read());
            assert_eq!(
                (consumer.packing().is_some(), is_packed(&consumer.read())),
                (expected, expected),
                "{number}"
            );
        }
    }
}

#[tokio::test]
async fn a_consumer_chooses_its_form_once() {
    let mut site = Site::with(400, |builder| builder.packed_snapshots(false)).await;
    let running = site.front_end().start().await.unwrap();
    site.producer = site.fixture.producer_builder(schema()).packed_snapshots(true).start().await.unwrap();
    site.change(1, 0..3, false).await;
    running.refresh().await.unwrap();
    assert_eq!((running.packing(), running.read().tags().len()), (None, 0));
    let restarted = packed(site.front_end().start().await.unwrap()).await;
    assert!(is_packed(&restarted.read()) && restarted.read().tags().is_empty());
}

#[tokio::test]
async fn the_dataset_keeps_the_setting_and_each_change_has_a_snapshot() {
    let (fixture, warnings) = (Fixture::new(), Arc::new(std::sync::Mutex::new(Vec::new())));
    let publish = async |setting: Option<bool>, snapshot: bool, name: &str| {
        let told = Arc::clone(&warnings);
        let builder = fixture.producer_builder(schema());
        let builder = builder.warnings(move |text| told.lock().unwrap().push(text.to_owned()));
        let builder =
            setting.into_iter().fold(builder, hollowcast::producer::ProducerBuilder::packed_snapshots);
        let options = CycleOptions { snapshot, ..CycleOptions::default() };
        let mut producer = builder.start().await.unwrap();
        let outcome = producer.cycle_with(options, |writer| add(writer, &[(1, name)])).await.unwrap();
        matches!(outcome, CycleOutcome::Published(_))
    };
    assert!(publish(Some(false), false, "Köln").await);
    assert!(!publish(None, false, "Köln").await);
    assert!(publish(Some(true), false, "Köln").await && !publish(Some(true), false, "Köln").await);
    assert!(publish(None, true, "Bonn").await && publish(None, false, "Ulm").await);
    fixture.snapshot_builder().build(None).await.unwrap();
    published(fixture.producer().await.rollback(Version(1)).await);
    assert!(publish(Some(false), false, "Köln").await && publish(None, true, "Bonn").await);
    assert_eq!(formats(&fixture).await, [1, 3, 3, 3, 3, 1, 1]);
    fixture.verify().await.unwrap();
    assert!(warnings.lock().unwrap().is_empty());
}

#[tokio::test]
async fn a_shard_that_would_hardly_shrink_stays_plain_beside_packed_ones() {
    let mut site = Site::packed(300).await;
    let mut random = 1_u64;
    let mut letter = || {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        char::from((random >> 57) as u8)
    };
    site.cities.values_mut().for_each(|name| *name = std::iter::repeat_with(&mut letter).take(400).collect());
    let changed: Vec<_> = site.cities.iter().map(|(id, name)| (*id, name.as_str())).collect();
    let options = CycleOptions { snapshot: true, ..CycleOptions::default() };
    published(site.producer.incremental_with(options, |writer| upsert(writer, &changed)).await);
    let consumer = site.front_end().start().await.unwrap();
    let has_packed_rows = |name| consumer.read().table(name).unwrap().rows().any(|row| row.is_packed());
    assert_eq!((has_packed_rows("City"), has_packed_rows("River")), (false, true));
    site.check(&packed(consumer).await.read());
    assert!(site.is_sealed());
}

#[tokio::test]
async fn the_tasks_of_a_distributed_build_pack_their_shards() {
    let fixture = Fixture::on_disk();
    let mut driver = Driver::start(fixture.producer_builder(schema())).await.unwrap();
    let input = [Input::new("City", 4, (0..200).map(|id| city(id, &name(id, 0))))];
    published(build(&mut driver, &fixture.dataset(), &input).await);
    let consumer = fixture.quiet_consumer().memory(fixture.mapped()).unpacks_lookups().start().await.unwrap();
    assert!(is_packed(&consumer.read()));
    assert_eq!(cities(&consumer.read()), (0..200).map(|id| (id, name(id, 0))).collect());
    // These tasks load their ranges from the packed snapshot.
    let input = [Input::new("City", 8, (0..199).map(|id| city(id, &name(id, 0))))];
    published(build(&mut driver, &fixture.dataset(), &input).await);
    fixture.verify().await.unwrap();
}

#[tokio::test]
async fn only_a_start_that_needs_plain_rows_needs_room_for_them() {
    let site = Site::packed(12_000).await;
    let error = site.builder().state_limit(1 << 20).start().await.err().unwrap();
    assert!(error.to_string().contains("no space for version 1"), "{error}");
    site.check(&site.front_end().state_limit(1 << 20).start().await.unwrap().read());
}

/// The check of the snapshot used to go on, and its note recreated the state directory.
#[tokio::test]
async fn a_closed_consumer_writes_nothing() {
    let site = Site::packed(12_000).await;
    let (folder, store) = (site.fixture.folder.path(), &site.fixture.store);
    // The check has not begun, is running, or has ended.
    for milliseconds in [0, 5, 50] {
        let consumer = site.front_end().name("shop").start().await.unwrap();
        sleep(Duration::from_millis(milliseconds)).await;
        consumer.close().await;
        drop(consumer);
        std::fs::remove_dir_all(folder).unwrap();
        store.writes();
        sleep(Duration::from_millis(500)).await;
        assert!(!folder.exists(), "closed after {milliseconds} ms");
        assert_eq!(store.writes(), [""; 0], "closed after {milliseconds} ms");
    }
}

/// A dataset whose second snapshot has `flaw`. The first one and a delta lead to the same version.
pub(super) async fn flawed(flaw: Flaw) -> Site {
    let mut site = Site::packed(400).await;
    site.change(1, 0..390, true).await;
    spoil_newest_snapshot(&site.fixture.dataset(), flaw).await.unwrap();
    site
}

#[tokio::test]
async fn without_another_route_a_wrong_fingerprint_is_trouble_until_the_next_snapshot_semantics_22() {
    let mut site = Site::packed(400).await;
    spoil_newest_snapshot(&site.fixture.dataset(), Flaw::Value).await.unwrap();
    let consumer: Consumer = packed(site.front_end().name("shop").start().await.unwrap()).await;
    assert_eq!(consumer.refresh().await.unwrap_err().kind(), ErrorKind::Corrupt);
    let reported = Polling::every_ms(20).until(async || {
        let members = Fleet::open(&site.fixture.dataset()).unwrap().members().await.unwrap();
        members.into_iter().find_map(|member| member.report.trouble).ok_or("no trouble is reported")
    });
    assert!(reported.await.unwrap().message.contains("expected fingerprint"));
    let seals = site.sections().into_iter().filter(|path| path.with_extension("seal").exists());
    assert_eq!(seals.count(), 0);

    site.change(1, 0..1, true).await;
    consumer.refresh().await.unwrap();
    assert_eq!(cities(&consumer.read()), site.cities);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_front_end_serves_the_published_bytes_before_it_checks_them_semantics_22() {
        let mut site = Site::packed(3000).await;
        site.change(1, (1..2000).step_by(50), false).await;
        let indexes = [
            IndexDefinition::unique("name", "City", ["name"]),
            IndexDefinition::sorted("id", "City", ["id"]),
        ];
        let builder =
            |site: &Site| indexes.clone().into_iter().fold(site.front_end(), ConsumerBuilder::index);
        // No task of the consumer runs before this one waits again.
        let consumer = builder(&site).start().await.unwrap();
        let (state, mut buffer) = (consumer.state(), RowBuffer::new());
        site.check(&state);
        let found = state.index("name").unwrap().get(&[name(8, 0).as_str().into()]).unwrap().unwrap();
        assert_eq!(buffer.read(found).u32(0), 8);
        assert_eq!((consumer.packing(), is_packed(&state)), (Some(Packing::Finished), true));
        assert_eq!((consumer.is_unpacking(), site.plain_files(), site.is_sealed()), (true, 0, false));

        drop((state, packed(consumer).await));
        assert_eq!((site.plain_files(), site.is_sealed()), (0, true));

        // A restart needs no store, and computes nothing again.
        let files = site.sections().len();
        site.fixture.store.answer("", Answer::Fail);
        let restarted = builder(&site).start().await.unwrap();
        site.check(&restarted.read());
        assert_eq!((is_packed(&restarted.read()), restarted.is_unpacking()), (true, false));
        assert_eq!(site.sections().len(), files);
    }

    /// The second delta updates rows of the base and of the first delta.
    #[tokio::test]
    async fn many_patches_of_packed_rows_lead_to_the_same_records() {
        let mut site = Site::with(3000, |builder| builder.deltas(Deltas::Fields)).await;
        let events = Arc::new(Events::default());
        let consumer =
            packed(site.front_end().listener(Arc::clone(&events) as _).start().await.unwrap()).await;
        for (turn, step) in [(1, 30), (2, 2)] {
            site.change(turn, (0..2900).step_by(step), false).await;
            consumer.refresh().await.unwrap();
            assert_eq!(cities(&consumer.read()), site.cities);
            let refresh = events.refreshes().pop().unwrap();
            assert!(refresh.refused.is_empty(), "{:?}", refresh.refused);
            assert_eq!(refresh.route, Some(RefreshRoute::Delta));
        }
    }

    #[tokio::test]
    async fn a_restart_needs_only_one_form_of_the_rows() {
        for keeps_packed in [true, false] {
            let site = Site::packed(2000).await;
            site.start().await;
            for path in site.sections() {
                let bytes = std::fs::read(&path).unwrap();
                let (is_packed, is_plain) =
                    (bytes[8..].starts_with(&[0, 0, 0, 0, 4, 0, 0, 0]), bytes.len() > 100_000);
                if is_plain && keeps_packed || is_packed && !keeps_packed {
                    std::fs::remove_file(path).unwrap();
                }
            }
            assert_eq!(site.plain_files() == 0, keeps_packed);
            site.fixture.store.answer("", Answer::Fail);
            let restarted = packed(site.front_end().start().await.unwrap()).await;
            site.check(&restarted.read());
            assert!(is_packed(&restarted.read()));
        }
    }

    #[tokio::test]
    async fn a_flawed_snapshot_is_refused_before_the_first_state_by_all_who_wait_semantics_22() {
        for flaw in [Flaw::Value, Flaw::Slots, Flaw::Swap, Flaw::Bits] {
            let site = flawed(flaw).await;
            assert_eq!(site.fixture.verify().await.unwrap_err().kind(), ErrorKind::Corrupt, "{flaw:?}");
            let events = Arc::new(Events::default());
            let consumer =
                site.fixture.quiet_consumer().listener(Arc::clone(&events) as _).start().await.unwrap();
            assert_eq!(cities(&consumer.read()), site.cities, "{flaw:?}");
            assert_eq!(events.refreshes()[0].refused.len(), 1, "{flaw:?}");
            let site = flawed(flaw).await;
            assert_eq!(cities(&site.builder().start().await.unwrap().read()), site.cities, "{flaw:?}");
        }
    }

    #[tokio::test]
    async fn a_late_check_that_fails_leads_to_another_route_semantics_22() {
        for flaw in [Flaw::Value, Flaw::Slots, Flaw::Swap, Flaw::Bits] {
            let (site, events) = (flawed(flaw).await, Arc::new(Events::default()));
            let consumer = site.front_end().listener(Arc::clone(&events) as _).start().await.unwrap();
            let first = consumer.state();
            if flaw == Flaw::Bits {
                let mut buffer = RowBuffer::new();
                let record = buffer.get(first.records("City").unwrap(), 7).unwrap().unwrap();
                assert!(record.get("name").is_err(), "a row that cannot be unpacked has no value");
            }
            until(|| events.refreshes().iter().filter(|refresh| refresh.route.is_some()).count() == 2).await;
            assert!(
                events.failures()[0].contains("snapshots/00000000000000000002"),
                "{:?}",
                events.failures()
            );
            assert_eq!(cities(&consumer.read()), site.cities, "{flaw:?}");
            drop((first, packed(consumer).await));
            let restarted = site.front_end().start().await.unwrap();
            assert_eq!(cities(&restarted.read()), site.cities, "{flaw:?}");
        }
    }
}
