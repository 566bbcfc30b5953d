//! An operator that pins, releases and rolls back, retention, and verification.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use tokio::task::JoinSet;

use hollowcast::environment::Environment;
use hollowcast::internal::loader::Chain;
use hollowcast::producer::TakeoverPolicy;
use hollowcast::rollout::Staging;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{ErrorKind, Operator, Retention, RetentionPolicy, Version};

use super::report::{Action, Report};
use super::{Site, ledger};

/// Pause between two verifications of the whole dataset.
const VERIFY_INTERVAL: Duration = Duration::from_secs(60);

/// Tasks that run until they are stopped.
pub(crate) struct Tasks(JoinSet<()>);

impl Tasks {
    pub(crate) async fn stop(mut self) {
        self.0.shutdown().await;
    }
}

pub(crate) fn start(site: &Site, report: &Arc<Report>) -> Tasks {
    let mut tasks = JoinSet::new();
    tasks.spawn(keep_operating(site.clone(), Arc::clone(report)));
    tasks.spawn(keep_retaining(site.clone(), Arc::clone(report)));
    tasks.spawn(keep_verifying(site.clone(), Arc::clone(report)));
    Tasks(tasks)
}

async fn keep_operating(site: Site, report: Arc<Report>) {
    let random = Environment::system().random;
    loop {
        tokio::time::sleep(Duration::from_millis(500 + random.next_u64() % 4_000)).await;
        let versions = 1 + random.next_u64() % 6;
        match random.next_u64() % 4 {
            0 => report.attempt(Action::Pin, pin(&site, versions)).await,
            1 => report.attempt(Action::Rollback, Box::pin(roll_back(&site, versions))).await,
            _ => report.attempt(Action::Release, release(&site)).await,
        }
    }
}

async fn keep_retaining(site: Site, report: Arc<Report>) {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        Box::pin(report.attempt(Action::Retention, retention(&site).run(&()))).await;
    }
}

async fn keep_verifying(site: Site, report: Arc<Report>) {
    loop {
        tokio::time::sleep(VERIFY_INTERVAL).await;
        verify_all(&site, &report).await;
    }
}

fn operator(site: &Site) -> Operator {
    Operator::new(&site.dataset, "operator")
}

fn retention(site: &Site) -> Retention {
    let policy = RetentionPolicy { versions: 16, max_age: Duration::ZERO };
    Retention::new(&site.dataset, "retention", policy)
}

/// Returns the version that is `versions` before the newest one.
async fn version_before(site: &Site, versions: u64) -> hollowcast::Result<Version> {
    let chain = Chain::open(&site.dataset).await?;
    Ok(Version(chain.entry().latest_version().0.saturating_sub(versions).max(1)))
}

async fn pin(site: &Site, versions: u64) -> hollowcast::Result<()> {
    operator(site).pin("", version_before(site, versions).await?, "test").await.map(drop)
}

async fn release(site: &Site) -> hollowcast::Result<()> {
    operator(site).unpin_at("", version_before(site, 0).await?, Staging::ByPolicy).await.map(drop)
}

async fn roll_back(site: &Site, versions: u64) -> hollowcast::Result<()> {
    let version = version_before(site, versions).await?;
    let producer = ledger::producer(site, "rollback")?.takeover(TakeoverPolicy::TakeOver);
    let mut producer = producer.start().await?;
    let outcome = producer.rollback(version).await;
    producer.stop().await;
    outcome.map(drop)
}

/// Fetches and checks all blobs that the log refers to.
async fn verify_all(site: &Site, report: &Report) {
    match verify(&site.dataset, VerifyOptions::default()).await {
        Ok(_) => report.verified(),
        Err(error) => report.fault(format!("verification failed: {error}")),
    }
}

/// Runs retention once, which must delete everything that is not needed, and verifies the rest.
pub(crate) async fn clean_up(site: &Site, report: &Report) -> Result<()> {
    retention(site).run(&()).await?;
    let plan = retention(site).plan().await?;
    if !plan.objects.is_empty() {
        report.fault(format!("retention left {} objects that are not needed", plan.objects.len()));
    }
    report.record_kept_versions(plan.latest.0 - plan.oldest.0 + 1);
    verify_all(site, report).await;
    Ok(())
}

/// Whether an action may fail like this because of the other processes.
pub(crate) fn is_expected(error: &hollowcast::Error) -> bool {
    matches!(error.kind(), ErrorKind::Conflict | ErrorKind::Fenced | ErrorKind::NotFound)
}
