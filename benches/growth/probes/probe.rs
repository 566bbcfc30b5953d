//! Measures the features of the library for Rust. `libraries.py` describes arguments and output.

use std::hint::black_box;
use std::time::Instant;

use anyhow::{Context, Result};
use hollowcast::Consumer;
use hollowcast::dynamic::{DynamicStruct, DynamicValue};

fn report(feature: &str, calls: u32, mut call: impl FnMut() -> Result<usize>) -> Result<()> {
    let began = Instant::now();
    for _ in 0..calls {
        black_box(call()?);
    }
    println!("{feature}\t{}", began.elapsed().as_secs_f64() / f64::from(calls));
    Ok(())
}

fn has_negative_stock(record: DynamicStruct<'_>) -> bool {
    matches!(record.get("stock.value"), Ok(Some(DynamicValue::Int(..0))))
}

#[tokio::main]
async fn main() -> Result<()> {
    let argument = |number| std::env::args().nth(number).context("pass the URL and the number of calls");
    let (url, calls, began) = (argument(1)?, argument(2)?.parse()?, Instant::now());
    let consumer = Consumer::open(url.as_str()).await?;
    println!("start\t{}", began.elapsed().as_secs_f64());
    {
        let state = consumer.read();
        let table = state.records("T0")?;
        let first = || table.get("K-0")?.context("the first record is missing");
        report("read one field", calls, || Ok(has_negative_stock(first()?).into()))?;
        report("read one record", calls, || Ok(first()?.fields().map(black_box).count()))?;
        report("scan", 1, || Ok(table.iter().filter(|record| has_negative_stock(*record)).count()))?;
    }
    println!("waiting");
    std::io::stdin().read_line(&mut String::new())?;
    let began = Instant::now();
    consumer.refresh().await?;
    println!("refresh of one record\t{}", began.elapsed().as_secs_f64());
    Ok(())
}
