//! What the conditions of `all_where` mean, in plain and in packed rows.

use std::ops::Bound::{Excluded, Included};
use std::time::Duration;

use hollowcast::consumer::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::record::{FieldCondition, Readable};
use hollowcast::{ErrorKind, Producer, Record, Result, Schema, State};
use rust_decimal::Decimal;
use serde_json::json;

use super::{Padded, count, matching, padded, start_without_plain_rows};
use crate::{Fixture, assert_refused};

/// Runs `check` on plain and on packed records with these values. Returns whether it has built a column.
async fn in_both_forms<T>(values: &[T], check: impl Fn(&State) -> Result<()>) -> Result<bool>
where
    T: for<'s> Readable<'s> + Clone + Sync + 'static,
{
    let fixture = Fixture::new();
    fixture.publish_packed(&padded(values.iter().cloned())).await?;
    check(&fixture.consumer().packed(false).start().await?.read())?;
    let (packed, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = packed.state();
    check(&state)?;
    assert!(state.tables()[0].lacks_plain_rows());
    Ok(state.column_bytes() > 0)
}

#[tokio::test]
async fn every_kind_of_range_finds_integers() -> Result<()> {
    type Own = Option<i16>;
    let values = [Some(i16::MIN), Some(-1), Some(0), None, Some(7), Some(i16::MAX)];
    let has_column = in_both_forms(&values, |state| {
        assert_eq!(matching::<Own>(state, "value", -1..7)?, [1, 2]);
        assert_eq!(matching::<Own>(state, "value", -1..=7)?, [1, 2, 4]);
        assert_eq!(matching::<Own>(state, "value", 0_u8..)?, [2, 4, 5]);
        assert_eq!(matching::<Own>(state, "value", ..0)?, [0, 1]);
        assert_eq!(matching::<Own>(state, "value", ..=0)?, [0, 1, 2]);
        assert_eq!(matching::<Own>(state, "value", ..)?, [0, 1, 2, 4, 5]);
        assert_eq!(matching::<Own>(state, "value", (Excluded(0), Included(u128::MAX)))?, [4, 5]);
        assert_eq!(matching::<Own>(state, "value", i128::MIN..-32_767)?, [0]);
        assert_eq!(matching::<Own>(state, "value", -0.5..7.5)?, [2, 4]);
        assert_eq!(matching::<Own>(state, "value", f64::NEG_INFINITY..-1.0)?, [0]);
        for empty in [7..7, 1..7, 40_000..50_000, -50_000..-40_000] {
            assert_eq!(matching::<Own>(state, "value", empty)?, [0; 0]);
        }
        assert_eq!(matching::<Own>(state, "value", (Included(7), Included(-1)))?, [0; 0]);
        Ok(())
    });
    assert!(has_column.await?);
    Ok(())
}

#[tokio::test]
async fn large_integers_are_not_rounded() -> Result<()> {
    let near_the_end = in_both_forms(&[u64::MAX, u64::MAX - 1, u64::MAX - 2], |state| {
        assert_eq!(matching::<u64>(state, "value", u64::MAX - 1..)?, [0, 1]);
        assert_eq!(matching::<u64>(state, "value", ..u64::MAX)?, [1, 2]);
        assert_eq!(matching::<u64>(state, "value", 2_f64.powi(64)..)?, [0; 0]);
        Ok(())
    });
    assert!(near_the_end.await?);
    for (last, fits_32_bits) in [((1 << 32) - 2, true), ((1 << 32) - 1, false), (u64::MAX, false)] {
        let values = [0, last - 1, last];
        let has_column = in_both_forms(&values, |state| {
            assert_eq!(matching::<u64>(state, "value", 1..last)?, [1]);
            assert_eq!(matching::<u64>(state, "value", last..)?, [2]);
            Ok(())
        });
        assert_eq!(has_column.await?, fits_32_bits);
    }
    Ok(())
}

#[tokio::test]
async fn floats_are_compared_exactly_and_only_decimals_get_a_column() -> Result<()> {
    let prices = [-2.5, -0.0, 0.1, 0.3, 19.99];
    for (other, is_decimal) in
        [(20.125, true), (20.1_f64.next_up(), false), (f64::INFINITY, false), (1e300, false)]
    {
        let values = [&prices[..], &[other]].concat();
        let has_column = in_both_forms(&values, |state| {
            assert_eq!(matching::<f64>(state, "value", 0.1..=0.3)?, [2, 3]);
            assert_eq!(matching::<f64>(state, "value", 0.1_f32..0.3)?, [2]);
            assert_eq!(matching::<f64>(state, "value", 0.1_f64.next_up()..0.1 + 0.2)?, [3]);
            assert_eq!(matching::<f64>(state, "value", 0..20)?, [1, 2, 3, 4]);
            assert_eq!(matching::<f64>(state, "value", ..0)?, [0]);
            assert_eq!(matching::<f64>(state, "value", other..=other)?, [5]);
            Ok(())
        });
        assert_eq!(has_column.await?, is_decimal, "{other}");
    }
    let with_nan = in_both_forms(&[f64::NAN, 1.0, -f64::NAN], |state| {
        assert_eq!(matching::<f64>(state, "value", ..)?, [1]);
        Ok(())
    });
    assert!(!with_nan.await?);
    let short = in_both_forms(&[0.1_f32, 0.3, -0.7], |state| {
        assert_eq!(matching::<f32>(state, "value", -0.7..=0.3)?, [0, 1, 2]);
        assert_eq!(matching::<f32>(state, "value", (Excluded(0.1), Included(0.3)))?, [1]);
        Ok(())
    });
    assert!(short.await?);
    Ok(())
}

#[tokio::test]
async fn strings_find_texts_enums_and_logical_types() -> Result<()> {
    #[derive(Clone, Record)]
    enum Size {
        Small,
        Large,
    }
    let texts = [Some("tea"), None, Some(""), Some("Tea"), Some("tea")].map(|text| text.map(String::from));
    let of_texts = in_both_forms(&texts, |state| {
        assert_eq!(matching::<Option<String>>(state, "value", "tea")?, [0, 4]);
        assert_eq!(matching::<Option<String>>(state, "value", String::new())?, [2]);
        assert_eq!(matching::<Option<String>>(state, "value", "te")?, [0; 0]);
        Ok(())
    });
    assert!(of_texts.await?);
    let of_enums = in_both_forms(&[Size::Small, Size::Large], |state| {
        assert_eq!(matching::<Size>(state, "value", "Large")?, [1]);
        Ok(())
    });
    assert!(of_enums.await?);
    let decimals = [Decimal::new(1950, 2), Decimal::new(195, 0)];
    let of_decimals = in_both_forms(&decimals, |state| {
        assert_eq!(matching::<Decimal>(state, "value", "19.500")?, [0]);
        assert_refused(matching::<Decimal>(state, "value", "cheap"), &["field Item.value:", "cheap"]);
        Ok(())
    });
    assert!(of_decimals.await?);
    let of_bools = in_both_forms(&[Some(true), None, Some(false)], |state| {
        assert_eq!(matching::<Option<bool>>(state, "value", true)?, [0]);
        assert_eq!(matching::<Option<bool>>(state, "value", false)?, [2]);
        Ok(())
    });
    assert!(of_bools.await?);
    Ok(())
}

#[tokio::test]
async fn a_struct_with_other_types_and_names_finds_what_it_reads() -> Result<()> {
    #[derive(Record)]
    #[hollowcast(name = "Item")]
    struct Reader<'a> {
        id: u32,
        weight: f32,
        #[serde(default)]
        stock: u8,
        #[serde(alias = "make")]
        brand: Option<&'a str>,
    }
    let csv = "id,weight,stock,brand,make\n1,0.3,0,Acme,Bolt\n2,0.30000000001,,,Acme\n3,0.31,5,,\n";
    let state = Fixture::of_csv(csv, &["weight=Float64"]).await.consumer().start().await?.state();
    let ids = |matches: &mut dyn Iterator<Item = Result<Reader<'_>>>| {
        let mut ids: Vec<_> = matches.map(|item| item.unwrap().id).collect();
        ids.sort_unstable();
        ids
    };
    assert_eq!(ids(&mut state.all_where("weight", ..=0.3)?), [1, 2]);
    assert_eq!(ids(&mut state.all_where("stock", 0..=0)?), [1], "null is not its default");
    assert_eq!(ids(&mut state.all_where("brand", "Acme")?), [1, 2]);
    assert_eq!(ids(&mut state.all_where("brand", "Bolt")?), [0; 0]);
    Ok(())
}

#[tokio::test]
async fn the_enums_defaults_and_unions_of_a_compiled_schema_are_found() -> Result<()> {
    #[derive(Record)]
    struct All {
        id: i16,
        bool: bool,
        int32: i32,
        text: String,
        kind: String,
        first: Option<u32>,
        second: Option<String>,
    }
    fn ids(state: &State, field: &str, condition: impl FieldCondition) -> Vec<i16> {
        let mut ids: Vec<_> =
            state.all_where::<All>(field, condition).unwrap().map(|it| it.unwrap().id).collect();
        ids.sort_unstable();
        ids
    }
    let mut records = [
        json!({"id": 1, "first": 0}),
        json!({"id": 2, "bool": false, "int32": 0, "text": "own", "kind": "narrow", "second": "two"}),
        json!({"id": 3, "int32": 7, "kind": "endless", "first": 9}),
    ];
    records.iter_mut().for_each(|record| record["the sandbox"] = json!({"row": "A"}));
    // A default reads as null only in a field that no record has, such as `float32`.
    records[2]["the sandbox"]["column"] = json!(1);
    let schema = Schema::from_code_generator_request(
        include_bytes!("../../../../cli/tests/schemas/everything.bin"),
        &["All"],
    )?;
    let fixture = Fixture::new();
    let producer = Producer::builder(&fixture.0, schema).memory(Memory::Heap).packed_snapshots(true);
    let mut producer = Box::pin(producer.start()).await?;
    Box::pin(producer.cycle(|writer| records.iter().try_for_each(|it| writer.add_serialized("All", it))))
        .await?;
    Box::pin(producer.stop()).await;

    let plain = fixture.consumer().packed(false).start().await?;
    let (packed, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    for state in [&plain.state(), &packed.state()] {
        assert_eq!((ids(state, "bool", true), ids(state, "int32", -5..=0)), (vec![1, 3], vec![1, 2]));
        assert_eq!((ids(state, "kind", "wide"), ids(state, "kind", "unknown")), (vec![1], vec![]));
        assert_eq!((ids(state, "first", ..), ids(state, "second", "two")), (vec![1, 3], vec![2]));
        assert_eq!(ids(state, "text", "by \"default\"\n"), [1, 3]);
        let filters =
            ["kind!=wide", "int32<0", "first=null", "second!=two", "text=null", "the sandbox.column=9"];
        assert_eq!(filters.map(|filter| count(state, &[filter])), [2, 1, 1, 2, 0, 2]);
        assert_eq!(count(state, &["float32=null"]), 3);
    }
    assert!(packed.read().column_bytes() > 0);
    Ok(())
}

#[tokio::test]
async fn a_struct_that_borrows_finds_packed_records() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish_packed(&padded(["tea", "coffee"].map(String::from))).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = consumer.state();
    let found = state.all_where::<Borrowing>("value", "coffee")?.collect::<Result<Vec<_>>>()?;
    assert!(matches!(found[..], [Borrowing { id: 1, value: "coffee" }]));
    Ok(())
}

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Borrowing<'a> {
    id: u32,
    value: &'a str,
}

#[tokio::test]
async fn only_matches_are_decoded() -> Result<()> {
    let has_column = in_both_forms(&[1_u32, 300], |state| {
        assert_eq!(matching::<u8>(state, "value", ..256)?, [0]);
        assert_refused(matching::<u8>(state, "value", 256..), &["field Item.value:", "300"]);
        Ok(())
    });
    assert!(has_column.await?);
    Ok(())
}

#[tokio::test]
async fn an_unknown_field_and_a_wrong_condition_are_refused() -> Result<()> {
    #[derive(Record)]
    #[hollowcast(name = "Item")]
    struct Later {
        rating: Option<u8>,
        wait: Option<Duration>,
        #[serde(default)]
        tags: Vec<String>,
    }
    let state = hollowcast::testing::consumer(&padded([5_u8])).await?.state();
    assert_refused(matching::<u8>(&state, "vlaue", 1..), &["field Item.vlaue:", r#"["id", "value", "#]);
    assert_refused(matching::<u8>(&state, "value", "5"), &["field Item.value:", "7..=7", "found a string"]);
    assert_refused(matching::<u8>(&state, "value", true), &["expected a range of numbers", "found a bool"]);
    assert_refused(matching::<u8>(&state, "value", ..f64::NAN), &["found a range with NaN"]);
    assert_refused(matching::<u8>(&state, "note", 1..), &["expected a string", "found a range of numbers"]);
    assert_refused(matching::<Decimal>(&state, "value", "5"), &["the dataset stores UInt8", "`State::all`"]);
    assert_eq!(state.all_where::<Padded<u8>>("padding", 1..).err().unwrap().kind(), ErrorKind::Invalid);

    assert_eq!(state.all_where::<Later>("rating", ..)?.count(), 0);
    assert_refused(state.all_where::<Later>("rating", "good"), &["field Item.rating:", "found a string"]);
    assert_refused(state.all_where::<Later>("tags", "new"), &["found a list", "`State::all`"]);
    assert_refused(state.all_where::<Later>("wait", 1..), &["found duration", "`State::all`"]);
    Ok(())
}
