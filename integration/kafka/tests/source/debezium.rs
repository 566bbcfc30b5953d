//! Avro, and Debezium's envelope. Python has computed the counts and the Base64 in the messages.

use anyhow::{Result, ensure};
use rdkafka::message::{Header, OwnedHeaders};
use serde_json::{Value, json};

use crate::registry::{Registry, bytes, framed, long, registered};
use crate::{EAGER, Site, compact, contains};

pub(crate) const DEBEZIUM: &str = "envelope = 'debezium'\n";
pub(crate) const UNAVAILABLE: &str = "__debezium_unavailable_value";
/// 2026-03-04T05:06:07.500, and its day.
const MICROSECONDS: i64 = 1_772_600_767_500_000;
const DAYS: i64 = 20_516;

fn record(name: &str, fields: &[(&str, Value)]) -> Value {
    let fields: Vec<_> = fields.iter().map(|(name, kind)| json!({"name": name, "type": kind})).collect();
    json!({"type": "record", "name": name, "fields": fields})
}

/// Returns a change as the JSON converter writes it with its schema.
pub(crate) fn change(fields: &Value, op: &str, after: Value) -> String {
    let row = |field: &str| json!({"type": "struct", "fields": fields, "optional": true, "name": "shop.item.Value", "field": field});
    let fields = json!([row("before"), row("after"), {"type": "string", "optional": false, "field": "op"}]);
    let schema = json!({"type": "struct", "fields": fields, "optional": false, "name": "shop.item.Envelope"});
    json!({"schema": schema, "payload": {"before": null, "after": after, "op": op}}).to_string()
}

pub(crate) fn key(id: i32) -> String {
    let schema = json!({"type": "struct", "fields": [{"type": "int32", "optional": false, "field": "id"}]});
    json!({"schema": schema, "payload": {"id": id}}).to_string()
}

pub(crate) fn avro_gets_labels_and_outlasts_an_outage_of_the_registry(site: &Site) -> Result<()> {
    let named = |kind: &str, name: &str| json!({"type": kind, "connect.version": 1, "connect.name": name});
    let mut any_decimal = record(
        "io.debezium.data.VariableScaleDecimal",
        &[("scale", json!("int")), ("value", json!("bytes"))],
    );
    any_decimal["connect.name"] = json!("io.debezium.data.VariableScaleDecimal");
    let price = json!({"type": "bytes", "scale": 2, "precision": 9, "logicalType": "decimal",
        "connect.name": "org.apache.kafka.connect.data.Decimal", "connect.parameters": {"scale": "2", "connect.decimal.precision": "9"}});
    let mut columns = vec![
        ("id", json!("int")),
        ("price", price),
        ("at", named("long", "io.debezium.time.MicroTimestamp")),
        ("weight", json!(["null", any_decimal])),
        ("day", json!(["null", named("int", "io.debezium.time.Date")])),
    ];
    let envelope = |columns: &[(&str, Value)]| {
        let (before, after) = (json!(["null", record("Value", columns)]), json!(["null", "Value"]));
        registered(&record(
            "shop.item.Envelope",
            &[("before", before), ("after", after), ("op", json!("string"))],
        ))
    };
    let first = envelope(&columns);
    columns.push(("details", named("string", "io.debezium.data.Json")));
    let keys = registered(&record("shop.item.Key", &[("id", json!("int"))]));
    let registry = Registry::start(&[
        ("/schemas/ids/1", keys.clone()),
        ("/schemas/ids/2", first),
        ("/schemas/ids/3", envelope(&columns)),
        ("/schemas/ids/4", keys),
    ])?;
    let stored =
        |schema, op: &str, row: &[Vec<u8>]| framed(schema, &[long(0), long(1), row.concat(), bytes(op)]);
    let (topic, mut service) = site.open(2, &[])?;
    let weight = [long(1), long(3), bytes([0x30, 0x39])].concat();
    topic.put(
        framed(1, &[long(1)]),
        stored(2, "r", &[long(1), bytes([0xf8, 0x3a]), long(MICROSECONDS), weight, long(0)]),
    )?;
    // Without the member `source`, only a rule can tell that one record is too few.
    service.start(&format!("{DEBEZIUM}{}[checks]\nmin_count = ['2']", registry.settings()))?;
    service.logs("refused")?;
    ensure!(service.records("Item").is_err(), "there is a version");
    let endless = long(9_223_372_036_825_200_000);
    topic.put(framed(1, &[long(2)]), stored(2, "c", &[long(2), bytes([5]), endless, long(0), long(0)]))?;
    let first = json!({"id": 1, "price": -19.9, "at": "2026-03-04T05:06:07.500", "weight": "12.345"});
    service.reaches("Item", json!([first, {"id": 2, "price": 0.05, "at": "infinity"}]))?;
    let labels = ["\"int(32)\"", "\"decimal(9,2)\"", "\"timestamp(us)\"", "\"decimal\"", "\"date\""];
    contains(&service.run(&["schema", "./data"])?, &labels)?;

    registry.set_down(true);
    let row = [long(3), bytes([0]), long(0), long(0), long(1), long(DAYS), bytes(r#"{"a": [1]}"#)];
    topic.put(framed(1, &[long(3)]), stored(3, "c", &row))?;
    // The key has another schema id than before.
    topic.put(framed(4, &[long(2)]), framed(2, &[long(0), long(0), bytes("d")]))?;
    service.logs("answers 500")?;
    ensure!(!service.log().contains("secret"), "{}", service.log());
    registry.set_down(false);
    let third = json!({"id": 3, "price": 0.0, "at": "1970-01-01T00:00:00", "day": "2026-03-04", "details": {"a": [1]}});
    service.reaches("Item", json!([first, third]))
}

pub(crate) fn plain_avro_has_logical_types_references_and_guids(site: &Site) -> Result<()> {
    let logical = |kind: &str, name: &str| json!({"type": kind, "logicalType": name});
    let fields = [
        ("at", logical("long", "timestamp-micros")),
        ("opens", logical("int", "time-millis")),
        ("code", json!({"type": "fixed", "name": "Code", "size": 16, "logicalType": "uuid"})),
        ("total", json!({"type": "bytes", "logicalType": "decimal", "precision": 50, "scale": 4})),
        ("size", json!("parts.Size")),
        ("stock", json!({"type": "map", "values": "long"})),
        (
            "colours",
            json!({"type": "array", "items": {"type": "enum", "name": "Colour", "symbols": ["RED", "BLUE"]}}),
        ),
        ("either", json!(["null", "string", "long"])),
        ("next", json!(["null", "Item"])),
    ];
    let mut item = registered(&record("Item", &fields));
    item["references"] = json!([{"name": "parts.Size", "subject": "size", "version": 2}]);
    let size = registered(&record("parts.Size", &[("width", json!("float")), ("depth", json!("double"))]));
    let registry = Registry::start(&[
        ("/schemas/ids/1", item.clone()),
        ("/schemas/guids/abababab-abab-abab-abab-abababababab", item),
        ("/schemas/ids/2", registered(&json!("string"))),
        ("/subjects/size/versions/2", size),
    ])?;
    let value = [
        long(MICROSECONDS),
        long(3_600_250),
        (0..16).collect(),
        bytes([&[1][..], &[0; 17]].concat()),
        [&0.1_f32.to_le_bytes()[..], &f64::NEG_INFINITY.to_le_bytes()].concat(),
        [long(2), bytes("west"), long(2), bytes("east"), long(-1), long(0)].concat(),
        [long(2), long(1), long(0), long(0)].concat(),
        [long(2), long(7)].concat(),
        long(0),
    ];
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", framed(1, &value))?;
    let guid = [&[1][..], &[0xab; 16]].concat();
    let headers = OwnedHeaders::new().insert(Header { key: "__value_schema_id", value: Some(&guid) });
    topic.queue(topic.message(&framed(2, &[bytes("b")]), Some(&value.concat())).headers(headers))?;
    topic.put("c", framed(9, &value))?;
    topic.put("d", framed(1, &value[..4]))?;
    service.start(&format!("invalid = 'skip'\n{}[source]\nkey = ['id']", registry.settings()))?;
    let expected = |id: &str| {
        json!({
            "id": id, "at": "2026-03-04T05:06:07.500Z", "opens": "01:00:00.250", "code": "00010203-0405-0607-0809-0a0b0c0d0e0f",
            "total": "8711228593176024664662389950253266213.2736", "size": {"width": 0.1, "depth": "-Infinity"},
            "stock": {"east": -1, "west": 2}, "colours": ["BLUE", "RED"], "either": 7,
        })
    };
    service.reaches("Item", json!([expected("a"), expected("b")]))?;
    service.logs("has no schema 9")?;
    service.logs("offset 3, key d: invalid Avro")?;
    contains(
        &service.run(&["produce", "--config", "produce.toml", "--check"])?,
        &["reaches the schema registry"],
    )?;
    let labels =
        ["timestamp(us,utc)", "time(ms)", "\"uuid\"", "decimal(50,4)", "float(32)", "\"map\"", "\"json\""];
    contains(&service.run(&["schema", "./data"])?, &labels)
}

pub(crate) fn json_with_schemas_gets_labels_and_a_truncation_stops_it(site: &Site) -> Result<()> {
    let fields = json!([
        {"type": "int32", "field": "id"},
        {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal", "field": "price",
            "parameters": {"scale": "2", "connect.decimal.precision": "20"}},
        {"type": "string", "name": "io.debezium.time.ZonedTimestamp", "field": "at"},
        {"type": "int64", "name": "io.debezium.time.MicroTime", "optional": true, "field": "opens"},
    ]);
    let row = |id: i32, price: &str| json!({"id": id, "price": price, "at": "2026-03-04T06:06:07.5+01:00", "opens": null});
    let (topic, mut service) = site.open(1, &[])?;
    topic.put(key(1), change(&fields, "r", row(1, "AA==")))?;
    topic.put(key(2), change(&fields, "c", row(2, "AA==")))?;
    topic.put(key(1), change(&fields, "u", row(1, "B8Y=")))?;
    topic.put(key(2), change(&fields, "d", Value::Null))?;
    service.start(&format!("{DEBEZIUM}invalid = 'skip'"))?;
    let records = json!([{"id": 1, "price": "19.90", "at": "2026-03-04T05:06:07.500Z"}]);
    service.reaches("Item", records.clone())?;
    contains(&service.run(&["schema", "./data"])?, &["decimal(20,2)", "timestamp(us,utc)", "time(us)"])?;
    topic.put(key(0), change(&fields, "t", Value::Null))?;
    topic.put(key(3), change(&fields, "c", row(3, "AA==")))?;
    service.answers("/readyz", "offset 4: the table was truncated")?;
    service.reaches("Item", records)
}

pub(crate) fn json_without_schemas_needs_columns(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let after = json!({"id": 1, "price": "B8Y=", "at": MICROSECONDS, "day": DAYS});
    topic.put(r#"{"id":1}"#, json!({"before": null, "after": after, "op": "c"}).to_string())?;
    service.start(DEBEZIUM)?;
    service.logs("set schemas.enable=true")?;
    service.start(&format!("{DEBEZIUM}[source]\ncolumns = ['at=timestamp']"))?;
    service.logs("field at: the unit of the number is unknown")?;
    service.start(&format!(
        "{DEBEZIUM}[source]\ncolumns = ['price=decimal(9,2)', 'at=timestamp(us)', 'day=date']"
    ))?;
    service.reaches(
        "Item",
        json!([{"id": 1, "price": 19.9, "at": "2026-03-04T05:06:07.500", "day": "2026-03-04"}]),
    )
}

pub(crate) fn a_forgotten_envelope_is_named_and_can_be_mended(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let row = json!({"id": 1, "name": "tea"});
    topic.put(r#"{"id":1}"#, json!({"before": null, "after": row, "op": "c"}).to_string())?;
    service.start("")?;
    service.logs("offset 0: the message looks like Debezium's envelope")?;
    ensure!(service.records("Item").is_err(), "a version was published");
    service.start("envelope = 'none'")?;
    service.reaches("Item", json!([{"id": 1, "after": row, "op": "c"}]))?;
    service.start(&format!("{DEBEZIUM}[source]\ncolumns = ['name=Text']\nreplace_version = 1"))?;
    service.reaches("Item", json!([row]))
}

pub(crate) fn unavailable_values_are_kept_without_an_envelope(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let row = |stock: i32, text: &str| json!({"id": 1, "stock": stock, "text": text});
    topic.put(r#"{"id":1}"#, row(1, "long").to_string())?;
    topic.put(r#"{"id":1}"#, row(2, UNAVAILABLE).to_string())?;
    service.start("")?;
    service.reaches("Item", json!([row(2, "long")]))
}

pub(crate) fn unavailable_values_are_kept_until_compaction_removes_them(site: &Site) -> Result<()> {
    let fields = json!([
        {"type": "int32", "field": "id"},
        {"type": "int32", "field": "stock"},
        {"type": "string", "field": "text"},
        {"type": "array", "items": {"type": "int32"}, "field": "sizes"},
    ]);
    let whole = |stock: i32| json!({"id": 1, "stock": stock, "text": "long", "sizes": [1, 2]});
    let update = |stock: i32| {
        change(
            &fields,
            "u",
            json!({"id": 1, "stock": stock, "text": UNAVAILABLE, "sizes": UNAVAILABLE.as_bytes()}),
        )
    };
    // Only a further message closes a segment, and the first three have the same time.
    let (topic, mut service) = site.open(1, &EAGER[..2])?;
    let now = std::time::UNIX_EPOCH.elapsed()?.as_millis() as i64;
    for value in [change(&fields, "c", whole(1)), update(2), update(3)] {
        topic.queue(topic.message(key(1).as_bytes(), Some(value.as_bytes())).timestamp(now))?;
    }
    topic.flush()?;
    service.start(DEBEZIUM)?;
    service.reaches("Item", json!([whole(3)]))?;
    topic.put(key(1), update(4))?;
    service.reaches("Item", json!([whole(4)]))?;
    compact(&topic, &key(1), 1)?;
    let mut second = hollowcast_kafka_trials::Service::new(&site.program, &[("Item", &topic)])?;
    second.start(DEBEZIUM)?;
    second.logs("give the table REPLICA IDENTITY FULL")
}

/// A row that `ExtractNewRecordState` had marked as deleted stayed in the dataset, with made-up values.
pub(crate) fn a_row_that_is_marked_as_deleted_is_a_tombstone(site: &Site) -> Result<()> {
    let (topic, mut service) = site.open(1, &[])?;
    let row = |id: u32, mark: Value| json!({"id": id, "note": {"__deleted": true}, "__deleted": mark});
    let put = |id: u32, mark: Value| topic.put(json!({"id": id}).to_string(), row(id, mark).to_string());
    (1..=5).try_for_each(|id| put(id, "false".into()))?;
    put(5, true.into())?;
    service.start("")?;
    service.reaches("Item", (1..=4).map(|id| row(id, "false".into())).collect())?;
    put(4, "true".into())?;
    service.reaches("Item", (1..=3).map(|id| row(id, "false".into())).collect())
}
