//! Tells people how the last run of `hollowcast publish` has ended.
//!
//! The log cannot tell: a run that fails on its input leaves nothing there. Every consumer may read this object, and
//! retention does not erase it, so it has no text of an error, which could quote the input.

use std::collections::BTreeMap;
use std::time::SystemTime;

use super::{LogEntry, LogError, Marker};
use crate::advice::escaped;
use crate::environment::{milliseconds, time_of};
use crate::error::Result;
use crate::identity::user_and_host;
use crate::store::dataset::DatasetInternals;
use crate::store::web::WebDataset;
use crate::store::{Dataset, StoreError};

const NAME: &str = "hints/publish";
const FIRST_LINE: &str = "hollowcast publish 1\n";
const LIMIT_BYTES: u64 = 16 << 10;

/// The content of `hints/publish`. Only `status` depends on it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PublishOutcome {
    /// The end of the last successful run, by its own clock.
    pub succeeded_at: Option<SystemTime>,
    /// The last run, if it has failed and no version has followed.
    pub failure: Option<PublishFailure>,
}

/// A run that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PublishFailure {
    /// Its end, by its own clock.
    pub at: SystemTime,
    /// Its user and host.
    pub writer: String,
    /// The kind of its error.
    pub cause: FailureCause,
}

/// The kind of error with which a run has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FailureCause {
    /// Validation refused the version.
    Checks,
    /// Columns of the input are missing or renamed.
    Columns,
    /// A file is missing, unreadable or invalid.
    Input,
    /// Any other error.
    Other,
}

impl FailureCause {
    fn name(self) -> &'static str {
        match self {
            Self::Checks => "checks",
            Self::Columns => "columns",
            Self::Input => "input",
            Self::Other => "other",
        }
    }

    /// A cause that only a later release knows is a failure too.
    fn named(name: &str) -> Self {
        [Self::Checks, Self::Columns, Self::Input]
            .into_iter()
            .find(|cause| cause.name() == name)
            .unwrap_or(Self::Other)
    }
}

impl PublishOutcome {
    /// Reads the outcome as it stands at `tail`. Returns `None` if it is missing, damaged or of another dataset.
    pub async fn find(dataset: &Dataset, tail: &LogEntry) -> Result<Option<Self>> {
        match dataset.find_at(&dataset.path_of(NAME), LIMIT_BYTES).await {
            Err(StoreError::TooLarge { .. }) => Ok(None),
            found => Ok(found?.and_then(|bytes| Self::decode(&bytes, tail))),
        }
    }

    /// Stores that a run has succeeded, with or without a new version.
    pub async fn store_success(dataset: &Dataset, tail: &LogEntry) -> Result<()> {
        let succeeded_at = Some(dataset.environment().clock.now());
        Self { succeeded_at, failure: None }.store(dataset, tail).await
    }

    /// Stores that a run has failed, and keeps the time of the last success. Nothing is written to a mirror.
    pub async fn store_failure(dataset: &Dataset, tail: &LogEntry, cause: FailureCause) -> Result<()> {
        if dataset.is_web() {
            return Ok(());
        }
        match Marker::admit_writer(dataset, tail.sequence).await {
            Err(LogError::Mirror { .. }) => return Ok(()),
            admitted => admitted?,
        }
        let succeeded_at = Self::find(dataset, tail).await?.and_then(|earlier| earlier.succeeded_at);
        let failure =
            PublishFailure { at: dataset.environment().clock.now(), writer: user_and_host(), cause };
        Self { succeeded_at, failure: Some(failure) }.store(dataset, tail).await
    }

    async fn store(&self, dataset: &Dataset, tail: &LogEntry) -> Result<()> {
        Ok(dataset.put_mirrored(&dataset.path_of(NAME), self.encode(tail).into()).await?)
    }

    fn encode(&self, tail: &LogEntry) -> String {
        let mut text = format!("{FIRST_LINE}dataset {}\nversion {}\n", tail.dataset, tail.latest_version().0);
        text.extend(self.succeeded_at.map(|at| format!("succeeded {}\n", milliseconds(at))));
        text.extend(self.failure.as_ref().map(|PublishFailure { at, writer, cause }| {
            format!("failed {}\nwriter {}\ncause {}\n", milliseconds(*at), escaped(writer), cause.name())
        }));
        text
    }

    fn decode(bytes: &[u8], tail: &LogEntry) -> Option<Self> {
        let lines = str::from_utf8(bytes).ok()?.strip_prefix(FIRST_LINE)?.lines();
        let values: BTreeMap<&str, &str> = lines.filter_map(|line| line.split_once(' ')).collect();
        if *values.get("dataset")? != tail.dataset.to_string() {
            return None;
        }
        let time = |name: &str| time_of(values.get(name)?.parse().ok()?);
        let is_of_newest = values.get("version")?.parse::<u64>().ok()? == tail.latest_version().0;
        let failure = match time("failed") {
            Some(at) if is_of_newest => Some(PublishFailure {
                at,
                writer: (*values.get("writer")?).to_owned(),
                cause: FailureCause::named(values.get("cause")?),
            }),
            _ => None,
        };
        Some(Self { succeeded_at: time("succeeded"), failure })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::log::entry::tests::entry;

    proptest! {
        #[test]
        fn a_damaged_outcome_is_ignored_or_can_be_stored_again(ms: u64, at: usize, byte: u8) {
            let tail = entry();
            let text = PublishOutcome::default().encode(&tail) + &format!("succeeded {ms}\nfailed 5\nwriter a\ncause input\n");
            let mut bytes = text.into_bytes();
            let at = at % bytes.len();
            bytes[at] = byte;
            if let Some(read) = PublishOutcome::decode(&bytes, &tail) {
                let again = PublishOutcome::decode(read.encode(&tail).as_bytes(), &tail);
                prop_assert_eq!(again.map(|again| again.succeeded_at), Some(read.succeeded_at));
            }
        }
    }
}
