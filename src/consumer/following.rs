//! Refreshes in the background: after each announcement, and after a failure or damage.

use std::time::Duration;

use futures::FutureExt;
use futures::future::{self, BoxFuture};

use super::phase::Phase;
use super::{ConsumerError, Shared};
use crate::announce::{Announcement, AnnouncementWatcher};
use crate::environment::Backoff;
use crate::tasks::{self, Panic};

/// The shortest time between two repairs. A failing disk may damage each download.
const REPAIR_INTERVAL: Duration = Duration::from_secs(5);

impl Shared {
    /// Refreshes after each announcement, and soon after a failure. A panic counts as a failure.
    ///
    /// `first` is the refresh of the start, which may not have ended yet. It is `None` after a restart of the task.
    pub(super) async fn follow(
        &self,
        first: Option<BoxFuture<'static, bool>>,
        watcher: &mut dyn AnnouncementWatcher,
        pauses: fn() -> Backoff,
    ) {
        let mut is_refreshed = match first {
            Some(first) => first.await,
            None => false,
        };
        let (mut after_failure, mut after_panic, mut repair_at) = (pauses(), pauses(), Duration::ZERO);
        loop {
            if is_refreshed {
                after_failure = pauses();
            }
            let pause = if is_refreshed { None } else { after_failure.next() };
            let prompted = tasks::catch("watcher", self.prompt(watcher, pause, &mut repair_at)).await;
            let announcement = match prompted {
                Ok(announcement) => {
                    after_panic = pauses();
                    announcement
                }
                Err(panic) => {
                    self.tell_failed(panic);
                    // The watcher may panic again at once, so the next refresh does not wait for it.
                    self.sleep(after_panic.next().unwrap_or_default()).await;
                    None
                }
            };
            is_refreshed = then_yield(self.try_refresh(announcement)).await;
        }
    }

    /// Refreshes, and reports a failure to the listeners. Returns whether it succeeded.
    pub(super) async fn try_refresh(&self, announcement: Option<Announcement>) -> bool {
        match tasks::catch("refresh", self.refresh(announcement, true)).await {
            Ok(refreshed) => refreshed.is_ok(),
            Err(panic) => {
                self.tell_failed(panic);
                false
            }
        }
    }

    /// Reports a panic, which no refresh has reported.
    fn tell_failed(&self, panic: Panic) {
        let error = ConsumerError::panicked(panic).into();
        self.listeners.tell(|listener| listener.failed(&error));
    }

    /// Waits for an announcement, but after a failure no longer than `pause`, and else no longer than the pace delays a version.
    ///
    /// Damaged rows end the wait too, though not before `repair_at`.
    async fn prompt(
        &self,
        watcher: &mut dyn AnnouncementWatcher,
        pause: Option<Duration>,
        repair_at: &mut Duration,
    ) -> Option<Announcement> {
        let clock = &self.environment.clock;
        let paced = || self.paced_until.load().as_deref().map(|due| due.saturating_sub(clock.monotonic()));
        let pause = pause.map(|pause| self.environment.jitter(pause)).or_else(paced);
        let repair = async {
            loop {
                self.compactor.packer.watchers.repairer.notified().await;
                // A running refresh may be about to show the damaged state, or to replace it.
                drop(self.follower.lock().await);
                if self.phase() == Phase::Damaged {
                    break clock.sleep(repair_at.saturating_sub(clock.monotonic())).await;
                }
            }
        };
        tokio::select! {
            biased;
            announcement = watcher.next() => return announcement,
            () = pause.map_or_else(|| future::pending().boxed(), |pause| clock.sleep(pause)) => {}
            () = repair => *repair_at = clock.monotonic() + REPAIR_INTERVAL,
        }
        None
    }

    async fn sleep(&self, duration: Duration) {
        self.environment.clock.sleep(self.environment.jitter(duration)).await;
    }
}

/// Lets the runtime drop the task after a refresh. It may have shut down while a listener was in `block_in_place`, and the next timer would panic.
pub(super) async fn then_yield(refresh: impl Future<Output = bool>) -> bool {
    let is_refreshed = refresh.await;
    tokio::task::yield_now().await;
    is_refreshed
}
