//! Turns the events of a producer and a consumer into metrics: `cargo run --example metrics`.
//!
//! Counters come from a listener that hears of each cycle and each refresh. Gauges are read from the consumer when
//! somebody asks for them. The program prints both in the text format of Prometheus.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use hollowcast::consumer::{Memory, Refresh, RefreshListener};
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
    let consumer =
        Consumer::builder(&dataset).memory(Memory::Heap).listener(counters.clone()).start().await?;

    // The first of these cycles changes a price, the second changes nothing, and the validator refuses the third.
    for cents in [120, 120, 0] {
        if let Err(error) = producer.cycle(|writer| write_items(writer, cents)).await {
            eprintln!("{error}");
        }
        consumer.refresh().await?;
    }

    counters.print();
    print_gauges(&consumer)?;
    producer.stop().await;
    Ok(())
}

/// Stands for the registry of your metrics library. A cycle or refresh waits for its listeners, so they only count.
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

impl RefreshListener for Counters {
    fn refreshed(&self, refresh: &Refresh) {
        // A refresh that finds no other version has no route.
        if let Some(route) = refresh.route {
            self.add(&format!("refreshes_total{{route=\"{route}\"}}"), 1);
            self.add("fetched_bytes_total", refresh.fetched_bytes);
        }
    }

    fn failed(&self, error: &hollowcast::Error) {
        self.add(&format!("refreshes_failed_total{{kind=\"{:?}\"}}", error.kind()), 1);
    }
}

fn print_gauges(consumer: &Consumer) -> Result<()> {
    // Alert on the age. It grows while the store is out of reach, and the consumer goes on serving its last version.
    println!("age_seconds {}", consumer.confirmed_at().elapsed().unwrap_or_default().as_secs());
    println!("held_by_a_pin {}", u8::from(consumer.hold().is_some()));
    // Old states that readers still hold take memory.
    println!("retired_states {}", consumer.retired().count);

    // Figures that are computed from one state all belong to the same version.
    let items = consumer.table::<item::Owned, u32>()?;
    let state = consumer.read();
    let cents = items.iter(&state).map(|item| u64::from(item.get_cents()) * u64::from(item.get_stock()));
    println!("version {}", state.version());
    println!("items {}", items.len(&state));
    println!("stock_value_cents {}", cents.sum::<u64>());
    Ok(())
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
