//! Announcements through the object store, for fleets without a bus and in addition to one.

use std::panic::{AssertUnwindSafe, resume_unwind};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;

use super::{AnnounceError, Announcement, AnnouncementWatcher};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ObjectName, StoreError};

/// Writes an announcement to the object `hints/announced` of `dataset`.
///
/// A slow write may replace a later announcement. This does no harm, because the log decides.
pub(crate) async fn announce_in_store(
    dataset: &Dataset,
    announcement: &Announcement,
) -> Result<(), AnnounceError> {
    let bytes = announcement.encode()?;
    dataset.put(&ObjectName::AnnouncedHint, Bytes::from(bytes)).await?;
    Ok(())
}

/// Intervals of a [`StoreWatcher`]. Each is varied at random by up to a fifth.
#[derive(Clone, Debug)]
pub struct PollOptions {
    /// Time between two reads of `hints/announced`, a small GET request. The default is 10 s.
    pub interval: Duration,
    /// Time after which the watcher wakes without an announcement (rule R5), which costs a LIST request. The default is 60 s.
    pub unprompted: Duration,
}

impl PollOptions {
    /// Returns options that poll the store at this interval. The log is read at the same interval, but at most every 60 s.
    #[must_use]
    pub fn every(interval: Duration) -> Self {
        Self { interval, unprompted: interval.max(Self::default().unprompted) }
    }

    /// Returns options that save requests in a fleet with a bus: both intervals are 60 s. A version that the bus misses can take that long.
    #[must_use]
    pub fn beside_a_bus() -> Self {
        Self { interval: Duration::from_secs(60), ..Self::default() }
    }
}

impl Default for PollOptions {
    fn default() -> Self {
        Self { interval: Duration::from_secs(10), unprompted: Duration::from_secs(60) }
    }
}

/// Polls the object `hints/announced` and wakes when its bytes change (rule R10). The first call wakes at once.
///
/// Over HTTP it polls the tail object of the mirror instead.
pub struct StoreWatcher {
    dataset: Dataset,
    options: PollOptions,
    hint: Option<Bytes>,
    /// Time of the next wake without an announcement, on the monotonic clock.
    wake_at: Duration,
    /// Time of the next poll, on the monotonic clock.
    poll_at: Duration,
    /// Request in progress, which continues if the future of a call is dropped.
    poll: Option<BoxFuture<'static, Result<Option<Bytes>, StoreError>>>,
}

impl StoreWatcher {
    /// Watches `dataset`.
    #[must_use]
    pub fn new(dataset: Dataset, options: PollOptions) -> Self {
        let now = dataset.environment().clock.monotonic();
        Self { dataset, options, hint: None, wake_at: now, poll_at: now, poll: None }
    }

    /// Changes the time between two polls. A shorter one also applies to the next poll.
    pub(super) fn poll_every(&mut self, interval: Duration) {
        if interval < self.options.interval {
            self.poll_at = self.poll_at.min(self.after(interval));
        }
        self.options.interval = interval;
    }

    /// The time after `interval`, varied at random.
    fn after(&self, interval: Duration) -> Duration {
        let environment = self.dataset.environment();
        environment.clock.monotonic().saturating_add(environment.jitter(interval))
    }

    /// Reads the hint when the next poll is due.
    async fn read_hint(&mut self) -> Result<Option<Bytes>, StoreError> {
        if self.poll.is_none() {
            let clock = &self.dataset.environment().clock;
            let wait = self.poll_at.saturating_sub(clock.monotonic());
            if !wait.is_zero() {
                clock.sleep(wait).await;
            }
        }
        let poll = self.poll.get_or_insert_with(|| {
            let dataset = self.dataset.clone();
            Box::pin(async move {
                match dataset.is_web() {
                    true => dataset.find_mirror_tail().await,
                    false => dataset.find(&ObjectName::AnnouncedHint, Announcement::LIMIT).await,
                }
            })
        });
        // A future that panicked cannot be polled again, so it is removed first.
        let hint = AssertUnwindSafe(poll).catch_unwind().await;
        self.poll = None;
        hint.unwrap_or_else(|panic| resume_unwind(panic))
    }

    /// Stores the hint and returns whether it changed. If the hint cannot be read, it counts as unchanged.
    fn update(&mut self, hint: Result<Option<Bytes>, StoreError>) -> bool {
        match hint {
            Ok(hint) if hint != self.hint => {
                self.hint = hint;
                true
            }
            Ok(_) => false,
            Err(error) => {
                tracing::debug!(%error, "cannot read the hint; the log is polled later");
                false
            }
        }
    }
}

#[async_trait]
impl AnnouncementWatcher for StoreWatcher {
    async fn next(&mut self) -> Option<Announcement> {
        loop {
            let hint = self.read_hint().await;
            let is_changed = self.update(hint);
            self.poll_at = self.after(self.options.interval.min(self.options.unprompted));
            if is_changed || self.dataset.environment().clock.monotonic() >= self.wake_at {
                self.wake_at = self.after(self.options.unprompted);
                let hint = self.hint.as_ref().filter(|_| is_changed);
                if self.dataset.is_web() {
                    self.dataset.keep_polled(hint.cloned());
                    return None;
                }
                return hint.and_then(|bytes| Announcement::decode(bytes).ok());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::super::Bus;
    use super::super::conformance::{Timing, announcement, conforms};
    use super::*;
    use crate::identifiers::Sequence;
    use crate::store::faulty::{Faults, FaultyStore, environment};
    use crate::store::objects::DatasetObjects;

    struct StoreBus(Arc<FaultyStore>);

    impl StoreBus {
        fn new(faults: Faults) -> Self {
            Self(Arc::new(FaultyStore::new(3, faults)))
        }

        fn dataset(&self, name: &str) -> Dataset {
            crate::store::faulty::dataset(&self.0, name, environment(3))
        }
    }

    #[async_trait]
    impl Bus for StoreBus {
        async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError> {
            let (_, name) = announcement.dataset.rsplit_once('/').expect("a URL");
            announce_in_store(&self.dataset(name), announcement).await
        }

        fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher> {
            let options = PollOptions { unprompted: Duration::from_secs(3600), ..PollOptions::default() };
            Box::new(StoreWatcher::new(self.dataset(dataset.name()), options))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn it_conforms() {
        conforms(&StoreBus::new(Faults::none()), &Timing::default()).await;
    }

    #[tokio::test(start_paused = true)]
    async fn it_conforms_on_a_store_that_fails_often() {
        let bus = StoreBus::new(Faults { request_fails: 20, ..Faults::none() });
        conforms(&bus, &Timing::default()).await;
    }

    #[tokio::test(start_paused = true)]
    async fn it_wakes_once_a_minute_without_an_announcement_r5() {
        let bus = StoreBus::new(Faults::none());
        let mut watcher = StoreWatcher::new(bus.dataset("movies"), PollOptions::default());
        watcher.next().await;
        let mut last = tokio::time::Instant::now();
        for _ in 0..20 {
            watcher.next().await;
            let waited = last.elapsed().as_secs_f64();
            assert!((48.0..=72.0 + 12.0).contains(&waited), "waited {waited} s");
            last = tokio::time::Instant::now();
        }
        let polls = bus.0.requests().len();
        assert!((80..=160).contains(&polls), "{polls} polls in about 20 minutes");
    }

    #[tokio::test(start_paused = true)]
    async fn it_wakes_once_a_minute_while_the_store_is_down() {
        let bus = StoreBus::new(Faults { request_fails: 100, ..Faults::none() });
        let mut watcher = StoreWatcher::new(bus.dataset("movies"), PollOptions::default());
        watcher.next().await;
        assert!(tokio::time::timeout(Duration::from_secs(100), watcher.next()).await.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn a_forged_hint_only_wakes_r10() {
        let bus = StoreBus::new(Faults::none());
        let dataset = bus.dataset("movies");
        let mut watcher = StoreWatcher::new(dataset.clone(), PollOptions::default());
        watcher.next().await;
        let other = Announcement { sequence: Sequence(u64::MAX), ..announcement(&bus.dataset("other"), 1) };
        let forged = [Bytes::from_static(b"garbage"), Bytes::new(), other.encode().expect("encodes").into()];
        for hint in forged {
            dataset.put(&ObjectName::AnnouncedHint, hint).await.expect("puts");
            tokio::time::timeout(Duration::from_secs(13), watcher.next())
                .await
                .expect("a changed hint wakes");
        }
        dataset.put(&ObjectName::AnnouncedHint, Bytes::from(vec![0; 10_000])).await.expect("puts");
        tokio::time::timeout(Duration::from_secs(90), watcher.next())
            .await
            .expect("wakes without an announcement");
    }
}
