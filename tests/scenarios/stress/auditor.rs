//! Reads every log entry and checks that it follows from the previous one.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use hollowcast::identifiers::Sequence;
use hollowcast::internal::log::{LogEntry, ManifestReference, StoredEntry, Tail};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use hollowcast::{Dataset, Version};

/// Pause between two reads of the log.
const INTERVAL: Duration = Duration::from_millis(50);

/// A task that reads the log until it is stopped.
pub(crate) struct Auditor {
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<Audit>>,
}

/// The results of an audit.
#[derive(Default)]
pub(crate) struct Audit {
    /// The target of the default ring in each entry.
    targets: BTreeMap<Sequence, Version>,
    versions: BTreeMap<Version, ManifestReference>,
    last: Option<StoredEntry>,
    /// Entries that retention deleted before they were read.
    pub(crate) missed: u64,
    pub(crate) faults: Vec<String>,
}

impl Auditor {
    pub(crate) fn start(dataset: Dataset) -> Self {
        let (stop, mut stopped) = oneshot::channel();
        let task = tokio::spawn(async move {
            let (mut audit, mut tail) = (Audit::default(), Tail::new(dataset.clone()));
            loop {
                let is_last = stopped.try_recv() != Err(oneshot::error::TryRecvError::Empty);
                if let Some(newest) = tail.find().await?.cloned() {
                    audit.read_until(&dataset, newest).await?;
                }
                if is_last {
                    return Ok(audit);
                }
                tokio::time::sleep(INTERVAL).await;
            }
        });
        Self { stop, task }
    }

    /// Reads the remaining entries and returns the results.
    pub(crate) async fn stop(self) -> Result<Audit> {
        let _ = self.stop.send(());
        self.task.await?
    }
}

impl Audit {
    async fn read_until(&mut self, dataset: &Dataset, newest: StoredEntry) -> Result<()> {
        let first = self.last.as_ref().map_or(1, |last| last.entry.sequence.0 + 1);
        for sequence in (first..newest.entry.sequence.0).map(Sequence) {
            match dataset.find(&ObjectName::LogEntry(sequence), LogEntry::LIMIT).await? {
                Some(bytes) => self.add(LogEntry::decode(bytes, sequence)?),
                None => self.missed += 1,
            }
        }
        if first <= newest.entry.sequence.0 {
            self.add(newest);
        }
        Ok(())
    }

    fn add(&mut self, next: StoredEntry) {
        let entry = &next.entry;
        if let Some(last) = &self.last {
            let is_next = entry.sequence.0 == last.entry.sequence.0 + 1;
            if is_next && !next.follows(last) {
                self.faults.push(format!("log entry {} does not follow the previous one", entry.sequence));
            }
            let (before, after) = (last.entry.latest_version().0, entry.latest_version().0);
            if after < before || (is_next && after > before + 1) || entry.floor < last.entry.floor {
                let text = format!("log entry {} goes from version {before} to {after}", entry.sequence);
                self.faults.push(text);
            }
        }
        if let Some(latest) = entry.latest
            && *self.versions.entry(latest.version).or_insert(latest) != latest
        {
            self.faults.push(format!("version {} was published twice", latest.version));
        }
        self.targets.insert(entry.sequence, entry.target("").version());
        self.last = Some(next);
    }

    /// Returns the target of an entry, or `None` if the entry was not read.
    pub(crate) fn target_of(&self, sequence: Sequence) -> Option<Version> {
        self.targets.get(&sequence).copied()
    }

    /// Returns the last entry and its newest version.
    pub(crate) fn end(&self) -> (Sequence, Version) {
        self.last
            .as_ref()
            .map_or((Sequence(0), Version::NONE), |last| (last.entry.sequence, last.entry.latest_version()))
    }
}
