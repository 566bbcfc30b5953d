//! Leaves the outcome of a run in the dataset, so that `status` can tell a failed run from one without changes.

use std::time::Duration;

use anyhow::Result;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{FailureCause, LogEntry, LogError, PublishOutcome};
use hollowcast::internal::prelude::*;
use hollowcast::producer::ProducerError;
use hollowcast::{Dataset, Error};
use hollowcast_records::ingest::InputError;
use tokio::time::timeout;

use super::Publish;
use crate::arguments::Common;
use crate::exit;
use crate::session::warn;

/// The longest time that the outcome may delay the end of the command.
const PATIENCE: Duration = Duration::from_secs(5);

pub(super) async fn store_success(dataset: &Dataset, tail: &LogEntry) {
    warn_unless_stored(async { Ok(PublishOutcome::store_success(dataset, tail).await?) }).await;
}

/// Stores that the checks have refused a rollback. Its other errors say nothing about the data.
pub(in crate::cmd) async fn store_refusal(dataset: &Dataset, error: &Error) {
    if error.downcast_ref::<ProducerError>().is_some_and(|refused| refused.findings().is_some()) {
        let store = async {
            let chain = Chain::open(dataset).await?;
            PublishOutcome::store_failure(dataset, chain.entry(), FailureCause::Checks).await?;
            Ok(())
        };
        warn_unless_stored(store).await;
    }
}

impl Publish {
    /// Stores that the run has ended with `error`, unless that says nothing about the job or its input.
    pub(super) async fn store_failure(&self, error: &anyhow::Error, common: &Common) {
        let Some(cause) = cause_of(error).filter(|_| !self.version.dry_run) else { return };
        let store = async {
            // There is no dataset, or the run has reported this error already.
            let Ok((dataset, chain)) = self.open_target(common).await else { return Ok(()) };
            if chain.entry().latest.is_some() {
                PublishOutcome::store_failure(&dataset, chain.entry(), cause).await?;
            }
            Ok(())
        };
        warn_unless_stored(store).await;
    }

    async fn open_target(&self, common: &Common) -> hollowcast::Result<(Dataset, Chain)> {
        let dataset = match self.origin.url {
            Some(_) => self.dataset.open_beside(&[], common)?,
            None => self.file_search(common)?.open_dataset()?,
        };
        let chain = Chain::open(&dataset).await?;
        Ok((dataset, chain))
    }
}

/// Returns `None` for wrong usage, and for a run that has lost to another producer.
fn cause_of(error: &anyhow::Error) -> Option<FailureCause> {
    if error.downcast_ref().is_some_and(Error::is_caused_by_input) {
        return Some(FailureCause::Columns);
    }
    let status = exit::code_of(error);
    if status == exit::USAGE {
        return None;
    }
    let Some(error) = error.downcast_ref::<Error>() else { return Some(FailureCause::Other) };
    // The source of `--from` has taken its version back.
    let is_about_rollout = matches!(error.downcast_ref(), Some(LogError::Rollout(_)));
    if status == exit::CONFLICT && !is_about_rollout {
        return None;
    }
    Some(match error.downcast_ref::<ProducerError>() {
        _ if error.lost_fields().is_some() => FailureCause::Columns,
        Some(refused) if refused.findings().is_some() => FailureCause::Checks,
        Some(ProducerError::Duplicate { .. } | ProducerError::Record { .. }) => FailureCause::Input,
        _ if error.downcast_ref::<InputError>().is_some() => FailureCause::Input,
        _ => FailureCause::Other,
    })
}

/// The result of the run stands in any case.
async fn warn_unless_stored(store: impl Future<Output = Result<()>>) {
    let reason = match timeout(PATIENCE, Box::pin(store)).await {
        Ok(Ok(())) => return,
        Ok(Err(error)) => error.to_string(),
        Err(_) => "the store did not answer in time".to_owned(),
    };
    warn(&format!("the outcome of this run cannot be stored, so `status` will not show it: {reason}"));
}
