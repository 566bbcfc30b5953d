//! Indexes along paths through packed rows.

use std::collections::{BTreeMap, BTreeSet};

use hollowcast::Schema;
use hollowcast::internal::prelude::*;
use hollowcast::schema::Type::{Text, UInt32};
use hollowcast::schema::{MemberDeclaration, SchemaDeclaration};
use hollowcast::state::{IndexDefinition, RowBuffer};
use serde_json::json;

use super::{Site, name, river_key};
use crate::object_models::reference;
use crate::rules::fixture::Fixture;
use crate::support::packing::packed;
use crate::support::published;

/// A path is walked backwards by the keys of its targets, which a damaged row cannot tell.
#[tokio::test(start_paused = true)]
async fn a_path_finds_the_records_that_refer_to_a_damaged_row() {
    let (field, mut declaration) = (MemberDeclaration::field, SchemaDeclaration::default());
    declaration.add_type("River", &["name"], vec![field("name", 0, Text), field("sea", 1, UInt32)]);
    declaration.add_type("City", &["id"], vec![field("id", 0, UInt32), reference("river", 1, Text, "River")]);
    let (fixture, schema) = (Fixture::on_disk(), Schema::from_declaration(&declaration).unwrap());
    let mut producer = fixture.producer_builder(schema).packed_snapshots(true).start().await.unwrap();
    let cycle = producer.incremental(|writer| {
        (0..300).try_for_each(|id| {
            writer.upsert_serialized("River", &json!({"name": name(id, 0), "sea": id % 10}))?;
            writer.upsert_serialized("City", &json!({"id": id, "river": name(id / 3, 0)}))
        })
    });
    published(cycle.await);
    let site = Site { fixture, producer, cities: BTreeMap::new(), count: 0 };
    let builder = site.front_end().index(IndexDefinition::sorted("sea", "City", ["river.sea"]));
    let state = packed(builder.start().await.unwrap()).await.state();
    let search = state.search("City").unwrap().equal("sea", 7).unwrap();
    let rows = || search.rows().unwrap().map(|row| row.identity()).collect::<BTreeSet<_>>();
    let cities = (0..300_u32).filter(|id| id / 3 % 10 == 7);
    let cities =
        cities.map(|id| state.table("City").unwrap().get_bytes(&id.to_le_bytes()).unwrap().identity());
    let cities: BTreeSet<_> = cities.collect();
    site.damage_packed_files();
    let river = state.table("River").unwrap().get_bytes(&river_key(7)).unwrap();
    assert!(RowBuffer::new().read(river).undamaged().is_err());
    assert_eq!((search.count(), rows()), (30, cities));
}
