//! The versions and events of a dataset that are in memory.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hollowcast::identifiers::{Epoch, Sequence};
use hollowcast::internal::format::{Manifest, ManifestReference};
use hollowcast::internal::log::{EntryKind, LogEntry};
use hollowcast::signing::{CheckedEntry, Signed};
use hollowcast::tools;

use super::answers::{ChangeCounts, Event, EventKind, Refusal, Time, TypeSummary, VersionSummary};
use super::holds;

/// Largest number of events of holds and rollouts in memory.
const HOLDS: usize = 500;
/// The time between two searches for refusals, while one producer keeps publishing.
const REFUSALS_EVERY: Duration = Duration::from_secs(60);
/// Largest number of versions on a page. Each of them can cost a request. So many stay in memory.
pub(super) const MOST_VERSIONS: usize = 256;
/// How long older versions stay in memory after somebody has asked for some.
const BROWSING: Duration = Duration::from_secs(60);

/// The versions and events that have been read.
#[derive(Default)]
pub(super) struct Known {
    /// The newest entry of the log.
    pub(super) entry: Option<Arc<LogEntry>>,
    /// The newest entry whose events are known.
    last_read: Option<LogEntry>,
    /// Beginnings and ends of holds, and steps of rollouts, in the order of time.
    holds: Vec<Event>,
    /// The versions of all rings, from each time at which they changed.
    pub(super) targets: Vec<(Time, Vec<u64>)>,
    /// The refused publishes, newest first.
    refusals: Vec<tools::Refusal>,
    /// When they were read, and the epoch of the newest entry then.
    refusals_read: Option<(Instant, Epoch)>,
    /// The manifests that other manifests lead to.
    references: BTreeMap<u64, ManifestReference>,
    /// Versions whose manifest was read; `None` if it is damaged or missing.
    versions: BTreeMap<u64, Option<VersionSummary>>,
    /// The names of the trusted keys that have published versions.
    keys: BTreeMap<u64, String>,
    /// The version that readers get, which can be older than all others in memory.
    served: Option<VersionSummary>,
    /// When another page than the first was last asked for.
    browsed_at: Option<Instant>,
    /// The newest version at the time when old ones were last forgotten.
    latest_when_forgotten: u64,
}

/// Who has signed a dataset.
#[derive(Default)]
pub(crate) struct Signers {
    /// Whether the newest entry has a signature, checked or not.
    pub(crate) is_signed: bool,
    /// The last entry whose signature was accepted.
    pub(crate) newest: Option<Signed>,
    /// The names of the trusted keys that have published versions, as far as the log was read.
    pub(crate) of_versions: BTreeMap<u64, String>,
}

/// Versions of a dataset and what happened between them.
#[derive(Default)]
pub(super) struct Page {
    /// Newest first.
    pub(super) versions: Vec<VersionSummary>,
    /// Events in the time of these versions, newest first.
    pub(super) events: Vec<Event>,
    /// The oldest version that is kept; 0 if it is not known.
    pub(super) oldest: u64,
}

impl Known {
    /// Whether the log still contains `entry`, so that what was read for it holds.
    pub(super) fn continues(&self, entry: &LogEntry) -> bool {
        self.entry.as_ref().is_some_and(|newest| newest.builds_on(entry.nonce))
    }

    /// Moves to a new entry of the log. Unless it builds on the last one, the numbers may stand for other versions, and all is read again.
    pub(super) fn follow(&mut self, entry: Arc<LogEntry>, served: u64) {
        if !self.entry.as_ref().is_some_and(|known| entry.builds_on(known.nonce)) {
            *self = Self::default();
        }
        self.references.extend(entry.latest.map(|latest| (latest.version.0, latest)));
        self.served = self.version(served).filter(|_| served >= entry.floor.0);
        self.forget_old_versions(&entry);
        self.entry = Some(entry);
    }

    /// The floor alone would not limit the memory, because a pin keeps it from rising.
    fn forget_old_versions(&mut self, entry: &LogEntry) {
        let is_browsed = self.browsed_at.is_some_and(|at| at.elapsed() < BROWSING);
        // A dashboard never stops asking, so browsing can only put this off.
        let (latest, mut last_forgotten) = (entry.latest_version().0, 0);
        if !is_browsed || latest > self.latest_when_forgotten + MOST_VERSIONS as u64 {
            self.latest_when_forgotten = latest;
            last_forgotten = latest.saturating_sub(MOST_VERSIONS as u64);
        }
        // The reference of one unread manifest stays, and leads to the older ones.
        self.references = self.references.split_off(&last_forgotten.max(entry.floor.0));
        let first = (last_forgotten + 1).max(entry.floor.0);
        self.versions = self.versions.split_off(&first);
        self.keys = self.keys.split_off(&first);
    }

    /// Keeps older versions in memory for a while.
    pub(super) fn note_browsing(&mut self) {
        self.browsed_at = Some(Instant::now());
    }

    /// Returns the number of the newest log entry whose events are known.
    pub(super) fn events_until(&self) -> Option<Sequence> {
        self.last_read.as_ref().map(|entry| entry.sequence)
    }

    /// Adds events and signers of the new entries that the trust file does not refuse. After a gap, the first one has no events.
    pub(super) fn add_entries(&mut self, entries: Vec<CheckedEntry>, has_gap: bool) {
        // An event is the difference to the entry before.
        let mut accepted = Vec::from_iter(self.last_read.clone().filter(|_| !has_gap));
        for checked in entries {
            let (Some(entry), None) = (checked.entry, checked.refusal) else { continue };
            let name = checked.signed.and_then(|signed| signed.key_name);
            if let Some(name) = name.filter(|_| entry.kind == EntryKind::Commit) {
                self.keys.insert(entry.latest_version().0, name);
            }
            accepted.push(entry);
        }
        self.holds.extend(holds::events(&accepted));
        holds::add_ends(&mut self.holds);
        self.holds.drain(..self.holds.len().saturating_sub(HOLDS));
        if has_gap {
            self.targets.clear();
        }
        let versions = |entry: &LogEntry| entry.targets.iter().map(|target| target.version().0).collect();
        self.targets.extend(accepted.iter().map(|entry| (Time::from(entry.at), versions(entry))));
        self.targets.dedup_by(|later, earlier| later.1 == earlier.1);
        self.targets.drain(..self.targets.len().saturating_sub(HOLDS));
        if let Some(last) = accepted.pop() {
            self.last_read = Some(last);
        }
    }

    /// Returns the signers, without the newest one, which only the consumer knows.
    pub(super) fn signers(&self) -> Signers {
        let is_signed = self.entry.as_ref().is_some_and(|entry| !entry.signatures.is_empty());
        Signers { is_signed, newest: None, of_versions: self.keys.clone() }
    }

    /// Tells whether the new `entry` is a reason to look for refusals. Each version of a stream is none: it supersedes them.
    pub(super) fn may_lack_refusals(&self, entry: &LogEntry) -> bool {
        let is_recent = |(at, epoch): (Instant, Epoch)| epoch == entry.epoch && at.elapsed() < REFUSALS_EVERY;
        entry.kind != EntryKind::Commit || !self.refusals_read.is_some_and(is_recent)
    }

    /// Notes that the refusals were read when `entry` was the newest one.
    pub(super) fn note_refusals_read(&mut self, entry: &LogEntry) {
        self.refusals_read = Some((Instant::now(), entry.epoch));
    }

    /// Replaces the refused publishes, which are sorted from the newest on.
    pub(super) fn set_refusals(&mut self, refusals: Vec<tools::Refusal>) {
        self.refusals = refusals;
    }

    /// Adds a manifest, or that it is damaged or missing.
    pub(super) fn add_manifest(&mut self, reference: &ManifestReference, manifest: Option<&Manifest>) {
        self.versions.insert(reference.version.0, manifest.map(summary));
        let floor = self.entry.as_ref().map_or(0, |entry| entry.floor.0);
        let links = manifest.map_or(&[][..], |manifest| &manifest.links);
        let links = links.iter().take_while(|link| link.version.0 >= floor);
        self.references.extend(links.map(|link| (link.version.0, link.manifest_reference())));
    }

    /// Returns the manifests of a page that have not been read. If none leads to the page yet, returns the one that leads nearer to it.
    pub(super) fn unread_manifests(&self, before: Option<u64>, limit: usize) -> Vec<ManifestReference> {
        let (Some(entry), Some((lowest, _))) = (&self.entry, self.references.first_key_value()) else {
            return Vec::new();
        };
        let newest = entry.latest_version().0;
        let end = before.map_or(newest, |before| newest.min(before.saturating_sub(1)));
        let start = (end + 1).saturating_sub(limit as u64).max(entry.oldest_version().0);
        if start > end {
            return Vec::new();
        }
        let wanted = if start < *lowest { *lowest..=*lowest } else { start..=end };
        let unread =
            self.references.range(wanted).filter(|(version, _)| !self.versions.contains_key(version));
        unread.map(|(_, reference)| *reference).collect()
    }

    /// Returns a version whose manifest was read.
    pub(super) fn version(&self, version: u64) -> Option<VersionSummary> {
        let summary = match self.versions.get(&version) {
            Some(Some(summary)) => summary,
            _ => self.served.as_ref().filter(|served| served.version == version)?,
        };
        // Snapshots can be added to a version later.
        let mut snapshots = self.entry.iter().flat_map(|entry| &entry.snapshots);
        let snapshot = snapshots.find(|snapshot| snapshot.version.0 == version);
        Some(VersionSummary { snapshot_bytes: snapshot.map(|snapshot| snapshot.bytes), ..summary.clone() })
    }

    /// Returns the last refused publish.
    pub(super) fn newest_refusal(&self) -> Option<&tools::Refusal> {
        self.refusals.first()
    }

    /// Leaves out the refusals from the time of deleted versions, whose records they can quote.
    fn kept_refusals(&self) -> impl Iterator<Item = Refusal> {
        let floor = self.entry.as_ref().map_or(0, |entry| entry.floor.0);
        self.refusals.iter().filter(move |refusal| refusal.version.0 > floor).cloned().map(Refusal::from)
    }

    /// Returns the last refused publish, unless a version was published since.
    pub(super) fn refusal(&self) -> Option<Refusal> {
        let newest = self.versions.values().rev().flatten().next().and_then(|version| version.created_at);
        self.kept_refusals().next().filter(|refusal| newest.is_none_or(|newest| refusal.at > newest))
    }

    /// Returns all events, newest first.
    pub(super) fn events(&self) -> Vec<Event> {
        let refused = |refusal: Refusal| Event { at: refusal.at, what: EventKind::Refused(refusal) };
        let mut events: Vec<Event> =
            self.holds.iter().rev().cloned().chain(self.kept_refusals().map(refused)).collect();
        events.sort_by_key(|event| Reverse(event.at));
        events
    }

    /// Returns the versions older than `before` that were read.
    pub(super) fn page(&self, before: Option<u64>, limit: usize) -> Page {
        let older = self.versions.range(..before.unwrap_or(u64::MAX)).rev();
        let versions: Vec<VersionSummary> =
            older.filter_map(|(version, _)| self.version(*version)).take(limit).collect();
        let oldest = self.entry.as_ref().map_or(0, |entry| entry.oldest_version().0);
        let last = versions.last().filter(|last| last.version > oldest);
        let start = last.and_then(|last| last.created_at);
        let end = before.and_then(|before| self.version(before)).and_then(|version| version.created_at);
        let is_in_time = |event: &Event| {
            start.is_none_or(|start| event.at >= start) && end.is_none_or(|end| event.at < end)
        };
        Page { versions, events: self.events().into_iter().filter(is_in_time).collect(), oldest }
    }
}

/// Describes a version as its manifest does.
fn summary(manifest: &Manifest) -> VersionSummary {
    let types = manifest.types.iter().map(|summary| TypeSummary {
        name: summary.name.clone(),
        records: summary.records,
        changes: summary.changes.map(ChangeCounts::from),
    });
    VersionSummary {
        version: manifest.version.0,
        created_at: Some(Time::from_millis(manifest.created_at_ms)),
        writer: manifest.writer.clone(),
        message: manifest.message.clone(),
        tags: manifest.listed_tags(),
        is_break: manifest.parent.is_some() && manifest.is_break(),
        types: types.collect(),
        delta_bytes: manifest.delta.as_ref().map(|delta| delta.length),
        snapshot_bytes: None,
        restores: manifest.restores.map(|version| version.0),
    }
}
