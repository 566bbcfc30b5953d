//! Consumers tell which of the fields that their program names are not filled (semantics 38), and keep their keys.

use std::sync::Arc;

use hollowcast::consumer::{ConsumerBuilder, Wait};
use hollowcast::producer::CycleOptions;
use hollowcast::schema::DeclaredType;
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Schema, Store, Version};
use object_store::memory::InMemory;

use super::fixture::Fixture;
use crate::generated::{keys_capnp, later_capnp};
use crate::support::cities::{add, later_schema};
use crate::support::declarations::{fields, schema};
use crate::support::published;

fn with_index(builder: ConsumerBuilder) -> ConsumerBuilder {
    builder.index(IndexDefinition::sorted("size", "City", ["people"]))
}

#[tokio::test]
async fn an_indexed_field_is_unfilled_after_a_rollback_and_a_restart_without_the_store_semantics_38() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
    producer.set_schema(later_schema());
    published(producer.cycle(|writer| add(writer, &[(2, "Rome")])).await);
    let consumer = with_index(fixture.quiet_consumer()).memory(fixture.mapped()).start().await.unwrap();
    assert!(consumer.status().unfilled_fields.is_empty());
    published(producer.rollback(Version(1)).await);
    consumer.refresh().await.unwrap();
    assert_eq!(consumer.status().unfilled_fields, ["City.people"]);
    drop(consumer);

    let dataset = fixture.dataset();
    let empty = Store::new(dataset.store().url(), Arc::new(InMemory::new())).dataset(dataset.name()).unwrap();
    let offline = with_index(Consumer::builder(&empty)).memory(fixture.mapped()).wait(Wait::Never);
    let offline = offline.start().await.unwrap();
    assert_eq!(offline.status().unfilled_fields, ["City.people"]);
    assert_eq!(offline.read().unfilled_fields(), ["City.people"]);
    assert!(offline.read().tags().is_empty());
}

#[cfg(feature = "serde")]
#[tokio::test]
async fn changes_after_a_rollback_must_lack_what_the_records_lack_semantics_38() {
    use serde_json::json;

    use crate::support::cities::upsert as upsert_cities;

    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
    let city = [("id", DeclaredType::UInt32), ("name", DeclaredType::Text), ("people", DeclaredType::UInt32)];
    producer.set_schema(schema(vec![("City", &["id"], fields(&city))]));
    published(producer.cycle(|writer| add(writer, &[(2, "Rome")])).await);
    published(producer.rollback(Version(1)).await);

    let mut upsert =
        async |city| producer.incremental(|writer| writer.upsert_serialized("City", &city)).await;
    for people in [0, 5] {
        let refusal =
            upsert(json!({"id": 3, "name": "Troy", "people": people})).await.unwrap_err().to_string();
        assert!(refusal.contains("only the changes have them: people;"), "{refusal}");
    }
    published(upsert(json!({"id": 3, "name": "Troy"})).await);

    // Encoded records have all fields of the producer's schema.
    let encoded = producer.incremental(|writer| upsert_cities(writer, &[(4, "Bern")])).await;
    assert!(encoded.unwrap_err().to_string().contains("only the changes have them: people;"));
}

#[cfg(feature = "serde")]
#[tokio::test]
async fn a_map_cannot_leave_out_a_number_that_others_have_semantics_38() {
    use serde_json::json;

    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
    let city = [("id", DeclaredType::UInt32), ("name", DeclaredType::Text), ("people", DeclaredType::UInt32)];
    producer.set_schema(schema(vec![("City", &["id"], fields(&city))]));
    let mut publish = async |second| {
        let cities = [json!({"id": 1, "name": "Oslo", "people": 7}), second];
        producer.cycle(|writer| cities.iter().try_for_each(|it| writer.add_serialized("City", it))).await
    };
    let refusal = publish(json!({"id": 2, "name": "Rome"})).await.unwrap_err().to_string();
    assert!(refusal.contains("only a part of the source has them: people;"), "{refusal}");
    published(publish(json!({"id": 2, "people": 0})).await);
}

#[tokio::test]
async fn generated_code_names_its_fields_semantics_38() {
    let fixture = Fixture::new();
    let earlier = Schema::of::<keys_capnp::item::Owned>().unwrap();
    let mut producer = fixture.producer_builder(earlier).start().await.unwrap();
    published(
        producer.cycle(|writer| writer.add::<keys_capnp::item::Owned>(|mut item| item.set_id(1))).await,
    );
    // The field has a default of its own, so the program does not need it.
    let required = fixture.quiet_consumer().require::<later_capnp::item::Owned>().start().await.unwrap();
    assert_eq!(required.status().unfilled_fields, ["Item.stock"]);

    let consumer = fixture.consumer().await;
    consumer.table::<keys_capnp::item::Owned, u32>().unwrap();
    assert!(consumer.status().unfilled_fields.is_empty());
    consumer.table::<later_capnp::item::Owned, u32>().unwrap();
    assert_eq!(consumer.status().unfilled_fields, ["Item.stock"]);
}

#[tokio::test]
async fn generated_code_requires_a_field_that_it_would_read_as_zero_semantics_38() {
    let fixture = Fixture::new();
    let city = fields(&[("id", DeclaredType::UInt32), ("name", DeclaredType::Text)]);
    let only_key = fields(&[("key", DeclaredType::UInt8)]);
    let earlier = schema(vec![("City", &["id"], city), ("ByByte", &["key"], only_key)]);
    let mut producer = fixture.producer_builder(earlier).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(1, "Oslo")])).await);
    let started = fixture.quiet_consumer().require::<keys_capnp::by_byte::Owned>().start().await;
    let refusal = started.err().unwrap().to_string();
    assert!(refusal.contains("it has no field ByByte.value"), "{refusal}");
}

#[tokio::test]
async fn only_a_restart_accepts_another_key_semantics_25() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
    let start = async || fixture.quiet_consumer().memory(fixture.mapped()).start().await.unwrap();
    drop(start().await);
    // This one begins with the recorded state.
    let (running, of_rivers) =
        (start().await, fixture.quiet_consumer().types(["River"]).start().await.unwrap());
    running.refresh().await.unwrap();

    let city = fields(&[("id", DeclaredType::UInt32), ("name", DeclaredType::Text)]);
    producer.set_schema(schema(vec![("City", &["name"], city)]));
    let options = CycleOptions { drop_types: vec!["City".to_owned()], ..CycleOptions::default() };
    published(producer.cycle_with(options, |writer| add(writer, &[(2, "Rome")])).await);
    let refusal = running.refresh().await.unwrap_err().to_string();
    assert!(refusal.contains("the key of type City has changed from (id) to (name)"), "{refusal}");
    assert_eq!((running.read().version(), of_rivers.refresh().await.unwrap().to), (Version(1), Version(2)));

    drop(running);
    assert_eq!(start().await.refresh().await.unwrap().to, Version(2));
}
