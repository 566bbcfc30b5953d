//! Measures how fast a standby takes over from a live producer that was killed or paused.

use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use rustix::process::Signal;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Child;

use hollowcast::internal::log::{EntryKind, Tail};

use super::Site;
use super::producers::{self, signal};

/// The longest accepted takeover.
const LIMIT: Duration = Duration::from_secs(20);
/// Pause between two reads of the log.
const INTERVAL: Duration = Duration::from_millis(20);

/// Kills the live producer `rounds` times, then pauses it as often. A new standby replaces each of them.
pub(crate) async fn measure(site: &Site, rounds: u32) -> Result<()> {
    let mut processes = vec![start(site)?, start(site)?];
    let mut killed = Vec::new();
    for _ in 0..rounds {
        let live = find_live(site, &processes).await?;
        processes.remove(live).kill().await?;
        killed.push(time_takeover(site, &processes).await?);
        processes.push(start(site)?);
    }
    print("killed", &mut killed);
    let mut paused = Vec::new();
    for _ in 0..rounds {
        let live = find_live(site, &processes).await?;
        let mut live = processes.remove(live);
        signal(&live, Signal::STOP)?;
        paused.push(time_takeover(site, &processes).await?);
        signal(&live, Signal::CONT)?;
        wait_until_fenced(&mut live).await?;
        processes.push(start(site)?);
    }
    print("paused", &mut paused);
    Ok(())
}

/// Starts a live producer whose standard error can be read.
fn start(site: &Site) -> Result<Child> {
    producers::spawn(site, "live", Stdio::piped())
}

/// Waits until the newest version is from one of `processes`, and returns its index.
async fn find_live(site: &Site, processes: &[Child]) -> Result<usize> {
    let started = Instant::now();
    let mut tail = Tail::new(site.dataset.clone());
    loop {
        let entry = &tail.find().await?.context("the log is empty")?.entry;
        let is_live = |process: &Child| {
            let writer = process.id().map(|id| format!("live, process {id}"));
            entry.kind == EntryKind::Commit && writer.as_ref() == Some(&entry.writer)
        };
        if let Some(live) = processes.iter().position(is_live) {
            return Ok(live);
        }
        ensure!(started.elapsed() <= 3 * LIMIT, "no live producer publishes");
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Returns the time until one of the remaining processes has published.
async fn time_takeover(site: &Site, processes: &[Child]) -> Result<Duration> {
    let started = Instant::now();
    find_live(site, processes).await?;
    let elapsed = started.elapsed();
    ensure!(elapsed <= LIMIT, "a takeover took {elapsed:?}, expected at most {LIMIT:?}");
    Ok(elapsed)
}

/// Waits until a process reports that it was fenced.
async fn wait_until_fenced(process: &mut Child) -> Result<()> {
    let stderr = process.stderr.take().context("the standard error is not a pipe")?;
    let mut lines = BufReader::new(stderr).lines();
    let fenced = tokio::time::timeout(LIMIT, async {
        while let Some(line) = lines.next_line().await? {
            if line.starts_with("Fenced") {
                return Ok(());
            }
        }
        bail!("the producer exited")
    });
    fenced.await.context("a producer that was paused was not fenced")?
}

fn print(cause: &str, durations: &mut [Duration]) {
    durations.sort_unstable();
    let (median, longest) = (durations[durations.len() / 2], durations[durations.len() - 1]);
    println!(
        "{} takeovers from {cause} producers: median {:.2} s, longest {:.2} s",
        durations.len(),
        median.as_secs_f64(),
        longest.as_secs_f64()
    );
}
