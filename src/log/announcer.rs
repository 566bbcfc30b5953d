//! Announces new log entries.

use std::sync::Arc;

use super::entry::{EntryKind, LogEntry, StoredEntry};
use super::tail::Tail;
use super::tail_object::TailObject;
use crate::announce::{Announcement, Bus, HintWriter, announce_in_store, within_limit};
use crate::identifiers::Attempt;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectName};

/// Announces log entries of a dataset through the hint in its store and through a bus.
pub(crate) struct Announcer {
    dataset: Dataset,
    bus: Option<Arc<dyn Bus>>,
}

impl Announcer {
    /// Creates the announcer of `dataset`, without a bus.
    pub(crate) fn new(dataset: &Dataset) -> Self {
        Self { dataset: dataset.clone(), bus: None }
    }

    /// Announces through `bus`, too.
    pub(crate) fn set_bus(&mut self, bus: impl Bus + 'static) {
        self.bus = Some(Arc::new(bus));
    }

    /// Announces the tail after an append.
    pub(crate) async fn tell(&self, tail: &Tail) {
        let announcement = self.announcement(tail);
        let stored = announce_in_store(&self.dataset, &announcement);
        tokio::join!(within_limit(&self.dataset, &announcement, stored), self.tell_bus(&announcement));
    }

    /// Like [`Announcer::tell`], but leaves the hint to `hints`.
    pub(crate) async fn tell_with(&self, tail: &Tail, hints: &mut HintWriter) {
        let announcement = self.announcement(tail);
        tokio::join!(hints.write(announcement.clone()), self.tell_bus(&announcement));
    }

    /// Announces the tail of a mirror. The hint names the tail object, in which consumers see whether the mirror has stopped.
    pub(crate) async fn tell_copied(&self, tail: &StoredEntry) {
        let (announcement, path) =
            (self.announcement_of(tail), self.dataset.path(&ObjectName::AnnouncedHint));
        let dataset = format!("{}/{}", announcement.dataset, TailObject::NAME);
        let hint = Announcement { dataset, ..announcement.clone() };
        let stored = async { Ok(self.dataset.put_mirrored(&path, hint.encode()?.into()).await?) };
        tokio::join!(within_limit(&self.dataset, &announcement, stored), self.tell_bus(&announcement));
    }

    async fn tell_bus(&self, announcement: &Announcement) {
        if let Some(bus) = &self.bus {
            within_limit(&self.dataset, announcement, bus.announce(announcement)).await;
        }
    }

    fn announcement(&self, tail: &Tail) -> Announcement {
        self.announcement_of(tail.known().expect("an append finds the tail"))
    }

    fn announcement_of(&self, stored: &StoredEntry) -> Announcement {
        let entry = &stored.entry;
        let target = entry.target("").manifest;
        Announcement {
            dataset: self.dataset.url(),
            sequence: entry.sequence,
            entry_hash: Some(stored.hash()),
            target: entry.target("").version(),
            attempt: target.map_or(Attempt(0), |target| target.attempt),
            has_delta: entry.kind == EntryKind::Commit && target == entry.latest && !begins(entry),
            at: entry.at,
        }
    }
}

/// Whether no delta leads to the newest version.
fn begins(entry: &LogEntry) -> bool {
    entry
        .snapshots
        .last()
        .is_some_and(|snapshot| snapshot.begins && snapshot.version == entry.latest_version())
}
