//! Prints the metrics of a consumer and a producer for Prometheus: `cargo run --example metrics`.
//!
//! A consumer keeps its own metrics, which the alerts of the Helm chart use. For a producer, a listener counts the cycles.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use hollowcast::consumer::Memory;
use hollowcast::producer::{ChangedRecords, CycleEvent, CycleListener, CycleStep, Writer};
use hollowcast::{Consumer, Producer, Schema, Store};

use generated::stock_capnp::item;

mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod stock_capnp;
}

#[tokio::main]
async fn main() -> Result<()> {
    let dataset = Store::memory().dataset("stock")?;
    let counters = Arc::new(Counters::default());
    let mut producer = Producer::builder(&dataset, Schema::of::<item::Owned>()?)
        .memory(Memory::Heap)
        .listener(counters.clone())
        .validator(ChangedRecords::new("every item has a price", "Item", |change| {
            change.after().is_none_or(|item| item.typed::<item::Owned>().get_cents() > 0)
        }))
        .start()
        .await?;
    producer.cycle(|writer| write_items(writer, 100)).await?;
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).start().await?;

    // The first of these cycles changes a price, the second changes nothing, and the validator refuses the third.
    for cents in [120, 120, 0] {
        if let Err(error) = producer.cycle(|writer| write_items(writer, cents)).await {
            eprintln!("{error}");
        }
        consumer.refresh().await?;
    }

    counters.print();
    // A service returns this text at /metrics.
    print!("{}", consumer.metrics());
    producer.stop().await;
    Ok(())
}

/// Stands for the registry of your metrics library. A cycle waits for its listeners, so they only count.
#[derive(Default)]
struct Counters(Mutex<BTreeMap<String, u64>>);

impl Counters {
    fn add(&self, name: &str, amount: u64) {
        *self.0.lock().unwrap().entry(name.to_owned()).or_default() += amount;
    }

    fn print(&self) {
        for (name, count) in self.0.lock().unwrap().iter() {
            println!("{name} {count}");
        }
    }
}

impl CycleListener for Counters {
    fn reached(&self, event: &CycleEvent<'_>) {
        match event.step {
            CycleStep::Published(publication) => {
                self.add("cycles_published_total", 1);
                self.add("cycle_microseconds_total", event.elapsed.as_micros() as u64);
                for (_, _, changes) in &publication.types {
                    self.add("changed_records_total", changes.added + changes.changed + changes.removed);
                }
            }
            CycleStep::Unchanged(_) => self.add("cycles_unchanged_total", 1),
            CycleStep::Failed { stage, .. } => {
                self.add(&format!("cycles_failed_total{{stage=\"{stage}\"}}"), 1);
            }
            _ => (),
        }
    }
}

/// Writes a thousand items, with five of each in stock. All but the first cost 100 cents.
fn write_items(writer: &Writer, cents_of_first: u32) -> hollowcast::Result<()> {
    for sku in 0..1000 {
        writer.add::<item::Owned>(|mut item| {
            item.set_sku(sku);
            item.set_cents(if sku == 0 { cents_of_first } else { 100 });
            item.set_stock(5);
        })?;
    }
    Ok(())
}
