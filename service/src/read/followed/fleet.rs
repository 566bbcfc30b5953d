//! The fleet of a followed dataset, to which the service belongs.

use std::time::{Duration, Instant};

use hollowcast::fleet::{Fleet, Survey};
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::{Consumer, Dataset};
use tokio::time::timeout;

use super::Followed;
use crate::read::{ReadError, answers};

/// A survey is reused for this time, so that visitors do not multiply the requests to the store.
pub(super) const FRESH: Duration = Duration::from_secs(2);
/// How long a visitor waits for the reports. The next one continues with those that were not read.
const PATIENCE: Duration = Duration::from_secs(8);

/// Surveys a fleet on demand.
pub(super) struct Surveys {
    fleet: Fleet,
    last: Option<(Instant, (Survey, Vec<Option<bool>>))>,
}

impl Surveys {
    pub(super) fn open(dataset: &Dataset) -> hollowcast::Result<Self> {
        Ok(Self { fleet: Fleet::open(dataset)?, last: None })
    }

    async fn fresh(&mut self, entry: &LogEntry) -> hollowcast::Result<&(Survey, Vec<Option<bool>>)> {
        let last = match self.last.take().filter(|(at, _)| at.elapsed() < FRESH) {
            Some(last) => last,
            None => self.fleet.survey_with_checks(entry).await.map(|survey| (Instant::now(), survey))?,
        };
        Ok(&self.last.insert(last).1)
    }
}

impl Followed {
    /// Returns at most `limit` of the named consumers, the stuck ones first.
    ///
    /// # Errors
    /// [`ReadError::NotLoaded`]; [`ReadError::Unavailable`] if the log or the reports cannot be read.
    pub(crate) async fn readers(&self, limit: usize) -> Result<answers::Readers, ReadError> {
        self.current()?;
        let unavailable = |reason: &str| ReadError::Unavailable(reason.to_owned());
        let entry = self
            .consumer
            .get()
            .and_then(Consumer::entry)
            .ok_or_else(|| unavailable("the log has not been read yet"))?;
        let read = async {
            self.surveys
                .lock()
                .await
                .fresh(&entry)
                .await
                .map(|survey| answers::Readers::of(survey, &entry, limit))
        };
        let read =
            timeout(PATIENCE, read).await.map_err(|_| unavailable("not all reports were read in time"))?;
        read.map_err(|error| unavailable(&error.to_string()))
    }

    pub(in crate::read) async fn leave(&self) {
        if let Some(consumer) = self.consumer.get() {
            consumer.leave().await;
        }
    }
}
