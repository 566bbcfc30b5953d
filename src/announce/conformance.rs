//! Conformance tests for message buses: [`conforms`].

use std::time::{Duration, SystemTime};

use tokio::time::Instant;

use super::{Announcement, AnnouncementWatcher, Bus};
use crate::identifiers::{Attempt, Sequence, Version};
use crate::store::{Dataset, Store};

/// The speed of the bus under test.
#[derive(Clone, Debug)]
pub struct Timing {
    /// The longest time that an announcement takes to arrive. Default: 30 s.
    pub patience: Duration,
    /// The time after which a watcher counts as quiet. Default: 10 ms.
    ///
    /// A watcher may wake without an announcement, but must wait longer than this time in between.
    pub quiet: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self { patience: Duration::from_secs(30), quiet: Duration::from_millis(10) }
    }
}

/// Tests a bus, and panics if it violates the contract of [`Bus`] or [`AnnouncementWatcher`].
///
/// All datasets of the test are in one store in memory, so that runs on a shared bus do not meet.
pub async fn conforms(bus: &dyn Bus, timing: &Timing) {
    let test = Test { bus, timing, store: Store::memory() };
    test.each_watcher_sees_each_announcement().await;
    test.a_burst_is_seen().await;
    test.a_lower_sequence_wakes_as_well().await;
    test.a_cancelled_wait_loses_nothing().await;
    test.announcing_needs_no_watcher().await;
}

/// Creates an announcement of `dataset` for tests.
#[must_use]
pub fn announcement(dataset: &Dataset, sequence: u64) -> Announcement {
    Announcement {
        dataset: dataset.url(),
        sequence: Sequence(sequence),
        entry_hash: None,
        target: Version(sequence / 2),
        attempt: Attempt(sequence),
        has_delta: sequence > 1,
        at: SystemTime::UNIX_EPOCH + Duration::from_secs(1_767_225_600 + sequence),
    }
}

struct Test<'a> {
    bus: &'a dyn Bus,
    timing: &'a Timing,
    store: Store,
}

impl Test<'_> {
    fn dataset(&self, name: &str) -> Dataset {
        self.store.dataset(name).expect("a valid name")
    }

    async fn announce(&self, dataset: &Dataset, sequence: u64) {
        let announced = self.bus.announce(&announcement(dataset, sequence)).await;
        announced.expect("a bus that is up takes an announcement");
    }

    async fn each_watcher_sees_each_announcement(&self) {
        let dataset = self.dataset("each");
        let mut watchers = [self.bus.watcher(&dataset), self.bus.watcher(&dataset)];
        for sequence in 1..=3 {
            for watcher in &mut watchers {
                self.settle(watcher.as_mut()).await;
            }
            self.announce(&dataset, sequence).await;
            for watcher in &mut watchers {
                self.expect(watcher.as_mut(), &announcement(&dataset, sequence)).await;
            }
        }
    }

    async fn a_burst_is_seen(&self) {
        let dataset = self.dataset("burst");
        let mut watcher = self.bus.watcher(&dataset);
        self.settle(watcher.as_mut()).await;
        for sequence in 1..=100 {
            self.announce(&dataset, sequence).await;
        }
        self.expect(watcher.as_mut(), &announcement(&dataset, 100)).await;
    }

    async fn a_lower_sequence_wakes_as_well(&self) {
        let dataset = self.dataset("older");
        let mut watcher = self.bus.watcher(&dataset);
        for sequence in [9, 3] {
            self.settle(watcher.as_mut()).await;
            self.announce(&dataset, sequence).await;
            self.expect(watcher.as_mut(), &announcement(&dataset, sequence)).await;
        }
    }

    async fn a_cancelled_wait_loses_nothing(&self) {
        let dataset = self.dataset("dropped");
        let mut watcher = self.bus.watcher(&dataset);
        self.settle(watcher.as_mut()).await;
        self.announce(&dataset, 1).await;
        let begun = Instant::now();
        while tokio::time::timeout(self.timing.quiet, watcher.next()).await.is_err() {
            let waited = begun.elapsed();
            assert!(
                waited < self.timing.patience,
                "violated: an announcement wakes a watcher whose waits were cancelled"
            );
        }
    }

    async fn announcing_needs_no_watcher(&self) {
        let dataset = self.dataset("nobody");
        self.announce(&dataset, 1).await;
        drop(self.bus.watcher(&dataset));
        self.announce(&dataset, 2).await;
    }

    /// Waits until the watcher returns `expected`. Earlier announcements and wakes without one may come first.
    async fn expect(&self, watcher: &mut dyn AnnouncementWatcher, expected: &Announcement) {
        let arrived = async { while watcher.next().await.as_ref() != Some(expected) {} };
        let arrived = tokio::time::timeout(self.timing.patience, arrived).await;
        assert!(
            arrived.is_ok(),
            "violated: each announcement wakes each watcher, whatever its sequence (rule R10): {expected:?}"
        );
    }

    /// Waits until a watcher no longer wakes without an announcement.
    async fn settle(&self, watcher: &mut dyn AnnouncementWatcher) {
        for _ in 0..100 {
            if tokio::time::timeout(self.timing.quiet, watcher.next()).await.is_err() {
                return;
            }
        }
        panic!("violated: a watcher that wakes without an announcement pauses in between");
    }
}
