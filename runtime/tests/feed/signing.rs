//! A feed of a signed dataset.

use std::fs;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use futures::future::BoxFuture;
use hollowcast::environment::{Clock, SystemClock};
use hollowcast::internal::signing::key_pair;
use hollowcast::signing::{self, Signer};

use super::*;

/// A clock that the test sets forward, and on which pauses of minutes pass at once.
#[derive(Default)]
struct HastyClock {
    system: SystemClock,
    minutes_ahead: AtomicU64,
    long_pauses: AtomicU64,
}

impl Clock for HastyClock {
    fn now(&self) -> SystemTime {
        self.system.now() + Duration::from_secs(60 * self.minutes_ahead.load(Ordering::SeqCst))
    }

    fn monotonic(&self) -> Duration {
        self.system.monotonic()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let is_long = duration > Duration::from_secs(120);
        self.long_pauses.fetch_add(is_long.into(), Ordering::SeqCst);
        self.system.sleep(if is_long { Duration::from_millis(5) } else { duration })
    }
}

impl HastyClock {
    /// Sets the clock, and waits until the feed has looked at it and paused again.
    async fn show(&self, minutes_ahead: u64) {
        self.minutes_ahead.store(minutes_ahead, Ordering::SeqCst);
        let pauses = self.long_pauses.load(Ordering::SeqCst) + 3;
        until(|| self.long_pauses.load(Ordering::SeqCst) > pauses).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_feed_signs_and_renews_the_signature_once_after_an_idle_hour() {
    let (world, folder) = (World::new(&[(1, Some(10))]), tempfile::tempdir().unwrap());
    let (key, trust) = (folder.path().join("feed.pem"), folder.path().join("trust.toml"));
    fs::write(&key, key_pair([1; 32]).0).unwrap();
    let clock = Arc::new(HastyClock::default());
    let environment = Environment { clock: Arc::clone(&clock) as _, ..Environment::system() };
    let dataset = dataset(world.store.clone()).with_environment(environment).with_signing_key(key);
    fs::write(&trust, Signer::new(&dataset, "ada").adopt().await.unwrap().table).unwrap();
    let dataset = dataset.with_trust(trust);
    let context = SourceContext::new(dataset.clone(), Metrics::default(), CancellationToken::new());
    let feed = world.start_with(context, None);
    world.published().await;

    let tail = async || signing::newest(&dataset).await.unwrap().unwrap().entry.0;
    let published = tail().await;
    for (minutes, renewals) in [(50, 0), (70, 1), (120, 1), (140, 2)] {
        clock.show(minutes).await;
        assert_eq!(tail().await, published + renewals, "after {minutes} minutes");
    }
    world.write(&[(2, Some(20))]);
    assert_eq!(content(&*world.published().await), (2, Some(2), vec![[1, 10], [2, 20]]));
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_feed_is_ready_only_while_it_can_sign() {
    let (world, folder) = (World::new(&[(1, Some(10))]), tempfile::tempdir().unwrap());
    let [key, trust, new] = ["feed.pem", "trust.toml", "new"].map(|name| folder.path().join(name));
    let (private, public) = key_pair([1; 32]);
    fs::write(&key, private).unwrap();
    let with_key = || dataset(world.store.clone()).with_signing_key(&key);
    let table = Signer::new(&with_key(), "ada").adopt().await.unwrap().table;
    fs::write(&trust, &table).unwrap();
    let start = || {
        let context =
            SourceContext::new(with_key().with_trust(&trust), Metrics::default(), CancellationToken::new());
        assert!(!context.health.obstacles().is_empty(), "ready before it has run");
        world.start_with(context, None)
    };
    let active = start();
    world.published().await;
    let (standby, keyless) = (start(), world.start());
    let are_ready = || [&active, &standby].iter().all(|feed| feed.health.obstacles().is_empty());
    until(|| are_ready() && keyless.health.obstacles().len() == 1).await;
    assert!(keyless.obstacle().await.contains("this writer has no keys"));

    fs::write(&new, table.replace(&public, &key_pair([2; 32]).1)).unwrap();
    fs::rename(&new, &trust).unwrap();
    for feed in [&active, &standby] {
        assert!(feed.health.obstacles().concat().contains("does not list this writer's key"));
    }
    fs::write(&new, &table).unwrap();
    fs::rename(&new, &trust).unwrap();
    until(are_ready).await;
    for feed in [keyless, standby, active] {
        feed.stop().await;
    }
}
