//! Records from `Serialize` and into `Deserialize`. The JSON printer shows what was stored.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use hollowcast::dynamic::DynamicStruct;
use hollowcast::schema::{DeclaredType, MemberDeclaration};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{ErrorKind, Producer, Schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::generated::collections_capnp::{lists, maps};
use crate::rules::fixture::Fixture;
use crate::support::{declarations, published};

async fn producer(schema: Schema) -> Producer {
    Fixture::new().producer_builder(schema).start().await.unwrap()
}

/// Publishes a record with the key 1. Returns it, and its JSON.
async fn stored<'p>(
    producer: &'p mut Producer,
    name: &str,
    record: &impl Serialize,
) -> (DynamicStruct<'p>, Value) {
    published(producer.incremental(|writer| writer.upsert_serialized(name, record)).await);
    let (state, mut json) = (producer.state(), Vec::new());
    let (schema, record) = (state.schema(), state.records(name).unwrap().get(1).unwrap().unwrap());
    let structure = schema.record_type(schema.find_type(name).unwrap()).structure;
    JsonPrinter::new(schema).print(structure, record.reader(), &mut json).unwrap();
    (record, serde_json::from_slice(&json).unwrap())
}

#[tokio::test]
async fn values_of_all_types_are_written_and_read_semantics_30() {
    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(rename_all = "camelCase")]
    enum Colour {
        Red,
        Blue,
    }
    let mut producer = producer(Schema::of::<lists::Owned>().unwrap()).await;
    let inner = json!({"x": 0, "label": "", "inner": null, "tags": []});
    let value = json!({
        "id": 1, "bools": [true, false], "bytes": [0, 255], "shorts": [-32768, 32767], "numbers": [u32::MAX],
        "longs": [i64::MIN, i64::MAX], "halves": [0.5], "floats": [0.1], "colours": ["blue", "red"], "texts": ["ä", "", null],
        "blobs": null, "points": [{"x": -1, "label": null, "inner": inner, "tags": null}], "nested": [[], ["a"], null],
    });
    let (record, json) = stored(&mut producer, "Lists", &value).await;
    assert_eq!(json, value);
    assert_eq!(record.deserialize::<Value>().unwrap(), value);
    assert_eq!(record.field::<[Colour; 2]>("colours").unwrap(), [Colour::Blue, Colour::Red]);

    let (record, json) =
        stored(&mut producer, "Lists", &json!({"id": 1, "blobs": [b"abc"], "floats": [3]})).await;
    assert_eq!((&json["blobs"], &json["floats"]), (&json!(["YWJj"]), &json!([3.0])));
    assert_eq!(record.field::<Vec<&[u8]>>("blobs").unwrap(), [b"abc"]);
    assert_eq!(record.field::<Vec<Vec<u8>>>("blobs").unwrap(), [b"abc"]);
}

#[tokio::test]
async fn a_map_is_a_list_of_keys_and_values() {
    let mut producer = producer(Schema::of::<maps::Owned>().unwrap()).await;
    let names = BTreeMap::from([("de", "Rom"), ("it", "Roma")]);
    let (record, json) = stored(&mut producer, "Maps", &json!({"id": 1, "names": names})).await;
    assert_eq!(json["names"], json!([{"language": "de", "text": "Rom"}, {"language": "it", "text": "Roma"}]));
    assert_eq!(record.field::<BTreeMap<&str, &str>>("names").unwrap(), names);
}

#[derive(Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
enum Price {
    Fixed(u32),
    Free,
    Range { low: f64 },
}

#[tokio::test]
async fn an_enum_is_a_union() {
    #[derive(Debug, PartialEq, Deserialize, Serialize)]
    struct Offer {
        id: u8,
        price: Price,
    }
    let field = MemberDeclaration::field;
    let range = MemberDeclaration::group("range", vec![field("low", 3, DeclaredType::Float32)]);
    let members = vec![field("fixed", 1, DeclaredType::UInt32), field("free", 2, DeclaredType::Void), range];
    let price = MemberDeclaration::group("price", vec![MemberDeclaration::Union { members }]);
    let schema =
        declarations::schema(vec![("Offer", &["id"], vec![field("id", 0, DeclaredType::Int64), price])]);
    let mut producer = producer(schema).await;
    for (price, expected) in [
        (Price::Free, json!({"free": null})),
        (Price::Fixed(7), json!({"fixed": 7})),
        (Price::Range { low: f64::INFINITY }, json!({"range": {"low": "Infinity"}})),
    ] {
        let offer = Offer { id: 1, price };
        let (record, json) = stored(&mut producer, "Offer", &offer).await;
        assert_eq!((&json["price"], record.deserialize::<Offer>().unwrap()), (&expected, offer));
    }
    let both = json!({"id": 1, "price": {"fixed": 1, "range": {}}});
    let refused = producer.cycle(|writer| writer.add_serialized("Offer", &both)).await.unwrap_err();
    assert!(refused.to_string().contains("the union is set to `fixed`"), "{refused}");
}

/// Each publication is a new process, and the second has values in fields that the first left empty.
#[tokio::test]
async fn an_inferred_type_grows_and_leaves_other_types_semantics_9() {
    #[derive(Debug, PartialEq, Deserialize, Serialize)]
    struct Host {
        rack_unit: Option<i8>,
        id: u16,
        address: Ipv4Addr,
        #[serde(default)]
        prices: Vec<Price>,
        #[serde(flatten)]
        labels: BTreeMap<String, String>,
    }
    let host = |id, rack_unit, prices, label: &str| {
        let labels = [(label.to_owned(), "yes".to_owned())].into();
        Host { rack_unit, id, address: Ipv4Addr::LOCALHOST, prices, labels }
    };
    let hosts = [
        host(1, None, vec![], "old"),
        host(2, Some(-3), vec![Price::Fixed(0), Price::Range { low: 0.5 }], "new"),
    ];
    let fixture = Fixture::new();
    fixture.producer_with(&[(1, "Rome")]).await;
    for hosts in [&hosts[..1], &hosts] {
        let mut producer =
            fixture.producer_builder(Schema::default()).keep_type("City").start().await.unwrap();
        producer.infer_type("Host", &["id"], hosts).unwrap();
        published(
            producer
                .cycle(|writer| hosts.iter().try_for_each(|host| writer.add_serialized("Host", host)))
                .await,
        );
        let state = fixture.consumer().await.state();
        for host in hosts {
            let record = state.records("Host").unwrap().get(host.id).unwrap().unwrap();
            assert_eq!(record.deserialize::<Host>().unwrap(), *host);
            assert_eq!(record.field::<&str>("address").unwrap(), "127.0.0.1");
        }
        assert_eq!(state.records("City").unwrap().len(), 1);
    }
}

#[tokio::test]
async fn a_value_that_would_be_lost_fails_the_cycle_semantics_4() {
    let mut producer = producer(Schema::of::<lists::Owned>().unwrap()).await;
    for (value, expected) in [
        (json!({"id": -1}), "field id: expected UInt32, found -1"),
        (json!({"id": 1.5}), "field id: expected UInt32, found 1.5"),
        (json!({"id": null}), "field id: expected UInt32, found none"),
        (json!({}), "field id: expected a value, because the field is part of the key, found none"),
        (json!({"id": 1, "shorts": [0, 32768]}), "field shorts.1: expected Int16, found 32768"),
        (json!({"id": 1, "halves": [16_777_217]}), "field halves.0: expected Float32, found 16777217"),
        (json!({"id": 1, "halves": [1e40]}), "field halves.0: expected Float32, found 1e40"),
        (json!({"id": 1, "colours": ["pink"]}), "expected one of red, green, blue, found \"pink\""),
        (
            json!({"id": 1, "points": [{"y": 2}]}),
            "points.0.y: expected no value, because Point has no such field",
        ),
        (json!([1]), "type Lists: expected a struct or map, found a list"),
    ] {
        let ignored = producer.cycle(|writer| {
            let refused = writer.add_serialized("Lists", &value).unwrap_err();
            assert!(refused.to_string().contains(expected), "{refused}");
            Ok(())
        });
        assert_eq!(ignored.await.unwrap_err().kind(), ErrorKind::Invalid);
    }
}

#[tokio::test]
async fn a_value_that_cannot_be_read_is_named() {
    #[derive(Deserialize)]
    struct Point {
        #[serde(rename = "label")]
        _label: String,
    }
    let mut producer = producer(Schema::of::<lists::Owned>().unwrap()).await;
    let (record, _) =
        stored(&mut producer, "Lists", &json!({"id": 1, "longs": [1, 2, 300], "points": [{}]})).await;
    for (error, expected) in [
        (record.field::<Vec<u8>>("longs").err(), "field Lists.longs.2: expected u8, found integer `300`"),
        (record.field::<(u8, u8)>("longs").err(), "field Lists.longs: expected 2 elements, found 3"),
        (record.field::<Vec<&str>>("texts").err(), "found null; read it as an Option"),
        (
            record.field::<Vec<Point>>("points").err(),
            "field Lists.points.0.label: expected a value, found none",
        ),
        (record.field::<Option<u8>>("di").err(), "field Lists.di: the schema has no such field"),
    ] {
        let error = error.expect(expected);
        assert!(error.to_string().contains(expected), "{error}");
    }
}
