//! `check` tries the rights that a dataset needs.

mod bus;
mod reports;
mod right;
mod store;
mod trials;

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::fleet::Fleet;
use hollowcast::internal::mirror::MirrorStatus;
use hollowcast::internal::prelude::*;
use hollowcast::store::RetryOptions;
use serde_json::json;

use self::trials::Trials;
use crate::arguments::{Common, DatasetUrl};
use crate::describe::mirrors::{TRIAL_BYTES, judge_mirror, mirror_json, mirror_text};
use crate::exit;
use crate::output::{message, print, print_json, print_table};

/// Test the credentials and permissions for a dataset's store and bus
///
/// Prints whether each permission is granted, and what to grant if it is missing. Also shows where the credentials come from,
/// and how long requests and announcements take. Works before
/// the first publication and at any time after it: the objects that it writes are in a folder of their own, and are deleted at the end. With --bus, the
/// last announcement is repeated.
///
/// For a mirror, it also reports the mirror's age, and fails if a new host could not start from it.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast check ./data/airports
  hollowcast check s3://bucket/airports --bus nats://localhost
  hollowcast check s3://bucket/airports --read-only

The exit status is 3 if a permission is missing or the bus fails. Permissions for reports count only if
HOLLOWCAST_FLEET is set, or if a policy or a rollout waits for reports.")]
pub(crate) struct Check {
    /// The dataset, which need not exist yet
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Test only the permissions of consumers; writes nothing but a test report
    #[arg(long)]
    read_only: bool,
}

/// How long a failing request is repeated. Users wait for the answer, and can run the command again. A slow store gets three tries.
const PATIENCE: Duration = Duration::from_secs(10);

impl Check {
    /// Tries the rights and prints the results, also if an error ends the trials early.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let retries = RetryOptions { limit: PATIENCE, ..RetryOptions::default() };
        let mut trials = Trials::new(self.dataset.open(common)?.with_retries(retries));
        let mut reports = Trials::new(Fleet::open(&trials.dataset)?.home().clone());
        let tried = self.attempt(&mut trials, &mut reports, common).await;
        let (lacks_right, lacks_reports) = (trials.is_any_missing(), reports.is_any_missing());
        let has_own_store = reports.dataset.url() != trials.dataset.url();
        trials.extend(reports);
        print_results(&trials, common.json)?;
        let mirror = trials.mirror.take().map_or(Ok(()), judge_mirror);
        tried?;
        if lacks_right || lacks_reports && (has_own_store || reports::are_awaited(&trials.dataset).await) {
            return Ok(exit::INVALID);
        }
        mirror?;
        if lacks_reports {
            message("consumers work without reports, but `hollowcast fleet` and rollouts need them");
        }
        Ok(exit::DONE)
    }

    async fn attempt(&self, trials: &mut Trials, reports: &mut Trials, common: &Common) -> Result<()> {
        let bus = common.bus.as_deref().map(crate::bus::open_url).transpose()?;
        store::check_reading(trials).await?;
        if !trials.is_any_missing() {
            trials.mirror = MirrorStatus::read(&trials.dataset, TRIAL_BYTES).await?;
        }
        if !self.read_only {
            trials.dataset.ensure_not_web().map_err(hollowcast::Error::from)?;
            store::check_writing(trials).await?;
        }
        match bus {
            Some(bus) if self.read_only => bus::check_receiving(trials, &*bus).await,
            Some(bus) => bus::check_announcing(trials, &*bus).await?,
            None => {}
        }
        reports::check_reporting(reports).await?;
        if !self.read_only {
            reports::check_reading(reports).await?;
        }
        Ok(())
    }
}

fn print_results(trials: &Trials, is_json: bool) -> Result<()> {
    let (request, announcement) = (trials.request.map(milliseconds), trials.announcement.map(milliseconds));
    let credentials = trials.dataset.store().credential_source();
    if is_json {
        return print_json(&json!({
            "dataset": trials.dataset.url(),
            "credentials": credentials,
            "rights": trials.results(),
            "request_ms": request,
            "announcement_ms": announcement,
            "mirror": trials.mirror.as_ref().map(mirror_json),
        }));
    }
    let rows = trials.rows();
    if !rows.is_empty() {
        print_table(&["PERMISSION", "NEEDED BY", "RESULT"], &[], rows)?;
    }
    if let Some(source) = credentials {
        print(format!("credentials: {source}\n").as_bytes())?;
    }
    for (subject, time) in [("a request", request), ("an announcement", announcement)] {
        if let Some(time) = time {
            print(format!("{subject} takes {time} ms\n").as_bytes())?;
        }
    }
    trials.mirror.as_ref().map_or(Ok(()), |mirror| print(mirror_text(mirror).as_bytes()))
}

/// Milliseconds with one decimal.
fn milliseconds(time: Duration) -> f64 {
    (time.as_secs_f64() * 10_000.0).round() / 10.0
}
