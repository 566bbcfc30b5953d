//! The commands by which people steer rollouts.

use anyhow::Result;
use clap::Args;
use hollowcast::Operator;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::LogEntry;
use hollowcast::operator::OperatorOutcome;

use super::plan::PlanArgs;
use super::status::entry_json;
use crate::arguments::{Common, DatasetUrl};
use crate::describe::advise;
use crate::describe::rollouts::{plan_text, release_advice, situation};
use crate::output::{message, print, print_json};
use crate::session::operator;
use crate::wording::dataset_arguments;
use crate::{bus, exit};

/// Set or show the plan that each new version follows, whichever producer publishes it
///
/// A rollout that has begun keeps its plan. Without a controller, versions stay in the first ring.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast rollout policy ./data/airports --plan canary:10m,10%:20m,100%
  hollowcast rollout policy ./data/airports --plan 10%:5m,100%:1h --checks reports,errors
  hollowcast rollout policy ./data/airports --off")]
pub(super) struct Policy {
    #[command(flatten)]
    change: Reasoned,
    #[command(flatten)]
    plan: PlanArgs,
    /// Remove the policy
    #[arg(long, conflicts_with_all = ["plan", "checks"])]
    off: bool,
}

/// Begin a rollout of the newest version; use it after `publish --hold-back`, or after an aborted rollout
///
/// This declares the newest version good, so check it with `diff` first. Without --plan, it follows the policy, or
/// else the plan of the last rollout.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast rollout start ./data/airports
  hollowcast rollout start ./data/airports --plan canary:10m,100% --checks none")]
pub(super) struct Start {
    #[command(flatten)]
    change: Reasoned,
    #[command(flatten)]
    plan: PlanArgs,
}

#[derive(Args, Debug)]
pub(super) struct Reasoned {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The reason; `log` shows it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

impl Policy {
    pub(super) async fn run(&self, common: &Common) -> Result<u8> {
        let (plan, dataset) = (self.plan.plan()?, self.change.dataset.open(common)?);
        let before = Chain::open(&dataset).await?.entry().clone();
        let outcome = if plan.is_some() || self.off {
            operator(&dataset)
                .message(&self.change.message)?
                .bus(&bus::open(common)?)
                .set_policy(plan)
                .await?
        } else {
            OperatorOutcome { is_new: false, entry: before.clone() }
        };
        report(&before, &outcome, common, |entry| match &entry.policy {
            Some(plan) => format!(
                "each new version follows {}, while `hollowcast rollout run` or `produce` runs",
                plan_text(plan)
            ),
            None => format!("there is no policy; {}", situation(entry)),
        })
    }
}

impl Start {
    pub(super) async fn run(&self, common: &Common) -> Result<u8> {
        let plan = self.plan.plan()?;
        self.change.run(common, async |operator, _| operator.start_rollout(plan).await).await
    }
}

impl Reasoned {
    /// Lets an operator act, and prints which consumers then get which version.
    pub(super) async fn run(
        &self,
        common: &Common,
        act: impl AsyncFnOnce(&mut Operator, &str) -> hollowcast::Result<OperatorOutcome>,
    ) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let mut operator = operator(&dataset).message(&self.message)?.bus(&bus::open(common)?);
        let before = Chain::open(&dataset).await?;
        let outcome = act(&mut operator, &self.message).await?;
        bus::warn_if_missing(common, &dataset);
        let status = report(before.entry(), &outcome, common, situation);
        let url = dataset_arguments(self.dataset.to_string(), common);
        release_advice(&outcome.entry, &url).into_iter().for_each(message);
        status
    }
}

fn report(
    before: &LogEntry,
    outcome: &OperatorOutcome,
    common: &Common,
    text: fn(&LogEntry) -> String,
) -> Result<u8> {
    if common.json {
        let mut json = entry_json(&outcome.entry);
        json["changed"] = outcome.is_new.into();
        print_json(&json)?;
    } else {
        print(format!("{}\n", text(&outcome.entry)).as_bytes())?;
    }
    advise(before, &outcome.entry);
    Ok(exit::DONE)
}
