//! Counts events and collects faults.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};
use futures::TryStreamExt;

use hollowcast::consumer::Refresh;
use hollowcast::identifiers::Sequence;
use hollowcast::internal::prelude::*;
use hollowcast::{Dataset, ErrorKind, State, Version};

use super::auditor::Audit;
use super::{ledger, operator, producers};

/// A test of at least this duration must have counted one event of each group. Otherwise it tested too little.
const REQUIRED: [(Duration, &[&str]); 8] = [
    (Duration::ZERO, &[PUBLISHED_ONCE]),
    (Duration::ZERO, &[CONFIRMED]),
    (Duration::ZERO, &[CORRECT]),
    (Duration::ZERO, &[RESTARTED]),
    (Duration::ZERO, &[VERIFIED]),
    (Duration::from_secs(2), &["retention: attempted"]),
    (Duration::from_secs(6), &["pin: attempted", "rollback: attempted", "release: attempted"]),
    (Duration::from_secs(6), &[KILLED, PAUSED]),
];
const PUBLISHED_ONCE: &str = "one-shot producers that published";
const CONFIRMED: &str = "refreshes to the target of their log entry";
const CORRECT: &str = "states with the correct sum";
const RESTARTED: &str = "restarted consumers";
const VERIFIED: &str = "verifications of the dataset";
const KILLED: &str = "killed live producers";
const PAUSED: &str = "paused live producers";

/// At least one of this many attempts at an action must succeed.
const ATTEMPTS_PER_SUCCESS: u64 = 5;

/// Number of faults that are printed.
const PRINTED_FAULTS: usize = 20;

/// An action of the operator.
#[derive(Clone, Copy)]
pub(crate) enum Action {
    Pin,
    Release,
    Rollback,
    Retention,
}

impl Action {
    const ALL: [Self; 4] = [Self::Pin, Self::Release, Self::Rollback, Self::Retention];

    fn name(self) -> &'static str {
        match self {
            Self::Pin => "pin",
            Self::Release => "release",
            Self::Rollback => "rollback",
            Self::Retention => "retention",
        }
    }

    /// The name under which an outcome is counted.
    fn event(self, outcome: &str) -> String {
        format!("{}: {outcome}", self.name())
    }
}

#[derive(Default)]
pub(crate) struct Report {
    events: Mutex<BTreeMap<String, u64>>,
    faults: Mutex<Vec<String>>,
    /// The version to which each log entry led consumers.
    refreshes: Mutex<BTreeMap<Sequence, Version>>,
    /// The largest size of the store in each period of 6 s, in bytes.
    store_sizes: Mutex<BTreeMap<u64, u64>>,
    printed_minutes: AtomicU64,
}

impl Report {
    fn count(&self, event: impl Into<String>) {
        *self.events.lock().unwrap().entry(event.into()).or_default() += 1;
    }

    pub(crate) fn fault(&self, text: String) {
        self.faults.lock().unwrap().push(text);
    }

    pub(crate) fn killed(&self) {
        self.count(KILLED);
    }

    pub(crate) fn paused(&self) {
        self.count(PAUSED);
    }

    pub(crate) fn restarted(&self) {
        self.count(RESTARTED);
    }

    pub(crate) fn confirmed(&self) {
        self.count(CONFIRMED);
    }

    pub(crate) fn verified(&self) {
        self.count(VERIFIED);
    }

    pub(crate) fn published_once(&self, status: Option<i32>) {
        match status {
            Some(0) => self.count(PUBLISHED_ONCE),
            Some(producers::LOST) => self.count("one-shot producers that lost to another producer"),
            other => self.fault(format!("a one-shot producer exited with status {other:?}")),
        }
    }

    /// Waits for an action and counts its outcome. Other processes may make it fail.
    pub(crate) async fn attempt<T>(
        &self,
        action: Action,
        result: impl Future<Output = hollowcast::Result<T>>,
    ) {
        self.count(action.event("attempted"));
        match result.await {
            Ok(_) => self.count(action.event("succeeded")),
            Err(error) if operator::is_expected(&error) => self.count(action.event("refused")),
            Err(error) => self.fault(format!("{}: {error}", action.name())),
        }
    }

    pub(crate) fn refreshed(&self, refresh: &Refresh) {
        if let Some(route) = refresh.route {
            self.count(format!("refreshes by {route}"));
        }
        let (sequence, version) = (refresh.sequence, refresh.to);
        let other = self.refreshes.lock().unwrap().insert(sequence, version);
        if let Some(other) = other.filter(|other| *other != version) {
            self.fault(format!("log entry {sequence} led to versions {other} and {version}"));
        }
    }

    /// Counts a failed refresh. Only errors that no retry can solve are faults.
    pub(crate) fn refresh_failed(&self, error: &hollowcast::Error) {
        match error.kind() {
            ErrorKind::Corrupt | ErrorKind::Invalid | ErrorKind::Internal => {
                self.fault(format!("a refresh failed: {error}"));
            }
            kind => self.count(format!("failed refreshes: {kind:?}")),
        }
    }

    /// Returns the version to which each log entry led consumers.
    pub(crate) fn refreshes(&self) -> Vec<(Sequence, Version)> {
        self.refreshes.lock().unwrap().iter().map(|(sequence, version)| (*sequence, *version)).collect()
    }

    pub(crate) fn check(&self, state: &State) {
        match ledger::fault(state) {
            Some(fault) => self.fault(fault),
            None => self.count(CORRECT),
        }
    }

    pub(crate) fn record_kept_versions(&self, versions: u64) {
        self.events.lock().unwrap().insert("versions after retention".to_owned(), versions);
    }

    /// Records the size of all objects of the dataset. Without an answer of the store, there is nothing to record.
    pub(crate) async fn record_store_size(&self, elapsed: Duration, dataset: &Dataset) {
        let objects = dataset.store().client().list(Some(dataset.root()));
        let Ok(bytes) = objects.try_fold(0, |sum, object| async move { Ok(sum + object.size) }).await else {
            return;
        };
        let mut sizes = self.store_sizes.lock().unwrap();
        let largest = sizes.entry(elapsed.as_secs() / 6).or_default();
        *largest = (*largest).max(bytes);
    }

    /// Prints the number of faults once a minute.
    pub(crate) fn print_progress(&self, elapsed: Duration) {
        let minutes = elapsed.as_secs() / 60;
        if self.printed_minutes.swap(minutes, Ordering::Relaxed) < minutes {
            println!("{minutes:>8}  minutes, {} faults", self.faults.lock().unwrap().len());
        }
    }

    /// Adds a fault for everything that a test of this duration should have done but did not do.
    fn check_events(&self, duration: Duration) {
        let events = self.events.lock().unwrap().clone();
        let count = |event: &str| events.get(event).copied().unwrap_or(0);
        for (least, group) in REQUIRED {
            if duration >= least && group.iter().all(|event| count(event) == 0) {
                self.fault(format!("nothing counted: {}", group.join(", ")));
            }
        }
        for action in Action::ALL {
            let attempts = count(&action.event("attempted"));
            if attempts >= ATTEMPTS_PER_SUCCESS && count(&action.event("succeeded")) == 0 {
                self.fault(format!("{}: none of {attempts} attempts succeeded", action.name()));
            }
        }
    }

    /// Prints all counts and faults. Fails if there is a fault.
    pub(crate) fn print(&self, audit: &Audit, duration: Duration) -> Result<()> {
        let (sequence, version) = audit.end();
        println!("{sequence:>8}  log entries, {} of them deleted before they were read", audit.missed);
        println!("{version:>8}  versions");
        for (event, count) in self.events.lock().unwrap().iter() {
            println!("{count:>8}  {event}");
        }
        let sizes = self.store_sizes.lock().unwrap();
        let sizes: Vec<String> = sizes.values().map(|bytes| format!("{:.1}", *bytes as f64 / 1e6)).collect();
        println!("size of the store in MB, highest of each 6 s: {}", sizes.join(" "));
        self.check_events(duration);
        let faults = self.faults.lock().unwrap();
        let faults: Vec<&String> = audit.faults.iter().chain(faults.iter()).collect();
        faults.iter().take(PRINTED_FAULTS).for_each(|fault| println!("FAULT: {fault}"));
        if !faults.is_empty() {
            bail!("{} faults", faults.len());
        }
        println!("no faults");
        Ok(())
    }
}
