//! Lookups by key and index, and the struct as the guard of a consumer.

use chrono::NaiveDate;
use hollowcast::{Consumer, Record, Result, testing};
use rust_decimal::Decimal;
use uuid::Uuid;

use crate::{Fixture, assert_refused, items, start_packed};

#[derive(Debug, PartialEq, Record)]
#[hollowcast(sorted(brand, price))]
struct Product {
    #[hollowcast(key)]
    id: u32,
    #[hollowcast(index, ignore_case)]
    brand: Option<String>,
    #[hollowcast(sorted)]
    price: Decimal,
    #[hollowcast(index)]
    tags: Vec<String>,
}

#[tokio::test]
async fn indexes_find_and_sort_by_value() -> Result<()> {
    let products =
        [(1, Some("Acme"), 10_000), (2, None, 1950), (3, Some("Acme"), 950)].map(|(id, brand, cents)| {
            Product {
                id,
                brand: brand.map(Into::into),
                price: Decimal::new(cents, 2),
                tags: vec!["all".into(), format!("tag{id}")],
            }
        });
    let state = testing::consumer(&products).await?.state();
    let acme = state.find(Product::BRAND, "acme")?;
    let cheap = state.range(Product::PRICE, ..Decimal::new(2000, 2))?;
    let dearest = state.sorted(Product::PRICE)?.next_back();
    assert_eq!(acme.len(), 2);
    assert_eq!(cheap.map(|it| it.unwrap().id).collect::<Vec<_>>(), [3, 2]);
    assert_eq!(dearest.unwrap()?, products[0]);
    assert_eq!(state.find(Product::BRAND, None::<&str>)?, products[1..2]);
    assert_eq!(state.find(Product::TAGS, "tag3")?, products[2..]);
    assert_eq!(state.find(Product::BRAND_PRICE, ("Acme", 100))?, products[..1]);
    assert_eq!(state.get::<Product>((1_u64 << 32) + 1)?, None);
    assert_refused(state.get::<Product>("1"), &["keyed by id (UInt32), not by &str"]);
    assert_eq!(testing::consumer::<Product>(&[]).await?.read().find(Product::TAGS, "all")?, []);
    Ok(())
}

#[tokio::test]
async fn a_record_is_found_by_its_own_key() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    struct Shop(Uuid);
    #[derive(Debug, PartialEq, Record)]
    enum Kind {
        Net,
        Gross,
    }
    #[derive(Debug, PartialEq, Record)]
    struct Rate<'a> {
        #[hollowcast(key)]
        shop: Shop,
        #[hollowcast(key)]
        valid_from: NaiveDate,
        #[hollowcast(key)]
        kind: Kind,
        #[hollowcast(key)]
        step: Decimal,
        #[hollowcast(key)]
        digest: &'a [u8],
    }
    let rates = [Kind::Net, Kind::Gross].map(|kind| Rate {
        shop: Shop(Uuid::max()),
        valid_from: NaiveDate::MAX,
        kind,
        step: Decimal::new(150, 2),
        digest: b"\xff",
    });
    let state = testing::consumer(&rates).await?.state();
    for rate in rates {
        assert_eq!(state.get((&rate.shop, rate.valid_from, &rate.kind, rate.step, rate.digest))?, Some(rate));
    }
    Ok(())
}

#[tokio::test]
async fn a_struct_reads_some_columns_of_a_csv() -> Result<()> {
    #[derive(hollowcast::Record)]
    struct Item<'a> {
        title: &'a str,
        price: f64,
    }
    let dataset = Fixture::of_csv("id,title,price,stock\nT-1,Teapot,19,\nT-2,Kettle,35,4\n", &[]).await.0;
    let consumer = Consumer::builder(&dataset).record::<Item>().start().await?;
    let state = consumer.read(); // one version, without a lock
    let teapot: Option<Item> = state.get("T-1")?;
    assert_eq!(teapot.map(|it| (it.title, it.price)), Some(("Teapot", 19.0)));
    Ok(())
}

#[tokio::test]
async fn a_batch_answers_in_the_order_of_its_keys() -> Result<()> {
    #[derive(hollowcast::Record)]
    struct Item {
        title: String,
        price: f64,
    }
    let dataset = Fixture::of_csv("id,title,price,stock\nT-1,Teapot,19,\nT-2,Kettle,35,4\n", &[]).await.0;
    let consumer = Consumer::builder(&dataset).record::<Item>().start().await?;
    let state = consumer.read(); // one version, without a lock
    let teapot: Option<Item> = state.get("T-1")?;
    let basket: Vec<Option<Item>> = state.get_many(["T-2", "T-9", "T-1"])?;
    assert_eq!(teapot.unwrap().title, "Teapot");
    let prices: Vec<_> = basket.into_iter().map(|item| Some(item?.price)).collect();
    assert_eq!(prices, [Some(35.0), None, Some(19.0)]);
    assert!(state.get_many::<Item>([""; 0])?.is_empty());
    let cheap: Vec<Item> = state.all_where("price", ..20.0)?.collect::<Result<_>>()?;
    let kettles: Vec<Item> = state.all_where("title", "Kettle")?.collect::<Result<_>>()?;
    assert_eq!((cheap.len(), cheap[0].price, kettles.len(), kettles[0].price), (1, 19.0, 1, 35.0));
    assert_refused(state.get_many::<Item>([None, Some(1), None]), &["(Text), not by"]);
    Ok(())
}

#[tokio::test]
async fn a_start_is_refused_if_a_record_cannot_be_read() {
    for (csv, expected) in [
        ("id,title\n1,5\n", ["field Item.value:", r#"["id", "title"]"#]),
        ("id,value\n1,five\n", ["field Item.value:", "stores Text, but the struct has UInt8"]),
        ("id,value\n1,5\n2,\n", ["record \"2\": field Item.value:", "make the field an Option"]),
        ("id,value\n1,5\n2,256\n", ["field Item.value:", "expected u8, found 256"]),
        ("id,value\n1,5\n2,0.5\n", ["field Item.value:", "expected u8, found 0.5"]),
    ] {
        assert_refused(Fixture::of_csv(csv, &[]).await.first::<crate::Item<u8>>().await, &expected);
    }
}

#[tokio::test]
async fn a_consumer_stays_at_the_last_version_that_it_can_read() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish().all(&items([Some(1), Some(2)])).await?;
    let consumer = fixture.consumer().record::<crate::Item<u8>>().start().await?;
    fixture.publish().all(&items([Some(3), None])).await?;
    assert_refused(consumer.refresh().await, &["record \"2\"", "found null"]);
    assert_eq!(consumer.read().get(1)?, items([1_u8]).pop());
    fixture.publish().replace_type().all(&items([4.0, 5.0])).await?;
    consumer.refresh().await?;
    assert_eq!(consumer.read().get(1)?, items([4_u8]).pop());
    Ok(())
}

#[tokio::test]
async fn plain_text_that_an_index_would_miss_or_missort_is_refused() {
    #[derive(Record)]
    struct Item<T> {
        #[hollowcast(sorted)]
        value: T,
    }
    let prices = Fixture::of_csv("id,value\n1,9.50\n", &["value=Text"]).await;
    assert_refused(prices.first::<Item<Decimal>>().await, &["Item.value", "logical type decimal"]);
    let csv = format!("id,value\n1,{:X}\n", Uuid::max());
    assert_refused(
        Fixture::of_csv(&csv, &[]).await.first::<Item<Uuid>>().await,
        &["Item.value", "logical type uuid"],
    );
    assert_eq!(
        Fixture::of_csv(&csv, &["value=uuid"]).await.first::<Item<Uuid>>().await.unwrap().value,
        Uuid::max()
    );
}

#[tokio::test]
async fn owned_structs_read_packed_rows() -> Result<()> {
    let product = |id| Product {
        id,
        brand: Some(format!("brand {}", id % 3)),
        price: id.into(),
        tags: vec!["all".into()],
    };
    let (fixture, products) = (Fixture::new(), (0..3000).map(product).collect::<Vec<_>>());
    fixture.publish().all(&products).await?;
    let (consumer, _folder) = start_packed(fixture.consumer().record::<Product>()).await;
    let state = consumer.read();
    assert_eq!(state.get(7)?, Some(product(7)));
    let found = state.get_many([7, 3000, -1, (1_i64 << 32) + 7, 2999])?;
    assert_eq!(found, [Some(product(7)), None, None, None, Some(product(2999))]);
    assert_eq!(state.find(Product::PRICE, 7)?, [product(7)]);
    assert_eq!(state.find(Product::BRAND, "Brand 1")?.len(), 1000);
    assert_eq!(state.sorted(Product::PRICE)?.collect::<Result<Vec<_>>>()?, products);
    Ok(())
}
