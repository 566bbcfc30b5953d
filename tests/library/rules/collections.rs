//! Sets and maps from producer to consumer (semantics 2, 4, 25 and 30).

use hollowcast::collections::{MapView, SetView};
use hollowcast::consumer::RefreshRoute;
use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::producer::{CycleOptions, CycleOutcome, Writer};
use hollowcast::schema::SchemaDeclaration;
use hollowcast::{Consumer, ErrorKind, Producer, Result, Schema};

use super::fixture::Fixture;
use crate::generated::collections_capnp::{maps, name, sets};
use crate::support::published;

/// A producer of sets and maps.
async fn producer(fixture: &Fixture) -> Producer {
    let schema = Schema::builder().record::<sets::Owned>().record::<maps::Owned>().build().unwrap();
    fixture.producer_builder(schema).start().await.unwrap()
}

fn fill_set(mut record: sets::Builder<'_>, id: u32, texts: &[&str]) {
    record.set_id(id);
    record.set_texts(texts).unwrap();
}

fn fill_map(mut record: maps::Builder<'_>, id: u32, names: &[(&str, &str)]) {
    record.set_id(id);
    let mut list = record.init_names(names.len() as u32);
    for ((language, text), index) in names.iter().zip(0..) {
        let mut name = list.reborrow().get(index);
        name.set_language(language);
        name.set_text(text);
    }
}

/// Publishes one set and one map in a full cycle.
async fn publish(producer: &mut Producer, texts: &[&str], names: &[(&str, &str)]) -> Result<CycleOutcome> {
    let populate = |writer: &Writer| {
        writer.add::<sets::Owned>(|record| fill_set(record, 1, texts))?;
        writer.add::<maps::Owned>(|record| fill_map(record, 1, names))
    };
    producer.cycle(populate).await
}

/// The set and the map as a consumer reads them, checked against what it reads without generated code.
fn read(consumer: &Consumer) -> (Vec<String>, Vec<(String, String)>) {
    let (state, sets) = (consumer.read(), consumer.table::<sets::Owned, u32>().unwrap());
    let maps = consumer.table::<maps::Owned, u32>().unwrap();
    let (set, map) = (sets.get(&state, 1).unwrap(), maps.get(&state, 1).unwrap());
    let texts = SetView::read(set.has_texts(), set.get_texts()).unwrap().unwrap();
    let names = MapView::read(map.has_names(), map.get_names(), name::Reader::get_language).unwrap().unwrap();
    let texts: Vec<_> = texts.iter().map(|text| text.unwrap().to_string().unwrap()).collect();
    let entries = names.iter().map(|name| {
        let name = name.unwrap();
        (name.get_language().unwrap().to_string().unwrap(), name.get_text().unwrap().to_string().unwrap())
    });

    let record = |name: &str| {
        let record_type = state.schema().record_type(state.schema().find_type(name).unwrap());
        let row = state.table(name).unwrap().get_bytes(&1_u32.to_le_bytes()).unwrap();
        DynamicStruct::new(state.schema(), record_type.structure, row.reader())
    };
    let dynamic = SetView::of(record("Sets"), "texts").unwrap().unwrap();
    assert_eq!(dynamic.len() as usize, texts.len());
    assert!(texts.iter().all(|text| dynamic.contains(&DynamicValue::Text(text)).unwrap()));
    let dynamic = MapView::of(record("Maps"), "names").unwrap().unwrap();
    assert!(names.iter().all(|name| {
        let language = name.unwrap().get_language().unwrap().to_str().unwrap();
        dynamic.contains_key(&DynamicValue::Text(language)).unwrap()
    }));
    (texts, entries.collect())
}

fn owned(texts: &[&str], names: &[(&str, &str)]) -> (Vec<String>, Vec<(String, String)>) {
    let names = names.iter().map(|(language, text)| ((*language).to_owned(), (*text).to_owned()));
    (texts.iter().map(|text| (*text).to_owned()).collect(), names.collect())
}

#[tokio::test]
async fn sets_and_maps_are_read_in_order_semantics_30() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture).await;
    published(
        publish(&mut producer, &["war", "art", "war"], &[("en", "Stalker"), ("de", "Der Stalker")]).await,
    );
    let first = fixture.consumer().await;
    let expected = owned(&["art", "war"], &[("de", "Der Stalker"), ("en", "Stalker")]);
    assert_eq!(read(&first), expected, "by snapshot");

    published(publish(&mut producer, &["zen", "war", "art"], &[("fr", "Stalker"), ("de", "Stalker")]).await);
    assert_eq!(first.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
    let expected = owned(&["art", "war", "zen"], &[("de", "Stalker"), ("fr", "Stalker")]);
    assert_eq!(read(&first), expected, "by delta");
    assert_eq!(read(&fixture.consumer().await), expected);
}

#[tokio::test]
async fn another_order_of_a_set_or_map_is_no_change_semantics_2() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture).await;
    published(publish(&mut producer, &["b", "a", "c"], &[("en", "x"), ("de", "y"), ("fr", "z")]).await);
    let again =
        publish(&mut producer, &["c", "a", "b", "a"], &[("fr", "z"), ("de", "y"), ("en", "x"), ("de", "y")]);
    assert!(matches!(again.await.unwrap(), CycleOutcome::Unchanged(version) if version.0 == 1));
    let incremental = producer
        .incremental(|writer| writer.upsert::<sets::Owned>(|record| fill_set(record, 1, &["b", "c", "a"])));
    assert!(matches!(incremental.await.unwrap(), CycleOutcome::Unchanged(version) if version.0 == 1));
    let changed = publish(&mut producer, &["c", "a"], &[("fr", "z"), ("de", "y"), ("en", "x")]);
    assert_eq!(published(changed.await).version.0, 2, "removing an element is a change");
}

#[tokio::test]
async fn two_entries_with_one_key_fail_the_cycle_semantics_4() {
    let fixture = Fixture::new();
    let mut producer = producer(&fixture).await;
    let refused = publish(&mut producer, &[], &[("de", "x"), ("en", "y"), ("de", "z")]).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Invalid);
    let message = refused.to_string();
    assert!(message.contains("Maps.names") && message.contains("\"de\""), "{message}");
    assert_eq!(producer.version().0, 0);
}

/// A lookup would search the stored lists as if they were sorted.
#[tokio::test]
async fn turning_a_list_into_a_set_is_a_break_semantics_25() {
    let fixture = Fixture::new();
    let with_sets = Schema::of::<sets::Owned>().unwrap();
    let without = without_collections(with_sets.to_declaration());
    let mut before = fixture.producer_builder(without).start().await.unwrap();
    let words = unordered();
    published(before.cycle(|writer| writer.add_words(writer.type_index("Sets")?, &words)).await);
    before.stop().await;
    let consumer = fixture.consumer().await;
    assert!(consumer.table::<sets::Owned, u32>().is_err(), "a list of the dataset is not read as a set");

    let mut after = fixture.producer_builder(with_sets).start().await.unwrap();
    let refused =
        after.cycle(|writer| writer.add_words(writer.type_index("Sets")?, &words)).await.unwrap_err();
    assert!(refused.to_string().contains("Sets.texts"), "{refused}");
    let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
    let accepted = after.cycle_with(options, |writer| writer.add_words(writer.type_index("Sets")?, &words));
    assert_eq!(published(accepted.await).version.0, 2);
    consumer.refresh().await.unwrap();
    let (state, table) = (consumer.read(), consumer.table::<sets::Owned, u32>().unwrap());
    let texts = SetView::new(table.get(&state, 1).unwrap().get_texts().unwrap());
    assert!(["a", "b", "c"].iter().all(|text| texts.contains(*text).unwrap()));
}

fn without_collections(mut declaration: SchemaDeclaration) -> Schema {
    use hollowcast::schema::MemberDeclaration::Field;
    for member in declaration.structs.iter_mut().flat_map(|is| &mut is.members) {
        if let Field { collection, .. } = member {
            *collection = None;
        }
    }
    Schema::from_declaration(&declaration).unwrap()
}

/// A record of `Sets` whose texts are not sorted.
fn unordered() -> Vec<u64> {
    let mut message = capnp::message::Builder::new_default();
    fill_set(message.init_root(), 1, &["c", "a", "b"]);
    let bytes = message.get_segments_for_output()[0];
    bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect()
}
