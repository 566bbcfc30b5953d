//! The way through serde, without the derive.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hollowcast::Result;
use rust_decimal::Decimal;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{Fixture, Item, assert_refused, assert_unchanged, items};

async fn first<T: DeserializeOwned>(fixture: &Fixture) -> Result<T> {
    fixture.consumer().start().await?.read().records("Item")?.get(1)?.unwrap().deserialize()
}

#[tokio::test]
async fn logical_types_are_read_and_written_back() -> Result<()> {
    #[derive(Debug, PartialEq, Deserialize, Serialize)]
    struct Row {
        id: u8,
        price: Decimal,
        whole: Decimal,
        long: f64,
        wait: Duration,
        at: SystemTime,
        bytes: Vec<u8>,
        any: Value,
        text: String,
    }
    let csv = "id,price,whole,long,wait,at,bytes,any,text\n1,19.50,7,0.25,1500,1970-01-01T00:00:01.5Z,YWJj,[3],[4]\n";
    let columns = "price=decimal(9,2) whole=decimal(9) long=decimal wait=duration(ms) at=timestamp bytes=bytes any=json text=json";
    let fixture = Fixture::of_csv(csv, &columns.split(' ').collect::<Vec<_>>()).await;
    let wait = Duration::from_millis(1500);
    let mut row = Row {
        id: 1,
        price: Decimal::new(195, 1),
        whole: 7.into(),
        long: 0.25,
        wait,
        at: UNIX_EPOCH + wait,
        bytes: b"abc".into(),
        any: json!([3]),
        text: "[4]".into(),
    };
    assert_eq!(first::<Row>(&fixture).await?, row);
    assert_unchanged(fixture.infer(&[&row]).await);
    let state = fixture.consumer().start().await?.state();
    let record = state.records("Item")?.get(1)?.unwrap();
    assert_eq!((record.field("wait")?, record.field("wait")?), (wait, 1500));
    row.wait = Duration::from_nanos(1);
    assert_refused(fixture.infer(&[row]).await, &["field wait:", "duration(ms)"]);
    Ok(())
}

#[tokio::test]
async fn a_flattened_string_gets_the_text_of_json() -> Result<()> {
    #[derive(Deserialize)]
    struct Outer {
        #[serde(flatten)]
        item: Item<String>,
    }
    let fixture = Fixture::of_csv("id,value\n1,[3]\n", &["value=json"]).await;
    assert_eq!(first::<Outer>(&fixture).await?.item.value, "[3]");
    Ok(())
}

#[tokio::test]
async fn empty_values_without_a_field_are_read_back() -> Result<()> {
    #[derive(Debug, Default, PartialEq, Deserialize, Serialize)]
    struct Empty {
        list: Vec<u8>,
        map: BTreeMap<String, u8>,
        option: Option<u8>,
    }
    let fixture = Fixture::new();
    fixture.infer(&items([Empty::default()])).await?;
    assert_eq!(first::<Item<Empty>>(&fixture).await?.value, Empty::default());
    assert_refused(first::<Item<u8>>(&fixture).await, &["field Item.value: expected a value, found none"]);
    Ok(())
}

#[tokio::test]
async fn what_cannot_be_inferred_points_to_the_derive() {
    let expected = &["field value", "derive(hollowcast::Record)"];
    assert_refused(Fixture::new().infer(&items([Some(Vec::<u8>::new())])).await, expected);
    assert_refused(Fixture::new().infer(&items([json!([[]])])).await, expected);
    assert_refused(Fixture::new().infer(&items([json!(["a", 1])])).await, expected);
    assert_refused(Fixture::new().infer(&items([json!("Nothing"), json!({"Percent": 5})])).await, expected);
    assert_refused(Fixture::new().infer(&items([BTreeMap::from([(1, 1)])])).await, expected);
    assert_refused(
        Fixture::new().infer(&items((0..600).map(|shop| json!({shop.to_string(): 1})))).await,
        expected,
    );
}

#[tokio::test]
async fn an_empty_value_that_would_be_lost_is_refused() {
    let expected = &["field value", "would be lost", "derive(hollowcast::Record)"];
    assert_refused(Fixture::new().infer(&items([Some(None), Some(Some(1))])).await, expected);
    assert_refused(Fixture::new().infer(&items([Ok::<_, ()>(None), Ok(Some(1))])).await, expected);
    let options = [None, Some(1)].map(|value| BTreeMap::from([("a", value)]));
    assert_refused(Fixture::new().infer(&items(options)).await, expected);
    let lists = BTreeMap::from([("a", vec![]), ("b", vec![1])]);
    assert_refused(Fixture::new().infer(&items([lists])).await, expected);
}

#[tokio::test]
async fn an_empty_value_that_returns_is_published() -> Result<()> {
    #[derive(Debug, PartialEq, Deserialize, Serialize)]
    struct Flattened {
        #[serde(flatten)]
        item: Item<Option<u8>>,
    }
    let fixture = Fixture::new();
    let lists = items([vec![], vec![1]].map(|value| BTreeMap::from([("a".to_owned(), value)])));
    fixture.infer(&lists).await?;
    assert_eq!(lists[0], first(&fixture).await?);

    let (fixture, flattened) = (Fixture::new(), items([Flattened { item: Item { id: 2, value: None } }]));
    fixture.infer(&flattened).await?;
    assert_eq!(flattened[0], first(&fixture).await?);

    let fixture = Fixture::new();
    fixture.infer(&[json!({"id": 1, "value": [], "size": {"cm": null}})]).await?;
    assert!(first::<Item<Vec<u8>>>(&fixture).await?.value.is_empty());

    let (fixture, map) = (Fixture::new(), items([BTreeMap::from([("a".to_owned(), None::<u8>)])]));
    fixture.publish().all(&map).await?;
    assert_unchanged(fixture.infer(&map).await);
    Ok(())
}

#[tokio::test]
async fn a_renamed_list_does_not_read_as_empty() -> Result<()> {
    let fixture = Fixture::new();
    fixture.infer(&[json!({"id": 1, "values": [7]})]).await?;
    assert_refused(first::<Item<Vec<u8>>>(&fixture).await, &["field Item.value:", "check the name"]);
    let renamed = items([Vec::<u8>::new()]);
    let mut producer = fixture.producer().allow_missing("values").start().await?;
    producer.infer_type("Item", &["id"], &renamed)?;
    producer.cycle(|writer| writer.add_serialized("Item", &renamed[0])).await?;
    producer.stop().await;
    assert!(first::<Item<Vec<u8>>>(&fixture).await?.value.is_empty());
    Ok(())
}
