//! Keeps the [`SourceState`] in the store up to date, so that `hollowcast status` sees a source that fails.

use std::time::{Duration, SystemTime};

use hollowcast::Dataset;
use hollowcast::internal::log::liveness::SourceState;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tasks;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// The time between two looks at the condition.
const LOOK: Duration = Duration::from_secs(1);
/// A shorter failure is not stored. The first retries end most of them.
const BRIEF: Duration = Duration::from_secs(4);

/// Whether a producer service can publish its source.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Condition {
    /// It stands by, has not tried yet, or has refused its input, which leaves a note of its own.
    #[default]
    Unknown,
    /// All attempts since this time have succeeded.
    Works(SystemTime),
    /// The last attempt failed with this error.
    Fails(String),
}

/// Starts to store the result of `condition`, until the returned handle is dropped.
///
/// A service that keeps working costs two requests in all.
pub fn begin(dataset: &Dataset, condition: impl Fn() -> Condition + Send + 'static) -> AbortOnDropHandle<()> {
    let condition = Box::new(condition);
    let writer = Writer { dataset: dataset.clone(), condition, failing: None, written: None };
    tasks::spawn("source state", writer, |writer| {
        Box::pin(async move {
            loop {
                sleep(LOOK).await;
                writer.look().await;
            }
        })
    })
}

struct Writer {
    dataset: Dataset,
    condition: Box<dyn Fn() -> Condition + Send>,
    /// The start of the current failure.
    failing: Option<(Instant, SystemTime)>,
    written: Option<Written>,
}

/// The last attempt to write.
struct Written {
    at: Instant,
    since: SystemTime,
    is_failure: bool,
    has_arrived: bool,
}

impl Writer {
    async fn look(&mut self) {
        let (condition, now) = ((self.condition)(), self.dataset.environment().clock.now());
        if !matches!(condition, Condition::Fails(_)) {
            self.failing = None;
        }
        let (since, failure) = match condition {
            Condition::Works(since) => (since, None),
            Condition::Fails(error) => {
                let (began, since) = *self.failing.get_or_insert((Instant::now(), now));
                if began.elapsed() < BRIEF {
                    return;
                }
                (since, Some(error))
            }
            // The failure is over. Its start is kept, because no refusal since then may seem to be corrected.
            Condition::Unknown => match &self.written {
                Some(written) if written.is_failure || !written.has_arrived => (written.since, None),
                _ => return,
            },
        };
        let is_failure = failure.is_some();
        let is_due = self.written.as_ref().is_none_or(|written| {
            let is_repeated = is_failure || !written.has_arrived;
            (written.since, written.is_failure) != (since, is_failure)
                || is_repeated && written.at.elapsed() >= SourceState::RENEWAL
        });
        if is_due {
            let stored = SourceState::write(&self.dataset, since, failure.as_deref()).await;
            if let Err(error) = &stored {
                tracing::debug!(%error, "the state of the source cannot be stored");
            }
            self.written =
                Some(Written { at: Instant::now(), since, is_failure, has_arrived: stored.is_ok() });
        }
    }
}
