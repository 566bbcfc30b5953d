//! Lists of 32-bit floats.

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::Service;
use serde_json::{Value, json};

use crate::evolution::record;
use crate::registry::{Registry, framed, long, registered};
use crate::{KEY, Site, contains};

/// Returns a schema with a scalar float and the lists `old` and `new`.
fn item(new: &str) -> Value {
    let list = |items| json!({"type": "array", "items": items});
    let fields = json!([
        {"name": "score", "type": "float"},
        {"name": "old", "type": list("float")},
        {"name": "new", "type": list(new)},
    ]);
    registered(&record("Item", fields))
}

/// Returns a value in which the score and the only element of `old` are 0.1.
fn value(schema: u32, new: &[u8]) -> Vec<u8> {
    let tenth = 0.1_f32.to_le_bytes().to_vec();
    framed(schema, &[tenth.clone(), long(1), tenth, long(0), long(1), new.to_vec(), long(0)])
}

pub(crate) fn new_lists_of_floats_are_compact_and_never_round_doubles(site: &Site) -> Result<()> {
    let registry = Registry::start(&[("/schemas/ids/1", item("float")), ("/schemas/ids/2", item("double"))])?;
    let settings = format!("{}{KEY}", registry.settings());
    let stored = |id: &str, new: f64| json!({"id": id, "score": 0.1, "old": [0.1], "new": [new]});
    let (topic, mut service) = site.open(1, &[])?;
    topic.put("a", value(1, &0.3_f32.to_le_bytes()))?;
    // This gives `old` the type that earlier releases gave to all lists of floats.
    service.start(&format!("{settings}\ncolumns = ['old[]=float(32)']"))?;
    service.reaches("Item", json!([stored("a", 0.3)]))?;
    service.replay(&settings)?;
    let declarations =
        [r#":Float64 $logical("float(32)")"#, r#":List(Float64) $logical("float(32)")"#, ":List(Float32);"];
    contains(&service.run(&["schema", "./data"])?, &declarations)?;

    let precise = 0.123_456_789_012_345_f64;
    service.start(&settings)?;
    topic.put("b", value(2, &precise.to_le_bytes()))?;
    service.logs("field new[]: the dataset declares Float32, which would round the doubles")?;
    ensure!(service.records("Item")? == [stored("a", 0.3)], "the double was published");
    let records = json!([stored("a", 0.3), stored("b", precise)]);
    service.start(&format!("{settings}\nwiden = true"))?;
    service.reaches("Item", records.clone())?;

    // A new dataset sees both schemas at once, and the floats first.
    let mut fresh = Service::new(&site.program, &[("Item", &topic)])?;
    fresh.start(&settings)?;
    fresh.reaches("Item", records)
}
