//! Values and keys in all their formats. The messages are encoded here, by the specification of Avro.

use anyhow::Result;
use serde_json::{Value, json};

use crate::evolution::{connect, record};
use crate::registry::{Registry, bytes, framed, long, registered};
use crate::{KEY, Site, contains};

/// 2026-03-04.
const DAYS: i64 = 20_516;

fn logical(kind: &str, name: &str) -> Value {
    json!({"type": kind, "logicalType": name})
}

fn money() -> Value {
    json!({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2})
}

pub(crate) fn branches_are_named_only_if_their_json_is_alike(site: &Site) -> Result<()> {
    let side = |name: &str, kind: &str| record(name, json!([{"name": "side", "type": kind}]));
    let colour = json!({"type": "enum", "name": "Colour", "symbols": ["RED"]});
    let size = json!({"type": "enum", "name": "Size", "symbols": ["BIG"]});
    let fields = json!([
        {"name": "shape", "type": [side("geo.Square", "int"), side("geo.Cube", "int"), side("Sketch", "string")]},
        {"name": "blob", "type": ["null", "string", "bytes", "long"]},
        {"name": "when", "type": [logical("int", "date"), logical("long", "timestamp-millis")]},
        {"name": "level", "type": ["string", "double"]},
        {"name": "mark", "type": [colour, size, {"type": "map", "values": money()}]},
    ]);
    let registry = Registry::start(&[("/schemas/ids/1", registered(&record("Item", fields)))])?;
    let double = |value: f64| [long(1), value.to_le_bytes().to_vec()].concat();
    let (topic, mut service) = site.open(1, &[])?;
    let a = [long(0), long(4), long(1), bytes("AQID"), long(0), long(DAYS), double(2.0), long(0), long(0)];
    topic.put("a", framed(1, &a))?;
    let b = [
        long(1),
        long(4),
        long(2),
        bytes([1, 2, 3]),
        long(1),
        long(1500),
        double(f64::NAN),
        long(1),
        long(0),
    ];
    topic.put("b", framed(1, &b))?;
    let prices = [long(2), long(1), bytes("net"), bytes([0xff, 0x6a]), long(0)].concat();
    let c = [long(2), bytes("x"), long(3), long(7), long(0), long(0), long(0), bytes("NaN"), prices];
    topic.put("c", framed(1, &c))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    service.reaches(
        "Item",
        json!([
            {"id": "a", "shape": {"geo.Square": {"side": 4}}, "blob": {"string": "AQID"}, "when": "2026-03-04",
                "level": 2.0, "mark": "RED"},
            {"id": "b", "shape": {"geo.Cube": {"side": 4}}, "blob": {"bytes": "AQID"}, "when": "1970-01-01T00:00:01.500Z",
                "level": {"double": "NaN"}, "mark": "BIG"},
            {"id": "c", "shape": {"side": "x"}, "blob": 7, "when": "1970-01-01", "level": "NaN", "mark": {"net": -1.5}},
        ]),
    )
}

pub(crate) fn recursive_types_and_whole_unions_keep_their_logical_types(site: &Site) -> Result<()> {
    let edge =
        record("Edge", json!([{"name": "toll", "type": money()}, {"name": "to", "type": ["null", "Node"]}]));
    let node = record(
        "Node",
        json!([{"name": "day", "type": logical("int", "date")}, {"name": "edge", "type": edge}]),
    );
    let route = record("Route", json!([{"name": "start", "type": node}, {"name": "spare", "type": "Edge"}]));
    let note = record("Note", json!([{"name": "fee", "type": money()}]));
    let registry = Registry::start(&[
        ("/schemas/ids/1", registered(&json!([route, note]))),
        ("/schemas/ids/2", registered(&json!(["string", "bytes"]))),
    ])?;
    let last = [long(DAYS), bytes([3]), long(0)].concat();
    let (topic, mut service) = site.open(1, &[])?;
    let value = [long(0), long(0), bytes([1]), long(1), last.clone(), bytes([2]), long(1), last];
    topic.put("a", framed(1, &value))?;
    topic.put(framed(2, &[long(0), bytes("b")]), framed(1, &[long(1), bytes([4])]))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    let last = json!({"day": "2026-03-04", "edge": {"toll": 0.03, "to": null}});
    let start = json!({"day": "1970-01-01", "edge": {"toll": 0.01, "to": last}});
    service.reaches(
        "Item",
        json!([{"id": "a", "start": start, "spare": {"toll": 0.02, "to": last}}, {"id": "b", "fee": 0.04}]),
    )
}

pub(crate) fn names_may_break_the_rules_of_avro(site: &Site) -> Result<()> {
    let state = json!({"type": "enum", "name": "order-state", "symbols": ["in stock", "2nd"], "aliases": ["old-state"]});
    let fields = json!([
        {"name": "unit-price", "type": "int", "aliases": ["unit price"]},
        {"name": "größe", "type": state},
        {"name": "2nd", "type": "1st-shop.eu-west.order-state"},
    ]);
    let registry =
        Registry::start(&[("/schemas/ids/1", registered(&record("1st-shop.eu-west.Value$1", fields)))])?;
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", framed(1, &[long(3), long(0), long(1)]))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    service.reaches("Item", json!([{"id": "a", "unit-price": 3, "größe": "in stock", "2nd": "2nd"}]))
}

pub(crate) fn infinite_times_of_all_releases_are_read(site: &Site) -> Result<()> {
    let time = |field: &str, kind: &str, name: &str| json!({"field": field, "type": kind, "name": format!("io.debezium.time.{name}")});
    let fields = json!([
        time("ms", "int64", "Timestamp"),
        time("ns", "int64", "NanoTimestamp"),
        {"field": "days", "type": "array", "items": time("", "int32", "Date")},
    ]);
    let (topic, mut service) = site.open(1, &[])?;
    let days = json!([2_146_033_979, -2_147_472_691, -2_147_472_692, DAYS]);
    topic.put("a", connect(&fields, json!({"ms": i64::MIN, "ns": i64::MAX, "days": days})))?;
    service.start(KEY)?;
    let days = ["infinity", "-infinity", "infinity", "2026-03-04"];
    service.reaches("Item", json!([{"id": "a", "ms": "-infinity", "ns": "infinity", "days": days}]))
}

pub(crate) fn nulls_in_lists_and_repeated_members_pass(site: &Site) -> Result<()> {
    let list = |field: &str, kind: &str| json!({"field": field, "type": "array", "items": {"type": kind, "optional": true}});
    let fields = json!([
        list("tags", "string"),
        list("gaps", "int32"),
        list("sizes", "int32"),
        {"field": "doc", "type": "string", "name": "io.debezium.data.Json"},
    ]);
    let (topic, mut service) = site.open(1, &[])?;
    let doc = r#"{"z": 1.50, "a": 1, "in": [{"b": 1, "\u0062": 2}], "a": 3}"#;
    topic.put("a", connect(&fields, json!({"tags": ["x"], "gaps": [1, null], "sizes": [1], "doc": doc})))?;
    service.start(KEY)?;
    let doc = json!({"z": 1.5, "in": [{"b": 2}], "a": 3});
    let a = json!({"id": "a", "tags": ["x"], "gaps": [1, null], "sizes": [1], "doc": doc});
    service.reaches("Item", json!([a]))?;
    contains(&service.run(&["export", "./data"])?, &[r#"{"z":1.50,"in":[{"b":2}],"a":3}"#])?;
    topic.put("b", connect(&fields, json!({"tags": [null, "y"], "gaps": [null]})))?;
    let b = json!({"id": "b", "tags": [null, "y"], "gaps": [null]});
    service.reaches("Item", json!([a, b]))?;

    // A stored list of numbers cannot hold null.
    topic.put("c", connect(&fields, json!({"sizes": [null, 2]})))?;
    service.answers("/readyz", "sizes=json")?;
    service.logs("source.replace_version")?;
    service.start(&format!("{KEY}\ncolumns = ['sizes=json']\nreplace_version = 2"))?;
    service.reaches("Item", json!([a, b, {"id": "c", "sizes": [null, 2]}]))
}

pub(crate) fn empty_values_appear_when_their_column_gets_a_field(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", r#"{"box":{"side":1,"holes":[]},"maker":{}}"#)?;
    // The last message has a new column but no box, which looks like a rename.
    service.start(&format!("{KEY}\nallow_missing = ['box']"))?;
    service.reaches("Item", json!([{"id": "a", "box": {"side": 1}}]))?;
    topic.put("b", r#"{"box":{"side":2,"holes":[7]}}"#)?;
    let b = json!({"id": "b", "box": {"side": 2, "holes": [7]}});
    service.reaches("Item", json!([{"id": "a", "box": {"side": 1, "holes": []}}, b]))?;
    topic.put("c", r#"{"maker":{"town":"Ulm"}}"#)?;
    let a = json!({"id": "a", "box": {"side": 1, "holes": []}, "maker": {"town": null}});
    service.reaches("Item", json!([a, b, {"id": "c", "maker": {"town": "Ulm"}}]))
}

pub(crate) fn binary_integers_are_keys(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    // As text, the last key is "1234".
    for id in [-7, 0, 5, 0x3132_3334_i32] {
        topic.put(id.to_be_bytes(), r#"{"n":1}"#)?;
    }
    topic.put(6_i64.to_be_bytes(), r#"{"n":1}"#)?;
    service.start(&format!("key_format = 'int'\ninvalid = 'skip'\n{KEY}"))?;
    service.logs("offset 4: the key cannot be read: expected 4 bytes, as kafka.key_format says, found 8")?;
    topic.remove(5_i32.to_be_bytes())?;
    service.reaches("Item", json!([{"id": -7, "n": 1}, {"id": 0, "n": 1}, {"id": 825_373_492, "n": 1}]))
}

pub(crate) fn binary_integers_are_no_ids_of_schemas(site: &Site) -> Result<()> {
    let item = record("Item", json!([{"name": "n", "type": "int"}]));
    let registry = Registry::start(&[("/schemas/ids/1", registered(&item))])?;
    let (topic, mut service) = site.open(1, &[])?;
    for id in [i64::MIN, 1, 1 << 24, i64::MAX] {
        topic.put(id.to_be_bytes(), framed(1, &[long(2)]))?;
    }
    topic.remove(1_i64.to_be_bytes())?;
    service.start(&format!("key_format = 'long'\n{}{KEY}", registry.settings()))?;
    service
        .reaches("Item", json!([{"id": i64::MIN, "n": 2}, {"id": 1 << 24, "n": 2}, {"id": i64::MAX, "n": 2}]))
}

pub(crate) fn json_is_read_behind_the_prefix_of_a_registry(site: &Site) -> Result<()> {
    let prefixed = |id, json: &str| framed(id, &[json.into()]);
    let (topic, mut service) = site.open(1, &[])?;
    // The last byte of this id is `{`.
    topic.put(prefixed(1, r#"{"id":"a"}"#), prefixed(123, r#"{"n":1}"#))?;
    topic.put(prefixed(1, r#""b""#), [&[1][..], &[0xab; 16], br#" {"n":2}"#].concat())?;
    topic.put("c", prefixed(123, r#"{"n":3}"#))?;
    topic.remove(prefixed(2, r#""c""#))?;
    service.start(KEY)?;
    let records = json!([{"id": "a", "n": 1}, {"id": "b", "n": 2}]);
    service.reaches("Item", records.clone())?;

    // With Avro as the format, the registry tells which messages are JSON.
    let json = json!({"schemaType": "JSON", "schema": "{}"});
    let guid = "/schemas/guids/abababab-abab-abab-abab-abababababab";
    let paths = ["/schemas/ids/1", "/schemas/ids/2", "/schemas/ids/123", guid];
    let registry = Registry::start(&paths.map(|path| (path, json.clone())))?;
    let mut second = hollowcast_kafka_trials::Service::new(&site.program, &[("Item", &topic)])?;
    second.start(&format!("{}{KEY}", registry.settings()))?;
    second.reaches("Item", records)
}

pub(crate) fn a_late_schema_brings_back_the_skipped_messages(site: &Site) -> Result<()> {
    let item = registered(&record("Item", json!([{"name": "n", "type": "int"}])));
    let registry = Registry::start(&[("/schemas/ids/1", item.clone())])?;
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", framed(1, &[long(1)]))?;
    topic.put("b", framed(2, &[long(2)]))?;
    service.start(&format!("invalid = 'skip'\n{}{KEY}", registry.settings()))?;
    service.logs("has no schema 2")?;
    service.reaches("Item", json!([{"id": "a", "n": 1}]))?;
    registry.learn("/schemas/ids/2", item);
    service.reaches("Item", json!([{"id": "a", "n": 1}, {"id": "b", "n": 2}]))
}

pub(crate) fn schemas_are_found_in_contexts_and_after_a_soft_deletion(site: &Site) -> Result<()> {
    let referring = |schema: Value, subject: &str, referred: &str| json!({"schema": schema.to_string(), "subject": subject, "references": [{"name": "", "subject": referred, "version": 1}]});
    let item = referring(record("Item", json!([{"name": "size", "type": "Size"}])), ":.eu:items", "size");
    let size =
        referring(record("Size", json!([{"name": "unit", "type": "Unit"}])), ":.eu:size", ":.all:unit");
    let registry = Registry::start(&[
        (&format!("/schemas/ids/1?subject={}-value", site.name), item),
        // The default context has the same id for another schema. It answers only without a subject.
        ("/schemas/ids/1?", registered(&json!("string"))),
        ("/subjects/:.eu:size/versions/1?deleted=true", size),
        (
            "/subjects/:.all:unit/versions/1?deleted=true",
            registered(&json!({"type": "enum", "name": "Unit", "symbols": ["MM"]})),
        ),
    ])?;
    let (topic, mut service) = site.open(1, &[])?;
    topic.put(framed(1, &[bytes("a")]), framed(1, &[long(0)]))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    service.reaches("Item", json!([{"id": "a", "size": {"unit": "MM"}}]))
}

pub(crate) fn a_reference_may_be_a_union_of_shared_types(site: &Site) -> Result<()> {
    let shared = json!([
        {"type": "enum", "name": "Unit", "namespace": "shop", "symbols": ["MM", "KG"]},
        record("shop.Size", json!([{"name": "unit", "type": "Unit"}, {"name": "fee", "type": money()}])),
    ]);
    let item =
        json!([{"name": "unit", "type": "shop.Unit"}, {"name": "size", "type": ["null", "shop.Size"]}]);
    let mut item = registered(&record("Item", item));
    item["references"] = json!([{"name": "shared.avsc", "subject": "shared", "version": 1}]);
    let registry =
        Registry::start(&[("/schemas/ids/1", item), ("/subjects/shared/versions/1", registered(&shared))])?;
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", framed(1, &[long(1), long(1), long(0), bytes([7])]))?;
    service.start(&format!("{}{KEY}", registry.settings()))?;
    service.reaches("Item", json!([{"id": "a", "unit": "KG", "size": {"unit": "MM", "fee": 0.07}}]))?;
    // A writer of binary integers joins.
    topic.put(5_i64.to_be_bytes(), framed(1, &[long(1), long(0)]))?;
    service.logs("has no schema 0: for an integer, set kafka.key_format")
}
