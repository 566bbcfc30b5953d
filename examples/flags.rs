//! Takes a bad version back at once with a pin: `cargo run --example flags`.
//!
//! A feature flag has a share of the users, a set of segments that always see the feature, and a map of overrides for
//! single users (see `schemas/flags.capnp`). When the feature turns out to be broken, an operator pins all consumers to
//! the version before. That needs no producer, and the consumers fetch no records, because they have kept that state.

use anyhow::{Context, Result};
use hollowcast::announce::InProcessBus;
use hollowcast::collections::{MapView, SetView};
use hollowcast::consumer::Memory;
use hollowcast::rollout::Staging;
use hollowcast::{Consumer, Operator, Producer, Schema, Store, Version};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use generated::flags_capnp::flag;

mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod flags_capnp;
}

const FLAG: &str = "new-search";
const USERS: u64 = 50_000;
/// The ring of all consumers that have no pin of their own.
const EVERYONE: &str = "";

#[tokio::main]
async fn main() -> Result<()> {
    // A bus tells consumers of each version and each pin at once. Between processes, NATS or Kafka does that.
    let (dataset, bus) = (Store::memory().dataset("flags")?, InProcessBus::new());
    let schema = Schema::of::<flag::Owned>()?;
    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).bus(&bus).start().await?;
    let good = publish(&mut producer, 20).await?;

    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).bus(&bus).start().await?;
    show("at the start", &consumer).await?;

    publish(&mut producer, 80).await?;
    show("more users", &consumer).await?;

    let mut operator = Operator::new(&dataset, "release desk").bus(&bus);
    operator.pin(EVERYONE, good, "the new search is too slow").await?;
    show("pinned", &consumer).await?;

    // The producer can go on publishing. Consumers stay where they are until the pin is released.
    let fixed = publish(&mut producer, 0).await?;
    show("fixed, but still pinned", &consumer).await?;

    // After consumers were sent back, a release names the version that is good.
    operator.unpin_at(EVERYONE, fixed, Staging::ByPolicy).await?;
    show("released", &consumer).await?;
    producer.stop().await;
    Ok(())
}

/// Gives the feature to the staff, and to a share of all other users. Two users have chosen for themselves.
async fn publish(producer: &mut Producer, percent: u8) -> Result<Version> {
    let cycle = producer.cycle(|writer| {
        writer.add::<flag::Owned>(|mut flag| {
            flag.set_name(FLAG);
            flag.set_salt(FLAG);
            flag.set_to_percent(percent);
            flag.reborrow().init_segments(1).set(0, "staff");
            // Sets and maps can be written in any order. The producer sorts them.
            let mut overrides = flag.init_overrides(2);
            for (at, (user, is_on)) in (0..).zip([(200, false), (7, true)]) {
                let mut entry = overrides.reborrow().get(at);
                entry.set_user(user);
                entry.set_is_on(is_on);
            }
        })
    });
    Ok(cycle.await?.version())
}

/// Decides whether a user sees a feature. `MapView` and `SetView` search the record in place.
fn is_on(flag: flag::Reader<'_>, user: u64) -> Result<bool> {
    let overrides = MapView::new(flag.get_overrides()?, |entry| Ok(entry.get_user()));
    if let Some(entry) = overrides.get(&user)? {
        return Ok(entry.get_is_on());
    }
    let segment = if user.is_multiple_of(100) { "staff" } else { "customers" };
    if SetView::new(flag.get_segments()?).contains(segment)? {
        return Ok(true);
    }
    // A hash gives each user the same answer every time. With its own salt, each flag reaches other users first.
    let bucket = (xxh3_64_with_seed(flag.get_salt()?.as_bytes(), user) % 100) as u8;
    Ok((flag.get_from_percent()..flag.get_to_percent()).contains(&bucket))
}

async fn show(step: &str, consumer: &Consumer) -> Result<()> {
    // A service only reads. This program refreshes first, so that it cannot be quicker than the bus.
    consumer.refresh().await?;
    let flags = consumer.table::<flag::Owned, String>()?;
    let state = consumer.read();
    let flag = flags.get(&state, FLAG).context("the flag is missing")?;

    let mut count = 0;
    for user in 0..USERS {
        count += u64::from(is_on(flag, user)?);
    }
    let percent = 100.0 * count as f64 / USERS as f64;
    println!("{step}: version {}, {percent:.0} % of the users see the feature", state.version());
    if let Some(hold) = consumer.hold() {
        println!("  held by {}", hold.by);
    }
    Ok(())
}
