//! The model test: random chains of versions, compared with plain maps.
//!
//! Each chain takes a random dataset through some forty random steps: cycles, rollbacks, breaks, pins, versions that are held back, retention,
//! added snapshots, failures, damaged versions, takeovers, and restarts of producers and consumers with other settings. After each step, states are
//! compared with the map of their version, by a scan and by lookups of all keys that exist, existed or never existed. At the end, every version is
//! reached by snapshot, by deltas and by reverse deltas, and the store is verified. A consumer with random indexes compares their
//! answers with scans. In some chains, the consumers pack their rows. In some, the snapshots are packed, and at the end one of them gets a flaw.
//!
//! A failure prints the seed of its chain. `HOLLOWCAST_MODEL_SEED=<seed>` runs only that chain, `HOLLOWCAST_MODEL_CHAINS=<n>` the first n.
//! Everything follows from the seed, except when a background snapshot is ready.

mod added_snapshots;
mod breaks;
mod chain;
mod choices;
mod consumers;
mod content;
mod cycles;
mod editions;
mod encoding;
mod holds;
mod index_answers;
mod index_keys;
mod kind;
mod mover;
mod observer;
mod outcomes;
mod producers;
mod record;
mod searcher;
mod shape;
mod standby;
mod statements;
mod tally;
mod upkeep;
mod value;

#[allow(dead_code, reason = "the tests of the library use the rest")]
#[path = "../library/support/mod.rs"]
mod support;

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use chain::Chain;
use tally::Tally;

/// Default number of chains.
const CHAINS: u64 = 1000;
/// The share of chains in a local folder: one in this many. The others are in memory.
const ON_DISK: u64 = 50;

/// Most chains at a time, because their files lie in memory.
const WORKERS: usize = 8;

#[test]
fn states_match_plain_maps_by_every_route() {
    if let Some(seed) = variable("HOLLOWCAST_MODEL_SEED") {
        println!("{:?}", run(seed));
        return;
    }
    let chains = variable("HOLLOWCAST_MODEL_CHAINS").unwrap_or(CHAINS);
    let next = AtomicU64::new(0);
    let total = Mutex::new(Tally::default());
    let work = || {
        while let seed = next.fetch_add(1, Ordering::Relaxed)
            && seed < chains
        {
            let _failing = Failing { seed, next: &next };
            let tally = run(seed);
            total.lock().expect("no other chain failed").add(&tally);
        }
    };
    let workers = std::thread::available_parallelism().map_or(1, usize::from).min(WORKERS);
    std::thread::scope(|scope| {
        for _ in 0..workers {
            scope.spawn(work);
        }
    });
    let total = total.into_inner().expect("no chain failed");
    println!("{total:?}");
    total.check(chains);
}

/// Runs the chain of `seed`.
fn run(seed: u64) -> Tally {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let chain = Chain::new(seed, seed % ON_DISK == ON_DISK - 1).await;
        Box::pin(chain.run()).await
    })
}

fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} must be a number, found {text}")))
}

/// Prints how to repeat a chain that failed, and stops the other threads.
struct Failing<'n> {
    seed: u64,
    next: &'n AtomicU64,
}

impl Drop for Failing<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.next.store(u64::MAX / 2, Ordering::Relaxed);
            let seed = self.seed;
            eprintln!(
                "chain {seed} failed; run it with: HOLLOWCAST_MODEL_SEED={seed} cargo test --test model"
            );
        }
    }
}
