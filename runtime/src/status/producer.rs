//! Reasons why a change has not become a version.

use hollowcast::advice::escaped;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::log::liveness::{HEARTBEAT_TIMEOUT, Heartbeat, ProcessIdentity, SourceState};
use hollowcast::internal::rules;
use hollowcast::{Dataset, Result};

use super::Severity::{Damage, Problem};
use super::{Diagnosis, age, age_text, is_damage};

impl Diagnosis {
    pub(super) async fn check_producer(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        // A producer may have started since the log was read.
        let heartbeat = Heartbeat::find(dataset).await?.filter(|heartbeat| heartbeat.epoch >= entry.epoch);
        let Some(heartbeat) = heartbeat else {
            self.producer = Some(("none", "none is running".to_owned()));
            return Ok(());
        };
        let who = format!("process {} on {}", heartbeat.process.id, escaped(&heartbeat.process.host));
        let ago = age_text(heartbeat.at);
        self.producer = Some(if heartbeat.stopped {
            let was_idle = self.newest.as_ref().is_some_and(|newest| newest.epoch < heartbeat.epoch);
            let result = if was_idle { " without publishing a version" } else { "" };
            ("exited", format!("none is running; {who} exited {ago} ago{result}"))
        } else if age(heartbeat.at) <= HEARTBEAT_TIMEOUT
            && !heartbeat.process.has_ended(&ProcessIdentity::own())
        {
            ("running", format!("{who} is running"))
        } else if self.has_finished_its_job(dataset, entry, &heartbeat).await {
            (
                "exited",
                format!("none is running; {who} published once, and ended without a graceful shutdown"),
            )
        } else {
            let text = format!(
                "the producer has crashed, hangs or cannot reach the store; check {who}, and restart it"
            );
            self.add("producer_lost", Problem, text, self.command("log"));
            ("lost", format!("{who} was last seen {ago} ago"))
        });
        Ok(())
    }

    /// Finds a producer service that runs, but cannot publish.
    pub(super) async fn check_source_state(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let state = SourceState::find_failing(dataset, entry.epoch).await?;
        if let Some(SourceState { since, writer, failure: Some(error), .. }) = state {
            let text = format!("the producer ({writer}) has failed for {}: {error}", age_text(since));
            self.add("producer_failing", Problem, text, self.command("log"));
        }
        Ok(())
    }

    /// Tells whether a producer ended right after its only version, as a batch job does that never calls `stop`.
    async fn has_finished_its_job(&self, dataset: &Dataset, entry: &LogEntry, heartbeat: &Heartbeat) -> bool {
        let newest = self.newest.as_ref().filter(|newest| newest.epoch == heartbeat.epoch);
        let Some(newest) = newest else { return false };
        let parent = Chain::at(dataset, entry.clone()).readable(newest.parent).await;
        heartbeat.at <= entry.at && parent.values().all(|parent| parent.epoch != heartbeat.epoch)
    }

    pub(super) async fn check_rules(&mut self, dataset: &Dataset) -> Result<()> {
        match rules::read(dataset).await {
            // Reading the rules needs the newest manifest, whose loss is another finding.
            Err(error) if is_damage(&error) && self.newest.is_some() => {
                self.add(
                    "rules_damaged",
                    Damage,
                    format!("writers cannot publish: {error}"),
                    self.command("verify"),
                );
                Ok(())
            }
            read => read.map(drop),
        }
    }
}
