//! Writes refreshes to the log.

use std::sync::{Arc, Mutex, PoisonError};

use hollowcast::consumer::{Refresh, RefreshListener};
use hollowcast::internal::tasks::log_fields::{with_dataset, with_version};
use hollowcast::{Dataset, Error};
use tokio_util::sync::CancellationToken;

use crate::read::ListenerOf;

/// Returns the listeners that log each new version, and the beginning and the end of failures.
pub(super) fn listeners(shutdown: CancellationToken) -> ListenerOf {
    Arc::new(move |dataset: &Dataset| {
        tracing::info!("following {}", hollowcast::error::without_secrets(&dataset.url()));
        let (dataset, shutdown) = (dataset.name().to_owned(), shutdown.clone());
        Arc::new(Journal { dataset, shutdown, last: Mutex::default() }) as Arc<dyn RefreshListener>
    })
}

struct Journal {
    dataset: String,
    shutdown: CancellationToken,
    last: Mutex<Last>,
}

#[derive(Default)]
struct Last {
    version: u64,
    /// The error of the last refresh. It is logged once, not with each retry.
    error: Option<String>,
}

impl Journal {
    /// Names the dataset too, because a request may refresh outside of the dataset's tasks.
    fn about(&self, version: u64, log: impl FnOnce()) {
        with_dataset(&self.dataset, || with_version(version, log));
    }
}

impl RefreshListener for Journal {
    fn refreshed(&self, refresh: &Refresh) {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if last.error.take().is_some() {
            self.about(refresh.to.0, || {
                tracing::info!("{}: refreshes succeed again", self.dataset);
            });
        }
        if std::mem::replace(&mut last.version, refresh.to.0) != refresh.to.0 || refresh.route.is_some() {
            let Refresh { to, records, elapsed, fetched_bytes, .. } = refresh;
            let seconds = elapsed.as_secs_f64();
            self.about(to.0, || {
                tracing::info!(
                    "{}: version {to}, {records} records; {fetched_bytes} bytes fetched in {seconds:.3} s",
                    self.dataset
                );
            });
        }
    }

    fn packed(&self) {
        let version = self.last.lock().unwrap_or_else(PoisonError::into_inner).version;
        self.about(version, || {
            tracing::info!("{}: the rows are packed", self.dataset);
        });
    }

    fn failed(&self, error: &Error) {
        // The end of the runtime aborts the requests of a refresh, which is no failure of the store.
        if self.shutdown.is_cancelled() {
            return;
        }
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let error = error.to_string();
        if last.error.as_ref() != Some(&error) {
            let dataset = &self.dataset;
            self.about(last.version, || match last.version {
                0 => tracing::warn!("{dataset}: the first refresh failed: {error}"),
                version => {
                    tracing::warn!("{dataset}: the refresh failed, version {version} stays in use: {error}");
                }
            });
            last.error = Some(error);
        }
    }
}
