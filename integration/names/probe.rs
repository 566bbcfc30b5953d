//! The readers in Rust for `table.py`, which describes arguments and output.

use hollowcast::consumer::{Memory, Wait};
use hollowcast::state::FromRow;
use hollowcast::{Consumer, Dataset, Record, Result};

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Snake {
    #[serde(default)]
    unit_price: i64,
}

#[derive(Record)]
#[hollowcast(name = "Item")]
#[serde(rename_all = "camelCase")]
struct Camel {
    #[serde(default)]
    unit_price: i64,
}

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Aliased {
    #[serde(alias = "cost", alias = "Unit Price")]
    unit_price: Option<i64>,
}

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Required {
    #[serde(rename = "unitPrice")]
    price: i64,
}

async fn read<T: for<'s> FromRow<'s>>(url: &str, price: fn(T) -> i64) -> Result<String> {
    let builder = Consumer::builder(&Dataset::open(url)?).memory(Memory::Heap).wait(Wait::Never);
    let consumer = Box::pin(builder.record::<T>().start()).await?;
    let item = consumer.read().get::<T>(1)?.expect("the dataset has the key");
    Ok(format!("{}\t{}", price(item), consumer.status().unfilled_fields.join(",")))
}

#[tokio::main]
async fn main() {
    for request in std::env::args().skip(1) {
        let (reader, url) = request.split_once('=').expect("a reader and a dataset");
        let answer = match reader {
            "snake" => read::<Snake>(url, |item| item.unit_price).await,
            "camel" => read::<Camel>(url, |item| item.unit_price).await,
            "aliased" => read::<Aliased>(url, |item| item.unit_price.unwrap_or(0)).await,
            _ => read::<Required>(url, |item| item.price).await,
        };
        println!(
            "{}",
            answer.unwrap_or_else(|error| format!("error\t{}", error.to_string().replace('\n', " ")))
        );
    }
}
