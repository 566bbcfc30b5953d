//! Combines bursts of announcements and spreads the consumers that they wake.

use std::time::Duration;

use async_trait::async_trait;
use futures::FutureExt;
use futures::future::BoxFuture;

use super::{Announcement, AnnouncementWatcher};
use crate::environment::Environment;

/// Maximum number of announcements that are combined.
const COMBINED: u32 = 1024;

/// Wakes a random time after another watcher, and once for all its announcements in this time (keeps semantics 18).
///
/// The requests of consumers that a bus wakes at the same time are thus spread over the time `spread`.
pub(super) struct Debounced {
    watcher: Box<dyn AnnouncementWatcher>,
    environment: Environment,
    spread: Duration,
    /// The delay after the first announcement of a burst, with the newest one so far.
    waiting: Option<(BoxFuture<'static, ()>, Option<Announcement>)>,
}

impl Debounced {
    /// Delays `watcher` by up to `spread`.
    pub(super) fn new(
        watcher: Box<dyn AnnouncementWatcher>,
        environment: Environment,
        spread: Duration,
    ) -> Self {
        Self { watcher, environment, spread, waiting: None }
    }

    /// Whether the other watcher has woken, and the delay still runs.
    pub(super) fn is_delaying(&self) -> bool {
        self.waiting.is_some()
    }

    fn delay(&self) -> Duration {
        let share = self.environment.random.next_u64() as f64 / u64::MAX as f64;
        self.spread.mul_f64(share)
    }
}

#[async_trait]
impl AnnouncementWatcher for Debounced {
    async fn next(&mut self) -> Option<Announcement> {
        if self.waiting.is_none() {
            let first = self.watcher.next().await;
            self.waiting = Some((self.environment.clock.sleep(self.delay()), first));
        }
        if let Some((waiting, _)) = &mut self.waiting {
            waiting.await;
        }
        let mut newest = self.waiting.take().and_then(|(_, first)| first);
        for _ in 0..COMBINED {
            let Some(next) = self.watcher.next().now_or_never() else { break };
            newest = next.or(newest);
        }
        newest
    }

    fn is_connected(&self) -> bool {
        self.watcher.is_connected()
    }

    fn problem(&self) -> Option<String> {
        self.watcher.problem()
    }
}

#[cfg(test)]
mod tests {
    use super::super::conformance::{Timing, announcement, conforms};
    use super::super::{AnnounceError, Bus, InProcessBus};
    use super::*;
    use crate::store::faulty::environment;
    use crate::store::{Dataset, Store};

    struct Spread(InProcessBus, Duration);

    #[async_trait]
    impl Bus for Spread {
        async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError> {
            self.0.announce(announcement).await
        }

        fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher> {
            Box::new(Debounced::new(self.0.watcher(dataset), environment(1), self.1))
        }
    }

    fn movies() -> Dataset {
        Store::memory().dataset("movies").expect("a name")
    }

    #[tokio::test(start_paused = true)]
    async fn it_conforms() {
        conforms(&Spread(InProcessBus::new(), Duration::from_secs(1)), &Timing::default()).await;
    }

    #[tokio::test(start_paused = true)]
    async fn consumers_that_wake_together_are_spread_semantics_18() {
        let (bus, movies) = (InProcessBus::new(), movies());
        let environment = environment(1);
        let waits = (0..1000).map(|_| {
            let mut watcher =
                Debounced::new(bus.watcher(&movies), environment.clone(), Duration::from_secs(10));
            async move {
                watcher.next().await;
                tokio::time::Instant::now()
            }
        });
        let waits = futures::future::join_all(waits.collect::<Vec<_>>());
        let begun = tokio::time::Instant::now();
        let announced = async {
            tokio::task::yield_now().await;
            bus.announce(&announcement(&movies, 1)).await
        };
        let (woken, announced) = tokio::join!(waits, announced);
        announced.expect("announces");
        let mut tenths = [0; 10];
        for at in woken {
            tenths[((at - begun).as_secs() as usize).min(9)] += 1;
        }
        assert!(tenths.iter().all(|woken| (50..150).contains(woken)), "{tenths:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_burst_wakes_once_with_its_newest_announcement() {
        let (bus, movies) = (InProcessBus::new(), movies());
        let mut watcher = Debounced::new(bus.watcher(&movies), environment(1), Duration::from_secs(10));
        for sequence in 1..=5 {
            bus.announce(&announcement(&movies, sequence)).await.expect("announces");
            let wait = tokio::time::timeout(Duration::from_millis(1), watcher.next()).await;
            assert!(wait.is_err(), "the watcher waits for the rest of the burst");
        }
        assert_eq!(watcher.next().await, Some(announcement(&movies, 5)));
        assert!(tokio::time::timeout(Duration::from_secs(3600), watcher.next()).await.is_err());
    }
}
