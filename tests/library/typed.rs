//! Reading and writing through generated code: keys of every shape, schema changes, and types that do not match.
//!
//! Keeps semantics 27: a lookup finds keys of every shape, and tells similar keys apart.

use std::sync::Arc;

use hollowcast::consumer::{Memory, StateChange};
use hollowcast::internal::prelude::*;
use hollowcast::producer::CycleOptions;
use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration};
use hollowcast::state::{IndexDefinition, IntervalDefinition, TypedTable};
use hollowcast::{Consumer, Dataset, ErrorKind, Producer, Schema, State, Store};

use crate::generated::keys_capnp::{
    Colour, by_bool, by_byte, by_data, by_enum, by_long, by_number, by_short, by_text, by_three, item, parcel,
};
use crate::generated::later_capnp;
use crate::support::packing::{folder_on_disk, packed};

fn dataset() -> Dataset {
    Store::memory().dataset("typed").unwrap()
}

async fn producer(dataset: &Dataset, schema: Schema) -> Producer {
    Producer::builder(dataset, schema).memory(Memory::Heap).start().await.unwrap()
}

async fn consumer(dataset: &Dataset) -> Consumer {
    Consumer::builder(dataset).memory(Memory::Heap).start().await.unwrap()
}

async fn packed_consumer(dataset: &Dataset, host: &tempfile::TempDir) -> Consumer {
    let builder = Consumer::builder(dataset).memory(Memory::Mapped(Some(host.path().into())));
    let consumer = packed(builder.packed(true).start().await.unwrap()).await;
    assert!(consumer.read().tables()[0].rows().all(|row| row.is_packed()));
    consumer
}

/// The keys that a listener is told of, if the first type of `state` is added.
async fn all_keys(dataset: &Dataset, state: &Arc<State>) -> Vec<String> {
    let nothing = Consumer::builder(dataset).memory(Memory::Heap).types([""; 0]);
    let previous = nothing.start().await.unwrap().state();
    let change = StateChange { previous, state: Arc::clone(state) };
    let mut keys = change.keys(state.tables()[0].name()).unwrap().added;
    assert_eq!(keys.len() as u64, state.len());
    keys.sort();
    keys.iter().map(|key| format!("{key:?}")).collect()
}

/// Publishes a record for each of `$keys`, deletes the last record by its key, and looks up all keys.
macro_rules! key_test {
    ($name:ident, $type:ident, $shape:ty, $keys:expr, $fill:expr) => {
        #[tokio::test]
        async fn $name() {
            let dataset = dataset();
            let mut producer = producer(&dataset, Schema::of::<$type::Owned>().unwrap()).await;
            let keys = $keys;
            let add = |value: usize, mut record: $type::Builder<'_>| {
                record.set_value(value as u32);
                ($fill)(record, keys[value]);
            };
            producer
                .cycle(|writer| {
                    (0..keys.len()).try_for_each(|at| writer.add::<$type::Owned>(|record| add(at, record)))
                })
                .await
                .unwrap();
            let (last, host) = (keys.len() - 1, folder_on_disk());
            let (plain, packed) = (consumer(&dataset).await.state(), packed_consumer(&dataset, &host).await);
            let before = packed.state();
            producer.incremental(|writer| writer.delete::<$type::Owned, $shape>(keys[last])).await.unwrap();
            let consumer = consumer(&dataset).await;
            let table: TypedTable<$type::Owned, $shape> = consumer.table().unwrap();
            let state = consumer.read();
            for (value, key) in keys.iter().enumerate() {
                let found = table.get(&state, *key).map(|record| record.get_value() as usize);
                assert_eq!(found, Some(value).filter(|value| *value != last), "{key:?}");
                let record = state.records(state.tables()[0].name()).unwrap().get(*key).unwrap();
                let dynamic = record.map(|record| format!("{:?}", record.get("value").unwrap().unwrap()));
                assert_eq!(dynamic, found.map(|value| format!("UInt({value})")), "{key:?}");
            }
            // More keys than one group has.
            let many = || keys.iter().copied().cycle().take(70);
            let expected: Vec<_> = (0..70).map(|at| Some(at % keys.len()).filter(|at| *at != last)).collect();
            let found = table.get_many(&state, many()).map(|record| Some(record?.get_value() as usize));
            assert_eq!(found.collect::<Vec<_>>(), expected);
            let found = state.records(state.tables()[0].name()).unwrap().get_many(many()).unwrap();
            let found = found.iter().map(|record| Some(format!("{:?}", (*record)?.get("value").unwrap()?)));
            assert!(found.eq(expected.iter().map(|value| Some(format!("UInt({})", (*value)?)))));
            let mut values: Vec<u32> = table.iter(&state).map(|record| record.get_value()).collect();
            values.sort_unstable();
            assert_eq!(values, (0..last as u32).collect::<Vec<_>>());

            packed.refresh().await.unwrap();
            let (table, after) = (packed.table::<$type::Owned, $shape>().unwrap(), packed.state());
            for mut reader in [table.reader(), table.reader().only(["value"]).unwrap()] {
                let mut found: Vec<_> =
                    many().map(|key| Some(reader.get(&after, key)?.get_value() as usize)).collect();
                reader
                    .get_many(&after, many(), |record| found.push(record.map(|it| it.get_value() as usize)));
                assert_eq!(found, [&expected[..], &expected].concat());
            }
            assert_eq!(all_keys(&dataset, &before).await, all_keys(&dataset, &plain).await);
            producer.stop().await;
        }
    };
}

key_test!(a_key_of_one_byte, by_byte, u8, [0u8, 1, 127, 255, 9], |mut to: by_byte::Builder<'_>, key| to
    .set_key(key));
key_test!(
    a_key_of_two_bytes,
    by_short,
    i16,
    [0i16, -1, i16::MIN, i16::MAX, 9],
    |mut to: by_short::Builder<'_>, key| {
        to.set_key(key);
    }
);
key_test!(
    a_key_of_four_bytes_with_a_default,
    by_number,
    u32,
    [0u32, 7, 8, u32::MAX, 9],
    |mut to: by_number::Builder<'_>, key| to.set_key(key)
);
key_test!(
    a_key_of_eight_bytes,
    by_long,
    i64,
    [0i64, -1, i64::MIN, i64::MAX, 9],
    |mut to: by_long::Builder<'_>, key| {
        to.set_key(key);
    }
);
key_test!(a_key_of_one_bit, by_bool, bool, [false, true], |mut to: by_bool::Builder<'_>, key| to
    .set_key(key));
key_test!(a_key_of_an_enumeration, by_enum, u16, [0u16, 2, 1], |mut to: by_enum::Builder<'_>, key| {
    to.set_key([Colour::Red, Colour::Green, Colour::Blue][usize::from(key)]);
});
key_test!(
    a_key_of_text,
    by_text,
    String,
    ["", "a", "ä", "a\0", LONG, "sixteen bytes...", "gone"],
    |mut to: by_text::Builder<'_>, key: &str| to.set_key(key)
);
key_test!(
    a_key_of_data,
    by_data,
    Vec<u8>,
    [&b""[..], b"\0", b"\0\0", &[255; 255], &[7; 300], b"gone"],
    |mut to: by_data::Builder<'_>, key: &[u8]| to.set_key(key)
);
key_test!(
    a_key_of_three_fields,
    by_three,
    (String, i32, Vec<u8>),
    [
        ("", 0, &b""[..]),
        ("DE", -1, b"x"),
        ("D", -1, b"Ex"),
        ("DE", 1, b"x"),
        (LONG, i32::MIN, &[1; 400]),
        ("gone", 0, b"")
    ],
    |mut to: by_three::Builder<'_>, (country, number, code): (&str, i32, &[u8])| {
        to.set_country(country);
        to.set_number(number);
        to.set_code(code);
    }
);

/// Longer than the buffer that a lookup has on the stack.
const LONG: &str = "012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567\
    890123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789012345678901\
    23456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789";

/// Old code reads new states. New code reads old states, in which new fields have their defaults.
#[tokio::test]
async fn a_table_serves_states_before_and_after_a_compatible_change_semantics_25() {
    let dataset = dataset();
    let mut old_producer = producer(&dataset, Schema::of::<item::Owned>().unwrap()).await;
    let add = |mut item: item::Builder<'_>| {
        item.set_id(1);
        item.set_name("bolt");
    };
    old_producer.cycle(|writer| writer.add::<item::Owned>(add)).await.unwrap();
    old_producer.stop().await;

    let consumer = consumer(&dataset).await;
    let old_code = consumer.table::<item::Owned, u32>().unwrap();
    let new_code = consumer.table::<later_capnp::item::Owned, u32>().unwrap();
    let before = consumer.state();
    assert_eq!(new_code.get(&before, 1).unwrap().get_stock(), 3, "the declared default");

    let schema = Schema::of::<later_capnp::item::Owned>().unwrap();
    let mut new_producer = producer(&dataset, schema).await;
    let add = |mut item: later_capnp::item::Builder<'_>| {
        item.set_id(2);
        item.set_name("nut");
        item.set_stock(40);
    };
    new_producer.incremental(|writer| writer.upsert::<later_capnp::item::Owned>(add)).await.unwrap();
    consumer.refresh().await.unwrap();
    let after = consumer.read();
    assert_eq!(old_code.get(&after, 2).unwrap().get_name().unwrap(), "nut");
    assert_eq!(new_code.get(&after, 2).unwrap().get_stock(), 40);
    assert_eq!(new_code.get(&after, 1).unwrap().get_stock(), 3);
    assert_eq!(new_code.len(&before), 1);
    assert!(old_code.check(&after).is_ok() && new_code.check(&before).is_ok());
    new_producer.stop().await;
}

/// The service would otherwise find no record any more.
#[tokio::test]
async fn a_consumer_refuses_a_break_that_its_handles_cannot_read_semantics_25() {
    let dataset = dataset();
    let mut before = producer(&dataset, Schema::of::<item::Owned>().unwrap()).await;
    before.cycle(|writer| writer.add::<item::Owned>(|mut item| item.set_id(1))).await.unwrap();
    before.stop().await;
    let (typed, untyped) = (consumer(&dataset).await, consumer(&dataset).await);
    let items = typed.table::<item::Owned, u32>().unwrap();

    let mut declaration = SchemaDeclaration::default();
    let name = MemberDeclaration::field("name", 1, DeclaredType::UInt64);
    declaration.add_type(
        "Item",
        &["id"],
        vec![MemberDeclaration::field("id", 0, DeclaredType::UInt32), name],
    );
    let mut after = producer(&dataset, Schema::from_declaration(&declaration).unwrap()).await;
    let options = CycleOptions { accept_break: true, allow_empty: true, ..CycleOptions::default() };
    after.cycle_with(options, |_| Ok(())).await.unwrap();
    for _ in 0..2 {
        let error = typed.refresh().await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
        assert!(
            error.to_string().contains("cannot read version 2")
                && error.to_string().contains("`Item.name`: type changed from Text to UInt64"),
            "{error}"
        );
    }
    assert!(items.get(&typed.read(), 1).is_some());
    assert_eq!(untyped.refresh().await.unwrap().to.0, 2);
    after.stop().await;
}

#[tokio::test]
async fn a_wrong_key_fails_the_cycle_even_if_the_error_is_ignored() {
    let mut producer = producer(&dataset(), Schema::of::<item::Owned>().unwrap()).await;
    producer.cycle(|writer| writer.add::<item::Owned>(|mut item| item.set_id(1))).await.unwrap();
    for is_typed in [true, false] {
        let cycle = producer.incremental(|writer| {
            let _ = match is_typed {
                true => writer.delete::<item::Owned, i32>(1),
                false => writer.delete_key("Item", (1, 2)),
            };
            writer.upsert::<item::Owned>(|mut item| item.set_id(2))
        });
        assert_eq!(cycle.await.err().map(|error| error.kind()), Some(ErrorKind::Invalid));
    }
    producer.stop().await;
}

#[tokio::test]
async fn a_type_or_key_that_does_not_match_is_refused() {
    let dataset = dataset();
    let mut producer = producer(&dataset, Schema::of::<item::Owned>().unwrap()).await;
    producer.cycle(|writer| writer.add::<item::Owned>(|mut item| item.set_id(1))).await.unwrap();
    let consumer = consumer(&dataset).await;
    for (error, expected) in [
        (consumer.table::<by_text::Owned, String>().err(), "no type ByText"),
        (consumer.table::<item::Owned, u64>().err(), "UInt32"),
        (consumer.table::<item::Owned, (u32, u32)>().err(), "UInt32"),
        (consumer.table::<later_capnp::broken::item::Owned, u32>().err(), "Broken.Item"),
        (producer.incremental(|writer| writer.delete::<item::Owned, i32>(1)).await.err(), "UInt32"),
        (producer.incremental(|writer| writer.delete::<by_text::Owned, String>("a")).await.err(), "by_text"),
    ] {
        let error = error.expect(expected);
        assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
        assert!(error.to_string().contains(expected), "{expected} is missing in: {error}");
    }
    assert_eq!(producer.version().0, 1);
    producer.stop().await;
}

#[tokio::test]
async fn the_error_for_a_filtered_type_says_so_semantics_22() {
    let dataset = dataset();
    let schema = Schema::builder().record::<item::Owned>().record::<by_text::Owned>().build().unwrap();
    let mut producer = producer(&dataset, schema).await;
    producer.cycle(|writer| writer.add::<item::Owned>(|mut item| item.set_id(1))).await.unwrap();
    let builder = Consumer::builder(&dataset).memory(Memory::Heap);
    let consumer = builder.types(["Item"]).start().await.unwrap();
    assert_eq!(consumer.table::<item::Owned, u32>().unwrap().len(&consumer.read()), 1);
    let error = consumer.table::<by_text::Owned, String>().err().unwrap();
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert!(error.to_string().contains("ByText was filtered out: only Item"), "{error}");
    assert!(consumer.table::<by_short::Owned, u16>().err().unwrap().to_string().contains("no type ByShort"));
}

#[test]
fn tables_can_be_shared_between_threads() {
    fn is_shared<T: Clone + Send + Sync + 'static>() {}
    is_shared::<TypedTable<item::Owned, u32>>();
    is_shared::<TypedTable<by_three::Owned, (String, i32, Vec<u8>)>>();
}

#[tokio::test]
async fn a_reader_leaves_out_the_same_fields_of_packed_changed_and_plain_rows() {
    let (dataset, host) = (dataset(), folder_on_disk());
    let mut producer = producer(&dataset, Schema::of::<parcel::Owned>().unwrap()).await;
    let fill = |id, mut parcel: parcel::Builder<'_>| {
        parcel.set_id(id);
        parcel.set_label("fragile");
        parcel.set_maker("Ada");
        parcel.reborrow().init_items(1).set(0, id);
        parcel.reborrow().init_three().set_country("DE");
        parcel.init_spare().set_value(9);
    };
    producer.cycle(|writer| writer.add::<parcel::Owned>(|parcel| fill(1, parcel))).await.unwrap();
    let packed = packed_consumer(&dataset, &host).await;
    producer.incremental(|writer| writer.upsert::<parcel::Owned>(|parcel| fill(2, parcel))).await.unwrap();
    packed.refresh().await.unwrap();
    for consumer in [packed, consumer(&dataset).await] {
        let (table, state) = (consumer.table::<parcel::Owned, u32>().unwrap(), consumer.read());
        let mut some = table.reader().only(["maker", "three.number", "spare"]).unwrap();
        for id in [1, 2] {
            let parcel = some.get(&state, id).unwrap();
            assert_eq!((parcel.get_id(), parcel.has_label(), parcel.has_items()), (id, false, false));
            assert_eq!(parcel.get_maker().unwrap(), "Ada");
            assert_eq!(parcel.get_three().unwrap().get_country().unwrap(), "DE");
            assert!(matches!(parcel.get_spare().which(), Ok(parcel::spare::Value(9))));
            let row = state.table("Parcel").unwrap().get_bytes(&id.to_le_bytes()).unwrap();
            assert_eq!(table.reader().read(row).get_items().unwrap().get(0), id);
            assert_eq!(
                hollowcast::state::RowBuffer::new().typed::<parcel::Owned>(row).get_label().unwrap(),
                "fragile"
            );
        }
        let error = table.reader().only(["lable"]).err().unwrap();
        assert!(error.kind() == ErrorKind::NotFound && error.to_string().contains("label"), "{error}");
    }
}

#[tokio::test]
async fn generated_code_that_reads_plain_rows_beside_packed_ones_is_warned_of_once() {
    static WARNINGS: std::sync::Mutex<Vec<String>> = std::sync::Mutex::new(Vec::new());
    hollowcast::internal::warnings::collect(|| {
        WARNINGS.lock().unwrap().extend(hollowcast::internal::warnings::take());
    });
    let is_ours = |it: &&String| it.starts_with("lent:") && it.contains("`TypedTable::reader`");
    let warnings = || WARNINGS.lock().unwrap().iter().filter(is_ours).count();
    let (dataset, host) = (Store::memory().dataset("lent").unwrap(), folder_on_disk());
    let mut producer = producer(&dataset, Schema::of::<by_number::Owned>().unwrap()).await;
    producer.cycle(|writer| writer.add::<by_number::Owned>(|mut it| it.set_key(1))).await.unwrap();
    for call in 0..4 {
        let builder = Consumer::builder(&dataset)
            .memory(Memory::Mapped(Some(host.path().into())))
            .index(IndexDefinition::sorted("value", "ByNumber", ["value"]))
            .interval_index(IntervalDefinition::between("span", "ByNumber", "value", "key"));
        let consumer = packed(builder.packed(true).start().await.unwrap()).await;
        let table = consumer.table::<by_number::Owned, u32>().unwrap();
        let sorted = consumer.sorted_index::<by_number::Owned, u32>("value").unwrap();
        let spans = consumer.interval_index::<by_number::Owned>("span").unwrap();
        let key = 2 + call as u32;
        producer
            .incremental(|writer| writer.upsert::<by_number::Owned>(|mut it| it.set_key(key)))
            .await
            .unwrap();
        consumer.refresh().await.unwrap();
        let state = consumer.read();
        assert!(table.reader().get(&state, 1).is_some() && !table.is_empty(&state));
        assert_eq!(warnings(), call);
        for _ in 0..2 {
            let found = match call {
                0 => table.get(&state, 1),
                1 => table.iter(&state).next(),
                2 => sorted.first(&state),
                _ => spans.get(&state, 0_u32).unwrap(),
            };
            assert_eq!((found.is_some(), warnings()), (true, call + 1));
        }
    }
}
