//! The programs behind `make kv-demo`, `make kv-bench`, and the suites `chaos` and `upgrade`.

#![forbid(unsafe_code)]

mod bench;
mod chaos;
mod demo;
mod fed;
mod upgrade;

use anyhow::{Context, Result, bail};
use clap::Parser;
use tokio::runtime::Builder;
use tokio::signal::unix::{SignalKind, signal};

/// Try the key-value store on processes of this machine
#[derive(Parser)]
enum Trial {
    /// Run the guided tour
    Demo,
    /// Check all guarantees while nodes are killed, paused, cut off, added and removed
    Chaos(chaos::Arguments),
    /// Upgrade a cluster node by node while clients write
    Upgrade(upgrade::Arguments),
    /// Measure rates, latencies and recoveries
    Bench(bench::Arguments),
}

fn main() -> Result<()> {
    let logs = hollowcast_kv_trials::logs_folder()?.join(format!("{}-*", std::process::id()));
    let ended = match Trial::parse() {
        Trial::Demo => run_on(Builder::new_multi_thread(), demo::run()),
        Trial::Chaos(arguments) => run_on(Builder::new_multi_thread(), chaos::run(arguments)),
        Trial::Upgrade(arguments) => run_on(Builder::new_multi_thread(), upgrade::run(arguments)),
        Trial::Bench(arguments) => bench::run(&arguments),
    };
    ended
        .with_context(|| format!("the trial has failed; any logs of its processes are in {}", logs.display()))
}

/// Runs a trial. A signal drops it, so that its data are deleted.
fn run_on(mut runtime: Builder, trial: impl Future<Output = Result<()>>) -> Result<()> {
    runtime.enable_all().build()?.block_on(async {
        let mut termination = signal(SignalKind::terminate())?;
        tokio::select! {
            ended = Box::pin(trial) => ended,
            _ = tokio::signal::ctrl_c() => bail!("interrupted"),
            _ = termination.recv() => bail!("terminated"),
        }
    })
}
