//! The benchmarks. All nodes and clients share this machine, and each part has a cluster of its own.

mod etcd;
mod feed;
mod growth;
mod load;
mod recovery;
mod requests;
mod storage;
mod traffic;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{ValueEnum, value_parser};
use hollowcast_kv_trials::{Cluster, Layout};
use tokio::runtime::Builder;

use crate::run_on;

#[derive(Clone, Copy, ValueEnum)]
enum Part {
    /// Writes and reads of one shard, beside etcd
    Etcd,
    /// The latency of a read on an idle cluster
    Idle,
    /// The time from the kill of a leader to the next write
    Failover,
    /// The start of a full replica after kill -9
    Restart,
    /// The time from a write to 20 consumers
    Feed,
    /// `load`, beside 16 clients
    Load,
    /// Writes while nodes join, leave and restart
    Growth,
    /// The storage of one node: writes, point reads, scans, write amplification and pauses
    Storage,
}

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The parts to run [default: all]
    parts: Vec<Part>,
    /// A folder on the disk to measure
    #[arg(long, default_value = "target/tmp")]
    folder: PathBuf,
    /// Duration of a round in milliseconds
    #[arg(long, default_value_t = 2000, value_parser = value_parser!(u64).range(100..))]
    round_millis: u64,
    /// Number of rounds for a figure
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u32).range(1..))]
    rounds: u32,
    /// Scales the numbers of keys, records and kills, and the rates of steady writes
    #[arg(long, default_value_t = 1.0)]
    scale: f64,
    /// An earlier `hollowcast-kv`, with which the part `storage` compares the CPU time of writes
    #[arg(long, value_name = "PROGRAM")]
    baseline: Option<PathBuf>,
}

impl Arguments {
    async fn cluster(&self, nodes: u32, shards: u32) -> Result<Cluster> {
        Layout::new(nodes, shards).data_in(&self.folder).start().await
    }

    fn round(&self) -> Duration {
        Duration::from_millis(self.round_millis)
    }

    fn scaled(&self, number: u32) -> u32 {
        ((f64::from(number) * self.scale) as u32).max(1)
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    std::fs::create_dir_all(&arguments.folder)?;
    println!("{}; data in {}", hollowcast_measure::machine::description(), arguments.folder.display());
    println!("A figure is the median of its rounds, with the lowest and the highest.");
    // Clients on a single thread leave the other processors to the servers.
    let single = Builder::new_current_thread;
    let parts = if arguments.parts.is_empty() { Part::value_variants() } else { &arguments.parts };
    parts.iter().try_for_each(|part| match part {
        Part::Etcd => run_on(single(), requests::beside_etcd(arguments)),
        Part::Idle => run_on(single(), requests::idle(arguments)),
        Part::Failover => run_on(single(), recovery::failover(arguments)),
        Part::Restart => run_on(single(), recovery::restart(arguments)),
        Part::Feed => run_on(Builder::new_multi_thread(), feed::measure(arguments)),
        Part::Load => run_on(single(), load::measure(arguments)),
        Part::Storage => run_on(single(), storage::measure(arguments)),
        Part::Growth => run_on(single(), growth::measure(arguments)),
    })
}

fn print_goal(goal: &str, is_met: bool) {
    println!("  goal: {goal}: {}", if is_met { "met" } else { "MISSED" });
}
