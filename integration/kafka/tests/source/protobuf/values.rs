//! Values and keys of all types, and the example of the guide.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::{Service, Topic, protoc};
use serde_json::{Value, json};

use super::oracle::{BOTH_IDS, FRAMINGS, Oracle, Written, send};
use super::{ITEM, PROTOBUF, file, newest_version};
use crate::{KEY, Site, contains};

const PAGE: &str = include_str!("../../../../../docs/kafka-source.md");
const RANDOM_MESSAGES: usize = 80;

/// Compares field by field, because the records are too long to find a difference by eye.
fn reaches(service: &Service, expected: &BTreeMap<String, Value>) -> Result<()> {
    let found = service.until(Duration::from_millis(300), || {
        let found = service.records("Item")?;
        ensure!(found.len() == expected.len(), "{} records instead of {}", found.len(), expected.len());
        Ok(found)
    })?;
    for (found, (id, expected)) in found.iter().zip(expected) {
        for name in
            [found, expected].into_iter().filter_map(Value::as_object).flat_map(|record| record.keys())
        {
            ensure!(
                found[name] == expected[name],
                "{id}, {name}: expected {}, found {}",
                expected[name],
                found[name]
            );
        }
    }
    Ok(())
}

pub(crate) fn protobuf_records_equal_those_of_googles_decoder(site: &Site) -> Result<()> {
    let ((topic, mut service), mut oracle) = (site.open(2, &[])?, Oracle::start()?);
    std::fs::write(service.folder().join("legacy.proto"), include_str!("legacy.proto"))?;
    oracle.compile(&service, include_str!("all_types.proto"))?;
    let settings = format!("{PROTOBUF}{BOTH_IDS}raw_field = 'proto'\n{KEY}");
    let mut expected = BTreeMap::new();
    let put = |oracle: &mut Oracle, expected: &mut BTreeMap<_, _>, value: Written| {
        let record = oracle.read(ITEM, &value.bare, Some("proto"))?;
        let id = record["id"].as_str().context("no id")?.to_owned();
        expected.insert(id.clone(), record);
        send(&topic, &Written::plain(id), Some(&value))
    };

    // The first version gets all its fields from a message that has none of them.
    let plain = oracle.value(ITEM, "id: 'plain'", "id")?;
    put(&mut oracle, &mut expected, plain)?;
    service.start(&settings)?;
    reaches(&service, &expected)?;
    let found: Value = service.run(&["find", "./data", "inStock=false"])?.parse()?;
    ensure!(found["id"] == "plain" && found["an_int32"] == 0 && found["rating"].is_null(), "{found}");
    let schema = service.run(&["schema", "./data"])?;
    for (field, declaration) in [
        ("anInt32", r#":Int64 $logical("int(32)")"#),
        ("aSint64", ":Int64;"),
        ("aFixed32", r#":Int64 $logical("uint(32)")"#),
        ("aUint64", ":UInt64;"),
        ("aFloat", r#":Float64 $logical("float(32)")"#),
        ("embedding", ":List(Float32);"),
        ("image", r#"$logical("bytes")"#),
        ("proto", ":Data;"),
        ("colour", ":Text;"),
        ("stock", r#"$logical("map")"#),
        ("addedAt", r#"$logical("timestamp(ns,utc)")"#),
        ("shelfLife", r#"$logical("duration(ns)")"#),
        ("discount", r#":Int64 $logical("int(32)")"#),
        ("attributes", r#"$logical("json")"#),
        ("marker", r#"$logical("json")"#),
        ("parent", r#"$logical("json")"#),
    ] {
        // The type of an optional number follows that of its `none`.
        let rest =
            schema.split_once(&format!("  {field} ")).with_context(|| format!("no {field} in {schema}"))?.1;
        contains(
            rest.split_inclusive(';').find(|it| !it.ends_with(":Void;")).unwrap_or(rest),
            &[declaration],
        )?;
    }

    for (seed, framing) in (0..RANDOM_MESSAGES).zip(FRAMINGS.iter().cycle()) {
        let mut value = oracle.value(ITEM, seed, framing)?;
        // Two messages in a row are merged: by their scalars, lists, maps, messages and `oneof`s.
        if seed % 3 == 0 {
            value = Written::plain([oracle.value(ITEM, seed + 1000, "bare")?.bare, value.bare].concat());
        }
        put(&mut oracle, &mut expected, value)?;
    }
    reaches(&service, &expected)?;

    // An empty value is a record of defaults, and only a tombstone deletes.
    for framing in FRAMINGS {
        send(&topic, &Written::plain(framing), Some(&oracle.value(ITEM, "", framing)?))?;
        expected.insert(framing.to_owned(), oracle.read(ITEM, &[], Some("proto"))?);
        expected.entry(framing.to_owned()).and_modify(|record| record["id"] = framing.into());
    }
    reaches(&service, &expected)?;
    topic.remove("plain")?;
    expected.remove("plain");
    reaches(&service, &expected)?;

    service.kill();
    let version = newest_version(&service)?;
    service.start(&settings)?;
    service.logs("following the changes")?;
    ensure!(
        !service.log().contains("replaying") && newest_version(&service)? == version,
        "{}",
        service.log()
    );
    // A replay only renews the time in the tags.
    service.replay(&settings)?;
    contains(&service.log(), &["(0 added, 0 removed, 0 changed)"])?;
    ensure!(!service.log().contains("unknown field"), "{}", service.log());
    reaches(&service, &expected)
}

pub(crate) fn protobuf_keys_identify_records_and_tombstones(site: &Site) -> Result<()> {
    const KEY_TYPE: &str = "shop.v1.Item.Key";
    let item = |key: &str| {
        file(&format!("message Item {{ message Key {{ {key} }} int64 id = 1; int32 count = 2; }}"))
    };
    let ((topic, mut service), mut oracle) = (site.open(1, &[])?, Oracle::start()?);
    oracle.compile(&service, &item("string shop = 1; int64 id = 2;"))?;
    // The first key has only defaults, so it has no bytes. Only some values repeat the id.
    let keys = ["", "shop: 'a' id: 1", "shop: 'a' id: 2", "shop: 'b' id: 1"];
    let values = ["count: 1", "id: 1 count: 2", "count: 3", "id: 1"];
    for ((key, value), framing) in keys.into_iter().zip(values).zip(FRAMINGS) {
        send(&topic, &oracle.key(KEY_TYPE, key, framing)?, Some(&oracle.value(ITEM, value, framing)?))?;
    }
    service.start(&format!("{PROTOBUF}{BOTH_IDS}invalid = 'skip'\n{KEY}"))?;
    service.logs("for a Protobuf message, set kafka.key_messages")?;

    let service = &mut Service::new(&site.program, &[("Item", &topic)])?;
    oracle.compile(service, &item("string shop = 1; int64 id = 2;"))?;
    let settings = format!("{PROTOBUF}{BOTH_IDS}key_messages = ['Item={KEY_TYPE}']");
    service.start(&settings)?;
    let record = |shop: &str, id: u32, count: u32| json!({"shop": shop, "id": id, "count": count});
    service.reaches(
        "Item",
        json!([record("", 0, 1), record("a", 1, 2), record("a", 2, 3), record("b", 1, 0)]),
    )?;
    // Each tombstone has another framing than the message that it deletes.
    for (key, framing) in keys[..3].iter().zip(["id", "header", "bare"]) {
        send(&topic, &oracle.key(KEY_TYPE, key, framing)?, None)?;
    }
    service.reaches("Item", json!([record("b", 1, 0)]))?;

    let key = oracle.key(KEY_TYPE, keys[3], "bare")?;
    send(&topic, &key, Some(&oracle.value(ITEM, "id: 5", "bare")?))?;
    service.logs(r#"field id is 5, but the key of the message is "1""#)?;
    send(&topic, &key, Some(&oracle.value(ITEM, "count: 9", "bare")?))?;
    service.reaches("Item", json!([record("b", 1, 9)]))?;

    // A key with a further field is another key, so neither its value nor its tombstone may reach this record.
    let longer = Written::plain([&key.bare[..], &[3 << 3, 1]].concat());
    send(&topic, &longer, Some(&oracle.value(ITEM, "count: 7", "bare")?))?;
    service.logs("the key cannot be read: it has the field number 3, which shop.v1.Item.Key lacks")?;
    send(&topic, &longer, None)?;
    send(&topic, &oracle.key(KEY_TYPE, "shop: 'c'", "guid")?, Some(&Written::default()))?;
    service.reaches("Item", json!([record("b", 1, 9), record("c", 0, 0)]))?;

    oracle.compile(service, &item("string shop = 1; int64 id = 3;"))?;
    service.start(&settings)?;
    service.logs("in the key of Item, the field id has changed its number from 2 to 3")
}

pub(crate) fn protobuf_example_of_the_guide_leads_to_a_lookup(site: &Site) -> Result<()> {
    let section = PAGE.split_once("## Protobuf\n").context("the page has no such section")?.1;
    let blocks = section.split("```").skip(1).step_by(2).filter_map(|block| Some(block.split_once('\n')?.1));
    let [source, configuration, commands] = blocks.take(3).collect::<Vec<_>>()[..] else {
        anyhow::bail!("the example has fewer than three blocks");
    };
    ensure!([source, configuration, commands].concat().lines().count() <= 30, "the example is too long");
    let commands: Vec<Vec<_>> = commands.lines().map(|line| line.split_whitespace().collect()).collect();
    let [compile, produce, get, find] = &commands[..] else { anyhow::bail!("expected four commands") };

    let topic = Topic::create(site.broker, "shop.products", 1, &[])?;
    let (mut service, mut oracle) = (Service::new(&site.program, &[("Product", &topic)])?, Oracle::start()?);
    std::fs::write(service.folder().join("shop.proto"), source)?;
    ensure!(compile[0] == "protoc" && produce[..4] == ["hollowcast", "produce", "--config", "produce.toml"]);
    protoc(service.folder(), &compile[1..])?;
    oracle.load(&service.folder().join("shop.binpb"))?;
    for (id, rest) in [("p1", "name: 'Kettle' in_stock: true"), ("p2", "name: 'Toaster'")] {
        let value = oracle.value("shop.v1.Product", format!("id: '{id}' {rest}"), "id")?;
        send(&topic, &Written::plain(id), Some(&value))?;
    }
    // The service writes these lines itself, with the address of its broker.
    let start = "dataset = \"./data\"\n\n[kafka]\nurl = \"kafka://localhost:9092\"\ntopics = [\"Product=shop.products\"]\n";
    service.start(configuration.strip_prefix(start).context("the configuration begins otherwise")?)?;
    service.logs("following the changes")?;
    let kettle = json!({"id": "p1", "name": "Kettle", "in_stock": true});
    ensure!(service.run(&get[1..])?.parse::<Value>()? == kettle);
    let toaster = service.run(&find[1..])?;
    ensure!(toaster.parse::<Value>()? == json!({"id": "p2", "name": "Toaster", "in_stock": false}));
    contains(section, &[toaster.trim()])
}

/// An unset string is `""` in proto3, which is no UUID or number, so one such message stopped the feed.
pub(crate) fn protobuf_strings_that_are_absent_are_null_in_declared_columns(site: &Site) -> Result<()> {
    const UUID: &str = "123e4567-e89b-42d3-a456-426614174000";
    let ((topic, mut service), mut oracle) = (site.open(1, &[])?, Oracle::start()?);
    let item =
        "message Item { string id = 1; string parent = 2; string note = 3; repeated Offer offers = 4; }";
    oracle
        .compile(&service, &file(&format!("{item} message Offer {{ string day = 1; string note = 2; }}")))?;
    topic.put(
        "a",
        oracle.value(ITEM, format!("parent: '{UUID}' offers {{ day: '2026-03-04' }}"), "bare")?.bytes,
    )?;
    topic.put("b", oracle.value(ITEM, "offers {}", "bare")?.bytes)?;
    service.start(&format!("{PROTOBUF}{KEY}\ncolumns = ['parent=uuid', 'offers[].day=date']"))?;
    let first = json!({"id": "a", "parent": UUID, "note": "", "offers": [{"day": "2026-03-04", "note": ""}]});
    service.reaches("Item", json!([first, {"id": "b", "note": "", "offers": [{"day": null, "note": ""}]}]))
}
