//! `rollout run` is a controller.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::identity::user_and_host;
use hollowcast::rollout::{Controller, Step};
use hollowcast::{Dataset, ErrorKind};

use super::journal::Journal;
use super::outcome::Outcome;
use crate::arguments::{Common, DatasetUrl, positive_time};
use crate::describe::rollouts::outlook;
use crate::exit::Usage;
use crate::output::message;

/// Run a controller that advances or aborts rollouts; a rollout advances when its wait time is over and its gates pass
///
/// Prints a line for each change; with --json, the output of `rollout status`. Several controllers may run at the same
/// time, and you can stop any of them at any time. A new controller restarts the current wait.
#[derive(Args, Debug)]
#[command(after_help = "Exit status with --until-done:
  0 the version has reached everyone
  8 the version, or the one that it waited behind, was aborted
  9 manual action is needed: the rollout is halted, or consumers are pinned or held back

Examples:
  hollowcast rollout run ./data/airports
  hollowcast rollout run s3://bucket/airports --until-done")]
pub(super) struct Run {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: Option<DatasetUrl>,
    /// Exit when the rollout of the current newest version ends; for CI/CD pipelines
    #[arg(long)]
    pub(super) until_done: bool,
    /// Maximum polling interval for the log and the gates [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    poll: Option<Duration>,
    #[cfg(feature = "services")]
    #[command(flatten)]
    service: super::service::ServiceArgs,
}

impl Run {
    #[cfg(feature = "services")]
    pub(super) async fn run(&self, common: &Common) -> Result<u8> {
        self.service.run(self, common).await
    }

    #[cfg(not(feature = "services"))]
    pub(super) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.open(None, common)?;
        let controller = self.controller(&dataset).bus(&crate::bus::open(common)?);
        self.control(&dataset, controller, common, async |controller| controller.step().await).await
    }

    /// Opens the dataset of the command line, or else the configured one.
    pub(super) fn open(&self, configured: Option<DatasetUrl>, common: &Common) -> Result<Dataset> {
        let missing = || Usage("name the dataset: `hollowcast rollout run URL`".to_owned());
        let dataset = self.dataset.clone().or(configured).ok_or_else(missing)?.open(common)?;
        // A missing key would otherwise show only at the first decision.
        dataset.signs()?;
        Ok(dataset)
    }

    pub(super) fn controller(&self, dataset: &Dataset) -> Controller {
        let controller = Controller::new(dataset, format!("controller {}", user_and_host()));
        self.poll.into_iter().fold(controller, Controller::interval)
    }

    /// Repeats `step`. Without --until-done, it outlasts all errors, and waits for a dataset that does not exist yet.
    pub(super) async fn control(
        &self,
        dataset: &Dataset,
        mut controller: Controller,
        common: &Common,
        mut step: impl AsyncFnMut(&mut Controller) -> hollowcast::Result<Step>,
    ) -> Result<u8> {
        if !self.until_done {
            crate::output::use_as_log();
        }
        let (mut journal, mut outcome) = (Journal::default(), Outcome::default());
        loop {
            match step(&mut controller).await {
                Ok(step) => {
                    journal.stepped(dataset, &step, common.json)?;
                    if self.until_done
                        && let Some(status) = outcome.after(&step.entry)
                    {
                        outlook(&step.entry).into_iter().for_each(message);
                        return Ok(status);
                    }
                }
                Err(error)
                    if self.until_done
                        && !matches!(error.kind(), ErrorKind::Unavailable | ErrorKind::Conflict) =>
                {
                    return Err(error.into());
                }
                Err(error) => journal.failed(error.to_string()),
            }
            controller.pause().await;
        }
    }
}
