//! A producer in Rust cannot publish a column that the dataset omits.

use std::collections::BTreeMap;

use hollowcast::internal::omitted::Omissions;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::producer::CycleOptions;
use hollowcast::producer::distributed::{Driver, Estimate};
use hollowcast::{Record, Result};
use serde_json::json;

use crate::{Fixture, Item, assert_refused, items};

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Bare {
    #[hollowcast(key)]
    id: u32,
}

#[derive(Record)]
struct Offer {
    cost: u32,
}

/// Publishes a version without values, which omits a column as a writer of files would.
async fn omit(fixture: &Fixture, column: &str) -> Result<()> {
    let mut producer = fixture.producer().allow_missing(column).start().await?;
    let columns = FieldsByType::of_type("Item", [column.to_owned()]);
    producer.set_omissions(Some(Omissions { columns, ..Omissions::default() }));
    producer.declare::<Bare>()?;
    producer.cycle(|writer| writer.add_record(&Bare { id: 1 })).await?;
    Box::pin(producer.stop()).await;
    Ok(())
}

async fn omitting(column: &str) -> Result<Fixture> {
    let fixture = Fixture::new();
    Box::pin(omit(&fixture, column)).await.map(|()| fixture)
}

#[tokio::test]
async fn a_new_field_for_an_omitted_column_is_refused_in_any_spelling() -> Result<()> {
    for column in ["value[].cost", "VALUE[].co_st"] {
        let fixture = omitting(column).await?;
        let refusal = fixture.publish().all(&items([Vec::<Offer>::new()])).await.unwrap_err().to_string();
        let facts = format!("omits the column {column} of Item, but the records have value[].cost;");
        assert!(refusal.contains(&facts) && refusal.contains("--include"), "{refusal}");
        assert_eq!(fixture.json().await, r#"{"id":1}"#);
    }
    omitting("value[].costs").await?.publish().all(&items([vec![Offer { cost: 3 }]])).await.map(drop)
}

#[tokio::test]
async fn the_values_decide_in_maps_and_json() -> Result<()> {
    let fixture = omitting("value.cost").await?;
    let map = |key: &str| items([BTreeMap::from([(key.to_owned(), 0_u32)])]);
    fixture.publish().all(&map("price")).await?;
    assert_refused(
        fixture.publish().all(&map("cost")).await.map_err(without_flags),
        &["omits the column value.cost"],
    );

    let fixture = omitting("value.offers[].cost").await?;
    fixture.publish().all(&items([json!({"cost": 1, "offers": [{"cost": null}]})])).await?;
    let refused = fixture.publish().all(&items([json!({"offers": [{}, {"cost": 3}]})])).await;
    assert_refused(refused.map_err(without_flags), &["omits the column value.offers[].cost"]);
    Ok(())
}

/// The remedy is an option of the command line, which `assert_refused` does not expect.
fn without_flags(error: impl ToString) -> String {
    error.to_string().replace("--include", "")
}

#[tokio::test]
async fn a_stored_field_gets_no_values_once_it_is_omitted() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish().all(&items([Some(5_u32)])).await?;
    Box::pin(omit(&fixture, "value")).await?;
    let item = Item { id: 2, value: Some(0_u32) };

    let mut producer = fixture.producer().start().await?;
    producer.declare::<Item<Option<u32>>>()?;
    let full = producer.cycle(|writer| writer.add_record(&item)).await;
    let change = producer.incremental(|writer| writer.upsert_record(&item)).await;
    for refused in [full, change] {
        assert_refused(refused.map_err(without_flags), &["omits the column value of Item"]);
    }
    producer.incremental(|writer| writer.upsert_record(&Bare { id: 2 })).await?;

    let mut standby = Box::pin(producer.stand_by()).await;
    let run = standby.dry_run(CycleOptions::default(), |writer| writer.add_record(&item)).await?;
    assert!(run.findings.concat().contains("omits the column value of Item"), "{:?}", run.findings);
    Ok(())
}

#[tokio::test]
async fn a_distributed_build_is_refused_by_its_schema() -> Result<()> {
    let (fixture, other) = (omitting("value").await?, Fixture::new());
    other.publish().all(&items([5_u32])).await?;
    let schema = hollowcast::Schema::clone(other.consumer().start().await?.read().schema());
    let mut standby = fixture.producer().stand_by()?;
    standby.set_schema(schema);
    Driver::load_outline(&mut standby).await?;
    let mut driver = Box::pin(Driver::claim(standby)).await?;
    let refused = driver.plan(CycleOptions::default(), &[Estimate::new("Item", 1, 8)]).await;
    assert_refused(refused.map_err(without_flags), &["omits the column value of Item"]);
    Ok(())
}
