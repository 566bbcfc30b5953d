//! Tries the rights on a message bus.

use std::pin::pin;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use futures::future::maybe_done;
use hollowcast::announce::{AnnounceError, Announcement, AnnouncementWatcher, Bus};
use hollowcast::identifiers::{Attempt, Sequence};
use hollowcast::internal::announce::FLUSH_TIMEOUT;
use hollowcast::store::StoreError;
use hollowcast::{Dataset, Version};
use tokio::time::timeout;

use super::right;
use super::trials::{Outcome, Trials};

/// The longest wait for an announcement.
const PATIENCE: Duration = Duration::from_secs(5);

/// How long a connection must last, because a server may refuse a subscription after it has accepted the login.
const SETTLING: Duration = Duration::from_secs(1);
/// How long a problem must last, because the client may be waiting for a frozen server before it tries the next.
const LASTING: Duration = Duration::from_secs(7);

/// Subscribes as a consumer does.
pub(super) async fn check_receiving(trials: &mut Trials, bus: &dyn Bus) {
    let mut watcher = bus.watcher(&trials.dataset);
    match subscribe(&mut *watcher).await {
        Ok(true) => trials.add(&right::RECEIVE, Outcome::Granted, None),
        Ok(false) => trials
            .skip(&right::RECEIVE, "no announcement came; run `hollowcast check` where you publish, too"),
        Err(problem) => trials.add(&right::RECEIVE, Outcome::Missing, Some(problem)),
    }
}

/// Waits until the state of `watcher` has settled. Returns whether an announcement has arrived, or why none can.
async fn subscribe(watcher: &mut dyn AnnouncementWatcher) -> Result<bool, String> {
    let mut has_arrived = false;
    let settling = async {
        loop {
            let quiet = match watcher.problem() {
                Some(_) => LASTING,
                None if !watcher.is_connected() => FLUSH_TIMEOUT,
                None if has_arrived => SETTLING,
                None => PATIENCE,
            };
            match timeout(quiet, watcher.next()).await {
                // The first may be the stored one, but a second one has come through the subscription.
                Ok(Some(_)) if has_arrived && watcher.is_connected() => break,
                Ok(announcement) => has_arrived |= announcement.is_some(),
                Err(_) => break,
            }
        }
    };
    _ = timeout(FLUSH_TIMEOUT, settling).await;
    match watcher.problem() {
        Some(problem) => Err(problem),
        None if watcher.is_connected() => Ok(has_arrived),
        None => Err(format!("no connection within {FLUSH_TIMEOUT:?}; check the address of the bus")),
    }
}

/// Repeats the last announcement, for which consumers read the log once, and receives it.
pub(super) async fn check_announcing(trials: &mut Trials, bus: &dyn Bus) -> Result<()> {
    let last = last_announcement(&trials.dataset).await.map_err(hollowcast::Error::from)?;
    let mut watcher = bus.watcher(&trials.dataset);
    // It wakes when it is connected. An announcement before that moment may not arrive.
    _ = timeout(FLUSH_TIMEOUT, watcher.next()).await;
    // The first announcement also connects the sender, so the second one shows the usual time.
    let mut sent = announce(bus, &mut *watcher, &last).await;
    if let Ok(Some(_)) = sent {
        sent = announce(bus, &mut *watcher, &last).await;
    }
    match sent {
        Ok(time) => {
            trials.add(&right::ANNOUNCE, Outcome::Granted, None);
            let remedy = time.is_none().then(|| {
                watcher
                    .problem()
                    .unwrap_or_else(|| "nothing arrived; allow this user to read from the bus".to_owned())
            });
            let result = if remedy.is_none() { Outcome::Granted } else { Outcome::Missing };
            trials.add(&right::RECEIVE, result, remedy);
            trials.announcement = time;
        }
        Err(AnnounceError::Bus { source, .. }) => {
            trials.add(&right::ANNOUNCE, Outcome::Missing, Some(source.to_string()));
            trials.skip(&right::RECEIVE, "nothing could be announced");
        }
        Err(error) => return Err(hollowcast::Error::from(error).into()),
    }
    Ok(())
}

/// Announces `last` again. Returns the time until it arrives, or `None` if it does not.
async fn announce(
    bus: &dyn Bus,
    watcher: &mut dyn AnnouncementWatcher,
    last: &Announcement,
) -> Result<Option<Duration>, AnnounceError> {
    // The time tells it from earlier ones.
    tokio::time::sleep(Duration::from_millis(1)).await;
    let begun = Instant::now();
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
    let announcement = Announcement { at: UNIX_EPOCH + Duration::from_millis(now), ..last.clone() };
    let sending = async {
        if let Err(error) = bus.announce(&announcement).await {
            // A slow bus is no failure, because commands wait for it too.
            timeout(FLUSH_TIMEOUT, bus.flush()).await.unwrap_or(Err(error))?;
        }
        Ok::<_, AnnounceError>(())
    };
    let mut receiving = pin!(maybe_done(async {
        arrival(watcher, announcement.at).await;
        begun.elapsed()
    }));
    let mut sending = pin!(sending);
    tokio::select! {
        sent = &mut sending => sent?,
        () = &mut receiving => sending.await?,
    }
    _ = timeout(PATIENCE, &mut receiving).await;
    Ok(receiving.take_output())
}

/// Waits for an announcement made at `since` or later.
async fn arrival(watcher: &mut dyn AnnouncementWatcher, since: SystemTime) {
    while watcher.next().await.is_none_or(|announcement| announcement.at < since) {}
}

/// The last announcement, which the store keeps too; an empty one before the first publication.
async fn last_announcement(dataset: &Dataset) -> Result<Announcement, StoreError> {
    let last = Announcement::last(dataset).await?;
    Ok(last.filter(|last| last.dataset == dataset.url()).unwrap_or_else(|| Announcement {
        dataset: dataset.url(),
        sequence: Sequence(0),
        entry_hash: None,
        target: Version::NONE,
        attempt: Attempt(0),
        has_delta: false,
        at: UNIX_EPOCH,
    }))
}

#[cfg(test)]
mod tests {
    use async_trait::async_trait;
    use hollowcast::Store;
    use hollowcast::announce::InProcessBus;

    use super::*;

    fn results(trials: &Trials) -> Vec<String> {
        trials.rows().into_iter().map(|row| row.join(", ")).collect()
    }

    fn trials() -> Trials {
        Trials::new(Store::memory().dataset("airports").unwrap())
    }

    #[tokio::test(start_paused = true)]
    async fn an_announcement_that_arrives_shows_both_rights_and_its_time() {
        let mut trials = trials();
        check_announcing(&mut trials, &InProcessBus::new()).await.unwrap();
        assert_eq!(
            results(&trials),
            ["announce, producers, granted", "receive announcements, consumers, granted"]
        );
        assert!(trials.announcement.unwrap() < PATIENCE);
    }

    /// Takes announcements and delivers none, or refuses them.
    struct Broken {
        takes: bool,
    }

    #[async_trait]
    impl Bus for Broken {
        async fn announce(&self, _: &Announcement) -> Result<(), AnnounceError> {
            self.flush().await
        }

        async fn flush(&self) -> Result<(), AnnounceError> {
            let refused =
                AnnounceError::Bus { dataset: "airports".to_owned(), source: "permissions violation".into() };
            if self.takes { Ok(()) } else { Err(refused) }
        }

        fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher> {
            InProcessBus::new().watcher(dataset)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_missing_right_on_the_bus_is_told_from_the_other() {
        let mut deaf = trials();
        check_announcing(&mut deaf, &Broken { takes: true }).await.unwrap();
        assert!(results(&deaf)[0].ends_with("granted") && results(&deaf)[1].contains("missing: "));
        let mut mute = trials();
        check_announcing(&mut mute, &Broken { takes: false }).await.unwrap();
        assert!(results(&mute)[0].ends_with("missing: permissions violation"), "{:?}", results(&mute));
        assert!(deaf.is_any_missing() && mute.is_any_missing());
    }

    #[tokio::test(start_paused = true)]
    async fn a_consumer_without_an_announcement_is_told_what_to_do() {
        let mut trials = trials();
        check_receiving(&mut trials, &InProcessBus::new()).await;
        assert!(results(&trials)[0].contains("not tried: "));
        assert!(!trials.is_any_missing());
    }

    /// Delivers the stored announcement, and learns a moment later that its subscription is refused.
    struct Refused {
        wakes: u8,
    }

    #[async_trait]
    impl AnnouncementWatcher for Refused {
        async fn next(&mut self) -> Option<Announcement> {
            tokio::time::sleep(if self.wakes < 2 { SETTLING / 2 } else { Duration::MAX }).await;
            self.wakes += 1;
            last_announcement(&trials().dataset).await.ok().filter(|_| self.wakes == 1)
        }

        fn problem(&self) -> Option<String> {
            (self.wakes > 1).then(|| "permissions violation".to_owned())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_stored_announcement_does_not_hide_a_refused_subscription() {
        assert_eq!(subscribe(&mut Refused { wakes: 0 }).await, Err("permissions violation".to_owned()));
    }
}
