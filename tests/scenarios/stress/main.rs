//! A stress test: producers and consumers of one dataset are killed, paused and restarted, and all results are checked:
//! `cargo run --release --example stress -- --seconds 60`.
//!
//! - Two live producers stand by for each other. They are killed or paused in turn.
//! - Six processes publish once and exit, again and again, with different takeover policies.
//! - Retention runs every second. An operator pins, releases and rolls back.
//! - Ten consumers follow. Three of them restart again and again.
//! - An auditor reads every entry of the log.
//!
//! The records are accounts with transfers between them. Their sum must be the same in every state that a consumer serves.
//!
//! `-- --takeovers 20` measures how fast a standby takes over instead. `--dataset s3://bucket/ledger` runs either on another store than a local folder; pass
//! `--features s3` to cargo.
//!
//! This is a trial that uses internals of the library. It is a program because it starts itself in each role, and Cargo
//! knows it as an example only so that it gets the dependencies of tests. `tests/scenarios` runs it.

mod auditor;
mod consumers;
mod ledger;
mod operator;
mod producers;
mod report;
mod takeover;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Parser;

use hollowcast::Dataset;
use hollowcast::consumer::Memory;

use auditor::Auditor;
use report::Report;

#[path = "../../generated"]
mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod ledger_capnp;
}

#[derive(Parser)]
#[command(about = "A stress test with producers and consumers that are killed, paused and restarted")]
struct Arguments {
    /// Duration of the test
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// Measure this many takeovers from killed and from paused producers instead
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..))]
    takeovers: Option<u32>,
    /// URL of a new dataset; the default is one in the folder
    #[arg(long)]
    dataset: Option<String>,
    /// Folder for all local data; the default is a temporary folder
    #[arg(long)]
    folder: Option<PathBuf>,
    /// The role of a child process
    #[arg(long, value_enum, hide = true)]
    role: Option<producers::Role>,
}

/// The dataset and the folder of all processes.
#[derive(Clone)]
struct Site {
    dataset: Dataset,
    folder: PathBuf,
}

impl Site {
    fn new(folder: &Path, dataset: Option<&str>) -> Result<Self> {
        let dataset = match dataset {
            Some(url) => Dataset::open(url)?,
            None => Dataset::open(folder.join("store").join("ledger"))?,
        };
        Ok(Self { dataset, folder: folder.to_owned() })
    }

    /// The state directory that all processes share.
    fn shared_memory(&self) -> Memory {
        Memory::Mapped(Some(self.folder.join("state")))
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let temporary = tempfile::tempdir()?;
    let folder = arguments.folder.as_deref().unwrap_or(temporary.path());
    let site = Site::new(folder, arguments.dataset.as_deref())?;
    if let Some(role) = arguments.role {
        return producers::run(role, &site).await;
    }
    producers::open_accounts(&site).await?;
    match arguments.takeovers {
        Some(rounds) => takeover::measure(&site, rounds).await,
        None => stress(&site, Duration::from_secs(arguments.seconds)).await,
    }
}

async fn stress(site: &Site, duration: Duration) -> Result<()> {
    let report = Arc::new(Report::default());
    let auditor = Auditor::start(site.dataset.clone());
    let consumers = consumers::Consumers::start(site, &report).await?;
    let producers = producers::Producers::start(site, &report);
    let operator = operator::start(site, &report);
    let started = Instant::now();
    while started.elapsed() < duration {
        tokio::time::sleep(Duration::from_secs(1)).await;
        consumers.check();
        report.record_store_size(started.elapsed(), &site.dataset).await;
        report.print_progress(started.elapsed());
    }
    producers.stop().await;
    operator.stop().await;
    consumers.reach_target(&site.dataset).await?;
    let audit = auditor.stop().await?;
    consumers.check();
    consumers.stop(&audit);
    operator::clean_up(site, &report).await?;
    report.print(&audit, duration)
}
