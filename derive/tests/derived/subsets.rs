//! A struct with a random subset of the stored fields reads what serde reads from the published JSON.
//!
//! A struct is fixed when it is compiled, so the seed chooses which columns get a name that it knows, and their order.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::StructReader;
use hollowcast::state::Key;
use hollowcast::{Record, Result, State};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{Fixture, start_packed};

const RECORDS: u64 = 90;

#[derive(Clone, Debug, PartialEq, Deserialize, Record)]
struct Item {
    #[hollowcast(index)]
    code: String,
    #[serde(alias = "heading")]
    title: Option<String>,
    count: Option<i64>,
    weight: Option<f64>,
    is_new: Option<bool>,
    #[serde(default)]
    tags: Vec<String>,
    maker: Option<Place>,
    #[serde(default)]
    shops: Vec<Place>,
    #[serde(flatten)]
    remarks: Remarks,
    #[serde(flatten)]
    origin: Option<Place>,
    #[serde(flatten)]
    kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Record)]
struct Place {
    city: String,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Record)]
struct Remarks {
    note: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Record)]
#[serde(tag = "kind")]
enum Kind {
    Book { author: Option<String> },
    Toy,
}

fn random(of: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    of.hash(&mut hasher);
    hasher.finish()
}

/// One key is too long for the stack.
fn key(id: u64) -> String {
    format!("k{id}").repeat(if id == 7 { 200 } else { 1 })
}

/// Returns a record as JSON. The first two have all columns, and each version changes a tenth.
fn line(seed: u64, id: u64, version: u64) -> String {
    let number = random((seed, id, if id % 10 == 3 { version } else { 0 })) % 1000;
    let text = |name: &str| format!("{name} ü {number}").repeat(random((number, name)) as usize % 3);
    let place = json!({"street": text("street"), "city": text("town")});
    let optional = [
        (["title", "heading"][id as usize % 2], json!(text("title"))),
        ("count", json!(number as i64 % 5 - 2)),
        ("weight", json!(number as f64 / 8.0)),
        ("is_new", json!(number < 500)),
        ("tags", json!(vec![text("tag"); number as usize % 5])),
        ("shops", json!(vec![&place; number as usize % 3])),
        ("maker", place),
        ("note", json!(text("note"))),
        ("city", json!(text("city"))),
        ("author", json!(text("author"))),
    ];
    let mut fields: Vec<(String, Value)> = vec![
        ("id".into(), json!(key(id))),
        ("code".into(), json!(format!("c{id}"))),
        ("kind".into(), json!(if number < 700 { "Book" } else { "Toy" })),
    ];
    for (name, value) in optional {
        if id < 2 || !random((number, name, "absent")).is_multiple_of(4) {
            // Of two neighbouring seeds, one reads each column.
            let is_read = random((seed / 2, name)) % 2 == seed % 2 || seed == 0;
            fields.push((if is_read { name.into() } else { format!("unread_{name}") }, value));
        }
    }
    fields.sort_by_key(|(name, _)| random((seed, name, "order")));
    let fields: Vec<_> = fields.iter().map(|(name, value)| format!("{name:?}:{value}")).collect();
    format!("{{{}}}\n", fields.join(","))
}

/// Publishes a version, which removes and adds some keys, and returns its records.
async fn publish(fixture: &Fixture, seed: u64, version: u64) -> BTreeMap<String, Item> {
    let ids = (0..RECORDS).filter(|id| id % 10 != 4 + version);
    let lines: Vec<_> = ids.clone().map(|id| line(seed, id, version)).collect();
    fixture.publish_file(".jsonl", &lines.concat(), &[]).await;
    ids.zip(&lines).map(|(id, line)| (key(id), serde_json::from_str(line).unwrap())).collect()
}

fn check(state: &State, records: &BTreeMap<String, Item>) -> Result<()> {
    let keys: Vec<_> = (0..RECORDS + 6).map(key).collect();
    let expected: Vec<_> = keys.iter().map(|key| records.get(key).cloned()).collect();
    for (id, (key, item)) in keys.iter().zip(&expected).enumerate() {
        assert_eq!(state.get(key)?, *item);
        assert_eq!(state.find(Item::CODE, format!("c{id}"))?, item.as_slice());
    }
    assert_eq!(state.get_many(&keys)?, expected);
    let scanned = state.all::<Item>()?.collect::<Result<Vec<_>>>()?;
    assert!(scanned.len() == records.len() && records.values().all(|item| scanned.contains(item)));
    check_calls_of_bindings(state, &keys, &expected)
}

/// Reads one field as Python and Node.js do.
fn check_calls_of_bindings(state: &State, keys: &[String], expected: &[Option<Item>]) -> Result<()> {
    let (schema, table) = (state.schema(), &state.tables()[0]);
    let structure = schema.types()[0].structure;
    let wanted =
        table.wanted(schema, schema.structure(structure).fields.iter().filter(|it| it.name == "code"));
    let code = |record: StructReader<'_>| {
        hollowcast::internal::wire::DynamicStruct::new(schema, structure, record)
            .field::<String>("code")
            .unwrap()
    };
    let keys = keys.iter().map(|key| <String as Key>::bytes(key));
    let mut codes: Vec<_> = keys.clone().map(|key| table.read_by_key(key.as_ref(), &wanted, code)).collect();
    table.read_by_keys(keys, &wanted, |record| -> Result<()> {
        codes.push(record.map(code));
        Ok(())
    })?;
    let expected = expected.iter().chain(expected).map(|item| Some(item.as_ref()?.code.clone()));
    assert_eq!(codes, expected.collect::<Vec<_>>());
    Ok(())
}

#[tokio::test]
async fn a_packed_row_is_found_by_another_spelling_of_its_key() -> Result<()> {
    let ids = [0xA, 0xB, 0xC].map(uuid::Uuid::from_u128);
    let fixture = Fixture::of_csv(&format!("id,note\n{},a\n{},b\n", ids[0], ids[1]), &["id=uuid"]).await;
    let (consumer, _folder) = start_packed(fixture.consumer()).await;
    let keys = ids.map(|id| format!("{id:X}"));
    let expected = [Some("a"), Some("b"), None].map(|note| Some(Noted { note: note?.into() }));
    assert_eq!(consumer.read().get_many::<Noted>(&keys)?, expected);
    assert_eq!(keys.map(|key| consumer.read().get::<Noted>(key).unwrap()), expected);
    Ok(())
}

#[derive(Debug, PartialEq, Record)]
#[hollowcast(name = "Item")]
struct Noted {
    note: String,
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn random_subsets_of_fields_read_as_through_serde() -> Result<()> {
        for seed in 0..8 {
            println!("seed {seed}");
            let fixture = Fixture::new();
            let first = publish(&fixture, seed, 0).await;
            let plain = fixture.consumer().record::<Item>().start().await?;
            let (packed, _folder) = start_packed(fixture.consumer().record::<Item>()).await;
            check(&plain.read(), &first)?;
            check(&packed.read(), &first)?;
            let second = publish(&fixture, seed, 1).await;
            for consumer in [plain, packed] {
                consumer.refresh().await?;
                check(&consumer.read(), &second)?;
            }
        }
        Ok(())
    }
}
