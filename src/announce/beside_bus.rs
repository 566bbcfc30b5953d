//! Combines a bus with polls of the store, which make up for lost announcements.

use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwapOption;
use async_trait::async_trait;
use futures::future::OptionFuture;

use super::debounced::Debounced;
use super::{Announcement, AnnouncementWatcher, FLUSH_TIMEOUT, PollOptions, StoreWatcher};
use crate::identifiers::{Sequence, Version};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;
use crate::store::web::WebDataset;

/// Whether announcements reach a consumer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BusStatus {
    /// They do, as far as the consumer can tell.
    Working,
    /// There is no connection, and no cause is known yet.
    Connecting,
    /// They do not, for this reason.
    Failing(String),
}

/// Empty without a bus.
pub(crate) type SharedStatus = Arc<ArcSwapOption<BusStatus>>;

/// Watches `dataset` through `bus`, if there is one, and by polls of the store.
///
/// `spread` is the longest random delay after an announcement on the bus. A bus does not make polls rarer by default: only a poll can
/// reveal that the producer's announcements are lost.
pub(crate) fn watch(
    dataset: &Dataset,
    bus: Option<Box<dyn AnnouncementWatcher>>,
    poll: Option<PollOptions>,
    spread: Duration,
) -> (Box<dyn AnnouncementWatcher>, SharedStatus) {
    let (poll, status) = (poll.unwrap_or_default(), SharedStatus::default());
    let (interval, store) = (poll.interval, StoreWatcher::new(dataset.clone(), poll));
    // A bus announces the URL of a bucket, and does so before a cache has the news.
    let Some(bus) = bus.filter(|_| !dataset.is_web()) else { return (Box::new(store), status) };
    let mut watcher = BesideBus {
        dataset: dataset.clone(),
        bus: Debounced::new(bus, dataset.environment().clone(), spread),
        store,
        interval,
        status: Arc::clone(&status),
        heard: None,
        polled: None,
        awaited: None,
        missed: None,
    };
    watcher.update_status();
    (Box::new(watcher), status)
}

struct BesideBus {
    dataset: Dataset,
    bus: Debounced,
    store: StoreWatcher,
    /// The time between polls while the bus works. While it does not, the default is the upper limit.
    interval: Duration,
    status: SharedStatus,
    /// The last log entry that the bus has announced.
    heard: Option<Sequence>,
    /// The last target that a poll has found.
    polled: Option<Version>,
    /// A version that only a poll has found, and the monotonic time until which the bus may still announce it.
    awaited: Option<(Version, Duration)>,
    /// Describes a version that the bus has missed, until it delivers an announcement again.
    missed: Option<String>,
}

impl BesideBus {
    fn update_status(&mut self) {
        let status = match self.bus.problem().or_else(|| self.missed.clone()) {
            Some(problem) => BusStatus::Failing(problem),
            None if self.bus.is_connected() => BusStatus::Working,
            None => BusStatus::Connecting,
        };
        if status == BusStatus::Working {
            self.store.poll_every(self.interval);
        } else {
            self.store.poll_every(self.interval.min(PollOptions::default().interval));
            self.awaited = None;
        }
        self.status.store(Some(Arc::new(status)));
    }

    fn note_heard(&mut self, announcement: &Announcement) {
        (self.heard, self.awaited) = (Some(announcement.sequence), None);
        if self.missed.take().is_some() {
            tracing::info!("the bus announces {} again", self.dataset);
        }
    }

    fn note_polled(&mut self, hint: &Announcement) {
        // The first hint may be older than the subscription, and entries that move no consumer need no announcement.
        let has_moved = self.polled.replace(hint.target).is_some_and(|before| before != hint.target);
        if has_moved && self.heard < Some(hint.sequence) {
            let now = self.dataset.environment().clock.monotonic();
            self.awaited.get_or_insert((hint.target, now + FLUSH_TIMEOUT));
        }
    }

    fn note_missed(&mut self) {
        let Some((version, _)) = self.awaited.take().filter(|_| !self.bus.is_delaying()) else { return };
        let problem = format!(
            "the bus is connected, but did not announce version {version} of {}; check that all writers use the same bus and dataset URL, and may announce",
            self.dataset
        );
        tracing::warn!("{problem}");
        self.missed = Some(problem);
    }
}

#[async_trait]
impl AnnouncementWatcher for BesideBus {
    async fn next(&mut self) -> Option<Announcement> {
        self.update_status();
        let clock = &self.dataset.environment().clock;
        let overdue = self.awaited.map(|(_, due)| clock.sleep(due.saturating_sub(clock.monotonic())));
        let announcement = tokio::select! {
            biased;
            heard = self.bus.next() => heard.inspect(|heard| self.note_heard(heard)),
            hint = self.store.next() => hint.inspect(|hint| self.note_polled(hint)),
            Some(()) = OptionFuture::from(overdue) => {
                self.note_missed();
                None
            }
        };
        self.update_status();
        announcement
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::sync::Notify;

    use super::*;
    use crate::announce::conformance::announcement;
    use crate::announce::{Bus, InProcessBus, announce_in_store};
    use crate::store::faulty::{Faults, FaultyStore, environment};

    /// A bus that announces nothing, and whose connection a test cuts.
    #[derive(Default)]
    struct Cuttable {
        is_cut: AtomicBool,
        changed: Notify,
    }

    struct Watcher(Arc<Cuttable>);

    #[async_trait]
    impl AnnouncementWatcher for Watcher {
        async fn next(&mut self) -> Option<Announcement> {
            self.0.changed.notified().await;
            None
        }

        fn is_connected(&self) -> bool {
            !self.0.is_cut.load(Ordering::Relaxed)
        }
    }

    async fn follow(watcher: &mut dyn AnnouncementWatcher, seconds: u64) {
        let following = async {
            loop {
                watcher.next().await;
            }
        };
        let _: Result<(), _> = tokio::time::timeout(Duration::from_secs(seconds), following).await;
    }

    fn is_working(status: &SharedStatus) -> bool {
        status.load().as_deref() == Some(&BusStatus::Working)
    }

    #[tokio::test(start_paused = true)]
    async fn the_store_is_polled_more_often_while_the_bus_is_silent_semantics_18() {
        let store = Arc::new(FaultyStore::new(3, Faults::none()));
        let dataset = crate::store::faulty::dataset(&store, "movies", environment(3));
        let bus = Arc::new(Cuttable::default());
        let poll = Some(PollOptions::beside_a_bus());
        let (mut watcher, status) =
            watch(&dataset, Some(Box::new(Watcher(Arc::clone(&bus)))), poll, Duration::ZERO);
        let mut polls = Vec::new();
        for is_cut in [false, true, false] {
            bus.is_cut.store(is_cut, Ordering::Relaxed);
            bus.changed.notify_one();
            store.forget_requests();
            follow(&mut *watcher, 3600).await;
            assert_eq!(is_working(&status), !is_cut);
            polls.push(store.requests().len());
        }
        assert!((45..=80).contains(&polls[0]) && (45..=80).contains(&polls[2]), "every 60 s: {polls:?}");
        assert!((280..=460).contains(&polls[1]), "every 10 s: {polls:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_connected_bus_fails_from_a_missed_version_until_its_next_announcement() {
        let store = Arc::new(FaultyStore::new(3, Faults::none()));
        let (dataset, bus) =
            (crate::store::faulty::dataset(&store, "movies", environment(3)), InProcessBus::new());
        let (mut watcher, status) = watch(&dataset, Some(bus.watcher(&dataset)), None, Duration::ZERO);
        for (what, sequence, version, delay, works) in [
            ("from before the start", 1, 1, None, true),
            ("announced", 2, 2, Some(0), true),
            ("announced after the poll", 3, 3, Some(13), true),
            ("the same version", 4, 3, None, true),
            ("missed", 5, 4, None, false),
            ("announced again", 6, 5, Some(0), true),
        ] {
            let entry = Announcement { target: Version(version), ..announcement(&dataset, sequence) };
            announce_in_store(&dataset, &entry).await.unwrap();
            if let Some(seconds) = delay {
                follow(&mut *watcher, seconds).await;
                assert!(seconds == 0 || is_working(&status), "{what}");
                bus.announce(&entry).await.unwrap();
            }
            follow(&mut *watcher, 30).await;
            assert_eq!(is_working(&status), works, "{what}");
        }
    }
}
