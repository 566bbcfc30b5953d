//! The timeouts of `refresh` in Python and Node.js end only the wait.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::Consumer;
use hollowcast::internal::prelude::*;
use tokio::time::{sleep, timeout};

use super::fixture::{Events, Fixture, grow};
use super::store::Answer;

const SECOND: Duration = Duration::from_secs(1);

/// Returns a consumer at version 1. The download of version 2 takes ten seconds.
async fn behind(fixture: &Fixture, events: &Arc<Events>) -> Consumer {
    let mut producer = fixture.producer_with(&[(1, "Oslo"), (2, "Lima")]).await;
    let consumer = fixture.quiet_consumer().listener(Arc::clone(events) as _).start().await.unwrap();
    sleep(SECOND).await;
    grow(&mut producer, 1).await;
    let is_blob = |request: &str| request.contains("/deltas/") || request.contains("/snapshots/");
    fixture
        .store
        .script(move |request| if is_blob(request) { Answer::Trickle(SECOND / 2) } else { Answer::Normal });
    consumer
}

/// If a timeout cancelled the download, a caller with a short timeout would never get a large version.
#[tokio::test(start_paused = true)]
async fn calls_that_time_out_leave_one_refresh_running() {
    let (fixture, events) = (Fixture::new(), Arc::default());
    let consumer = behind(&fixture, &events).await;
    let before = events.refreshes().len();
    for _ in 0..50 {
        assert!(timeout(SECOND / 10, consumer.refresh_without_cancelling()).await.is_err());
        assert_eq!(consumer.read().version().0, 1);
    }
    sleep(30 * SECOND).await;
    assert_eq!((consumer.read().version().0, events.refreshes().len() - before), (2, 1));
    assert_eq!(consumer.refresh_without_cancelling().await.unwrap().to.0, 2);
}

#[tokio::test(start_paused = true)]
async fn an_abandoned_refresh_ends_with_its_consumer() {
    let (fixture, events) = (Fixture::new(), Arc::default());
    let consumer = behind(&fixture, &events).await;
    assert!(timeout(SECOND, consumer.refresh_without_cancelling()).await.is_err());
    drop(consumer);
    sleep(30 * SECOND).await;
    assert!(events.refreshes().iter().all(|refresh| refresh.to.0 == 1));
}
