//! Processes that publish, and tasks that start, kill and pause them.

use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, Command};
use tokio::task::JoinSet;

use hollowcast::environment::{Environment, Random};
use hollowcast::producer::{CycleOutcome, TakeoverPolicy};
use hollowcast::{ErrorKind, Producer};

use super::report::Report;
use super::{Site, ledger};

/// Number of tasks that start processes which publish once.
const ONE_SHOT: usize = 6;
/// Exit status of a process that lost the dataset to another producer.
pub(crate) const LOST: i32 = 5;

/// The role of a child process.
#[derive(clap::ValueEnum, Clone, Copy, Debug)]
pub(crate) enum Role {
    /// Publishes until another producer takes over, then stands by.
    Live,
    /// Publishes once and exits.
    Once,
}

/// Publishes the first version.
pub(crate) async fn open_accounts(site: &Site) -> Result<()> {
    let mut producer = ledger::producer(site, "bank")?.start().await?;
    producer.cycle(ledger::open_accounts).await?;
    producer.stop().await;
    Ok(())
}

/// Runs a child process.
pub(crate) async fn run(role: Role, site: &Site) -> Result<()> {
    match role {
        Role::Live => publish_live(site).await,
        Role::Once => std::process::exit(publish_once(site).await),
    }
}

async fn publish_live(site: &Site) -> Result<()> {
    let random = Environment::system().random;
    let mut standby = ledger::producer(site, "live")?.stand_by()?;
    loop {
        let mut producer = standby.take_over().await?;
        let error = loop {
            sleep_ms(random.next_u64() % 200).await;
            if let Err(error) = transfer(&mut producer, &*random, "live").await {
                break error;
            }
        };
        // `takeover::measure` waits for a line that starts with `Fenced`.
        eprintln!("{:?}: {error}", error.kind());
        standby = producer.stand_by().await;
    }
}

/// Publishes a few transfers. Retries conflicts and unavailable stores.
async fn transfer(
    producer: &mut Producer,
    random: &dyn Random,
    note: &str,
) -> hollowcast::Result<CycleOutcome> {
    loop {
        let outcome = producer.incremental(|writer| ledger::transfer(writer, random, note)).await;
        match outcome {
            Err(error) if matches!(error.kind(), ErrorKind::Conflict | ErrorKind::Unavailable) => {
                producer.restore().await?;
            }
            outcome => return outcome,
        }
    }
}

/// Publishes with a random takeover policy. Returns the exit status.
async fn publish_once(site: &Site) -> i32 {
    let random = Environment::system().random;
    let takeover = match random.next_u64() % 3 {
        0 => TakeoverPolicy::Refuse,
        1 => TakeoverPolicy::Wait(Some(Duration::from_secs(2))),
        _ => TakeoverPolicy::TakeOver,
    };
    let published = async {
        let mut producer = ledger::producer(site, "once")?.takeover(takeover).start().await?;
        let outcome = transfer(&mut producer, &*random, "once").await;
        producer.stop().await;
        outcome
    };
    match published.await {
        Ok(_) => 0,
        Err(error) if matches!(error.kind(), ErrorKind::Conflict | ErrorKind::Fenced) => LOST,
        Err(error) => {
            eprintln!("once: {error}");
            1
        }
    }
}

/// Tasks that run child processes until they are stopped.
pub(crate) struct Producers {
    tasks: JoinSet<Result<()>>,
    report: Arc<Report>,
}

impl Producers {
    pub(crate) fn start(site: &Site, report: &Arc<Report>) -> Self {
        let mut tasks = JoinSet::new();
        tasks.spawn(disturb_live_producers(site.clone(), Arc::clone(report)));
        for _ in 0..ONE_SHOT {
            tasks.spawn(keep_publishing_once(site.clone(), Arc::clone(report)));
        }
        Self { tasks, report: Arc::clone(report) }
    }

    /// Aborts all tasks, which kills their child processes. No task may have ended before.
    pub(crate) async fn stop(mut self) {
        while let Some(result) = self.tasks.try_join_next() {
            self.report.fault(format!("a task ended early: {result:?}"));
        }
        self.tasks.shutdown().await;
    }
}

/// Starts this program in a role.
pub(crate) fn spawn(site: &Site, role: &str, stderr: Stdio) -> Result<Child> {
    let mut command = Command::new(std::env::current_exe()?);
    command.arg("--folder").arg(&site.folder).args(["--dataset", &site.dataset.url(), "--role", role]);
    command.stdout(Stdio::null()).stderr(stderr).kill_on_drop(true);
    command.spawn().context("cannot start a child process")
}

pub(crate) fn signal(child: &Child, signal: Signal) -> Result<()> {
    let process = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
    Ok(kill_process(process.context("the process has exited")?, signal)?)
}

/// Runs two live producers, and kills or pauses them in turn.
async fn disturb_live_producers(site: Site, report: Arc<Report>) -> Result<()> {
    let random = Environment::system().random;
    let start = || spawn(&site, "live", Stdio::null());
    let mut live = [start()?, start()?];
    for turn in 0.. {
        sleep_ms(1_000 + random.next_u64() % 4_000).await;
        let child = &mut live[turn % 2];
        if let Some(status) = child.try_wait()? {
            report.fault(format!("a live producer exited: {status}"));
            *child = start()?;
        }
        if random.next_u64().is_multiple_of(2) {
            child.kill().await?;
            report.killed();
            *child = start()?;
        } else {
            signal(child, Signal::STOP)?;
            report.paused();
            sleep_ms(500 + random.next_u64() % 25_000).await;
            signal(child, Signal::CONT)?;
        }
    }
    Ok(())
}

async fn keep_publishing_once(site: Site, report: Arc<Report>) -> Result<()> {
    let random = Environment::system().random;
    loop {
        sleep_ms(random.next_u64() % 3_000).await;
        let status = spawn(&site, "once", Stdio::null())?.wait().await?;
        report.published_once(status.code());
    }
}

async fn sleep_ms(milliseconds: u64) {
    tokio::time::sleep(Duration::from_millis(milliseconds)).await;
}
