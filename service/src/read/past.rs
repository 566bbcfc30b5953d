//! Reads what happened to a dataset.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::loader::VersionLoader;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::internal::rules::{self, Revision};
use hollowcast::{Consumer, ErrorKind, tools};
use tokio::sync::Notify;

use super::answers::{Event, Hold, Refusal, Rollout, Time, VersionSummary};
use super::first_readings::FirstReadings;
use super::holds;
use super::known::{Known, MOST_VERSIONS, Page, Signers};

/// Number of versions that are read in the background, so that the first page is complete at once, and while the store is down.
const VERSIONS: usize = 60;
/// Number of log entries that are read for events.
const ENTRIES: usize = 200;
/// Number of requests at the same time.
const REQUESTS: usize = 16;
/// How long a page waits for versions that are not in memory.
const PATIENCE: Duration = Duration::from_secs(3);

/// The stored rules, or the reason why no writer can use them.
pub(crate) type KnownRules = Result<Option<Revision>, String>;

/// Reads manifests and the log, and keeps what they say. Both never change.
pub(super) struct Past {
    loader: VersionLoader,
    known: Mutex<Known>,
    rules: Mutex<KnownRules>,
    refreshed: Notify,
    first_readings: Arc<FirstReadings>,
    has_read: AtomicBool,
}

impl Past {
    pub(super) fn new(loader: VersionLoader, first_readings: Arc<FirstReadings>) -> Self {
        Self {
            loader,
            known: Mutex::default(),
            rules: Mutex::new(Ok(None)),
            refreshed: Notify::new(),
            first_readings,
            has_read: AtomicBool::new(false),
        }
    }

    /// Moves to the newest entry of the log, which the consumer has just read.
    pub(super) fn follow(&self, entry: Option<Arc<LogEntry>>, served: u64) {
        if let Some(entry) = entry {
            self.known().follow(entry, served);
            self.refreshed.notify_one();
        }
    }

    /// Waits for the next call of [`Past::follow`], and reads what is new.
    pub(super) async fn update(&self) {
        self.refreshed.notified().await;
        let reading = Box::pin(self.read());
        let is_first = !self.has_read.swap(true, Ordering::Relaxed);
        let read = if is_first { self.first_readings.in_turn(reading).await } else { reading.await };
        if let Err(error) = read {
            tracing::debug!(%error, "the list of versions cannot be updated");
        }
    }

    async fn read(&self) -> hollowcast::Result<()> {
        self.complete(None, VERSIONS).await?;
        // Events, rules and refusals are found by a LIST.
        if self.loader.dataset().is_web() {
            return Ok(());
        }
        let (entry, events_until) = {
            let known = self.known();
            (known.entry.clone(), known.events_until())
        };
        let Some(entry) = entry else { return Ok(()) };
        let is_new = events_until.is_none_or(|known| known < entry.sequence);
        if is_new {
            self.read_entries(events_until, &entry).await?;
        }
        if !is_new || self.known().may_lack_refusals(&entry) {
            self.read_refusals().await?;
            self.known().note_refusals_read(&entry);
        }
        Ok(())
    }

    /// Reads the entries above `known` and up to `newest`.
    async fn read_entries(&self, known: Option<Sequence>, newest: &LogEntry) -> hollowcast::Result<()> {
        let entries = hollowcast::internal::signing::entries_between(
            self.loader.dataset(),
            known,
            newest.sequence,
            ENTRIES,
        )
        .await?;
        let has_gap = known.is_none() || entries.len() == ENTRIES;
        // Each change of the rules has an entry, so they cost no request otherwise.
        let has_all = known.is_some_and(|known| newest.sequence.0 - known.0 == entries.len() as u64);
        let mut news = entries.iter().filter_map(|checked| checked.entry.as_ref());
        if !has_all || news.any(rules::is_change) || self.rules().is_err() {
            self.read_rules().await?;
        }
        let mut known = self.known();
        if known.continues(newest) {
            known.add_entries(entries, has_gap);
        }
        Ok(())
    }

    async fn read_rules(&self) -> hollowcast::Result<()> {
        let found = match rules::read(self.loader.dataset()).await {
            Err(error) if error.kind() == ErrorKind::Unavailable => return Err(error),
            found => found.map_err(|error| error.to_string()),
        };
        *self.rules.lock().unwrap_or_else(PoisonError::into_inner) = found;
        Ok(())
    }

    /// Returns the stored rules.
    pub(super) fn rules(&self) -> KnownRules {
        self.rules.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Reads the refused publishes, which the log does not name, if there is a new one.
    async fn read_refusals(&self) -> hollowcast::Result<()> {
        let dataset = self.loader.dataset();
        let newest = tools::Refusal::newest(dataset, 1).await?.pop();
        if newest.as_ref() != self.known().newest_refusal() {
            let refusals = tools::Refusal::newest(dataset, tools::Refusal::KEPT).await?;
            self.known().set_refusals(refusals);
        }
        Ok(())
    }

    /// Reads the manifests of a page that have not been read yet.
    async fn complete(&self, before: Option<u64>, limit: usize) -> hollowcast::Result<()> {
        loop {
            let (entry, unread) = {
                let known = self.known();
                (known.entry.clone(), known.unread_manifests(before, limit))
            };
            let Some(entry) = entry.filter(|_| !unread.is_empty()) else { return Ok(()) };
            let dataset = entry.dataset;
            let read = stream::iter(unread).map(|reference| async move {
                match self.loader.manifest(dataset, &reference).await {
                    Ok(manifest) => Ok((reference, Some(manifest))),
                    Err(error) if error.is_loss() => Ok((reference, None)),
                    Err(error) => Err(error),
                }
            });
            let manifests: Vec<_> = read.buffer_unordered(REQUESTS).try_collect().await?;
            let mut known = self.known();
            if known.continues(&entry) {
                let mut add =
                    |(reference, manifest): &(_, Option<_>)| known.add_manifest(reference, manifest.as_ref());
                manifests.iter().for_each(&mut add);
            }
        }
    }

    /// Returns versions older than `before`. Reads those that are not in memory, if the store answers soon.
    pub(super) async fn page(&self, before: Option<u64>, limit: usize) -> Page {
        let limit = limit.min(MOST_VERSIONS);
        if before.is_some() {
            self.known().note_browsing();
        }
        match tokio::time::timeout(PATIENCE, self.complete(before, limit)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::debug!(%error, "some versions cannot be read"),
            Err(_) => tracing::debug!("some versions cannot be read in time"),
        }
        self.known().page(before, limit)
    }

    /// Returns the hold of a consumer.
    pub(super) fn hold(&self, consumer: &Consumer) -> Option<Hold> {
        holds::hold_of(self.known().entry.as_ref()?.target_of(consumer.ring(), consumer.place()))
    }

    /// Returns the pins and held-back versions that do not apply to a consumer.
    pub(super) fn other_holds(&self, consumer: &Consumer) -> Vec<Hold> {
        let Some(entry) = self.entry() else { return Vec::new() };
        let own = entry.target_of(consumer.ring(), consumer.place());
        let others = entry.targets.iter().filter(|target| target.ring != own.ring);
        others.filter_map(holds::hold_of).filter(|hold| !hold.reason.is_of_rollout()).collect()
    }

    /// Returns the versions of all rings, from each time at which they changed.
    pub(super) fn targets(&self) -> Vec<(Time, Vec<u64>)> {
        self.known().targets.clone()
    }

    /// Returns the signers that the log names.
    pub(super) fn signers(&self) -> Signers {
        self.known().signers()
    }

    /// Returns the newest entry of the log.
    pub(super) fn entry(&self) -> Option<Arc<LogEntry>> {
        self.known().entry.clone()
    }

    /// Returns the latest rollout.
    pub(super) fn rollout(&self) -> Option<Rollout> {
        self.known().entry.as_ref()?.rollout.as_ref().map(Rollout::from)
    }

    /// Returns a version if its manifest was read.
    pub(super) fn version(&self, version: u64) -> Option<VersionSummary> {
        self.known().version(version)
    }

    /// Returns the last refused publish, unless a version was published since.
    pub(super) fn refusal(&self) -> Option<Refusal> {
        self.known().refusal()
    }

    /// Returns the newest versions and all events in memory, newest first.
    pub(super) fn newest(&self, limit: usize) -> (Vec<VersionSummary>, Vec<Event>) {
        let known = self.known();
        (known.page(None, limit).versions, known.events())
    }

    /// Returns the oldest version that is kept; 0 if it is not known.
    pub(super) fn oldest(&self) -> u64 {
        self.known().entry.as_ref().map_or(0, |entry| entry.oldest_version().0)
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
