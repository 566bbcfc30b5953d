//! Measures how fast a fleet follows a producer, and how fast a consumer starts, each beside plain downloads of the same bytes.
//!
//! `make bench NAME=fleet` builds and runs it, on a real S3 server and a real NATS server. `bench-fleet --help` lists
//! the options.

#![forbid(unsafe_code)]

mod announcements;
mod cold;
mod download;
mod host;
mod link;
mod plain;

use clap::{Parser, Subcommand, ValueEnum};
use hollowcast_measure::machine;

#[derive(Parser)]
struct Arguments {
    #[command(subcommand)]
    role: Option<Role>,
    #[command(flatten)]
    options: Options,
}

/// Measures a fleet on real servers
#[derive(clap::Args)]
struct Options {
    /// Measure only this part
    #[arg(long, value_enum)]
    only: Option<Part>,
    /// Number of processes with ten consumers each that follow announcements
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    processes: u32,
    /// Number of announced versions
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..))]
    versions: u32,
    /// Number of movies in the dataset of the cold starts
    #[arg(long, default_value_t = 1_000_000)]
    records: u32,
    /// Megabytes that the link of the cold starts carries in a second
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    bandwidth: u32,
    /// Number of cold starts
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    starts: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    Announcements,
    ColdStarts,
}

/// Processes that the program starts.
#[derive(Subcommand)]
enum Role {
    /// Follow a dataset with several consumers
    #[command(hide = true)]
    Host(host::HostArguments),
    /// Start a consumer without any local data
    #[command(hide = true)]
    Start(cold::StartArguments),
    /// Download an object
    #[command(hide = true)]
    Download(download::DownloadArguments),
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let Arguments { role, options } = Arguments::parse();
    match role {
        Some(Role::Host(arguments)) => host::run(arguments).await,
        Some(Role::Start(arguments)) => cold::start(&arguments).await,
        Some(Role::Download(arguments)) => download::run(&arguments).await,
        None => measure(&options).await,
    }
}

async fn measure(options: &Options) -> anyhow::Result<()> {
    println!("{}", machine::description());
    let is_selected = |part| options.only.is_none_or(|only| only == part);
    if is_selected(Part::Announcements) {
        Box::pin(announcements::measure(options.processes as usize, options.versions)).await?;
    }
    if is_selected(Part::ColdStarts) {
        cold::measure(options.records, options.bandwidth, options.starts).await?;
    }
    Ok(())
}

/// Compares a measured value with its bound.
fn met(found: f64, bound: f64) -> &'static str {
    if found <= bound { "met" } else { "exceeded" }
}
