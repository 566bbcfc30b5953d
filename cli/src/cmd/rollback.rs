//! `rollback` publishes the content of an older version again.

use std::future::pending;
use std::time::Instant;

use anyhow::Result;
use clap::Args;
use hollowcast::internal::loader::VersionName;
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOptions, Producer};
use hollowcast::schema::Schema;
use hollowcast_records::publication;

use super::pin::check_consumers;
use super::publish::outcome::store_refusal;
use super::publish::{report, report_dry_run};
use crate::arguments::{Common, DatasetUrl, TakeoverArgs};
use crate::bus;
use crate::describe::holds::DEFAULT_RING;
use crate::output::message;
use crate::progress::bars;
use crate::session::{explained, memory, operator, warn};

/// Roll back: publish the content of an older version as a new version
///
/// Consumers are pinned at the old version first, then its content is published as a new version with a snapshot, and
/// consumers move to that version. This ends a rollout, and the policy does not apply, because the content has served
/// before. Types that the old version does not have are dropped.
///
/// All later versions wait until you run `unpin URL VERSION`, also if the rollback publishes nothing. Consumers that are
/// pinned at another version stay there. If the command fails after the pin, or is interrupted, consumers stay at the old
/// version; run the command again to continue.
///
/// While another producer is running, the command changes nothing and exits with 5; use `pin` then. It takes the same versions as `pin`.
///
/// If a named consumer needs a field that the version does not populate, the rollback takes effect, but the exit status is 12.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast rollback ./data/airports previous --dry-run
  hollowcast rollback ./data/airports 41
  hollowcast rollback ./data/airports 2026-03-04T08:00:00Z
  hollowcast rollback ./data/airports 41 --wait=30s --json")]
pub(crate) struct Rollback {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version to publish again: `previous`, a number, `latest` or a time
    version: VersionName,
    /// Why the version is published again; `versions`, `log` and `history` show it [default: back to version VERSION]
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
    /// Accept a schema change, or an unreadable newest version; the new version then has only a snapshot
    #[arg(long)]
    accept_break: bool,
    /// Only print how many records would change. This also works while a producer is running
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    takeover: TakeoverArgs,
}

impl Rollback {
    /// Pins consumers, publishes the version and holds the consumers there.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let started = Instant::now();
        let (dataset, bus) = (self.dataset.open(common)?, bus::open(common)?);
        let mut operator = operator(&dataset).bus(&bus);
        let version = explained(self.version, operator.resolve(self.version).await?);
        let producer = Producer::builder(&dataset, Schema::default())
            .memory(memory(common))
            .bus(&bus)
            .takeover(self.takeover.policy())
            .break_if_unreadable(self.accept_break)
            .warnings(warn)
            .progress(bars());
        let options = CycleOptions {
            message: self.message.clone(),
            accept_break: self.accept_break,
            ..CycleOptions::default()
        };
        let rollback = publication::Rollback::new(&dataset, operator, producer);
        if self.dry_run {
            return report_dry_run(&Box::pin(rollback.dry_run(version, options, warn)).await?, common.json);
        }
        let receipt = Box::pin(rollback.run(version, options, pending(), |text| message(text))).await;
        if let Err(error) = &receipt {
            Box::pin(store_refusal(&dataset, error)).await;
        }
        let receipt = receipt?;
        bus::warn_if_missing(common, &dataset);
        report(&receipt.outcome, &receipt.after, started.elapsed(), common.json)?;
        message(
            "later versions wait: fix the source, publish it, and release that version with `hollowcast unpin URL VERSION`",
        );
        Ok(check_consumers(&dataset, &receipt.after, DEFAULT_RING).await)
    }
}
