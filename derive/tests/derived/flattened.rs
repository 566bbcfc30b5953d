//! Models as code generators write them, and fields that are not stored.

use std::collections::HashMap;
use std::time::Instant;

use hollowcast::{Record, Result};
use serde::{Deserialize, Serialize};

use crate::{Fixture, assert_delta, assert_refused, assert_unchanged};

#[derive(Debug, PartialEq, Serialize, Deserialize, Record)]
struct Item {
    #[hollowcast(key)]
    id: u32,
    #[serde(flatten)]
    #[hollowcast(json)]
    extra: HashMap<String, serde_json::Value>,
}

#[tokio::test]
async fn additional_properties_are_stored_in_one_field() -> Result<()> {
    let item = || serde_json::from_str::<Item>(r#"{"id":1,"size":2,"colour":"red"}"#).unwrap();
    let fixture = Fixture::new();
    fixture.publish().all([&item()]).await?;
    assert_eq!(fixture.first::<Item>().await?, item());
    assert_eq!(fixture.json().await, r#"{"id":1,"extra":{"colour":"red","size":2}}"#);
    assert_unchanged(fixture.publish().all([&item()]).await);
    Ok(())
}

#[tokio::test]
async fn a_flattened_map_needs_its_field_to_be_written() -> Result<()> {
    let fixture = Fixture::of_file(".jsonl", r#"{"id":1}"#, &[]).await;
    let item = Item { id: 2, extra: [("colour".into(), "red".into())].into() };
    let mut producer = fixture.producer().start().await?;
    assert_refused(producer.incremental(|writer| writer.upsert_record(&item)).await, &["extra", "declare"]);
    producer.declare::<Item>()?;
    assert_delta(producer.incremental(|writer| writer.upsert_record(&item)).await);
    producer.stop().await;
    let state = fixture.consumer().record::<Item>().start().await?.state();
    assert_eq!([state.get(1)?, state.get(2)?], [Some(Item { id: 1, extra: HashMap::new() }), Some(item)]);
    Ok(())
}

#[tokio::test]
async fn a_skipped_field_is_left_to_serde() -> Result<()> {
    #[derive(Debug, PartialEq, Serialize, Record)]
    struct Item {
        #[hollowcast(key)]
        id: u32,
        #[hollowcast(skip)]
        #[serde(default = "unknown")]
        origin: String,
        #[hollowcast(skip)]
        #[serde(skip_serializing)]
        loaded: Option<Instant>,
    }
    fn unknown() -> String {
        "unknown".into()
    }
    let (fixture, item) =
        (Fixture::new(), Item { id: 1, origin: "shop".into(), loaded: Some(Instant::now()) });
    fixture.publish().all([&item]).await?;
    assert_eq!(fixture.json().await, r#"{"id":1}"#);
    assert_eq!(fixture.first::<Item>().await?, Item { id: 1, origin: unknown(), loaded: None });
    assert_eq!(serde_json::to_string(&item).unwrap(), r#"{"id":1,"origin":"shop"}"#);
    Ok(())
}
