//! Tries rollouts on a fleet of real consumers and controllers in one process: `make test-all SUITES=rollouts`.
//!
//! A [`world`] has [hosts](host) that run a [`shop`] on a [`catalogue`]. Each of the [`trials`] prints its [`figures`], and has a control that shows
//! that it can fail.

#![forbid(unsafe_code)]

mod catalogue;
mod figures;
mod host;
mod metrics;
mod mistakes;
mod shop;
mod time;
mod trials;
mod world;

use std::time::Instant;

use anyhow::Result;
use clap::{Parser, ValueEnum, value_parser};

use figures::Figures;

/// Tries rollouts with bad data, failing hosts and failing controllers, and fails if a figure is missed
#[derive(Parser)]
#[command(after_help = "Examples:
  make test-all SUITES=rollouts OPTIONS='--seed 1000'
  make test-all SUITES=rollouts OPTIONS='bad-data --seeds 5 --consumers 1000'")]
struct Options {
    /// The trials to run [default: all]
    parts: Vec<Part>,
    /// The first seed
    #[arg(long, default_value_t = 1)]
    seed: u32,
    /// Consumers, except in the trial `reports`
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(10..))]
    consumers: u32,
    /// Seeds for each kind of bad data
    #[arg(long, default_value_t = 50, value_parser = value_parser!(u32).range(1..))]
    seeds: u32,
    /// Good versions
    #[arg(long, default_value_t = 1000, value_parser = value_parser!(u32).range(10..))]
    versions: u32,
    /// Rollouts with failing controllers
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(10..))]
    rollouts: u32,
    /// Versions that are taken back in real time
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u32).range(1..))]
    rounds: u32,
    /// Consumers in the trial `reports`
    #[arg(long, default_value_t = 1000, value_parser = value_parser!(u32).range(10..))]
    fleet: u32,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Part {
    /// Bad data stays in its ring
    BadData,
    /// Good versions reach everyone while consumers are killed and the store fails
    GoodData,
    /// No ring is reached early while controllers are killed, paused and doubled
    Controllers,
    /// The way back takes less than a second of real time, with NATS
    Back,
    /// Reports name frozen consumers, and no refresh depends on them
    Reports,
}

fn main() -> Result<()> {
    run(&Options::parse())
}

fn run(options: &Options) -> Result<()> {
    let mut figures = Figures::default();
    for part in if options.parts.is_empty() { Part::value_variants() } else { &options.parts } {
        let trial = match part {
            Part::BadData => trials::bad_data::run,
            Part::GoodData => trials::good_data::run,
            Part::Controllers => trials::controllers::run,
            Part::Back => trials::back::run,
            Part::Reports => trials::reports::run,
        };
        let begun = Instant::now();
        trial(options, &mut figures)?;
        println!("  took {:.1?}\n", begun.elapsed());
    }
    figures.conclude()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_small(arguments: &str) {
        run(&Options::parse_from(format!("trials --consumers 12 {arguments}").split(' '))).unwrap();
    }

    #[test]
    fn bad_data_stays_in_its_ring() {
        run_small("bad-data --seeds 1");
    }

    #[test]
    fn good_versions_reach_everyone() {
        run_small("good-data --versions 10");
    }

    #[test]
    fn failing_controllers_reach_no_ring_early() {
        run_small("controllers --rollouts 10");
    }

    #[test]
    fn reports_name_frozen_consumers_and_change_no_refresh() {
        run_small("reports --fleet 20");
    }
}
