//! The options that name a plan.

use clap::Args;
use hollowcast::rollout::{Plan, Staging};

use crate::exit::Usage;

const NO_CHECKS: &str = "none";

#[derive(Args, Debug)]
pub(super) struct PlanArgs {
    /// Canary rollout plan of rings and wait times, such as canary:10m,10%:20m,100%
    #[arg(long, value_name = "RING:WAIT,...")]
    plan: Option<Plan>,
    /// Rollout gates for each ring: `reports` (the reports of consumers), any gate in the controller's configuration,
    /// or `none` [default: those of the policy, or else reports]
    #[arg(long, value_name = "NAME,...", value_delimiter = ',', requires = "plan")]
    checks: Vec<String>,
}

impl PlanArgs {
    pub(super) fn plan(&self) -> Result<Option<Plan>, Usage> {
        let checks = match self.checks.as_slice() {
            [] => return Ok(self.plan.clone()),
            [only] if only == NO_CHECKS => &[],
            names if names.iter().any(|name| name == NO_CHECKS) => {
                return Err(Usage("--checks: pass either `none` or names of rollout gates".to_owned()));
            }
            names => names,
        };
        let plan = self.plan.clone().map(|plan| plan.with_checks(checks));
        plan.transpose().map_err(|error| Usage(format!("--checks: {error}")))
    }
}

#[derive(Args, Debug)]
pub(in crate::cmd) struct StagingArgs {
    #[command(flatten)]
    plan: PlanArgs,
    /// Release to all rings at once, ignoring the policy; ends a rollout. With `publish`, it ends no pin, abort or review. Consumers still observe their minimum refresh interval
    /// (--pace)
    #[arg(long, conflicts_with_all = ["plan", "checks"])]
    now: bool,
}

impl StagingArgs {
    pub(in crate::cmd) fn staging(&self) -> Result<Staging, Usage> {
        let otherwise = if self.now { Staging::Now } else { Staging::ByPolicy };
        Ok(self.plan.plan()?.map_or(otherwise, Staging::Plan))
    }
}
