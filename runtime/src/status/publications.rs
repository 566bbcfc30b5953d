//! Publications that were refused, have failed, or are overdue.

use std::time::Duration;

use hollowcast::internal::log::{FailureCause, LogEntry, PublishFailure, PublishOutcome, Refusal};
use hollowcast::internal::prelude::*;
use hollowcast::{Dataset, Result};
use hollowcast_records::internal::describe::authors::author_text;

use super::Severity::Problem;
use super::{Diagnosis, age, age_text};

const REFUSED: &str = "refused";

impl Diagnosis {
    /// Adds a finding if no run of `publish` has succeeded within `limit`, and no version was published either.
    pub fn check_success_age(&mut self, limit: Duration) {
        let succeeded_at = self.outcome.as_ref().and_then(|outcome| outcome.succeeded_at);
        let Some(at) = self.published_at().max(succeeded_at).filter(|at| age(*at) > limit) else { return };
        if self.outcome.is_none() {
            let reason = "the outcome of `publish` cannot be read here; a mirror never has it";
            return self.settle("the time since the last success", Err(reason));
        }
        let text = format!("no publication has succeeded for {}; check the job that publishes", age_text(at));
        self.add("no_recent_success", Problem, text, self.command("log"));
    }

    pub(super) async fn check_refusals(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let Some(refusal) = Refusal::after_newest_version(dataset, entry).await? else { return Ok(()) };
        let Refusal { version, at, writer, message, reasons } = &refusal;
        let (author, reasons) = (author_text(writer, message), reasons.join("; "));
        let text =
            format!("version {version} was refused {} ago (attempted {author}): {reasons}", age_text(*at));
        if refusal.has_later_run(dataset, entry).await? {
            self.skip(
                "whether an earlier refusal still matters",
                format!("a later run changed nothing; {text}"),
            );
        } else {
            let verb = if entry.latest.is_some() { "versions" } else { "log" };
            self.add(REFUSED, Problem, text, self.command(verb));
        }
        Ok(())
    }

    /// Runs after the checks of the producer and of refusals.
    pub(super) async fn check_last_run(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let outcome = PublishOutcome::find(dataset, entry).await?;
        if outcome.is_none() && !matches!(self.producer, Some(("running", _))) {
            let reason = "only the command `publish` stores its outcome, and there is none";
            self.skip("whether a job failed on its input", reason);
        }
        let outcome = outcome.unwrap_or_default();
        if let Some(failure) = &outcome.failure {
            self.add_failure(failure);
        }
        self.outcome = Some(outcome);
        Ok(())
    }

    fn add_failure(&mut self, PublishFailure { at, writer, cause, .. }: &PublishFailure) {
        let because = match cause {
            // That finding has the reasons.
            FailureCause::Checks if self.findings.iter().any(|finding| finding.kind == REFUSED) => return,
            FailureCause::Checks => ", because validation refused the version",
            FailureCause::Columns => ", because columns of its input are missing or renamed",
            FailureCause::Input => ", because its input is missing or invalid",
            _ => "",
        };
        let text = format!(
            "`publish` by {writer} failed {} ago{because}; read the log of that job, or repeat it with --dry-run",
            age_text(*at)
        );
        self.add("publish_failed", Problem, text, self.command("versions"));
    }
}
