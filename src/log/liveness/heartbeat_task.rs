//! Writes the heartbeat of a producer.

use std::time::SystemTime;

use bytes::Bytes;
use tokio::sync::oneshot;
use tokio_util::task::AbortOnDropHandle;

use super::ended::ClaimGuard;
use super::failures::HeartbeatFailures;
use super::heartbeat::Heartbeat;
use super::process::ProcessIdentity;
use super::{HEARTBEAT_INTERVAL, HEARTBEAT_TIMEOUT};
use crate::environment::{milliseconds, time_of};
use crate::identifiers::{Epoch, Nonce};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectName, RetryOptions, StoreError};
use crate::tasks;

/// Writes `hints/heartbeat` every [`HEARTBEAT_INTERVAL`] until it is stopped or dropped.
///
/// The task ends by itself when it finds a heartbeat of a later epoch, because it would overwrite the heartbeat of the new owner. It looks for one
/// from the first interval after the claim on. After an error of the store, it continues with the next heartbeat.
#[derive(Debug)]
pub(crate) struct HeartbeatTask {
    stop: Option<oneshot::Sender<()>>,
    first: Option<oneshot::Receiver<()>>,
    task: AbortOnDropHandle<()>,
    /// `None` if the nonce is not unique, as in a simulation of several processes.
    _claim: Option<ClaimGuard>,
}

impl HeartbeatTask {
    /// Starts the heartbeat of the producer whose claim `holder` began `epoch`. Must be called within a tokio runtime.
    #[must_use]
    pub(crate) fn start(dataset: Dataset, epoch: Epoch, holder: Nonce) -> Self {
        let (stop, stopped) = oneshot::channel();
        let (attempted, first) = oneshot::channel();
        // The next heartbeat replaces one that could not be written for so long, and a stop does not wait for the end of an outage.
        let limit = dataset.retries().limit.min(HEARTBEAT_INTERVAL);
        let retries = RetryOptions { limit, ..dataset.retries().clone() };
        let dataset = dataset.with_retries(retries);
        let at = dataset.environment().clock.now();
        let heartbeat =
            Heartbeat { holder, epoch, process: ProcessIdentity::own(), at, counter: 0, stopped: false };
        let claim = (!dataset.environment().random.is_reproducible()).then(|| ClaimGuard(holder));
        let state = (dataset, heartbeat, at, Some(attempted), stopped);
        let task = tasks::spawn("heartbeat", state, |(dataset, heartbeat, claimed_at, attempted, stop)| {
            Box::pin(run(dataset, heartbeat, *claimed_at, attempted.take(), stop))
        });
        Self { stop: Some(stop), first: Some(first), task, _claim: claim }
    }

    /// Waits until the first heartbeat was written, or could not be written. With it, other producers recognise that this process has ended.
    pub(crate) async fn first_attempt(&mut self) {
        if let Some(first) = &mut self.first {
            // Fails if the task has ended.
            let _ = first.await;
            // Not earlier: if this future is dropped, the next call waits again.
            self.first = None;
        }
    }

    /// Writes a last heartbeat, which says that the producer has stopped. An error of the store is ignored.
    pub(crate) async fn stop(mut self) {
        if let Some(stop) = self.stop.take() {
            // Fails if the task has ended by itself.
            let _ = stop.send(());
        }
        // A task in a crash loop never ends. By this time, others take over without the last heartbeat.
        let _ = tokio::time::timeout(HEARTBEAT_TIMEOUT, self.task).await;
    }
}

async fn run(
    dataset: &Dataset,
    heartbeat: &mut Heartbeat,
    claimed_at: SystemTime,
    mut attempted: Option<oneshot::Sender<()>>,
    stop: &mut oneshot::Receiver<()>,
) {
    let mut failures = HeartbeatFailures::default();
    loop {
        match write(dataset, heartbeat, claimed_at).await {
            Ok(true) => failures.end(dataset),
            Ok(false) => {
                tracing::debug!(epoch = %heartbeat.epoch, "the heartbeat ends: another producer owns the dataset");
                return;
            }
            Err(error) => {
                tracing::debug!(%error, stopped = heartbeat.stopped, "the heartbeat could not be written");
                failures.add(dataset, &error);
            }
        }
        if let Some(attempted) = attempted.take() {
            // Fails if nobody waits.
            let _ = attempted.send(());
        }
        if heartbeat.stopped {
            return;
        }
        let clock = &dataset.environment().clock;
        let free_at = clock.monotonic() + dataset.store().write_interval;
        tokio::select! {
            biased;
            // If the sender was dropped without a message, this task is about to be aborted.
            _ = &mut *stop => heartbeat.stopped = true,
            () = clock.sleep(HEARTBEAT_INTERVAL) => {}
        }
        // The store would refuse an earlier write, and the retries would take longer than this.
        let rest = free_at.saturating_sub(clock.monotonic());
        if !rest.is_zero() {
            clock.sleep(rest).await;
        }
    }
}

/// Writes the next heartbeat. Returns `false` if there is one of a later epoch, which is not looked for right after the claim.
async fn write(
    dataset: &Dataset,
    heartbeat: &mut Heartbeat,
    claimed_at: SystemTime,
) -> Result<bool, StoreError> {
    let clock = &dataset.environment().clock;
    let is_new = clock.now().duration_since(claimed_at).is_ok_and(|since| since < HEARTBEAT_INTERVAL);
    if !is_new && Heartbeat::find(dataset).await?.is_some_and(|current| current.epoch > heartbeat.epoch) {
        return Ok(false);
    }
    heartbeat.counter += 1;
    let now = milliseconds(clock.now());
    heartbeat.at = time_of(now).expect("the clock returns a valid time");
    dataset.put(&ObjectName::HeartbeatHint, Bytes::from(heartbeat.encode())).await?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use futures::FutureExt;

    use super::*;
    use crate::store::faulty::{Faults, FaultyStore, environment};

    fn dataset(faults: Faults) -> (Arc<FaultyStore>, Dataset) {
        let store = Arc::new(FaultyStore::new(21, faults));
        let dataset = crate::store::faulty::dataset(&store, "movies", environment(21));
        (store, dataset)
    }

    async fn stored(dataset: &Dataset) -> Option<Heartbeat> {
        Heartbeat::find(dataset).await.expect("answers")
    }

    const HOLDER: Nonce = Nonce([5; 16]);

    /// A process that ends right after its start must not look alive.
    #[tokio::test(start_paused = true)]
    async fn the_first_attempt_leaves_a_heartbeat() {
        let (_, dataset) = dataset(Faults { detours: 9, ..Faults::none() });
        let mut heartbeat = HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER);
        heartbeat.first_attempt().await;
        drop(heartbeat);
        assert_eq!(stored(&dataset).await.expect("was written").holder, HOLDER);
    }

    /// A publication that fails stops waiting, and the next one has to wait again.
    #[tokio::test(start_paused = true)]
    async fn the_first_attempt_can_be_waited_for_again() {
        let (_, dataset) = dataset(Faults::none());
        let mut heartbeat = HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER);
        assert!(heartbeat.first_attempt().now_or_never().is_none(), "the task has not begun");
        heartbeat.first_attempt().await;
        assert_eq!(stored(&dataset).await.expect("was written").holder, HOLDER);
    }

    #[tokio::test(start_paused = true)]
    async fn a_heartbeat_is_written_every_three_seconds_and_when_the_producer_stops() {
        let (_, dataset) = dataset(Faults::none());
        let heartbeat = HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER);
        tokio::time::sleep(Duration::from_millis(30_100)).await;
        let last = stored(&dataset).await.expect("a heartbeat");
        assert_eq!((last.counter, last.holder, last.epoch, last.stopped), (11, HOLDER, Epoch(2), false));
        assert_eq!(last.process, ProcessIdentity::own());
        heartbeat.stop().await;
        let last = stored(&dataset).await.expect("a heartbeat");
        assert_eq!((last.counter, last.stopped), (12, true));
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(stored(&dataset).await, Some(last));
    }

    #[tokio::test(start_paused = true)]
    async fn a_dropped_task_writes_nothing_more() {
        let (store, dataset) = dataset(Faults::none());
        drop(HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER));
        tokio::time::sleep(Duration::from_secs(1)).await;
        store.forget_requests();
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert!(store.requests().is_empty());
        assert!(stored(&dataset).await.is_none_or(|last| !last.stopped));
    }

    #[tokio::test(start_paused = true)]
    async fn a_fenced_producer_does_not_overwrite_the_heartbeat_of_its_successor() {
        let (_, dataset) = dataset(Faults::none());
        let fenced = HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER);
        tokio::time::sleep(Duration::from_secs(4)).await;
        let successor = HeartbeatTask::start(dataset.clone(), Epoch(3), Nonce([6; 16]));
        tokio::time::sleep(Duration::from_secs(4)).await;
        for _ in 0..20 {
            tokio::time::sleep(Duration::from_secs(1)).await;
            assert_eq!(stored(&dataset).await.expect("a heartbeat").epoch, Epoch(3));
        }
        fenced.stop().await;
        assert_eq!(stored(&dataset).await.expect("a heartbeat").epoch, Epoch(3));
        successor.stop().await;
    }

    /// Its own last heartbeat is recent then, but its claim is not.
    #[tokio::test(start_paused = true)]
    async fn a_producer_that_stops_right_after_a_takeover_leaves_the_heartbeat_of_its_successor() {
        let (_, dataset) = dataset(Faults::none());
        let fenced = HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER);
        tokio::time::sleep(Duration::from_secs(4)).await;
        let mut successor = HeartbeatTask::start(dataset.clone(), Epoch(3), Nonce([6; 16]));
        successor.first_attempt().await;
        fenced.stop().await;
        assert_eq!(stored(&dataset).await.expect("a heartbeat").epoch, Epoch(3));
    }

    #[tokio::test(start_paused = true)]
    async fn a_stop_does_not_wait_for_the_end_of_an_outage() {
        let (store, dataset) = dataset(Faults::none());
        let heartbeat = HeartbeatTask::start(dataset, Epoch(2), HOLDER);
        tokio::time::sleep(Duration::from_secs(4)).await;
        store.set(Faults { request_fails: 100, ..Faults::none() });
        // The next heartbeat is under way.
        tokio::time::sleep(Duration::from_secs(3)).await;
        let begun = tokio::time::Instant::now();
        heartbeat.stop().await;
        assert!(begun.elapsed() <= 2 * HEARTBEAT_INTERVAL, "{:?}", begun.elapsed());
    }

    #[tokio::test(start_paused = true)]
    async fn heartbeats_continue_after_errors_of_the_store() {
        let (_, dataset) = dataset(Faults { request_fails: 60, ..Faults::none() });
        let heartbeat = HeartbeatTask::start(dataset.clone(), Epoch(2), HOLDER);
        tokio::time::sleep(Duration::from_secs(120)).await;
        heartbeat.stop().await;
        let counter = stored(&dataset).await.expect("a heartbeat").counter;
        assert!((15..=42).contains(&counter), "{counter} heartbeats in two minutes");
    }
}
