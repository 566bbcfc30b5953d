//! Derived structs continue datasets that exist.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hollowcast::{Record, Result};
use rust_decimal::Decimal;
use serde::Serialize;

use crate::{Fixture, Item, assert_delta, assert_refused, assert_unchanged, items};

#[tokio::test]
async fn the_columns_of_a_csv_keep_their_types() -> Result<()> {
    let fixture = Fixture::of_csv("id,value\n1,19.50\n", &["value=decimal(9,2)"]).await;
    let read: Item<Decimal> = fixture.first().await?;
    assert_eq!(read.value.to_string(), "19.50");
    assert_unchanged(fixture.publish().all([&read]).await);
    assert_refused(fixture.publish().all(&items([Decimal::new(1, 3)])).await, &["value", "0.001"]);
    assert_refused(fixture.publish().all(&items([Decimal::MAX])).await, &["field value:", "replace_type"]);
    assert_refused(fixture.publish().all(&items([true])).await, &["field Item.value:", "replace_type"]);
    assert_delta(fixture.publish().all(&items([0.1_f32])).await);
    assert_eq!(fixture.json().await, r#"{"id":1,"value":0.1}"#);

    let fixture = Fixture::of_csv("id,value\n1,1500\n", &["value=duration(ms)"]).await;
    assert_unchanged(fixture.publish().all(&items([Duration::from_millis(1500)])).await);
    assert_refused(
        fixture.publish().all(&items([Duration::from_micros(1)])).await,
        &["duration(ms)", "1000 ns"],
    );
    Ok(())
}

#[tokio::test]
async fn an_inferred_type_is_continued_in_both_ways() -> Result<()> {
    #[derive(Debug, PartialEq, Serialize, Record)]
    enum Price {
        Free,
        Fixed(u32),
    }
    #[derive(Debug, PartialEq, Serialize, Record)]
    enum Tax {
        Exempt,
    }
    #[derive(Debug, PartialEq, Serialize, Record)]
    struct Inferred {
        named: Tax,
        with_data: Price,
        place: (f64, f64),
        stock: BTreeMap<String, u8>,
        bytes: Vec<u8>,
        exact: Decimal,
        wait: Duration,
        at: SystemTime,
    }
    let wait = Duration::new(5, 6);
    let mut records = items([Inferred {
        named: Tax::Exempt,
        with_data: Price::Fixed(0),
        place: (0.5, 1.0),
        stock: [("Bonn".into(), 3)].into(),
        bytes: vec![1, 2],
        exact: Decimal::new(950, 2),
        wait,
        at: UNIX_EPOCH + wait,
    }]);
    let fixture = Fixture::new();
    fixture.infer(&records).await?;
    assert_eq!(fixture.first::<Item<Inferred>>().await?, records[0]);
    assert_unchanged(fixture.publish().all(&records).await);
    records[0].value.place.0 = 7.0;
    assert_delta(fixture.publish().all(&records).await);
    assert_unchanged(fixture.infer(&records).await);
    records[0].value.stock.insert("Rome".into(), 1);
    assert_refused(fixture.publish().all(&records).await, &["value.stock", "Rome", "replace_type"]);
    records[0].value.with_data = Price::Free;
    assert_refused(fixture.publish().all(&records).await, &["value.with_data", "variant Free"]);
    fixture.publish().replace_type().all(&records).await?;
    assert_eq!(fixture.first::<Item<Inferred>>().await?, records[0]);
    Ok(())
}

#[tokio::test]
async fn the_integer_keys_of_a_map_may_be_stored_as_text() -> Result<()> {
    let (fixture, numbered) = (Fixture::new(), items([BTreeMap::from([(-7, true), (10, false)])]));
    fixture
        .publish()
        .all(&items([BTreeMap::from([("-7".to_owned(), true), ("10".to_owned(), false)])]))
        .await?;
    assert_eq!(numbered[0], fixture.first().await?);
    assert_unchanged(fixture.publish().all(&numbered).await);
    fixture.publish().all(&items([BTreeMap::from([("07".to_owned(), true)])])).await?;
    assert_refused(fixture.first::<Item<BTreeMap<u8, bool>>>().await, &["Item.value.0.key", "\"07\""]);
    Ok(())
}

#[derive(Debug, PartialEq, Record)]
struct Old {
    cents: u32,
}

#[tokio::test]
async fn a_renamed_field_does_not_become_zero() -> Result<()> {
    #[derive(Record)]
    struct Renamed {
        amount: u32,
    }
    #[derive(Record)]
    struct Aliased {
        #[serde(alias = "cents")]
        amount: u32,
    }
    let (fixture, renamed) = (Fixture::new(), items([Renamed { amount: 5 }]));
    fixture.publish().all(&items([Old { cents: 5 }])).await?;
    assert_refused(
        fixture.publish().all(&renamed).await,
        &["value.cents may have been renamed", "allow_missing"],
    );
    assert_refused(fixture.publish().allow_missing().all(&renamed).await, &["renamed to value.amount"]);
    assert_unchanged(fixture.publish().all(&items([Aliased { amount: 5 }])).await);
    assert_delta(fixture.publish().producer(|it| it.allow_missing("value.cents")).all(&renamed).await);
    assert_eq!(fixture.json().await, r#"{"id":1,"value":{"cents":null,"amount":5}}"#);

    // The loss is allowed once, until the field is written again.
    assert_delta(fixture.publish().all(&items([Renamed { amount: 6 }])).await);
    let mut producer = fixture.producer().start().await?;
    producer.declare::<Item<Renamed>>()?;
    producer.stop().await;
    assert_delta(fixture.publish().allow_missing().all(&items([Old { cents: 7 }])).await);
    assert_refused(fixture.publish().all(&renamed).await, &["value.cents", "allow_missing"]);
    Ok(())
}

#[tokio::test]
async fn all_structs_of_a_type_must_agree_on_a_field_that_cannot_be_null() -> Result<()> {
    #[derive(Serialize, Record)]
    #[hollowcast(name = "Item")]
    struct Bare {
        #[hollowcast(key)]
        id: u32,
    }
    let fixture = Fixture::new();
    fixture.publish().all(&items([5_u8])).await?;
    let mut producer = fixture.producer().allow_missing("value").start().await?;
    producer.declare::<Bare>()?;
    assert_delta(producer.cycle(|writer| writer.add_record(&Bare { id: 1 })).await);

    let zero = producer.incremental(|writer| writer.upsert_record(&Item { id: 1, value: 0_u8 })).await;
    assert_refused(zero, &["only the changes have them: value;"]);
    let mixed = producer.cycle(|writer| {
        writer.add_record(&Item { id: 1, value: 7_u8 })?;
        writer.add_record(&Bare { id: 2 })
    });
    assert_refused(mixed.await, &["only a part of the source has them: value;"]);
    let mixed = producer.cycle(|writer| {
        writer.add_serialized("Item", &Item { id: 1, value: 7_u8 })?;
        writer.add_serialized("Item", &Bare { id: 2 })
    });
    assert_refused(mixed.await, &["only a part of the source has them: value;"]);
    assert_delta(producer.incremental(|writer| writer.upsert_record(&Bare { id: 3 })).await);
    Ok(())
}

#[tokio::test]
async fn an_alias_is_read_after_a_rename_is_undone() -> Result<()> {
    #[derive(Record)]
    struct Renamed {
        amount: Option<u32>,
    }
    #[derive(Record)]
    struct Reader {
        #[serde(alias = "cents")]
        amount: Option<u32>,
    }
    let (fixture, old) = (Fixture::new(), items([Old { cents: 5 }]));
    fixture.publish().all(&old).await?;
    fixture
        .publish()
        .producer(|it| it.allow_missing("value.cents"))
        .all(&items([Renamed { amount: None }]))
        .await?;
    assert_eq!(fixture.first::<Item<Reader>>().await?.value.amount, None);
    fixture.publish().allow_missing().all(&old).await?;
    assert_eq!(fixture.first::<Item<Reader>>().await?.value.amount, Some(5));
    Ok(())
}

#[tokio::test]
async fn a_map_from_a_file_does_not_lose_an_entry_with_none() -> Result<()> {
    let fixture = Fixture::of_file(".jsonl", r#"{"id":1,"value":{"Bonn":3}}"#, &[]).await;
    let stock = |count: Option<u8>| items([BTreeMap::from([("Bonn".to_owned(), count)])]);
    assert_unchanged(fixture.publish().all(&stock(Some(3))).await);
    assert_refused(fixture.publish().all(&stock(None)).await, &["value.Bonn", "None", "replace_type"]);
    fixture.publish().replace_type().all(&stock(None)).await?;
    assert_eq!(stock(None)[0], fixture.first().await?);
    Ok(())
}

#[tokio::test]
async fn an_optional_field_is_neither_removed_nor_renamed_unasked() -> Result<()> {
    #[derive(Record)]
    struct Noted {
        cents: u32,
        note: Option<String>,
    }
    #[derive(Record)]
    struct Renamed {
        cents: u32,
        remark: Option<String>,
    }
    let fixture = Fixture::new();
    fixture.publish().all(&items([Noted { cents: 5, note: Some("net".into()) }])).await?;
    let renamed = items([Renamed { cents: 5, remark: Some("net".into()) }]);
    assert_refused(
        fixture.publish().all(&renamed).await,
        &["value.note may have been renamed", "allow_missing"],
    );
    assert_refused(
        fixture.publish().all(&items([Old { cents: 5 }])).await,
        &["lacks these fields: value.note"],
    );
    assert_delta(fixture.publish().allow_missing().all(&items([Old { cents: 5 }])).await);
    Ok(())
}

#[tokio::test]
async fn a_new_field_is_null_in_older_records() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    struct Item {
        #[hollowcast(key)]
        id: u32,
        #[serde(default = "seven")]
        stock: u8,
        value: u8,
    }
    fn seven() -> u8 {
        7
    }
    let (fixture, item) = (Fixture::new(), Item { id: 3, stock: 0, value: 1 });
    fixture.publish().all(&items([5_u8, 6])).await?;
    let consumer = fixture.consumer().record::<Item>().start().await?;
    let mut producer = fixture.producer().start().await?;
    producer.declare::<Item>()?;
    producer.incremental(|writer| writer.upsert_record(&item)).await?;
    producer.incremental(|writer| writer.delete_record::<Item>(2)).await?;
    producer.stop().await;
    consumer.refresh().await?;
    let found = [1, 2, 3].map(|id| consumer.read().get(id).unwrap());
    assert_eq!(found, [Some(Item { id: 1, stock: 7, value: 5 }), None, Some(item)]);
    Ok(())
}

#[tokio::test]
async fn variants_are_matched_by_name() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    enum Before {
        Free,
        Fixed(Old),
    }
    #[derive(Debug, PartialEq, Record)]
    enum After {
        Percent(u8),
        Fixed { currency: String, cents: u32 },
        Free,
    }
    #[derive(Debug, PartialEq, Record)]
    enum Tolerant {
        Fixed(Old),
        #[serde(other)]
        Unknown,
    }
    let fixture = Fixture::new();
    fixture.publish().all(&items([vec![Some(Before::Free)]])).await?;
    let after = items([[After::Percent(0), After::Fixed { currency: "EUR".into(), cents: 5 }].map(Some)]);
    assert_delta(fixture.publish().all(&after).await);
    assert_eq!(fixture.first::<Item<[Option<After>; 2]>>().await?, after[0]);
    assert_refused(fixture.first::<Item<Vec<Option<Before>>>>().await, &["Item.value.0", "serde(other)"]);
    let read: Item<Vec<Option<Tolerant>>> = fixture.first().await?;
    assert_eq!(read.value, [Tolerant::Unknown, Tolerant::Fixed(Old { cents: 5 })].map(Some));
    Ok(())
}

#[tokio::test]
async fn a_publication_obeys_rules_and_keeps_other_types() -> Result<()> {
    #[derive(Record)]
    struct Shop {
        #[hollowcast(key)]
        name: String,
    }
    #[derive(Record)]
    #[hollowcast(name = "Item")]
    struct Rekeyed {
        id: u32,
        #[hollowcast(key)]
        value: i32,
    }
    let fixture = Fixture::new();
    assert_eq!(fixture.publish().all::<Item<i32>>([]).await?.version().0, 1);
    fixture.publish().all(&items(0..100)).await?;
    assert_delta(
        fixture.publish().producer(|it| it.keep_type("Item")).all(&[Shop { name: "Bonn".into() }]).await,
    );
    assert_refused(fixture.publish().all(&[Rekeyed { id: 1, value: 1 }]).await, &["has the key [\"id\"]"]);
    assert_refused(fixture.publish().all(&items(0..3)).await, &["allow_shrink"]);
    hollowcast::internal::rules::change(&fixture.0, "test", "", &|_| Ok(vec!["min-count Item=3".into()]))
        .await?;
    assert_refused(fixture.publish().allow_shrink().all(&items(0..2)).await, &["stored rule min-count"]);
    fixture.publish().allow_shrink().all(&items(0..3)).await?;
    assert_eq!(fixture.consumer().start().await?.read().len(), 4);
    Ok(())
}
