//! A record is found by the value that it reads as, or its version is refused.

use std::net::SocketAddr;

use hollowcast::state::IndexDefinition;
use hollowcast::{Record, Result};

use crate::{Fixture, Item, assert_refused};

#[derive(Debug, PartialEq, Record)]
enum Tier {
    #[serde(alias = "Pro")]
    Business,
    #[serde(other)]
    Unknown,
}

#[derive(Debug, PartialEq, Record)]
#[hollowcast(name = "Item")]
struct Indexed<T> {
    #[hollowcast(index)]
    value: T,
}

async fn of_json(lines: &str) -> Fixture {
    Fixture::of_file(".jsonl", lines, &[]).await
}

#[tokio::test]
async fn a_search_returns_structs_and_the_errors_of_reading_them() -> Result<()> {
    let fixture = Fixture::of_csv("id,value\n1,30\n2,10\n3,20\n4,300\n", &[]).await;
    let by_value = IndexDefinition::sorted("value", "Item", ["value", "id"]);
    let state = fixture.consumer().index(by_value).start().await?.state();
    let search = state.search_for::<Item<u8>>()?.order_by("value")?.after((10_u32, 2_u32))?;
    let mut found = search.rows()?;
    let page = found.by_ref().take(2).collect::<Result<Vec<_>>>()?;
    assert_eq!(page, [Item { id: 3, value: 20 }, Item { id: 1, value: 30 }]);
    assert_refused(found.next().expect("the last record is too large"), &["Item.value", "300"]);
    assert_refused(state.search_for::<Item<bool>>(), &["Item.value"]);
    Ok(())
}

#[tokio::test]
async fn a_variant_in_an_index_must_have_its_own_name() -> Result<()> {
    for (stored, read) in [("Pro", Tier::Business), ("Free", Tier::Unknown)] {
        let fixture = Fixture::of_csv(&format!("id,value\n1,{stored}\n"), &[]).await;
        assert_refused(fixture.first::<Indexed<Tier>>().await, &["Item.value", stored, "would miss"]);
        assert_eq!(fixture.first::<Item<Tier>>().await?.value, read);
    }
    let listed = of_json(r#"{"id":1,"value":["Business","Pro"]}"#).await;
    assert_refused(listed.first::<Indexed<Vec<Tier>>>().await, &["Item.value.1", "Pro"]);

    let fixture = Fixture::of_csv("id,value\n1,Business\n2,Unknown\n", &[]).await;
    let state = fixture.consumer().record::<Indexed<Tier>>().start().await?.state();
    for value in [Tier::Business, Tier::Unknown] {
        assert_eq!(state.find(Indexed::<Tier>::VALUE, &value)?, [Indexed { value }]);
    }
    Ok(())
}

#[tokio::test]
async fn a_variant_in_a_key_must_have_its_own_name() {
    #[derive(Record)]
    struct Item {
        #[hollowcast(key)]
        id: Tier,
    }
    #[derive(Record)]
    #[hollowcast(name = "Item")]
    struct Undeclared {
        id: Tier,
    }
    let fixture = Fixture::of_csv("id\nPro\n", &[]).await;
    for consumer in [fixture.consumer().record::<Item>(), fixture.consumer().record::<Undeclared>()] {
        assert_refused(consumer.start().await, &["Item.id", "Pro", "would miss"]);
    }
}

#[tokio::test]
async fn an_indexed_field_takes_no_default_and_no_alias() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    struct Item {
        #[hollowcast(index)]
        #[serde(default, alias = "count")]
        stock: u8,
        #[hollowcast(index)]
        #[serde(default)]
        tags: Vec<String>,
    }
    let first = r#"{"id":1,"stock":2,"tags":["a"]}"#;
    for (second, reason) in [(r#"{"id":2}"#, "its default"), (r#"{"id":2,"count":3}"#, "alias `count`")] {
        let fixture = of_json(&format!("{first}\n{second}")).await;
        assert_refused(fixture.first::<Item>().await, &["record \"2\"", "Item.stock", reason]);
    }
    // An index has no entry for an empty list either.
    let fixture = of_json(&format!("{first}\n{}", r#"{"id":2,"stock":0}"#)).await;
    let state = fixture.consumer().record::<Item>().start().await?.state();
    assert_eq!(state.find(Item::STOCK, 0)?, [Item { stock: 0, tags: Vec::new() }]);
    Ok(())
}

#[tokio::test]
async fn an_indexed_value_must_not_change_when_it_is_read() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    struct Host(#[hollowcast(text)] SocketAddr);

    let fixture = Fixture::of_csv("id,value\n1,[0::1]:80\n", &[]).await;
    assert_refused(fixture.first::<Indexed<Host>>().await, &["Item.value", "[0::1]:80", "[::1]:80"]);
    fixture.first::<Item<Host>>().await?;

    let fixture = Fixture::of_csv("id,value\n1,0.123456789012\n", &[]).await;
    assert_refused(fixture.first::<Indexed<f32>>().await, &["Item.value", "f64"]);
    let fixture = Fixture::of_csv("id,value\n1,0.1\n", &[]).await;
    let state = fixture.consumer().record::<Indexed<f32>>().start().await?.state();
    assert_eq!(state.find(Indexed::<f32>::VALUE, 0.1_f32)?.len(), 1);
    Ok(())
}
