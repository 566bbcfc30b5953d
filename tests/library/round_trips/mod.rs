//! Requests that wait for each other, counted on a store that takes its time to answer.

mod publishing;
mod reading;

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use hollowcast::consumer::Memory;
use hollowcast::store::Writers;
use hollowcast::{Dataset, Store};
use object_store::memory::InMemory;
use object_store::throttle::{ThrottleConfig, ThrottledStore};
use tokio::time::Instant;

/// The time that the store takes for an answer. The clock is paused, so the work of the processor takes none.
const ROUND_TRIP: Duration = Duration::from_millis(200);

/// A dataset in a store that is far away, the same one from nearby, and the state directory of a host.
struct Distant {
    far: Dataset,
    near: Dataset,
    state: tempfile::TempDir,
}

impl Distant {
    fn new() -> Self {
        let objects = Arc::new(InMemory::new());
        let delays = ThrottleConfig {
            wait_get_per_call: ROUND_TRIP,
            wait_list_per_call: ROUND_TRIP,
            wait_put_per_call: ROUND_TRIP,
            wait_delete_per_call: ROUND_TRIP,
            ..ThrottleConfig::default()
        };
        let slow = ThrottledStore::new(Arc::clone(&objects), delays);
        // As in the clouds' own stores, writers do not test conditional writes.
        let store = |client| Store::new("memory://distant", client);
        let dataset = |client| store(client).dataset("places").unwrap().with_writers(Writers::SingleWriter);
        Self { far: dataset(Arc::new(slow)), near: dataset(objects), state: tempfile::tempdir().unwrap() }
    }

    fn memory(&self) -> Memory {
        Memory::Mapped(Some(self.state.path().to_owned()))
    }
}

/// Does `work`. Fails if more than `most` requests wait for each other.
fn takes<'w, T: 'w>(most: u128, name: &'w str, work: impl Future<Output = T> + 'w) -> LocalBoxFuture<'w, T> {
    async move {
        let started = Instant::now();
        let done = work.await;
        let elapsed = started.elapsed();
        let round_trips = elapsed.as_millis() / ROUND_TRIP.as_millis();
        assert!(
            round_trips <= most,
            "{name}: {round_trips} round trips ({elapsed:?}), expected at most {most}"
        );
        done
    }
    .boxed_local()
}
