//! Notices that a new host could not load a served version. Running hosts need only the next delta, and so do
//! not.
//!
//! A standby checks too, because after a restart the same damage may keep all instances from taking over.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::internal::tasks;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::{Dataset, ErrorKind, Version};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::ProducerMetrics;
use crate::cold_start::{ColdStart, is_damage};
use crate::status::until;

/// The pause after a check that has succeeded.
const PAUSE: Duration = Duration::from_mins(30);
/// The pause after any other check, so that a repair shows soon.
const RETRY: Duration = Duration::from_secs(60);
/// The longest time of a check.
const TIME_LIMIT: Duration = Duration::from_mins(10);

/// Checks the served versions now and from time to time, until the returned handle is dropped.
pub fn begin(dataset: &Dataset, metrics: &Arc<ProducerMetrics>) -> AbortOnDropHandle<()> {
    let check = LoadCheck { dataset: dataset.clone(), metrics: Arc::clone(metrics), is_loadable: None };
    tasks::spawn("load check", check, |check| Box::pin(check.run()))
}

struct LoadCheck {
    dataset: Dataset,
    metrics: Arc<ProducerMetrics>,
    is_loadable: Option<bool>,
}

impl LoadCheck {
    async fn run(&mut self) {
        loop {
            let trial = async { Ok(ColdStart::try_served(&self.dataset).await) };
            let tried = until(Instant::now() + TIME_LIMIT, trial).await;
            let tried =
                tried.unwrap_or_else(|error| ColdStart { version: Version::NONE, is_sampled: Err(error) });
            let found = with_version(tried.version.0, || self.judge(&tried));
            if let Some(is_loadable) = found {
                self.is_loadable = found;
                self.metrics.show_loadable(is_loadable);
            }
            match found {
                Some(true) => sleep(PAUSE).await,
                None if self.is_loadable.is_none() && is_empty(&tried) => {
                    _ = timeout(RETRY, self.metrics.publication.notified()).await;
                }
                _ => sleep(RETRY).await,
            }
        }
    }

    /// Logs the result of a trial, and returns whether a new host could start. `None` if the trial does not
    /// tell.
    fn judge(&self, tried: &ColdStart) -> Option<bool> {
        if self.is_loadable.is_none() && is_empty(tried) {
            return None;
        }
        let (dataset, version) = (&self.dataset, tried.version);
        let Err(error) = &tried.is_sampled else {
            if self.is_loadable == Some(false) && !version.is_none() {
                tracing::info!("a new host can load {dataset} again");
            }
            return (!version.is_none()).then_some(true);
        };
        // The store has served the log but refuses a file, which may be archived or encrypted with a lost
        // key.
        let is_refused = !version.is_none() && error.kind() == ErrorKind::Invalid;
        if !is_damage(error) && !is_refused {
            tracing::warn!("cannot check whether a new host could load {dataset}: {error}");
            return None;
        }
        let subject = if version.is_none() { "the log".to_owned() } else { format!("version {version}") };
        tracing::error!(
            "a new host cannot load {subject} of {dataset}: {error}; `hollowcast verify` lists the damage"
        );
        Some(false)
    }
}

/// Tells whether the dataset does not exist, or serves no version.
fn is_empty(tried: &ColdStart) -> bool {
    tried.version.is_none()
        && tried.is_sampled.as_ref().err().is_none_or(|error| error.kind() == ErrorKind::NotFound)
}
