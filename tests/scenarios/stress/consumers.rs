//! Ten consumers that follow the dataset.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::task::JoinHandle;

use hollowcast::consumer::{ConsumerBuilder, Memory, PollOptions, Refresh, RefreshListener};
use hollowcast::environment::Environment;
use hollowcast::internal::log::Tail;
use hollowcast::{Consumer, Dataset};

use super::Site;
use super::auditor::Audit;
use super::report::Report;

/// Much longer than a poll and a refresh take, also on a busy machine.
const TIME_TO_FOLLOW: Duration = Duration::from_secs(60);

/// Number of consumers that run during the whole test.
const STEADY: usize = 7;
/// Number of consumers that restart again and again.
const RESTARTING: usize = 3;

/// How often consumers read the log without a hint, which a killed producer may not have written.
const UNPROMPTED: Duration = Duration::from_secs(2);

pub(crate) struct Consumers {
    steady: Vec<Consumer>,
    restarting: Vec<JoinHandle<()>>,
    report: Arc<Report>,
}

impl Consumers {
    pub(crate) async fn start(site: &Site, report: &Arc<Report>) -> Result<Self> {
        let mut steady = Vec::new();
        for number in 0..STEADY {
            steady.push(consumer(site, report, number).start().await?);
        }
        let restart = |number| tokio::spawn(keep_restarting(site.clone(), Arc::clone(report), number));
        let restarting = (STEADY..STEADY + RESTARTING).map(restart).collect();
        Ok(Self { steady, restarting, report: Arc::clone(report) })
    }

    /// Checks the current states.
    pub(crate) fn check(&self) {
        self.steady.iter().for_each(|consumer| self.report.check(&consumer.read()));
    }

    /// Waits until all steady consumers are at the target. A write that was aborted may still change the target.
    pub(crate) async fn reach_target(&self, dataset: &Dataset) -> Result<()> {
        let (started, mut tail) = (Instant::now(), Tail::new(dataset.clone()));
        loop {
            let target = tail.find().await?.context("the log is empty")?.entry.target("").version();
            let found: Vec<_> = self.steady.iter().map(|consumer| consumer.read().version()).collect();
            if found.iter().all(|version| *version == target) {
                return Ok(());
            }
            ensure!(
                started.elapsed() < TIME_TO_FOLLOW,
                "consumers ended at {found:?}, expected version {target}"
            );
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Stops all consumers. Each refresh must have led to the target of its log entry.
    pub(crate) fn stop(self, audit: &Audit) {
        self.restarting.iter().for_each(JoinHandle::abort);
        for (sequence, version) in self.report.refreshes() {
            match audit.target_of(sequence) {
                Some(target) if target != version => {
                    let text = format!("log entry {sequence} led to version {version}, expected {target}");
                    self.report.fault(text);
                }
                Some(_) => self.report.confirmed(),
                None => (),
            }
        }
    }
}

/// Configures a consumer. Those with even numbers share the state directory, the others use the heap.
fn consumer(site: &Site, report: &Arc<Report>, number: usize) -> ConsumerBuilder {
    let memory = if number.is_multiple_of(2) { site.shared_memory() } else { Memory::Heap };
    let interval = Duration::from_millis(300 * (1 + number as u64));
    Consumer::builder(&site.dataset)
        .memory(memory)
        .poll(PollOptions { interval, unprompted: UNPROMPTED })
        .listener(Arc::new(Listener(Arc::clone(report))))
}

async fn keep_restarting(site: Site, report: Arc<Report>, number: usize) {
    let random = Environment::system().random;
    loop {
        match consumer(&site, &report, number).start().await {
            Ok(consumer) => {
                report.check(&consumer.read());
                tokio::time::sleep(Duration::from_millis(random.next_u64() % 3_000)).await;
                report.check(&consumer.read());
                report.restarted();
            }
            Err(error) => {
                report.fault(format!("consumer {number} cannot start: {error}"));
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        }
    }
}

/// Reports all refreshes.
struct Listener(Arc<Report>);

impl RefreshListener for Listener {
    fn refreshed(&self, refresh: &Refresh) {
        self.0.refreshed(refresh);
    }

    fn failed(&self, error: &hollowcast::Error) {
        self.0.refresh_failed(error);
    }
}
