//! The simulation: real producers, consumers, operators, controllers and retention over a faulty store, on simulated time and one thread.
//!
//! `docs/internals/simulation.md` lists the faults and the checks. `HOLLOWCAST_SIMULATION_SEED=<seed>` prints the trace of one run, and
//! `HOLLOWCAST_SIMULATION_REFRESHES=<n>` runs seeds from 1 on until consumers have refreshed n times.

mod bus;
mod copies;
mod intrusion;
mod judge;
mod mirroring;
mod process;
mod recovery;
mod roles;
mod run;
mod summary;
mod trace;
mod world;

#[allow(dead_code, reason = "the model test uses the rest")]
#[path = "../model"]
mod model {
    pub(crate) mod choices;
    pub(crate) mod content;
    pub(crate) mod editions;
    pub(crate) mod encoding;
    pub(crate) mod kind;
    pub(crate) mod record;
    pub(crate) mod shape;
    pub(crate) mod value;
}

#[allow(dead_code, reason = "the tests of the library use the rest")]
#[path = "../library/support"]
mod support {
    pub(crate) mod cities;
    pub(crate) mod declarations;
    pub(crate) mod flawed_snapshots;
}

use std::collections::VecDeque;
use std::thread;

use run::Run;
use summary::Summary;

/// The default number of refreshes.
const REFRESHES: u64 = 80_000;

#[test]
fn all_checks_hold_under_faults() {
    if let Some(seed) = variable("HOLLOWCAST_SIMULATION_SEED") {
        let run = Run::of(seed);
        println!("{}", run.trace.lines.join("\n"));
        return run.expect_success();
    }
    let refreshes = variable("HOLLOWCAST_SIMULATION_REFRESHES").unwrap_or(REFRESHES);
    let mut summary = Summary::default();
    for run in runs() {
        run.expect_success();
        summary.add(&run.trace);
        if summary.refreshes() >= refreshes {
            break;
        }
    }
    println!("{summary}");
    if refreshes >= REFRESHES {
        summary.expect_every_event();
    }
}

#[test]
fn all_checks_hold_against_a_writer_without_the_key() {
    if let Some(seed) = variable("HOLLOWCAST_SIMULATION_SEED") {
        intrusion::run(seed);
        return;
    }
    let seeds = (variable("HOLLOWCAST_SIMULATION_REFRESHES").unwrap_or(REFRESHES) / 8000).max(4);
    let untrusted: usize = (1..=seeds).map(intrusion::run).sum();
    println!("consumers refused {untrusted} refreshes in {seeds} intrusions");
    assert!(untrusted > 0);
}

#[test]
fn all_checks_hold_in_mirrors() {
    expect_events("mirrors", mirroring::play, &mirroring::EXPECTED);
}

#[test]
fn all_checks_hold_with_copies() {
    expect_events("copies", copies::play, &copies::EXPECTED);
}

/// Plays some seeds, which together must meet all `expected` events.
fn expect_events<F: Future<Output = mirroring::Events>>(what: &str, play: fn(u64) -> F, expected: &[&str]) {
    let run = |seed| intrusion::on_simulated_time(seed, what, play);
    if let Some(seed) = variable("HOLLOWCAST_SIMULATION_SEED") {
        return println!("{:#?}", run(seed));
    }
    let seeds = (variable("HOLLOWCAST_SIMULATION_REFRESHES").unwrap_or(REFRESHES) / 4000).max(4);
    let mut events = mirroring::Events::new();
    for (event, times) in (1..=seeds).flat_map(run) {
        *events.entry(event).or_default() += times;
    }
    println!("{seeds} runs with {what}: {events:#?}");
    assert_eq!(expected.iter().find(|event| !events.contains_key(**event)), None, "no run met it");
}

#[test]
fn every_recovery_of_a_signed_dataset_ends_well() {
    let run = |seed| intrusion::on_simulated_time(seed, "a recovery", recovery::play);
    if let Some(seed) = variable("HOLLOWCAST_SIMULATION_SEED") {
        return println!("{:?}", run(seed));
    }
    let seeds = (variable("HOLLOWCAST_SIMULATION_REFRESHES").unwrap_or(REFRESHES) / 4000).max(20);
    let taken: Vec<_> = (1..=seeds).flat_map(run).collect();
    for way in recovery::WAYS {
        let count = taken.iter().filter(|taken| **taken == way).count();
        println!("{count} of {} recoveries: {way}", taken.len());
        assert!(count > 0, "{way}");
    }
}

#[test]
fn a_seed_gives_the_same_trace_again() {
    for seed in 1..=4 {
        let [first, second] = [seed; 2].map(|seed| Run::of(seed).trace.lines);
        assert_eq!(first.iter().zip(&second).find(|(first, second)| first != second), None, "seed {seed}");
        assert!(first.len() == second.len() && first.len() > 1000, "seed {seed}");
    }
}

/// Runs seeds on all processors. Returns the runs in order, so that the result is the same on every machine.
fn runs() -> impl Iterator<Item = Run> {
    let mut threads = (1..).map(|seed| thread::spawn(move || Run::of(seed)));
    let processors = thread::available_parallelism().map_or(1, usize::from);
    let mut running: VecDeque<_> = threads.by_ref().take(processors).collect();
    threads.map(move |next| {
        running.push_back(next);
        running.pop_front().unwrap().join().expect("a run catches its panics")
    })
}

fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} must be a number, found {text}")))
}
