//! No consumer leaves the targets of its ring, goes back in the log, shows a torn state, or confirms other content than the store's.

use hollowcast::consumer::Refresh;
use hollowcast::identifiers::DatasetId;
use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::log::LogEntry;
use hollowcast::rollout::Place;
use hollowcast::{State, Version};

use super::{Judge, Quality};
use crate::world::DATASET;

/// The number of refused versions that a consumer remembers.
const REMEMBERED: usize = 16;

/// The judge's view of a consumer.
pub(crate) struct Reader {
    ring: &'static str,
    place: Place,
    /// Whether it refuses [`Quality::Unacceptable`].
    is_picky: bool,
    /// The number of entries that a stale LIST can hide from it.
    lag: usize,
    /// The version of its own pin.
    pub(crate) pinned: Option<Version>,
    /// The earliest entry that it may still follow.
    position: usize,
    shown: Option<(DatasetId, ManifestReference)>,
    refused: Vec<ManifestReference>,
}

impl Reader {
    pub(crate) fn new(host: &str, ring: &'static str, is_picky: bool, lag: usize) -> Self {
        let place = Place::of(DATASET, host);
        Self { ring, place, is_picky, lag, pinned: None, position: 0, shown: None, refused: Vec::new() }
    }

    /// Finds its target without the library: the named ring, else the smallest share that contains it, else everyone.
    fn target(&self, entry: &LogEntry) -> Option<ManifestReference> {
        let rings =
            [(self.ring, !self.ring.is_empty()), ("25%", self.place.0 < 2500), ("50%", self.place.0 < 5000)];
        let mut rings =
            rings.into_iter().filter_map(|(ring, is_member)| is_member.then_some(ring)).chain([""]);
        let target = rings.find_map(|ring| entry.targets.iter().find(|target| target.ring == ring));
        target.unwrap().manifest
    }

    /// The version before the rollout of a target that it has refused.
    fn substitute(&self, entry: &LogEntry) -> Option<ManifestReference> {
        let (rollout, target) = (entry.rollout.as_ref()?, self.target(entry)?);
        (rollout.version == target && self.refused.contains(&target)).then_some(rollout.before)
    }
}

impl Judge {
    /// Replaces the consumer of `host`.
    pub(crate) fn starts(&mut self, host: &str, reader: Reader) {
        self.trace.note(host, format_args!("starts in ring {:?} at {}", reader.ring, reader.place));
        let position = self.position().saturating_sub(reader.lag);
        self.readers.insert(host.to_owned(), Reader { position, ..reader });
    }

    pub(crate) fn reader(&mut self, host: &str) -> &mut Reader {
        self.readers.get_mut(host).expect("the consumer has started")
    }

    /// Decides whether a consumer accepts a state, and checks that it has not refused it before.
    pub(crate) fn accepts(&mut self, host: &str, state: &State) -> bool {
        let tried = self.published(host, state).known.reference;
        let reader = self.reader(host);
        if !reader.is_picky || !Quality::Unacceptable.is_in(state.tags()) {
            return true;
        }
        let is_repeated = reader.refused.iter().rev().take(REMEMBERED).any(|refused| *refused == tried);
        assert!(!is_repeated, "{host} loads version {} again, which it has refused", tried.version);
        reader.refused.push(tried);
        self.trace.count(host, "consumer: version refused");
        false
    }

    /// Checks a state that readers see from now on.
    pub(crate) fn shows(&mut self, host: &str, state: &State) {
        let version = state.version();
        self.trace.note(host, format_args!("shows version {version}"));
        self.check_state(host, state);
        let shown = self.published(host, state).known.reference;
        let reader = self.reader(host);
        let is_bad = reader.is_picky && Quality::Unacceptable.is_in(state.tags());
        assert!(!is_bad, "{host} shows version {version}, which fails its test");
        reader.shown = Some((state.dataset(), shown));
        if reader.pinned != Some(version) {
            self.expect_target(host, 0, state);
        }
    }

    /// Checks the state after a successful refresh that began when the entry at `position` was the tail.
    pub(crate) fn caught_up(&mut self, host: &str, position: usize, state: &State) {
        if self.readers[host].lag == 0 && self.readers[host].pinned.is_none() {
            self.expect_target(host, position, state);
        }
    }

    /// Checks a state that a consumer has reported as confirmed by a log that it read when the entry at `position` was the tail, or later.
    pub(crate) fn confirms(&self, host: &str, position: usize, state: &State) {
        let is_in_store = self.published(host, state).lost_at.is_none_or(|lost_at| position < lost_at);
        assert!(is_in_store, "{host} confirms a version {} that the store has lost", state.version());
    }

    /// Checks the news that the dataset was replaced. Only stale LISTs excuse a false alarm.
    pub(crate) fn told_of_replacement(&mut self, host: &str) {
        self.trace.count(host, "consumer: replacement noticed");
        assert!(
            self.first > 0 || self.readers[host].lag > 0,
            "{host} reports a replacement, but there was none"
        );
    }

    /// Records the entry that a consumer has followed.
    pub(crate) fn refreshed(&mut self, host: &str, refresh: &Refresh) {
        self.trace.count(host, "consumer: refresh");
        if let Some(route) = refresh.route {
            self.trace.count(host, format_args!("consumer: moved by {route}"));
        }
        let Reader { shown: Some((dataset, _)), position, .. } = self.readers[host] else { return };
        let is_followed = |entry: &LogEntry| (entry.dataset, entry.sequence) == (dataset, refresh.sequence);
        let passed = self.entries_from(position).position(is_followed);
        self.reader(host).position += passed.unwrap_or(0);
    }

    /// Checks that an entry from `position` on, and not before the last one that the consumer followed, sends it to `state`.
    fn expect_target(&self, host: &str, position: usize, state: &State) {
        let (reader, shown) = (&self.readers[host], Some(self.published(host, state).known.reference));
        let mut entries = self.entries_from(position.max(reader.position));
        let is_target =
            entries.any(|entry| reader.target(entry) == shown || reader.substitute(entry) == shown);
        assert!(is_target, "{host} shows version {}, which is not its target", state.version());
    }

    /// Describes a consumer that has a target and neither shows nor refuses it.
    pub(super) fn lagging_reader(&self, tail: &LogEntry) -> Option<String> {
        self.readers.iter().find_map(|(host, reader)| {
            let target = reader.target(tail)?;
            let is_settled = reader.shown == Some((tail.dataset, target)) || reader.refused.contains(&target);
            (!is_settled).then(|| format!("{host} does not reach version {}", target.version))
        })
    }
}
