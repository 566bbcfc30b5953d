//! A field with `#[hollowcast(json)]` keeps the orders that count, and only those.

use std::collections::{HashMap, HashSet};

use hollowcast::{Record, Result};
use indexmap::IndexMap;
use serde::{Deserialize, Serialize};

use crate::{Fixture, Item, assert_delta, assert_refused, assert_unchanged, items};

#[derive(Serialize, Deserialize)]
struct Flattened<M> {
    name: String,
    #[serde(flatten)]
    rest: M,
}

#[derive(Serialize, Deserialize)]
struct Collections {
    ordered: IndexMap<String, HashMap<u8, bool>>,
    set: HashSet<u8>,
    list: Vec<u8>,
    flat_ordered: Flattened<IndexMap<String, u8>>,
    flat_hashed: Flattened<HashMap<String, u8>>,
}

#[derive(Record)]
struct Json(#[hollowcast(json)] Collections);

const GIVEN: &str = concat!(
    r#"{"ordered":{"S":{"2":true,"1":false},"M":{},"L":{}},"set":[3,1,2],"list":[3,1,2],"#,
    r#""flat_ordered":{"name":"a","z":1,"y":2},"flat_hashed":{"name":"b","z":1,"y":2}}"#
);

fn records(json: &str) -> Vec<Item<Json>> {
    items((0..50).map(|_| Json(serde_json::from_str(json).unwrap())))
}

#[tokio::test]
async fn an_ordered_map_keeps_its_order() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish().all(&records(GIVEN)).await?;
    let expected = concat!(
        r#"{"id":1,"value":{"flat_hashed":{"name":"b","y":2,"z":1},"flat_ordered":{"name":"a","z":1,"y":2},"#,
        r#""list":[3,1,2],"ordered":{"S":{"1":false,"2":true},"M":{},"L":{}},"set":[1,2,3]}}"#
    );
    assert_eq!(fixture.json().await, expected);
    let read = fixture.first::<Item<Json>>().await?.value.0;
    assert_eq!(read.ordered.keys().collect::<Vec<_>>(), ["S", "M", "L"]);
    assert_eq!(read.flat_ordered.rest.keys().collect::<Vec<_>>(), ["z", "y"]);
    assert_delta(fixture.publish().all(&records(&GIVEN.replace(r#""M":{},"L""#, r#""L":{},"M""#))).await);
    Ok(())
}

#[tokio::test]
async fn the_order_of_a_hash_table_makes_no_version() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish().all(&records(GIVEN)).await?;
    assert_unchanged(fixture.publish().all(&records(GIVEN)).await);
    Ok(())
}

#[tokio::test]
async fn tuples_and_variants_are_stored_as_serde_json_writes_them() -> Result<()> {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Metres(u8);

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Point(i8, i8);

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Figure {
        Line(Point, Point),
        Circle { centre: Point, radius: Metres },
    }

    #[derive(Debug, PartialEq, Serialize, Record)]
    struct Drawing(#[hollowcast(json)] (Figure, (), Figure));

    let circle = Figure::Circle { centre: Point(0, -1), radius: Metres(5) };
    let given = items([Drawing((Figure::Line(Point(4, 3), Point(2, 1)), (), circle))]);
    let fixture = Fixture::new();
    fixture.publish().all(&given).await?;
    assert_eq!(fixture.json().await, serde_json::to_string(&given[0]).unwrap());
    let state = fixture.consumer().record::<Item<Drawing>>().start().await?.state();
    assert_eq!(state.all::<Item<Drawing>>()?.collect::<Result<Vec<_>>>()?, given);
    Ok(())
}

#[tokio::test]
async fn a_json_field_cannot_read_a_column_of_numbers() {
    #[derive(Debug, Record)]
    struct Note(#[hollowcast(json)] Vec<u8>);

    let fixture = Fixture::of_file(".jsonl", r#"{"id":1,"value":7}"#, &[]).await;
    assert_refused(fixture.first::<Item<Note>>().await, &["stores Int64", "with the logical type json"]);
}
