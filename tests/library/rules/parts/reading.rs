//! No way to read a partial type says "not found" for the key of another part.

use std::collections::BTreeSet;

use hollowcast::consumer::{ConsumerBuilder, StateChange};
use hollowcast::dynamic::KeyValue;
use hollowcast::producer::Deltas;
use hollowcast::schema::TypeFilter;
use hollowcast::state::{ForeignKey, IndexDefinition};
use hollowcast::tools::{History, HistoryOptions};
use hollowcast::{ErrorKind, Part, Result, Schema};

use super::super::fixture::Fixture;
use super::super::parcels;
use super::{index_of, producer, rename};
use crate::generated::keys_capnp::item;
use crate::support::published;

#[track_caller]
fn refused<T>(result: Result<T>, words: &str) {
    let error = result.err().expect("it is refused");
    assert!(error.kind() == ErrorKind::Invalid && error.to_string().contains(words), "{error:?}");
}

#[tokio::test]
async fn lookups_by_value_name_the_part_of_a_foreign_key_semantics_37() {
    let fixture = Fixture::new();
    producer(&fixture, Deltas::Rows, 50).await;
    let consumer = fixture.quiet_consumer().types(["River"]).part(2, 4, ["City"]).start().await.unwrap();
    let router = fixture.quiet_consumer().types(["River"]).start().await.unwrap();
    let state = consumer.read();
    assert!(state.table("City").is_none() && state.part("River").is_none());
    refused(state.records("City"), "only partition 2/4 of type City is loaded");
    consumer.require_layout("City").unwrap();
    let cities = state.part("City").unwrap().records();
    for id in 0..100 {
        let part = Part::new(index_of(&state, id, 4), 4).unwrap();
        assert_eq!([&state, &router.read()].map(|state| state.part_of("City", id, 4).unwrap()), [part; 2]);
        for found in [cities.get(id), cities.get_many([id]).map(|mut found| found.remove(0))] {
            let found = found.map(|city| city.is_some());
            let found = found.map_err(|error| error.downcast_ref::<ForeignKey>().unwrap().part());
            assert_eq!(found, if part.index() == 2 { Ok(id < 50) } else { Err(part) });
        }
    }
    let table = state.part("City").unwrap();
    let key = (0..100).find(|id| index_of(&state, *id, 4) == 3).unwrap().to_le_bytes();
    let foreign = table.get_bytes(&key).err().unwrap();
    assert_eq!((foreign.type_name(), foreign.held().index(), table.part_of(&key).index()), ("City", 2, 3));
    refused(cities.get("Rome"), "keyed by");
    refused(state.part_of("City", 1, 3), "found 3");
    refused(state.part_of("Town", 1, 4), "no type Town");
}

#[tokio::test]
async fn generated_code_reads_a_part_through_its_own_handle_semantics_37() {
    let fixture = Fixture::new();
    let builder = fixture.producer_builder(Schema::of::<item::Owned>().unwrap());
    let mut producer = builder.parts(2).start().await.unwrap();
    let cycle =
        producer.cycle(|writer| (0..20).try_for_each(|id| writer.add::<item::Owned>(|mut to| to.set_id(id))));
    published(cycle.await);
    let by_id = IndexDefinition::sorted("id", "Item", ["id"]);
    let consumer = fixture.quiet_consumer().part(1, 2, ["Item"]).index(by_id).start().await.unwrap();
    refused(consumer.table::<item::Owned, u32>(), "only partition 1/2 of type Item");
    let (items, state) = (consumer.part::<item::Owned, u32>().unwrap(), consumer.read());
    let own: BTreeSet<u32> = (0..20).filter(|id| index_of(&state, *id, 2) == 1).collect();
    assert_eq!(items.iter_held(&state).map(item::Reader::get_id).collect::<BTreeSet<_>>(), own);
    assert_eq!(items.len_held(&state), own.len() as u64);
    let search = items.search_held(&state).unwrap().range("id", 5_u32..).unwrap().order_by("id").unwrap();
    let found: Vec<_> = search.rows().unwrap().map(item::Reader::get_id).collect();
    assert_eq!(found, own.range(5..).copied().collect::<Vec<_>>());
    items.check(&state).unwrap();
    for id in 0..40 {
        match items.get(&state, id).map(|found| found.map(item::Reader::get_id)) {
            Ok(found) => assert_eq!((found, index_of(&state, id, 2)), (own.get(&id).copied(), 1)),
            Err(foreign) => assert_eq!(
                (foreign.to_string().as_str(), index_of(&state, id, 2)),
                (
                    "this key of type Item belongs to partition 0/2, but only partition 1/2 is loaded; ask a consumer of partition 0/2",
                    0
                )
            ),
        }
    }
}

#[tokio::test]
async fn changed_keys_cover_the_part() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture, Deltas::Rows, 200).await;
    let consumer = fixture.quiet_consumer().part(0, 2, ["City"]).start().await.unwrap();
    let previous = consumer.state();
    rename(&mut producer, 30).await;
    consumer.refresh().await.unwrap();
    let change = StateChange { previous, state: consumer.state() };
    let keys = change.keys("City").unwrap();
    let own = (0..30).filter(|id| index_of(&change.state, *id, 2) == 0).map(KeyValue::from);
    assert_eq!(keys.changed.iter().map(|key| key.0[0]).collect::<BTreeSet<_>>(), own.collect());
    assert_eq!((keys.added.len(), keys.removed.len()), (0, 0));
}

#[tokio::test]
async fn what_needs_the_whole_type_is_refused_semantics_37() {
    let fixture = Fixture::new();
    producer(&fixture, Deltas::Rows, 10).await;
    let start = async |index, count, types: &[&str], adjust: fn(ConsumerBuilder) -> ConsumerBuilder| {
        adjust(fixture.quiet_consumer().part(index, count, types)).start().await
    };
    refused(start(0, 3, &["City"], |same| same).await, "must be 1, 2, 4, 8, 16, 32 or 64, found 3");
    refused(start(0, 128, &["City"], |same| same).await, "found 128");
    refused(start(4, 4, &["City"], |same| same).await, "counted from 0 to 3");
    refused(start(0, 4, &[], |same| same).await, "without a type");
    refused(start(0, 4, &["Town"], |same| same).await, "no type Town; it has City");
    refused(start(0, 4, &["Motto"], |same| same).await, "type Motto has no key");
    let unique = |builder: ConsumerBuilder| builder.index(IndexDefinition::unique("one", "City", ["name"]));
    refused(start(0, 4, &["City"], unique).await, "index one: it cannot be unique");
    for text in ["", "3", "-1/4", "1/4/8", "a/b"] {
        refused(text.parse::<Part>(), "expected a partition such as 3/16");
    }
    let types = TypeFilter::all().with_part(Part::new(0, 4).unwrap(), ["City"]);
    let options = HistoryOptions { memory: fixture.mapped(), types, ..HistoryOptions::default() };
    refused(History::open_with(&fixture.dataset(), options).await, "only partition 0/4 of type City");
}

#[tokio::test]
async fn references_lead_out_of_a_partial_type_but_not_into_one_semantics_37() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(parcels::schema()).parts(2).start().await.unwrap();
    published(producer.cycle(|writer| writer.add::<item::Owned>(|mut to| to.set_id(1))).await);
    let state = fixture.quiet_consumer().part(0, 2, ["Parcel", "Item"]).start().await.unwrap().state();
    state.reference("Parcel", "label").unwrap();
    refused(state.reference("Parcel", "items").map_err(Into::into), "only partition 0/2 of type Item");
}
