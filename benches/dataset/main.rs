//! Measures publishing, following and reading a dataset of movies, next to the limits of the machine.
//!
//! `cargo bench -p hollowcast-benches --bench dataset -- [--records N] [--rounds N] [--only PART] [--json FILE]`. The part `endurance` takes long and runs only with
//! `--only endurance [--cycles N]`. All data is in a temporary folder. Each figure is the median of all rounds, with the lowest and the highest value.

#![allow(missing_docs, unreachable_pub)]

mod cycles;
mod endurance;
mod follower;
mod helper;
mod lookups;
mod pins;
mod scans;

use std::path::PathBuf;

use clap::{Parser, Subcommand, ValueEnum};
use hollowcast_measure::machine;
use hollowcast_measure::report::Report;

#[derive(Parser)]
struct Arguments {
    #[command(subcommand)]
    role: Option<Role>,
    #[command(flatten)]
    options: Options,
    /// Given by `cargo bench`
    #[arg(long, hide = true)]
    bench: bool,
}

/// Selects the measurements and their size.
#[derive(clap::Args, Clone)]
struct Options {
    /// Number of records in the dataset
    #[arg(long, default_value_t = 1_000_000)]
    records: u32,
    /// Number of rounds
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// Number of cycles in the endurance run
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u32).range(10..))]
    cycles: u32,
    /// Turn off compaction in the follower
    #[arg(long)]
    never_compact: bool,
    /// Run only this part
    #[arg(long, value_enum)]
    only: Option<Part>,
    /// Write all figures to this file
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    Cycles,
    Lookups,
    Follower,
    Pins,
    Endurance,
}

#[derive(Subcommand)]
enum Role {
    /// Follow the dataset, in a process of its own
    #[command(hide = true)]
    Follow(follower::FollowerArguments),
    /// Follow the dataset of the endurance run
    #[command(hide = true)]
    Endure(endurance::ConsumerArguments),
    /// Start a consumer of the endurance run and exit
    #[command(hide = true)]
    StartCold(endurance::ConsumerArguments),
}

fn main() -> anyhow::Result<()> {
    let arguments = Arguments::parse();
    let runtime = tokio::runtime::Runtime::new()?;
    match arguments.role {
        Some(Role::Follow(arguments)) => runtime.block_on(follower::follow(&arguments)),
        Some(Role::Endure(arguments)) => runtime.block_on(endurance::follow(&arguments)),
        Some(Role::StartCold(arguments)) => runtime.block_on(endurance::start_cold(&arguments)),
        None => runtime.block_on(measure(&arguments.options)),
    }
}

async fn measure(options: &Options) -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let mut report = Report::default();
    println!("{} records, {} rounds; {}", options.records, options.rounds, machine::description());
    let is_selected = |part| options.only.is_none_or(|only| only == part);
    let folder = folder.path();
    if is_selected(Part::Cycles) {
        Box::pin(cycles::measure(options, &folder.join("cycles"), &mut report)).await?;
    }
    if is_selected(Part::Lookups) {
        lookups::measure(options, &folder.join("lookups"), &mut report).await?;
    }
    if is_selected(Part::Follower) {
        follower::measure(options, &folder.join("follower"), &mut report).await?;
    }
    if is_selected(Part::Pins) {
        pins::measure(options, &folder.join("pins"), &mut report).await?;
    }
    if options.only == Some(Part::Endurance) {
        endurance::measure(options, &folder.join("endurance"), &mut report).await?;
    }
    if let Some(path) = &options.json {
        let figures = serde_json::to_string_pretty(&report.json(&machine::description()))?;
        std::fs::write(path, figures + "\n")?;
    }
    Ok(())
}
