//! Sends announcements until the bucket confirms them.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::NatsError;
use crate::bucket::{Bucket, Failure, PATIENCE};

/// The shortest time from one attempt to the next.
const RESEND: Duration = Duration::from_secs(1);

/// Enough attempts to outlast an election. Each one may wake all consumers, so they do not go on for ever.
const ATTEMPTS: u32 = 15;

/// The newest announcement of each dataset. Dropping the outbox ends their delivery.
pub(crate) struct Outbox {
    bucket: Bucket,
    deliveries: Mutex<Deliveries>,
}

#[derive(Default)]
struct Deliveries {
    newest: HashMap<String, Delivery>,
    tasks: JoinSet<()>,
}

/// The result of the last attempt. The channel closes when the result is final.
type Delivery = watch::Receiver<Result<(), Failure>>;

impl Outbox {
    pub(crate) fn new(bucket: Bucket) -> Self {
        Self { bucket, deliveries: Mutex::default() }
    }

    /// Announces `value` to all watchers of `dataset` and stores it, both within [`PATIENCE`].
    ///
    /// While the link is down, this fails at once, but the value is sent when it is up again. It may then replace a
    /// later one of another producer. This does no harm: consumers wake and read the log, which decides.
    pub(crate) async fn put(&self, dataset: &str, value: Bytes) -> Result<(), NatsError> {
        let (delivery, link) = (self.begin(dataset, value), &self.bucket.link);
        let mut attempts = delivery.clone();
        // Also ends with the delivery. A producer does not wait for an election.
        let answered = attempts.wait_for(|result| !matches!(result, Err(Failure::NoAnswer))).map(drop);
        tokio::select! {
            biased;
            () = answered => self.result(&delivery),
            error = link.down(|_| true) => Err(error),
            () = sleep(PATIENCE) => link.stop_waiting(PATIENCE).and_then(|()| self.result(&delivery)),
        }
    }

    /// Waits for all announcements, unless the servers refuse connections. Returns a dataset that failed, if any.
    pub(crate) async fn flush(&self) -> Result<(), (String, NatsError)> {
        let newest = self.deliveries().newest.clone();
        let mut flushed = Ok(());
        for (dataset, delivery) in newest {
            let result = tokio::select! {
                biased;
                result = self.ended(delivery) => result,
                error = self.bucket.link.down(|outage| outage.is_refusal) => Err(error),
            };
            flushed = flushed.and(result.map_err(|error| (dataset, error)));
        }
        flushed
    }

    fn begin(&self, dataset: &str, value: Bytes) -> Delivery {
        let (results, delivery) = watch::channel(Err(Failure::NoAnswer));
        let mut deliveries = self.deliveries();
        while deliveries.tasks.try_join_next().is_some() {}
        deliveries.newest.retain(|_, earlier| earlier.borrow().is_err());
        deliveries.newest.insert(dataset.to_owned(), delivery.clone());
        deliveries.tasks.spawn(deliver(self.bucket.clone(), self.bucket.subject(dataset), value, results));
        delivery
    }

    async fn ended(&self, mut delivery: Delivery) -> Result<(), NatsError> {
        while delivery.changed().await.is_ok() {}
        self.result(&delivery)
    }

    fn result(&self, delivery: &Delivery) -> Result<(), NatsError> {
        delivery.borrow().clone().map_err(|failure| self.bucket.error(failure))
    }

    fn deliveries(&self) -> MutexGuard<'_, Deliveries> {
        self.deliveries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn deliver(bucket: Bucket, subject: String, value: Bytes, results: watch::Sender<Result<(), Failure>>) {
    for _ in 0..ATTEMPTS {
        tokio::select! {
            biased;
            // A newer announcement has replaced this one.
            () = results.closed() => return,
            () = bucket.link.up() => (),
        }
        let pause = sleep(RESEND);
        let result = bucket.store(&subject, &value).await;
        let is_final = !matches!(result, Err(Failure::NoAnswer | Failure::NoResponders));
        _ = results.send(result);
        if is_final {
            return;
        }
        pause.await;
    }
}
