//! `rollback` publishes the content of an older version again.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use clap::Args;
use hollowcast::announce::Bus;
use hollowcast::log::LogEntry;
use hollowcast::producer::{CycleOptions, CycleOutcome, Producer};
use hollowcast::schema::Schema;
use hollowcast::{Dataset, Version};

use super::fed;
use super::publish::{report, with_holder};
use crate::arguments::{Common, DatasetUrl, TakeoverArgs};
use crate::bus;
use crate::describe::holds::DEFAULT_RING;
use crate::exit;
use crate::output::message;
use crate::progress::bars;
use crate::session::{memory, operator};

/// Publish the content of an older version as a new version
///
/// Consumers are pinned at the old version first, then its content is published as a new version with a snapshot, then the consumers are released.
/// This ends a rollout, and the policy does not apply, because the content has served before.
/// Consumers that are already pinned stay pinned. If the command fails or is interrupted, consumers stay at the old version; run the command again to
/// continue. Types that the old version does not have are dropped.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast rollback ./data/airports 41
  hollowcast rollback ./data/airports 41 --wait=30s --json")]
pub struct Rollback {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version to publish again
    version: u64,
    /// Why the version is published again; `versions`, `log` and `history` show it [default: back to version VERSION]
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
    /// Accept another schema, or a newest version that cannot be read; the new version then has only a snapshot
    #[arg(long)]
    accept_break: bool,
    #[command(flatten)]
    takeover: TakeoverArgs,
}

impl Rollback {
    /// Pins consumers, publishes the version and releases the consumers.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let started = Instant::now();
        let (dataset, bus) = (self.dataset.open(common)?, bus::open(common)?);
        fed::refuse_rollback(&dataset, self.version).await?;
        let mut operator = operator(&dataset).bus(&bus);
        // The reason identifies the pin of this command, also after an interrupted run.
        let why = format!("rollback to version {}", self.version);
        let pinned = operator.pin_unless_held(DEFAULT_RING, Version(self.version), &why).await?;
        let is_own_pin = is_held_for(&pinned.entry, &why);
        let published = async {
            let outcome = self.publish(common, &dataset, &bus).await?;
            Ok::<_, anyhow::Error>((outcome, operator.unpin_if_held(DEFAULT_RING, &why).await?))
        };
        let (outcome, released) = published.await.inspect_err(|_| {
            if is_own_pin {
                message(format_args!(
                    "consumers are pinned at version {} now: correct the error below and run the command again, or release them with `hollowcast unpin`",
                    self.version
                ));
            }
        })?;
        bus::warn_if_missing(common, &dataset);
        report(&outcome, &released.entry, started.elapsed(), common.json)?;
        Ok(exit::DONE)
    }

    async fn publish(&self, common: &Common, dataset: &Dataset, bus: &Arc<dyn Bus>) -> Result<CycleOutcome> {
        let producer = Producer::builder(dataset, Schema::default())
            .memory(memory(common))
            .bus(bus)
            .takeover(self.takeover.policy())
            .break_if_unreadable(self.accept_break)
            .progress(bars());
        let (message, accept_break) = (self.message.clone(), self.accept_break);
        let options = CycleOptions { message, accept_break, ..CycleOptions::default() };
        let mut producer = match producer.start().await {
            Ok(producer) => producer,
            Err(error) => return Err(with_holder(error, dataset).await),
        };
        let outcome = producer.rollback_with(Version(self.version), options).await;
        producer.stop().await;
        Ok(outcome?)
    }
}

/// Whether consumers are held for the reason `why`.
fn is_held_for(entry: &LogEntry, why: &str) -> bool {
    entry.target(DEFAULT_RING).hold.as_ref().is_some_and(|hold| hold.why == why)
}
