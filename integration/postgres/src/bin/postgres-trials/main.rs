//! Trials of `hollowcast produce` on a real PostgreSQL, which take minutes, and a tour.

mod application;
mod audit;
mod bench;
mod demo;
mod hasty;
mod migrations;
mod random;
mod steps;
mod transfers;
mod waits;

use std::time::Duration;

use anyhow::Result;
use clap::Parser;

/// Trials of `hollowcast produce` on a real PostgreSQL. The variable `HOLLOWCAST_PROGRAM` names the program to test.
#[derive(Parser)]
enum Trial {
    /// Change rows, and show them in a consumer
    Demo,
    /// Move money between two tables while producers, database and store fail, and check each version
    Transfers {
        /// The duration
        #[arg(long, default_value_t = 20.0)]
        minutes: f64,
        /// Transactions a second
        #[arg(long, default_value_t = 50)]
        rate: u32,
        /// Chooses the faults
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Migrate, swap partitions, restore and freeze producers, and check that an application does not notice the producers
    Migrations {
        /// The name of the server in `scripts/servers.sh`, such as `postgres-18`
        #[arg(long, default_value = "postgres")]
        server: String,
        /// The number of steps; 16 take each kind once
        #[arg(long, default_value_t = 64)]
        steps: usize,
        /// Chooses the steps
        #[arg(long, default_value_t = 1)]
        seed: u64,
        /// Take only the steps whose names contain this text
        #[arg(long, default_value = "")]
        only: String,
    },
    /// Measure the delay of a commit, the first version, and a backlog
    Bench {
        /// The rows of the first version and of the backlog
        #[arg(long, default_value_t = 1_000_000)]
        rows: u32,
        /// The time for which delays are measured
        #[arg(long, default_value_t = 30)]
        seconds: u32,
    },
}

#[tokio::main]
async fn main() -> Result<()> {
    match Trial::parse() {
        Trial::Demo => Box::pin(demo::run()).await,
        Trial::Transfers { minutes, rate, seed } => {
            Box::pin(transfers::find_planted_bug(rate)).await?;
            Box::pin(transfers::run(Duration::try_from_secs_f64(60.0 * minutes)?, rate, seed)).await
        }
        Trial::Migrations { server, steps, seed, only } => {
            Box::pin(migrations::run(server.leak(), seed, steps, &only)).await
        }
        Trial::Bench { rows, seconds } => Box::pin(bench::run(rows, seconds)).await,
    }
}
