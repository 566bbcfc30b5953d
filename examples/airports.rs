//! Publishes and queries the world's airports as plain Rust structs: `cargo run --example airports --features serde`.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use hollowcast::consumer::{Memory, RefreshListener, StateChange};
use hollowcast::dynamic::DynamicTable;
use hollowcast::{Consumer, Producer, Schema, Store};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

const OLDER: &[u8] = include_bytes!("../cli/airports/03.csv.zst");
const NEWER: &[u8] = include_bytes!("../cli/airports/04.csv.zst");

#[derive(Deserialize, Serialize)]
struct Airport<'a> {
    icao: &'a str,
    name: &'a str,
    country: &'a str,
    elevation: Option<f64>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let dataset = Store::memory().dataset("airports")?;
    let mut producer = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).start().await?;
    publish(&mut producer, OLDER).await?;

    let listener = Arc::new(ClosedAirports::default());
    let consumer =
        Consumer::builder(&dataset).memory(Memory::Heap).listener(listener.clone()).start().await?;
    consumer.require_layout("Airport")?;

    publish(&mut producer, NEWER).await?;
    consumer.refresh().await?;
    println!("{} airports were closed", listener.closed.lock().unwrap().len());

    query(&consumer)?;
    producer.stop().await;
    Ok(())
}

async fn publish(producer: &mut Producer, file: &[u8]) -> Result<()> {
    let mut file = csv::Reader::from_reader(zstd::Decoder::new(file)?);
    let (header, rows) = (file.headers()?.clone(), file.records().collect::<Result<Vec<_>, _>>()?);
    let airports = rows.iter().map(|row| row.deserialize(Some(&header)));
    let airports: Vec<Airport> = airports.collect::<Result<_, _>>()?;

    producer.infer_type("Airport", &["icao"], &airports)?;
    producer
        .cycle(|writer| airports.iter().try_for_each(|airport| writer.add_serialized("Airport", airport)))
        .await?;
    Ok(())
}

fn query(consumer: &Consumer) -> Result<()> {
    let state = consumer.read(); // one version, without a lock
    let airports = state.records("Airport")?;
    if let Some(record) = airports.get("EDDF")? {
        let airport: Airport = record.deserialize()?;
        println!("{} is {}", airport.icao, airport.name);
    }

    let top = top_ten(airports)?;
    println!("most airports above 5,000 feet: {top:?}");

    let in_iceland: usize = airports
        .par_iter()
        .map(|record| Ok(usize::from(record.field::<&str>("country")? == "IS")))
        .sum::<Result<_>>()?;
    println!("{in_iceland} airports are in Iceland");

    for batch in airports.batches(10_000) {
        println!("a batch of {} airports", batch.len());
    }
    Ok(())
}

/// Returns the ten countries with the most airports above 5,000 feet.
fn top_ten(airports: DynamicTable<'_>) -> Result<Vec<(&str, u32)>> {
    let mut counts = HashMap::new();
    for record in airports.iter() {
        let airport: Airport = record.deserialize()?;
        if airport.elevation.is_some_and(|feet| feet > 5000.0) {
            *counts.entry(airport.country).or_insert(0) += 1;
        }
    }
    let mut top = Vec::from_iter(counts);
    top.sort_by_key(|&(country, count)| (Reverse(count), country));
    top.truncate(10);
    Ok(top)
}

/// Collects the codes of the airports that were removed.
#[derive(Default)]
struct ClosedAirports {
    closed: Mutex<Vec<String>>,
}

impl RefreshListener for ClosedAirports {
    fn changed(&self, change: &StateChange) {
        let keys = change.keys("Airport").expect("the consumer requires the type");
        println!("version {}: {} new airports", change.state.version(), keys.added.len());
        self.closed.lock().unwrap().extend(keys.removed.iter().map(ToString::to_string));
    }
}
