//! Consumers that hold one part of a type (semantics 37).

mod histories;
mod hosts;
mod reading;
mod transfers;

use std::collections::BTreeMap;

use hollowcast::identifiers::ContentHash;
use hollowcast::internal::format::sections::sharding::ShardSizes;
use hollowcast::producer::{Deltas, Publication};
use hollowcast::{Producer, State};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::fixture::Fixture;
use crate::support::cities::{add, schema, upsert};
use crate::support::published;

/// Runs a test on a paused clock, and on a thread whose sections have about `section_bytes`.
fn run<T: Send>(section_bytes: u64, test: impl AsyncFnOnce() -> T + Send) -> T {
    hollowcast::internal::workers::on_one_thread(|| {
        ShardSizes::intend_on_this_thread(section_bytes);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.unwrap().block_on(test())
    })
}

/// The part of a city by the definition in `docs/internals/format.md`: the first bits of its key hash.
fn index_of(state: &State, id: u32, count: u32) -> u32 {
    let hash = xxh3_64_with_seed(&id.to_le_bytes(), state.seed().0);
    hash.checked_shr(64 - count.ilog2()).unwrap_or(0) as u32
}

/// A name of 128 letters that compresses only to a half.
fn name(id: u32, turn: u32) -> String {
    (0..4).map(|word| ContentHash::of(format!("{id} {turn} {word}").as_bytes()).to_string()).collect()
}

/// A producer that allows 16 parts, and has published `count` cities.
async fn producer(fixture: &Fixture, deltas: Deltas, count: u32) -> Producer {
    let mut producer = fixture.producer_builder(schema()).parts(16).deltas(deltas).start().await.unwrap();
    let cycle = producer.cycle(|writer| (0..count).try_for_each(|id| add(writer, &[(id, &name(id, 0))])));
    published(cycle.await);
    producer
}

/// The names of the cities that `state` holds.
fn held(state: &State) -> BTreeMap<u32, String> {
    let rows = state.held("City").unwrap().rows().map(|row| row.reader());
    rows.map(|row| (row.u32(0), row.text(0).unwrap().unwrap().to_owned())).collect()
}

/// Checks that `state` holds its part of `count` cities, of which the first `renamed` have their second name.
#[track_caller]
fn check(state: &State, count: u32, renamed: u32) {
    let part = state.part("City").unwrap().part();
    let ids = (0..count).filter(|id| index_of(state, *id, part.count()) == part.index());
    assert_eq!(held(state), ids.map(|id| (id, name(id, u32::from(id < renamed)))).collect());
}

/// Gives the first `count` cities their second name.
async fn rename(producer: &mut Producer, count: u32) -> Publication {
    let cycle =
        producer.incremental(|writer| (0..count).try_for_each(|id| upsert(writer, &[(id, &name(id, 1))])));
    published(cycle.await)
}
