//! Errors that last.

use std::fmt::Display;
use std::time::Duration;

use hollowcast::Dataset;
use hollowcast::environment::{Backoff, Environment, backoff};
use hollowcast::internal::prelude::*;

/// The first pause after an error.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
/// The longest pause between two attempts.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// Logs the errors of an activity, with growing pauses between the attempts.
pub struct Outage {
    activity: &'static str,
    environment: Environment,
    /// `None` while the activity works.
    pauses: Option<Backoff>,
}

impl Outage {
    /// Names the activity as a present participle: "publishing".
    #[must_use]
    pub fn new(activity: &'static str, dataset: &Dataset) -> Self {
        Self { activity, environment: dataset.environment().clone(), pauses: None }
    }

    /// Logs an error. Returns the pause before the next attempt.
    pub fn fails(&mut self, error: &dyn Display) -> Duration {
        let pauses = self.pauses.get_or_insert_with(|| backoff(FIRST_PAUSE, LONGEST_PAUSE));
        let pause = self.environment.jitter(pauses.next().unwrap_or(LONGEST_PAUSE));
        tracing::warn!(
            "{} fails: {error}; the next attempt follows within {:.0} s",
            self.activity,
            pause.as_secs_f64()
        );
        pause
    }

    /// Logs that the activity works again, if it failed before.
    pub fn ends(&mut self) {
        if self.pauses.take().is_some() {
            tracing::info!("{} works again", self.activity);
        }
    }
}
