//! Tells people whether a producer service can publish its source. A heartbeat only shows that it runs.

use std::time::{Duration, SystemTime};

use super::{HEARTBEAT_TIMEOUT, Heartbeat, ProcessIdentity};
use crate::advice::escaped;
use crate::environment::{milliseconds, time_of};
use crate::error::redact;
use crate::identifiers::Epoch;
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, StoreError};

const NAME: &str = "hints/producer";
const LIMIT_BYTES: u64 = 16 << 10;
/// The maximum length of a stored text, in characters.
const TEXT_LENGTH: usize = 500;

/// The content of `hints/producer`. Nothing but `hollowcast status` depends on it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SourceState {
    /// The epoch of the latest producer. A later producer makes this state obsolete.
    pub epoch: Epoch,
    /// When it was written, by the clock of the service.
    pub at: SystemTime,
    /// Since when the service has worked, or has failed.
    pub since: SystemTime,
    /// The process that wrote it, such as `process 4711 on jobs-2`.
    pub writer: String,
    /// The last error, if the service fails.
    pub failure: Option<String>,
}

impl SourceState {
    /// The time after which a service that still fails writes its state again.
    pub const RENEWAL: Duration = Duration::from_secs(15);
    /// The writer of an older failure has ended.
    pub const LIFETIME: Duration = Duration::from_secs(60);

    /// Reads the state. Returns `None` if it is missing or damaged.
    pub async fn find(dataset: &Dataset) -> Result<Option<Self>, StoreError> {
        match dataset.find_at(&dataset.path_of(NAME), LIMIT_BYTES).await {
            Err(StoreError::TooLarge { .. }) => Ok(None),
            found => Ok(found?.and_then(|bytes| Self::decode(&bytes))),
        }
    }

    /// Reads the state if it is a recent failure, and no later producer than its writer has claimed `epoch`.
    pub async fn find_failing(dataset: &Dataset, epoch: Epoch) -> Result<Option<Self>, StoreError> {
        let now = dataset.environment().clock.now();
        Ok(Self::find(dataset).await?.filter(|state| {
            let age = now.duration_since(state.at).unwrap_or_default();
            state.failure.is_some() && state.epoch >= epoch && age <= Self::LIFETIME
        }))
    }

    /// Stores the state of this process, unless another producer is running.
    ///
    /// A service that fails before it can claim the dataset writes it too. Nothing is written to a place that has
    /// never had a producer, such as a mirror or a mistyped URL.
    pub async fn write(
        dataset: &Dataset,
        since: SystemTime,
        failure: Option<&str>,
    ) -> Result<(), StoreError> {
        let Some(heartbeat) = Heartbeat::find(dataset).await? else { return Ok(()) };
        let (own, at) = (ProcessIdentity::own(), dataset.environment().clock.now());
        let is_running = !heartbeat.stopped
            && at.duration_since(heartbeat.at).unwrap_or_default() <= HEARTBEAT_TIMEOUT
            && !heartbeat.process.has_ended(&own);
        if is_running && heartbeat.process != own {
            return Ok(());
        }
        let writer = line(&format!("process {} on {}", own.id, own.host));
        let state = Self { epoch: heartbeat.epoch, at, since, writer, failure: failure.map(line) };
        dataset.put_mirrored(&dataset.path_of(NAME), state.encode().into()).await
    }

    fn encode(&self) -> String {
        let Self { epoch, at, since, writer, failure } = self;
        let (at, since) = (milliseconds(*at), milliseconds(*since));
        let failure = failure.as_ref().map_or_default(|text| format!("failure {text}\n"));
        format!(
            "hollowcast producer 1\nepoch {}\nat {at}\nsince {since}\nwriter {writer}\n{failure}",
            epoch.0
        )
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let mut lines = str::from_utf8(bytes).ok()?.strip_prefix("hollowcast producer 1\n")?.lines();
        let mut value = |name: &str| lines.next()?.strip_prefix(name)?.strip_prefix(' ');
        Some(Self {
            epoch: Epoch(value("epoch")?.parse().ok()?),
            at: time_of(value("at")?.parse().ok()?)?,
            since: time_of(value("since")?.parse().ok()?)?,
            writer: value("writer")?.to_owned(),
            failure: value("failure").map(str::to_owned),
        })
    }
}

/// Makes one short line without secrets, because every consumer may read it.
fn line(text: &str) -> String {
    let text = escaped(&redact(text)).into_owned();
    text.char_indices().nth(TEXT_LENGTH).map_or_else(|| text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
