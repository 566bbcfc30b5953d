//! Generated code, partitions and less common kinds of references.

use hollowcast::consumer::StateChange;
use hollowcast::schema::Type::{Struct, Text, UInt32};
use hollowcast::schema::{MemberDeclaration, SchemaDeclaration};
use hollowcast::state::IndexDefinition;
use hollowcast::{Producer, Schema};
use serde_json::{Value, json};

use super::catalogue::{ids, reference};
use super::published_catalogue;
use crate::generated::keys_capnp::parcel;
use crate::rules::fixture::Fixture;
use crate::rules::parcels::{self, Model, Parcel};
use crate::support::published;

#[tokio::test]
async fn generated_code_reads_the_first_type_of_a_path() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(parcels::schema()).start().await.unwrap();
    let mut model = Model::of_targets();
    for (id, items) in [(1, vec![7, 7, 3]), (2, vec![3, 99]), (3, vec![7])] {
        model.parcels.insert(id, Parcel { items, ..Parcel::default() });
    }
    published(producer.incremental(|writer| model.state(&Model::default(), writer)).await);
    let builder = fixture.quiet_consumer().index(IndexDefinition::sorted("item", "Parcel", ["items.id"]));
    let consumer = builder.index(IndexDefinition::sorted("id", "Parcel", ["id"])).start().await.unwrap();
    let (state, by_item) = (consumer.read(), consumer.sorted_index::<parcel::Owned, u32>("item").unwrap());
    assert_eq!(by_item.range(&state, 4..).count(), 2);
    assert!(by_item.get(&state, 99).is_none(), "the reference dangles");
    let search = consumer.table::<parcel::Owned, u32>().unwrap().search(&state).unwrap();
    let search = search.equal("item", 7).unwrap().order_by("id").unwrap().reversed().unwrap();
    assert_eq!(search.rows().unwrap().map(parcel::Reader::get_id).collect::<Vec<_>>(), [3, 1]);
}

#[tokio::test]
async fn the_first_type_of_a_path_may_be_partial() {
    let fixture = Fixture::new();
    let (_, model) = published_catalogue(&fixture).await;
    let mut found = Vec::new();
    for part in 0..2 {
        let index = IndexDefinition::sorted("name", "Package", ["source.maintainer.name"]);
        let builder = fixture.quiet_consumer().part(part, 2, ["Package"]).index(index);
        let state =
            builder.track_references_except("Package", ["Package.depends"]).start().await.unwrap().state();
        assert!(state.indexes()[0].part().is_some());
        found.extend(ids(state.search("Package").unwrap().range("name", "A"..).unwrap().rows().unwrap()));
    }
    found.sort_unstable();
    let named =
        model.packages.iter().filter(|(_, it)| model.maintainer(it).is_some_and(|it| it.name.is_some()));
    assert_eq!(found, named.map(|(id, _)| *id).collect::<Vec<_>>());
    assert!(!found.is_empty());
}

async fn upsert(producer: &mut Producer, records: &[(&str, Value)]) {
    let written = producer.incremental(|writer| {
        records.iter().try_for_each(|(name, record)| writer.upsert_serialized(name, record))
    });
    published(written.await);
}

/// Both ends of a link have the same struct, whose reference may spell an address in another way than its target.
#[tokio::test]
async fn a_reference_is_found_by_value_and_excluded_in_one_place() {
    let (fixture, field) = (Fixture::new(), MemberDeclaration::field);
    let (mut declaration, end) = (SchemaDeclaration::default(), || Struct("End".into()));
    declaration.add_type("Host", &["address"], vec![field("address", 0, Text), field("name", 1, Text)]);
    declaration.add_type(
        "Link",
        &["id"],
        vec![field("id", 0, UInt32), field("from", 1, end()), field("to", 2, end())],
    );
    declaration.add_struct("End", vec![reference("host", 0, Text, "Host")]);
    let mut schema = Schema::from_declaration(&declaration).unwrap();
    let host = schema.record_type(schema.find_type("Host").unwrap()).structure;
    schema.set_logical(host, "address", "ip".parse().unwrap()).unwrap();
    let mut producer = fixture.producer_builder(schema).start().await.unwrap();
    let host = |name: &str| ("Host", json!({"address": "2001:db8::1", "name": name}));
    let end = json!({"host": "2001:DB8:0::1"});
    upsert(
        &mut producer,
        &[host("old"), ("Link", json!({"id": 1, "from": end})), ("Link", json!({"id": 2, "to": end}))],
    )
    .await;

    let builder = fixture.quiet_consumer().index(IndexDefinition::hash("from", "Link", ["from.host.name"]));
    let consumer = builder.track_references_except("Link", ["Link.from.host"]).start().await.unwrap();
    let previous = consumer.state();
    upsert(&mut producer, &[host("new")]).await;
    consumer.refresh().await.unwrap();
    let change = StateChange { previous, state: consumer.state() };
    assert_eq!(ids(change.state.index("from").unwrap().find(&["new".into()]).unwrap()), [1]);
    assert_eq!(
        change.deep_keys("Link").unwrap().changed.iter().map(ToString::to_string).collect::<Vec<_>>(),
        ["2"]
    );
}
