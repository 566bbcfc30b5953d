//! The findings of `hollowcast status` for a followed dataset.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::fleet::Fleet;
use hollowcast::identifiers::Nonce;
use hollowcast::internal::error::redact;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::UNFILLED;
use hollowcast::{Consumer, Dataset};
use hollowcast_records::internal::describe::fields::{FieldUse, VersionFields};
use hollowcast_records::internal::shell::quoted;
use hollowcast_runtime::status::{Consumers, Diagnosis, until};
use tokio::time::{Instant, timeout_at};

use super::Followed;
use super::fleet::FRESH;
use crate::read::View;

/// How long the page of a dataset waits for the store.
const PATIENCE: Duration = Duration::from_secs(3);
/// How long the page of a record waits for reports. The next visitor continues with those that were not read.
const RECORD_PATIENCE: Duration = Duration::from_millis(500);

/// The latest results, each with its time and the log entry that the service knew then.
pub(super) struct Checks {
    fleet: Fleet,
    diagnosis: Option<(Instant, Option<Nonce>, Arc<Diagnosis>)>,
    consumers: Option<(Instant, Nonce, Option<Arc<Consumers>>)>,
}

/// The readers of the fields of a version.
pub(crate) struct FieldReaders {
    pub(crate) uses: Vec<FieldUse>,
    /// The programs that do not say what they read.
    pub(crate) undeclared: Vec<String>,
}

impl Checks {
    pub(super) fn open(dataset: &Dataset) -> hollowcast::Result<Self> {
        Ok(Self { fleet: Fleet::open(dataset)?, diagnosis: None, consumers: None })
    }
}

impl Followed {
    /// Returns the tail of the log, from memory.
    pub(crate) fn entry(&self) -> Option<Arc<LogEntry>> {
        self.consumer.get().and_then(Consumer::entry)
    }

    /// Finds out what holds a version back. If the store does not answer, only the known pins and rollouts are found.
    pub(crate) async fn diagnosis(&self) -> Arc<Diagnosis> {
        let asked_at = Instant::now();
        let mut checks = self.checks.lock().await;
        let (entry, url) = (self.entry(), quoted(&self.dataset.to_string()));
        let nonce = entry.as_ref().map(|entry| entry.nonce);
        if let Some((at, known, found)) = &checks.diagnosis
            && (*at > asked_at || at.elapsed() < FRESH && *known == nonce)
        {
            return Arc::clone(found);
        }
        let read = Diagnosis::read(&self.dataset, &mut checks.fleet, url.clone(), Instant::now() + PATIENCE);
        let found = Box::pin(read).await;
        let found =
            Arc::new(found.unwrap_or_else(|error| Diagnosis::without_store(entry.as_deref(), url, error)));
        checks.diagnosis = Some((Instant::now(), nonce, Arc::clone(&found)));
        found
    }

    /// Returns who reads the fields of a version, or the reason why that cannot be read in time.
    pub(crate) async fn field_readers(&self, view: &View) -> Result<FieldReaders, String> {
        let (entry, state) = (self.entry().ok_or("the log has not been read yet")?, view.state());
        let read = async {
            let demand = self.checks.lock().await.fleet.demand(&entry).await?;
            let chain = Chain::at(&self.dataset, LogEntry::clone(&entry));
            let manifest = chain.manifest(&chain.find(Some(state.version())).await?).await?;
            let fields =
                VersionFields { schema: Arc::clone(state.schema()), unfilled: UNFILLED.read(&manifest.tags) };
            let undeclared = demand.undeclared().into_iter().map(str::to_owned).collect();
            Ok(FieldReaders { uses: fields.uses(&demand), undeclared })
        };
        until(Instant::now() + PATIENCE, read).await.map_err(|error| redact(&error.to_string()))
    }

    /// Returns what the named consumers report; `None` if that cannot be read in time.
    pub(crate) async fn consumers(&self) -> Option<Arc<Consumers>> {
        let (entry, deadline) = (self.entry()?, Instant::now() + RECORD_PATIENCE);
        let mut checks = timeout_at(deadline, self.checks.lock()).await.ok()?;
        if let Some((at, known, found)) = &checks.consumers
            && at.elapsed() < FRESH
            && *known == entry.nonce
        {
            return found.clone();
        }
        let found = until(deadline, Consumers::read(&mut checks.fleet, &entry)).await.ok().map(Arc::new);
        checks.consumers = Some((Instant::now(), entry.nonce, found.clone()));
        found
    }
}
