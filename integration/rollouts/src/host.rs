//! A host that runs the shop, restarts it after a crash, and records the versions that it shows.

use std::panic::{AssertUnwindSafe, resume_unwind};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use fastrand::Rng;
use futures::FutureExt;
use hollowcast::consumer::{ConsumerBuilder, RefreshListener, StateChange};
use hollowcast::internal::store::faulty::{Event, FaultyStore};
use hollowcast::{Consumer, Version};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::catalogue::PRODUCTS;
use crate::metrics::Revenue;
use crate::shop::{self, Answer, Order};
use crate::time::{SECOND, about};

pub(crate) struct Host {
    pub(crate) name: String,
    /// The first stage of the plan that contains the host. Canaries, in stage 0, test each version, get more orders, and do not export.
    pub(crate) stage: usize,
    pub(crate) client: FaultyStore,
    shown: Mutex<Vec<(Version, Instant)>>,
    blob_requests: Arc<AtomicU32>,
    kills: Notify,
}

impl Host {
    pub(crate) fn new(name: String, stage: usize, client: FaultyStore) -> Self {
        let blob_requests = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&blob_requests);
        client.observe(move |event| {
            if let Event::Request(_, path) = event
                && path.parts().any(|part| ["snapshots", "deltas", "reverse"].contains(&part.as_ref()))
            {
                counter.fetch_add(1, Ordering::Relaxed);
            }
        });
        Self { name, stage, client, shown: Mutex::default(), blob_requests, kills: Notify::new() }
    }

    /// The version that was shown last, and since when.
    pub(crate) fn current(&self) -> Option<(Version, Instant)> {
        self.shown.lock().unwrap().last().copied()
    }

    pub(crate) fn shows(&self, version: Version) -> bool {
        self.current().is_some_and(|(shown, _)| shown == version)
    }

    pub(crate) fn first_showed(&self, version: Version) -> Option<Instant> {
        self.shown.lock().unwrap().iter().find(|(shown, _)| *shown == version).map(|(_, at)| *at)
    }

    /// Returns the number of requests for blobs since the last call.
    pub(crate) fn take_blob_requests(&self) -> u32 {
        self.blob_requests.swap(0, Ordering::Relaxed)
    }

    /// Ends the shop without a clean stop.
    pub(crate) fn kill(&self) {
        self.kills.notify_one();
    }

    /// Runs the shop forever. A consumer that is dropped by a panic leaves its state directory as a killed process does.
    pub(crate) async fn run(
        self: Arc<Self>,
        settings: impl Fn() -> ConsumerBuilder,
        revenue: Revenue,
        mut random: Rng,
    ) {
        shop::crash_quietly();
        loop {
            let mut builder = settings().name("shop").host(&self.name).listener(self.clone());
            if self.stage == 0 {
                builder = builder.ring("canary").accept(|_, new| Ok(shop::self_test(new)?));
            }
            let consumer = builder.start().await.expect("a consumer starts");
            _ = AssertUnwindSafe(self.serve(consumer, &revenue, &mut random)).catch_unwind().await;
            sleep(SECOND * random.u32(1..=5)).await;
        }
    }

    async fn serve(&self, consumer: Consumer, revenue: &Revenue, random: &mut Rng) {
        let pause = if self.stage == 0 { SECOND / 2 } else { SECOND * 10 };
        loop {
            tokio::select! {
                biased;
                () = self.kills.notified() => resume_unwind(Box::new("killed")),
                () = sleep(about(pause, random)) => (),
            }
            let order = Order { product: random.u32(1..=PRODUCTS), is_export: self.stage > 0 };
            let (state, (_, loaded)) = (consumer.state(), self.current().expect("the consumer has started"));
            match shop::sell(&state, loaded.elapsed(), &order) {
                Ok(Answer::Sold { cents }) => revenue.add_order(state.version(), cents),
                Ok(Answer::SoldOut) => revenue.add_order(state.version(), 0),
                Ok(Answer::Never) => break,
                Err(error) => consumer.report_problem(error.to_string()),
            }
        }
        // The endless loop blocks the runtime of the process, and with it the consumer.
        self.client.set_frozen(true);
        std::future::pending::<()>().await;
    }
}

impl RefreshListener for Host {
    fn changed(&self, change: &StateChange) {
        self.shown.lock().unwrap().push((change.state.version(), Instant::now()));
    }
}
