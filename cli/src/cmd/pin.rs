//! `pin` and `unpin` hold and release consumers.

use anyhow::Result;
use clap::Args;
use hollowcast::Dataset;
use hollowcast::internal::loader::{Chain, VersionName};
use hollowcast::internal::log::{LogEntry, Target};
use hollowcast::operator::OperatorOutcome;
use hollowcast::rollout::{Staging, parse_ring};
use serde_json::json;

use super::rollout::StagingArgs;
use crate::arguments::{Common, DatasetUrl};
use crate::bus;
use crate::describe::holds::{DEFAULT_RING, author_of};
use crate::describe::rollouts::{holding_rollout, rollout_json, situation};
use crate::describe::{advise, notes};
use crate::exit;
use crate::output::{message, print, print_json, with_dataset};
use crate::session::{explained, operator};

/// Hold all consumers, or one ring, at a version
///
/// Consumers move to the version immediately, even if it is older, and stay there until you run `unpin`. Versions that
/// are published in the meantime are not visible to them. Without --ring, the pin ends a rollout, and holds all rings
/// that have no pin of their own. Rollouts leave a pinned ring alone.
///
/// `previous` is the version that everyone had before the latest release; it is refused while everyone is pinned at an
/// older version. To pin an aborted version, give its number. A time stands for the version that consumers had then.
/// Times are UTC unless they have a time zone, and must not be in the future.
///
/// If a named consumer needs or indexes a field that the version lacks, the pin takes effect, but the exit status is 12.
/// A consumer that has gone silent does not count.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast pin ./data/airports previous
  hollowcast pin ./data/airports 41 --message 'prices of 42 are wrong'
  hollowcast pin ./data/airports 41 --ring canary
  hollowcast pin ./data/airports 2026-03-04T09:00+01:00
  hollowcast pin ./data/airports 40 --json")]
pub(crate) struct Pin {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version: `previous`, a number, `latest` or a time
    version: VersionName,
    /// Hold only this ring: a name, or a percentage of the hosts such as 10%
    #[arg(long, value_parser = parse_ring)]
    ring: Option<String>,
    /// Why consumers are held; `log` and `publish` show it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

/// End a pin, an abort, a rollback or a review, so that consumers get new versions again
///
/// VERSION is the version that you have found good. It must not be older than the version that was the newest when the
/// hold began, or than the one after a rollback. It must be the newest after `publish --hold-back`, and if the newest
/// version has the records of an earlier one again.
///
/// You can omit it only if no withdrawn data can be released: the newest version has the records that consumers serve,
/// the pin froze the newest version without another hold or a rollback, a single version waits for its review, or a ring
/// only rejoins the others. The hold after a rollback always needs a version.
///
/// Under a policy, this begins a rollout, unless --now is passed. A single ring then joins the other consumers.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast unpin ./data/airports 43 --message 'prices are correct again'
  hollowcast unpin ./data/airports 43 --plan canary:10m,100%
  hollowcast unpin ./data/airports latest --now
  hollowcast unpin ./data/airports --ring canary")]
pub(crate) struct Unpin {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version that is good: a number, or `latest`
    version: Option<VersionName>,
    /// Release only this ring
    #[arg(long, value_parser = parse_ring, conflicts_with_all = ["plan", "checks", "now"])]
    ring: Option<String>,
    #[command(flatten)]
    staging: StagingArgs,
    /// Why consumers are released; `log` shows it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

impl Pin {
    /// Pins the consumers.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let mut operator = operator(&dataset).bus(&bus::open(common)?);
        let ring = self.ring.as_deref().unwrap_or(DEFAULT_RING);
        let version = explained(self.version, operator.resolve(self.version).await?);
        let decided = operator.pin(ring, version, &self.message).await?;
        bus::warn_if_missing(common, &dataset);
        notes::of_pinned_parts(&dataset, &decided.entry, ring).await.into_iter().for_each(message);
        report(&decided, ring, common, |target, is_new| {
            let already = match &target.hold {
                Some(hold) if !is_new => format!(" already {}", author_of(hold)),
                _ => String::new(),
            };
            let option = match ring {
                DEFAULT_RING => String::new(),
                _ => format!(" --ring {ring}"),
            };
            let unpin = with_dataset(format!("`hollowcast unpin URL VERSION{option}`"));
            format!("pinned at version {}{already}; {unpin} releases it\n", target.version())
        })?;
        Ok(check_consumers(&dataset, &decided.entry, ring).await)
    }
}

/// Names the consumers that will refuse the target of a ring, and returns the exit status.
pub(super) async fn check_consumers(dataset: &Dataset, entry: &LogEntry, ring: &str) -> u8 {
    let refusals =
        Box::pin(notes::of_refusals(dataset, entry, ring)).await.map_err(message).unwrap_or_default();
    for refusal in &refusals {
        message(format_args!("error: {refusal}"));
    }
    if refusals.is_empty() { exit::DONE } else { exit::NOT_FOLLOWED }
}

impl Unpin {
    /// Releases the consumers.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let mut operator = operator(&dataset).message(&self.message)?.bus(&bus::open(common)?);
        let (ring, staging) = (self.ring.as_deref().unwrap_or(DEFAULT_RING), self.staging.staging()?);
        let before = Chain::open(&dataset).await?;
        let is_urgent = staging == Staging::Now;
        let decided = match self.version {
            Some(name) => {
                let version = explained(name, operator.resolve(name).await?);
                operator.unpin_at(ring, version, staging).await?
            }
            None => operator.unpin_with(ring, staging).await?,
        };
        bus::warn_if_missing(common, &dataset);
        let who = if ring == DEFAULT_RING { "consumers".to_owned() } else { format!("consumers of {ring}") };
        let status = report(&decided, ring, common, |target, is_new| match is_new {
            true if holding_rollout(&decided.entry).is_some() => {
                format!("released; {}\n", situation(&decided.entry))
            }
            true => format!("released; {who} go to version {}\n", target.version()),
            false => format!("nothing was pinned; {who} follow version {}\n", target.version()),
        });
        advise(before.entry(), &decided.entry);
        notes::of_pace(&decided.entry).filter(|_| is_urgent).into_iter().for_each(message);
        status
    }
}

fn report(
    decided: &OperatorOutcome,
    ring: &str,
    common: &Common,
    text: impl Fn(&Target, bool) -> String,
) -> Result<u8> {
    notes::of_other_pins(&decided.entry, ring).into_iter().for_each(message);
    let target = decided.entry.target(ring);
    if common.json {
        print_json(&json!({
            "changed": decided.is_new,
            "target": target.version().0,
            "pinned": target.is_pinned(),
            "rollout": holding_rollout(&decided.entry).map(rollout_json),
            "entry": decided.entry.sequence.0,
        }))?;
    } else {
        print(text(target, decided.is_new).as_bytes())?;
    }
    Ok(exit::DONE)
}
