//! `rollout` steers versions that reach the consumers ring by ring.

mod journal;
mod outcome;
mod plan;
mod run;
#[cfg(feature = "services")]
mod service;
mod status;
mod steer;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::arguments::Common;
pub(super) use plan::StagingArgs;

/// Run canary rollouts: release versions ring by ring, and abort bad releases
///
/// A plan such as canary:10m,10%:20m,100% gives a version to the consumers of the ring canary for 10 minutes, then to a
/// tenth of all hosts for 20 minutes, then to everyone. `publish --plan` or a policy begins a rollout. A controller,
/// `rollout run` or `produce`, advances or aborts it.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast rollout policy ./data/airports --plan canary:10m,10%:20m,100%
  hollowcast rollout run ./data/airports
  hollowcast rollout status ./data/airports
  hollowcast rollout back ./data/airports --message 'wrong runways'")]
pub(crate) struct RolloutVerb {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    Policy(steer::Policy),
    Start(steer::Start),
    Run(run::Run),
    Status(status::ShowStatus),
    /// Release to the next ring now, skipping the wait time and gates; a halted rollout resumes
    #[command(after_help = "Examples:
  hollowcast rollout promote ./data/airports --message 'looked at by hand'")]
    Promote(steer::Reasoned),
    /// Pause the rollout: all rings keep their versions until `promote` or `back`
    #[command(after_help = "Examples:
  hollowcast rollout halt ./data/airports --message 'latency has doubled'")]
    Halt(steer::Reasoned),
    /// Abort the rollout: return all rings to the previous version. This also works right after a rollout has finished
    ///
    /// All later versions then wait, until `unpin URL VERSION` or `rollout start` releases one.
    #[command(after_help = "Examples:
  hollowcast rollout back ./data/airports --message 'wrong runways'")]
    Back(steer::Reasoned),
}

impl RolloutVerb {
    /// Runs the subcommand.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        match &self.action {
            Action::Policy(verb) => verb.run(common).await,
            Action::Start(verb) => verb.run(common).await,
            Action::Run(verb) => verb.run(common).await,
            Action::Status(verb) => verb.run(common).await,
            Action::Promote(verb) => {
                verb.run(common, async |operator, why| operator.promote(why).await).await
            }
            Action::Halt(verb) => verb.run(common, async |operator, why| operator.halt(why).await).await,
            Action::Back(verb) => verb.run(common, async |operator, why| operator.take_back(why).await).await,
        }
    }

    /// Returns whether the command runs until it is interrupted.
    #[must_use]
    pub(crate) fn follows(&self) -> bool {
        matches!(&self.action, Action::Run(run) if !run.until_done)
    }
}
