//! Tries the rights on a message bus.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use hollowcast::announce::{AnnounceError, Announcement, AnnouncementWatcher, Bus};
use hollowcast::identifiers::{Attempt, Sequence};
use hollowcast::store::StoreError;
use hollowcast::{Dataset, Version};
use tokio::time::timeout;

use super::right;
use super::trials::{Outcome, Trials};

/// The longest wait for an announcement, which includes the time to connect.
const PATIENCE: Duration = Duration::from_secs(5);

/// Receives the last announcement, which the bus keeps.
pub(super) async fn check_receiving(trials: &mut Trials, bus: &dyn Bus) {
    let mut watcher = bus.watcher(&trials.dataset);
    match timeout(PATIENCE, arrival(&mut *watcher, UNIX_EPOCH)).await {
        Ok(()) => trials.add(&right::RECEIVE, Outcome::Granted, None),
        Err(_) => trials
            .skip(&right::RECEIVE, "no announcement came; run `hollowcast check` where you publish, too"),
    }
}

/// Repeats the last announcement, for which consumers read the log once, and receives it.
pub(super) async fn check_announcing(trials: &mut Trials, bus: &dyn Bus) -> Result<()> {
    let last = last_announcement(&trials.dataset).await.map_err(hollowcast::Error::from)?;
    let mut watcher = bus.watcher(&trials.dataset);
    // It wakes when it is connected. An announcement before that moment may not arrive.
    _ = timeout(PATIENCE, watcher.next()).await;
    // The first announcement also connects the sender, so the second one shows the usual time.
    let mut sent = announce(bus, &mut *watcher, &last).await;
    if let Ok(Some(_)) = sent {
        sent = announce(bus, &mut *watcher, &last).await;
    }
    match sent {
        Ok(time) => {
            trials.add(&right::ANNOUNCE, Outcome::Granted, None);
            let remedy =
                time.is_none().then(|| "nothing arrived; allow this user to read from the bus".to_owned());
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
    let receiving = async {
        let arrived = timeout(PATIENCE, arrival(watcher, announcement.at)).await;
        Ok(arrived.is_ok().then(|| begun.elapsed()))
    };
    let ((), time) = tokio::try_join!(bus.announce(&announcement), receiving)?;
    Ok(time)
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
        async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError> {
            let refused = AnnounceError::Bus {
                dataset: announcement.dataset.clone(),
                source: "permissions violation".into(),
            };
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
}
