//! Tries the rights on the reports of named consumers.

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::fleet::{Fleet, Report};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::rollout::{Plan, Status};
use hollowcast::store::StoreError;

use super::right;
use super::store::{CONTENT, NewFolders};
use super::trials::{Outcome, Trials};

/// Readers of reports pass over it, because its content is no report. The name is fixed, so that at most one stays if it cannot be deleted.
const PROBE: ObjectName = ObjectName::Report(0);

/// Tries the rights of named consumers. `trials` are those of the dataset that has the reports.
pub(super) async fn check_reporting(trials: &mut Trials) -> Result<()> {
    // The trials below explain a store that fails.
    if let Ok(Some(mistake)) = Fleet::open(&trials.dataset)?.misplacement().await {
        trials.add(&right::WRITE_REPORTS, Outcome::Missing, Some(mistake.to_owned()));
        return Ok(());
    }
    let folders = NewFolders::of(&trials.dataset, ObjectKind::Fleet);
    let tried = try_reporting(trials).await;
    folders.remove();
    tried
}

async fn try_reporting(trials: &mut Trials) -> Result<()> {
    let home = trials.dataset.clone();
    // The second write replaces the object, which needs another permission in Google Cloud.
    let report = async {
        home.put(&PROBE, CONTENT).await?;
        home.put(&PROBE, CONTENT).await
    };
    if trials.attempt(&right::WRITE_REPORTS, report).await?.is_some() {
        trials.attempt(&right::DELETE_REPORTS, home.delete(&PROBE)).await?;
    } else {
        trials.skip(&right::DELETE_REPORTS, "no report could be written");
    }
    Ok(())
}

/// Tries the rights of controllers, which each producer service is.
pub(super) async fn check_reading(trials: &mut Trials) -> Result<()> {
    let home = trials.dataset.clone();
    let read = async {
        let listed = home.list(ObjectKind::Fleet, None).await?;
        home.find(&listed.first().map_or(PROBE, |object| object.name), Report::LIMIT).await?;
        Ok::<_, StoreError>(())
    };
    trials.attempt(&right::READ_REPORTS, read).await.map(drop)
}

/// Whether the policy or the active rollout of `dataset` waits for reports.
pub(super) async fn are_awaited(dataset: &Dataset) -> bool {
    Status::read(dataset).await.is_ok_and(|Status { entry, .. }| {
        let plans = entry.policy.iter().chain(entry.active_rollout().map(|rollout| &rollout.plan));
        plans.flat_map(Plan::checks).any(|check| check == Plan::REPORTS)
    })
}
