//! The options and steps of all commands that publish records.

use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;
use hollowcast::internal::format::MAX_LINKS;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::internal::retention::Backlog;
use hollowcast::producer::{CycleOptions, DEFAULT_SNAPSHOT_EVERY, Deltas, DryRun, Producer, ProducerBuilder};
use hollowcast::{Dataset, Schema};
use hollowcast_records::publication::{Checks, Draft, InputOptions, Publisher, Receipt, Rules};
use hollowcast_runtime::status::backlog_text;
use tokio::time::timeout;

use super::report::{report, report_dry_run, report_refusal};
use crate::arguments::{Common, TakeoverArgs, number_of_parts};
use crate::cmd::rollout::StagingArgs;
use crate::describe::notes;
use crate::output::{message, print_message};
use crate::progress::bars;
use crate::session::memory;
use crate::wording::pasteable;
use crate::{bus, exit};

/// What to do instead of changing records that a feed publishes.
const FED_ADVICE: &str = "change the records there (in a key-value store, with `hollowcast-kv set`, `delete` or `load`); to end the feeding for good, stop the feed and publish again with --take-over";

/// The longest time that the note on retention may delay the end of a command.
const BACKLOG_PATIENCE: Duration = Duration::from_secs(5);

const VERSION: &str = "The new version";
const ROLLOUT: &str = "Release to consumers";

/// Options of the new version.
#[derive(Args, Debug)]
#[command(next_help_heading = VERSION)]
pub(in crate::cmd) struct VersionArgs {
    /// Message to store with the version; `versions`, `log` and `history` show it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
    /// A tag to store with the version; can be repeated
    #[arg(long = "tag", value_name = "NAME=VALUE", value_parser = name_and_value)]
    tags: Vec<(String, String)>,
    /// Only print what would happen: how many records would change, and which validation rules would fail. This also
    /// works while a producer is running
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Publish, but keep consumers at their version; they move after `unpin` or `rollout start`. `log` and `versions` show the reason WHY
    #[arg(long, value_name = "WHY", num_args = 0..=1, require_equals = true, default_missing_value = "", conflicts_with_all = ["plan", "checks", "now"], help_heading = ROLLOUT)]
    hold_back: Option<String>,
    /// Upload a snapshot if the last one is this many versions old; a higher value saves uploads and storage, but a new consumer fetches more deltas
    #[arg(long, value_name = "VERSIONS", default_value_t = DEFAULT_SNAPSHOT_EVERY, value_parser = clap::value_parser!(u64).range(1..=MAX_LINKS as u64))]
    snapshot_every: u64,
    /// Delta format: `rows` stores whole records, and `fields` only the changed fields. The dataset remembers this setting; a new one has `fields`
    #[arg(long, value_name = "rows|fields")]
    deltas: Option<Deltas>,
    /// Maximum number of partitions (shards) per type: a power of two up to 64; see `serve --part`. The dataset remembers this setting, which is initially 1
    #[arg(long, value_name = "COUNT", value_parser = number_of_parts)]
    parts: Option<u32>,
    /// Whether snapshots have packed rows, which need less memory. The dataset remembers this setting; a new one is
    /// packed
    ///
    /// Changing the setting makes a version with a snapshot. `HOLLOWCAST_PACKED` does not apply.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    packed: Option<bool>,
    #[command(flatten, next_help_heading = ROLLOUT)]
    staging: StagingArgs,
    #[command(flatten, next_help_heading = VERSION)]
    takeover: TakeoverArgs,
    #[command(flatten)]
    checks: Checks,
    #[command(flatten)]
    pub(super) rules: Rules,
    /// Skip the dataset's stored validation rules; this needs --message
    ///
    /// The log keeps the message, and `versions` marks the version. All other checks still apply.
    #[arg(long, help_heading = VERSION)]
    skip_rules: bool,
}

/// What has become of a draft.
pub(super) enum Finished {
    DryRun(DryRun),
    Run { dataset: Box<Dataset>, receipt: Box<Receipt> },
}

/// Parses `NAME=VALUE`.
pub(in crate::cmd) fn name_and_value(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) =
        text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

impl VersionArgs {
    /// Returns a producer with the memory and the bus of the common options.
    pub(in crate::cmd) fn producer(&self, dataset: &Dataset, common: &Common) -> Result<ProducerBuilder> {
        let producer = Producer::builder(dataset, Schema::default()).snapshot_every(self.snapshot_every);
        let producer = self.deltas.into_iter().fold(producer, ProducerBuilder::deltas);
        let producer = self.parts.into_iter().fold(producer, ProducerBuilder::parts);
        let producer = self.packed.into_iter().fold(producer, ProducerBuilder::packed_snapshots);
        Ok(producer.memory(memory(common)).bus(&bus::open(common)?))
    }

    pub(in crate::cmd) fn publisher(&self, options: InputOptions) -> Publisher {
        Publisher::new(options)
            .checks(self.checks.clone())
            .rules(self.rules.clone())
            .skip_rules(self.skip_rules.then(|| self.message.clone()))
            .takeover(self.takeover.policy())
            .progress(bars())
            .notices(|text| message(text))
            .notes(|note| print_message(&pasteable(note)))
            .fed_advice(FED_ADVICE)
    }

    pub(in crate::cmd) fn cycle_options(&self) -> Result<CycleOptions> {
        if self.skip_rules && self.message.trim().is_empty() {
            return Err(exit::Usage("--skip-rules needs a reason: pass --message".to_owned()).into());
        }
        Ok(CycleOptions {
            message: self.message.clone(),
            tags: self.tags.iter().cloned().collect(),
            hold_back: self.hold_back.clone(),
            staging: self.staging.staging()?,
            ..CycleOptions::default()
        })
    }

    /// Publishes a draft, or tries it in a dry run, and prints the result.
    pub(in crate::cmd) async fn publish(
        &self,
        draft: impl Future<Output = Result<Draft>>,
        options: CycleOptions,
        common: &Common,
    ) -> Result<u8> {
        let started = Instant::now();
        let draft = draft.await?;
        let finished = Box::pin(self.publish_draft(draft, options, common)).await?;
        self.report(&finished, started.elapsed(), common).await
    }

    /// Publishes a draft, or tries it in a dry run.
    pub(super) async fn publish_draft(
        &self,
        mut draft: Draft,
        options: CycleOptions,
        common: &Common,
    ) -> Result<Finished> {
        if self.dry_run {
            let dry_run = draft.dry_run(options).await?;
            if dry_run.findings.is_empty() && dry_run.after.version() != dry_run.before.version() {
                let holds = notes::of_next_version(draft.standby.dataset());
                Box::pin(holds).await.into_iter().for_each(message);
            }
            return Ok(Finished::DryRun(dry_run));
        }
        let dataset = Box::new(draft.standby.dataset().clone());
        match Box::pin(draft.publish(options)).await {
            Ok(receipt) => Ok(Finished::Run { dataset, receipt: Box::new(receipt) }),
            Err(error) => {
                if common.json {
                    report_refusal(&error)?;
                }
                Err(error.into())
            }
        }
    }

    /// Prints the result, and returns the exit status.
    pub(super) async fn report(&self, finished: &Finished, elapsed: Duration, common: &Common) -> Result<u8> {
        match finished {
            Finished::DryRun(dry_run) => report_dry_run(dry_run, common.json),
            Finished::Run { dataset, receipt } => {
                report(&receipt.outcome, &receipt.after, elapsed, common.json)?;
                notes::of_publication(receipt, &self.staging.staging()?).into_iter().for_each(message);
                Box::pin(note_backlog(dataset, &receipt.after)).await;
                Ok(if receipt.after.withholds_newest() { exit::WITHHELD } else { exit::DONE })
            }
        }
    }
}

/// Says if retention has much to delete. The version is published, so a store that fails now only costs the note.
async fn note_backlog(dataset: &Dataset, tail: &LogEntry) {
    if let Ok(Ok(Some(backlog))) = timeout(BACKLOG_PATIENCE, Backlog::find(dataset, tail)).await {
        message(format_args!("note: {}", backlog_text(backlog)));
    }
}
