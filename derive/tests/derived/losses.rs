//! A writer in Rust lists the fields that it lacks, and refuses what would give readers wrong values.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hollowcast::internal::prelude::*;
use hollowcast::{Record, Result};
use serde::Serialize;
use serde_json::json;

use crate::{Fixture, Item, assert_delta, assert_refused, items};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Record)]
struct Address {
    zip: u32,
    floor: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Record)]
struct Floor {
    floor: u8,
}

const HOME: Address = Address { zip: 53111, floor: 2 };

async fn unfilled(fixture: &Fixture) -> Result<Vec<String>> {
    let mut standby = fixture.producer().stand_by()?;
    standby.newest().await?;
    Ok(Vec::from_iter(standby.unfilled_fields().0.remove("Item").expect("the version has a list")))
}

#[tokio::test]
async fn a_loss_is_accepted_once_and_the_next_one_is_refused() -> Result<()> {
    #[derive(Record)]
    struct Nothing {}
    let fixture = Fixture::new();
    let publish = || fixture.publish();
    publish().all(&items([HOME])).await?;
    publish().allow_missing().all(&items([Floor { floor: 2 }])).await?;
    assert_delta(publish().all(&items([Floor { floor: 3 }])).await);
    assert_eq!(unfilled(&fixture).await?, ["Item.Value.zip"]);
    assert_refused(publish().all(&items([Nothing {}])).await, &["lacks these fields: value.floor;"]);
    publish().all(&items([HOME])).await?;
    assert_eq!(unfilled(&fixture).await?, [""; 0]);
    Ok(())
}

#[tokio::test]
async fn a_refusal_names_the_readers() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish().all(&items([HOME])).await?;
    let consumer = fixture.consumer().name("parcels").record::<Item<Address>>().start().await?;
    let named = async {
        loop {
            let refusal = fixture.publish().all(&items([Floor { floor: 2 }])).await.unwrap_err();
            if refusal.to_string().contains("parcels") {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(crate::waiting::PATIENCE, named).await.expect("the consumer reports");
    drop(consumer);
    Ok(())
}

#[tokio::test]
async fn each_user_of_a_shared_struct_must_fill_it() -> Result<()> {
    #[derive(Record)]
    struct Order<B, S> {
        billing: B,
        shipping: Vec<S>,
    }
    #[derive(Record)]
    struct Flattened {
        zip: u32,
        #[serde(flatten)]
        rest: Floor,
    }
    let (fixture, floor) = (Fixture::new(), Floor { floor: 2 });
    fixture.publish().all(&items([Order { billing: HOME, shipping: vec![HOME] }])).await?;
    let split = items([Order { billing: HOME, shipping: vec![floor] }]);
    let refusal = ["only a part of the source has them: value.", ".zip;"];
    assert_refused(fixture.publish().all(&split).await, &refusal);
    assert_refused(fixture.publish().allow_missing().all(&split).await, &refusal);
    let flattened = || Flattened { zip: 7, rest: floor };
    let split = items([Order { billing: floor, shipping: vec![flattened()] }]);
    assert_refused(fixture.publish().all(&split).await, &refusal);
    assert_delta(fixture.publish().all(&items([Order { billing: HOME, shipping: vec![flattened()] }])).await);
    Ok(())
}

#[tokio::test]
async fn a_number_and_a_duration_do_not_mix() -> Result<()> {
    let (number, duration) = (items([vec![Some(30_i64)]]), items([vec![Some(Duration::from_secs(30))]]));
    let fixture = Fixture::new();
    fixture.publish().all(&number).await?;
    assert_refused(fixture.publish().all(&duration).await, &["Item.value", "Int64", "duration(ns)"]);
    fixture.publish().replace_type().all(&duration).await?;
    assert_refused(fixture.publish().all(&number).await, &["Item.value", "duration(ns)", "no unit"]);
    // A reader may still take the count of the stored unit.
    assert_eq!(fixture.first::<Item<Vec<Option<i64>>>>().await?.value, [Some(30_000_000_000)]);
    Ok(())
}

#[tokio::test]
async fn a_list_is_not_stored_as_a_set() -> Result<()> {
    let (set, list) = (items([BTreeMap::from([(1, BTreeSet::from([5]))])]), vec![7, 7, 5]);
    let list = items([BTreeMap::from([(1, list)])]);
    let fixture = Fixture::new();
    fixture.publish().all(&set).await?;
    assert_refused(fixture.publish().all(&list).await, &["Item.value", "stores a set", "replace_type"]);
    // Also without `declare`.
    let mut producer = fixture.producer().start().await?;
    assert_refused(producer.incremental(|writer| writer.upsert_record(&list[0])).await, &["stores a set"]);
    producer.stop().await;

    fixture.publish().replace_type().all(&list).await?;
    assert_eq!(list[0], fixture.first().await?);
    // A list holds a set without a loss.
    assert_delta(fixture.publish().all(&set).await);
    assert_eq!(set[0], fixture.first().await?);
    Ok(())
}

#[tokio::test]
async fn the_first_variant_with_data_is_refused_before_a_record_has_it() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    enum Before {
        On,
        #[serde(other)]
        Unknown,
    }
    #[derive(Debug, PartialEq, Record)]
    enum After {
        On,
        Percent(u8),
    }
    let fixture = Fixture::new();
    fixture.publish().all(&items([Before::On])).await?;
    let reader = fixture.consumer().record::<Item<Before>>().start().await?;
    let parts = &["Item.value", "variant Percent", "replace_type"];
    assert_refused(fixture.publish().all(&items([After::On])).await, parts);
    let mut producer = fixture.producer().start().await?;
    assert_refused(producer.declare::<Item<After>>(), parts);
    producer.stop().await;

    fixture.publish().replace_type().all(&items([After::On, After::Percent(5)])).await?;
    reader.refresh().await?;
    let read = [1, 2].map(|id| reader.read().get::<Item<Before>>(id).unwrap().unwrap().value);
    assert_eq!(read, [Before::On, Before::Unknown]);
    Ok(())
}

#[tokio::test]
async fn a_new_type_must_keep_those_that_it_leaves_behind() -> Result<()> {
    #[derive(Record)]
    struct Product {
        #[hollowcast(key)]
        id: u32,
    }
    let fixture = Fixture::new();
    let publish = || fixture.publish();
    publish().all(&items([100])).await?;
    let parts = &["adds the type Product and does not write Item,", r#"`keep_type("Item")`"#];
    assert_refused(publish().all(&[Product { id: 1 }]).await, parts);
    publish().producer(|it| it.keep_type("Item")).all(&[Product { id: 1 }]).await?;
    publish().all(&[Product { id: 1 }, Product { id: 2 }]).await?;
    Ok(())
}

#[tokio::test]
async fn records_that_were_not_declared_show_what_they_lack() -> Result<()> {
    let lacking = Item { id: 1, value: Floor { floor: 3 } };
    for is_serialized in [false, true] {
        let fixture = Fixture::new();
        fixture.publish().all(&items([HOME])).await?;
        for allowed in ["value.floor", "value.zip"] {
            let mut producer = fixture.producer().allow_missing(allowed).start().await?;
            let upserted = producer.incremental(|writer| match is_serialized {
                true => writer.upsert_serialized("Item", &lacking),
                false => writer.upsert_record(&lacking),
            });
            assert_refused(upserted.await, &["the changes lack them: value.zip;"]);
            let stated = producer.cycle(|writer| match is_serialized {
                true => writer.add_serialized("Item", &lacking),
                false => writer.add_record(&lacking),
            });
            match allowed {
                "value.zip" => assert_delta(stated.await),
                _ => assert_refused(stated.await, &[r#"`allow_missing("value.zip")`"#]),
            }
            producer.stop().await;
        }
        assert_eq!(unfilled(&fixture).await?, ["Item.Value.zip"]);
    }
    Ok(())
}

#[tokio::test]
async fn a_null_that_serde_leaves_out_is_no_loss() -> Result<()> {
    #[derive(Serialize)]
    struct Sparse {
        id: u8,
        #[serde(skip_serializing_if = "Option::is_none")]
        note: Option<u8>,
    }
    let fixture = Fixture::new();
    fixture.infer(&[Sparse { id: 1, note: Some(5) }]).await?;
    fixture.infer(&[Sparse { id: 1, note: None }]).await?;
    assert_eq!(unfilled(&fixture).await?, [""; 0]);
    fixture.infer(&[json!({"id": 1}), json!({"id": 2, "note": 6})]).await?;
    let mut producer = fixture.producer().start().await?;
    producer.incremental(|writer| writer.upsert_serialized("Item", &json!({"id": 3}))).await?;
    producer.stop().await;
    assert_eq!(unfilled(&fixture).await?, [""; 0]);

    assert_refused(
        fixture.infer(&[json!({"id": 1, "remark": 5})]).await,
        &["note may have been renamed to remark"],
    );
    fixture.infer(&[json!({"id": 1}), json!({"id": 2})]).await?;
    assert_eq!(unfilled(&fixture).await?, ["Item.note"]);
    Ok(())
}
