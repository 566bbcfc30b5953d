//! Takeovers between producers.

use std::time::Duration;

use hollowcast::ErrorKind;
use hollowcast::producer::{CycleOptions, Standby};

use super::chain::Chain;
use super::editions::SchemaForm;
use super::statements::write;

/// Longer than the timeout of a heartbeat.
const LONG: Duration = Duration::from_secs(20);

impl Chain {
    /// Lets a standby take over from the producer. Tokio's clock is paused, so waiting takes no time.
    pub(crate) async fn hand_over(&mut self) {
        let (standby, form) = match self.choices.chance(50) {
            true => self.fence().await,
            false => {
                let form = self.next_form();
                (self.producer_builder(form).stand_by().expect("a producer stands by"), form)
            }
        };
        tokio::time::pause();
        let waiting = tokio::spawn(standby.take_over());
        if self.choices.chance(70) {
            tokio::time::sleep(LONG).await;
        }
        if self.choices.chance(50) {
            self.incremental_cycle().await;
        }
        assert!(!waiting.is_finished(), "the producer is live");
        self.end_producer().await;
        let taken_over = waiting.await.expect("the standby did not panic");
        self.producer = Some(taken_over.expect("the standby takes over"));
        tokio::time::resume();
        self.form = form;
        self.check_producer("taking over");
        self.tally.count("took over");
    }

    /// Lets another producer claim the dataset. The fenced one can publish nothing, and stands by.
    async fn fence(&mut self) -> (Standby, SchemaForm) {
        let (mut fenced, form) = (self.producer.take().expect("a producer is open between steps"), self.form);
        // Any content other than the newest one.
        let is_empty = self.versions.last().is_none_or(|newest| newest.content.is_empty());
        let content = if is_empty { self.every_key() } else { self.without_records() };
        let (stated, names) = (self.stated(&content), self.names());
        self.open_producer().await;
        if self.choices.chance(50) {
            self.full_cycle().await;
        }
        let options = CycleOptions { allow_empty: true, accept_break: true, ..CycleOptions::default() };
        let outcome = fenced.cycle_with(options, |writer| write(writer, &stated, &names)).await;
        let error = outcome.expect_err("another producer claimed the dataset");
        // The gate comes before the log.
        let is_refused = error.to_string().contains("all records must have them or none");
        assert!(error.kind() == ErrorKind::Fenced || is_refused, "{error}");
        let error = fenced.restore().await.expect_err("another producer claimed the dataset");
        assert_eq!(error.kind(), ErrorKind::Fenced, "{error}");
        self.check_producer("fencing another producer");
        self.tally.count("fenced");
        (fenced.stand_by().await, form)
    }
}
