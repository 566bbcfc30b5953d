//! Reading without generated code: natural keys, scans, changed keys, and required layouts.

use std::sync::{Arc, Mutex};

use hollowcast::consumer::{RefreshListener, StateChange};
use hollowcast::dynamic::{DynamicStruct, KeyValues};
use hollowcast::producer::CycleOptions;
use hollowcast::{ErrorKind, Schema, Version};
use rayon::prelude::*;

use crate::generated::keys_capnp::{Colour, by_enum, by_short, by_three, item};
use crate::rules::fixture::Fixture;
use crate::support::cities::{add, breaking_schema, later_schema, upsert};
use crate::support::published;
use crate::support::releases::release_newest;

#[derive(Default)]
struct Changes(Mutex<Vec<StateChange>>);

impl RefreshListener for Changes {
    fn changed(&self, change: &StateChange) {
        self.0.lock().unwrap().push(change.clone());
    }
}

impl Changes {
    /// Describes the changes of a type, and checks that their keys find records.
    fn of(&self, type_name: &str) -> Vec<String> {
        let describe = |change: &StateChange| {
            let (keys, records) = (change.keys(type_name).unwrap(), change.state.records(type_name).unwrap());
            let text = |mut keys: Vec<KeyValues<'_>>, sign: char| {
                assert!(keys.iter().all(|key| records.get(key).unwrap().is_none() == (sign == '-')));
                keys.sort();
                keys.iter().map(|key| format!(" {sign}{key}")).collect::<String>()
            };
            let keys = [text(keys.added, '+'), text(keys.removed, '-'), text(keys.changed, '~')].concat();
            format!("{} to {}:{keys}", change.previous.version().0, change.state.version().0)
        };
        self.0.lock().unwrap().iter().map(describe).collect()
    }
}

#[tokio::test]
async fn a_listener_learns_each_state_and_its_changed_keys_semantics_13() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome"), (2, "Oslo"), (3, "Lima")]).await;
    let start = |changes: &Arc<Changes>| {
        fixture.quiet_consumer().memory(fixture.mapped()).listener(changes.clone()).start()
    };
    let changes = Arc::default();
    let consumer = start(&changes).await.unwrap();
    published(
        producer.incremental(|writer| upsert(writer, &[(1, "Roma"), (2, "Bergen"), (4, "Bonn")])).await,
    );
    published(producer.cycle(|writer| add(writer, &[(1, "Rome"), (2, "Bergen"), (4, "Bonn")])).await);
    consumer.refresh().await.unwrap();
    consumer.refresh().await.unwrap();
    consumer.pin(Version(1)).await.unwrap();
    assert_eq!(changes.of("City"), ["0 to 1: +1 +2 +3", "1 to 3: +4 -3 ~2", "3 to 1: +3 -4 ~2"]);
    assert!(changes.0.lock().unwrap()[1].keys("Town").is_err());

    let after_restart = Arc::default();
    start(&after_restart).await.unwrap();
    assert_eq!(after_restart.of("City"), ["0 to 3: +1 +2 +4"]);
}

#[tokio::test]
async fn natural_keys_are_converted_without_loss_semantics_27() {
    let fixture = Fixture::new();
    let schema =
        Schema::builder().record::<by_short::Owned>().record::<by_enum::Owned>().record::<by_three::Owned>();
    let mut producer = fixture.producer_builder(schema.build().unwrap()).start().await.unwrap();
    let first = producer.cycle(|writer| {
        writer.add::<by_short::Owned>(|mut record| record.set_key(-1))?;
        writer.add::<by_enum::Owned>(|mut record| record.set_key(Colour::Blue))?;
        writer.add::<by_three::Owned>(|mut record| {
            record.set_country("DE");
            record.set_number(-7);
            record.set_code(b"\xab");
        })
    });
    published(first.await);
    let changes = Arc::new(Changes::default());
    let state = fixture.quiet_consumer().listener(changes.clone()).start().await.unwrap().state();
    assert_eq!(
        [changes.of("ByEnum"), changes.of("ByThree")].concat(),
        ["0 to 1: +blue", "0 to 1: +DE,-7,ab"]
    );
    let [shorts, colours, threes] = ["ByShort", "ByEnum", "ByThree"].map(|name| state.records(name).unwrap());
    assert_eq!([-1i64, 65_535, -65_537].map(|key| shorts.get(key).unwrap().is_some()), [true, false, false]);
    assert_eq!(["blue", "red", "pink"].map(|key| colours.get(key).unwrap().is_some()), [true, false, false]);
    assert_eq!(
        shorts.get("-1").unwrap_err().to_string(),
        "type ByShort is keyed by key (Int16), not by &str"
    );
    let many = shorts.get_many([65_535i64, -1, 0]).unwrap();
    assert_eq!(many.iter().map(Option::is_some).collect::<Vec<_>>(), [false, true, false]);
    assert_eq!(shorts.get_many(["-1"]).unwrap_err().kind(), ErrorKind::Invalid);
    assert_eq!(threes.get(("DE", -7)).unwrap_err().kind(), ErrorKind::Invalid);
}

#[tokio::test]
async fn all_scans_return_each_record_once_semantics_27() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(Schema::of::<item::Owned>().unwrap()).start().await.unwrap();
    let first = producer
        .cycle(|writer| (0..20_000).try_for_each(|id| writer.add::<item::Owned>(|mut item| item.set_id(id))));
    published(first.await);
    let second = producer.incremental(|writer| {
        (0..100).try_for_each(|id| writer.delete_key("Item", id))?;
        (20_000..20_200).try_for_each(|id| writer.upsert::<item::Owned>(|mut item| item.set_id(id)))
    });
    published(second.await);
    let consumer = fixture.consumer().await;
    let (typed, state) = (consumer.table::<item::Owned, u32>().unwrap(), consumer.state());
    let (dynamic, id) = (state.records("Item").unwrap(), |record: DynamicStruct<'_>| record.reader().u32(0));
    let scans: [Vec<u32>; 5] = [
        typed.par_map(&state, item::Reader::get_id).collect(),
        typed.batches(&state, 7).flatten().map(item::Reader::get_id).collect(),
        dynamic.iter().map(id).collect(),
        dynamic.par_iter().map(id).collect(),
        dynamic.batches(100).flatten().map(id).collect(),
    ];
    for (scan, mut ids) in scans.into_iter().enumerate() {
        ids.sort_unstable();
        assert!(ids.into_iter().eq(100..20_200), "scan {scan}");
    }
    assert_eq!(dynamic.batches(10_000).map(|batch| batch.len()).collect::<Vec<_>>(), [10_000, 10_000, 100]);
}

#[tokio::test]
async fn a_consumer_stays_at_its_version_if_a_required_layout_changes_semantics_25() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Rome")]).await;
    let (of_cities, of_rivers) = (fixture.consumer().await, fixture.consumer().await);
    of_cities.require_layout("City").unwrap();
    of_rivers.require_layout("River").unwrap();
    assert!(of_rivers.require_layout("Lake").is_err());
    let options = CycleOptions { accept_break: true, allow_empty: true, ..CycleOptions::default() };

    producer.set_schema(later_schema());
    published(producer.cycle(|writer| add(writer, &[(2, "Oslo")])).await);
    assert_eq!(of_cities.refresh().await.unwrap().to.0, 2);
    producer.set_schema(breaking_schema());
    published(producer.cycle_with(options.clone(), |writer| add(writer, &[(3, "Lima")])).await);
    let refused = of_cities.refresh().await.unwrap_err().to_string();
    assert!(refused.contains("`City.id`: type changed from UInt32 to UInt64"), "{refused}");
    assert_eq!((of_cities.read().version().0, of_rivers.refresh().await.unwrap().to.0), (2, 3));

    published(producer.rollback_with(Version(1), options.clone()).await);
    assert_eq!(of_cities.refresh().await.unwrap().to.0, 4);

    let mut without_rivers = breaking_schema().to_declaration();
    without_rivers.types.retain(|declared| declared.name != "River");
    producer.set_schema(Schema::from_declaration(&without_rivers).unwrap());
    published(producer.cycle_with(options, |writer| add(writer, &[(3, "Lima")])).await);
    release_newest(&mut fixture.operator()).await;
    let refused = of_rivers.refresh().await.unwrap_err().to_string();
    assert!(refused.contains("version 5: the dataset has no type River"), "{refused}");
}
