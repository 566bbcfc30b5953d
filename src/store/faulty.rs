//! A store with reproducible faults, on simulated time.
//!
//! Time is simulated by a Tokio runtime whose clock is paused. Within [`on_one_thread`](crate::on_one_thread), the same seeds give the same run.

mod faults;
mod requests;

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore, PutMode, PutPayload};
use tokio::sync::Notify;

pub(crate) use faults::Fault;
pub use faults::Faults;

use crate::environment::{Clock, Environment, PausableClock, Random, SeededRandom};
use crate::store::{Dataset, Store};

/// A client of a store in memory, with faults. LIST returns objects in random order. Clones are the same client.
#[derive(Clone)]
pub struct FaultyStore {
    objects: Arc<Objects>,
    client: Arc<Client>,
}

/// An event of one client.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// A request with this verb was sent.
    Request(&'a str, &'a Path),
    /// A request met a fault.
    Fault(Fault),
    /// An object was written in one piece.
    Written(&'a Path, &'a PutPayload),
    /// An object was deleted, if it existed.
    Deleted(&'a Path),
}

#[derive(Default)]
struct Objects {
    memory: InMemory,
    clock: PausableClock,
    written_at: Mutex<HashMap<Path, SystemTime>>,
}

impl Objects {
    fn touch(&self, path: &Path) {
        lock(&self.written_at).insert(path.clone(), self.clock.now());
    }

    /// Replaces the system's time of the last write by the simulated time.
    fn dated(&self, object: ObjectMeta) -> ObjectMeta {
        let written_at = lock(&self.written_at).get(&object.location).copied();
        ObjectMeta { last_modified: written_at.map_or(object.last_modified, Into::into), ..object }
    }
}

struct Client {
    random: SeededRandom,
    faults: Mutex<Faults>,
    is_frozen: Mutex<bool>,
    /// Wakes requests in a fixed order, unlike a `watch` channel.
    thawed: Notify,
    late: Mutex<Vec<(Path, PutPayload)>>,
    requests: Mutex<Vec<String>>,
    observer: Mutex<Option<Box<dyn FnMut(Event<'_>) + Send>>>,
}

impl FaultyStore {
    /// Creates an empty store.
    #[must_use]
    pub fn new(seed: u64, faults: Faults) -> Self {
        Self::connect(Arc::default(), seed, faults)
    }

    /// Returns a client of the same objects with faults of its own, as a separate process has it.
    #[must_use]
    pub fn another_client(&self, seed: u64, faults: Faults) -> Self {
        Self::connect(Arc::clone(&self.objects), seed, faults)
    }

    fn connect(objects: Arc<Objects>, seed: u64, faults: Faults) -> Self {
        let client = Client {
            random: SeededRandom::new(seed),
            faults: Mutex::new(faults),
            is_frozen: Mutex::default(),
            thawed: Notify::new(),
            late: Mutex::default(),
            requests: Mutex::default(),
            observer: Mutex::default(),
        };
        Self { objects, client: Arc::new(client) }
    }

    /// Changes the faults.
    pub fn set(&self, faults: Faults) {
        *lock(&self.client.faults) = faults;
    }

    /// Holds up all requests and replies, or lets them go on.
    pub fn set_frozen(&self, is_frozen: bool) {
        *lock(&self.client.is_frozen) = is_frozen;
        self.client.thawed.notify_waiters();
    }

    /// Passes each event to `observer` at the moment when it happens. Requests are no longer recorded.
    pub fn observe(&self, observer: impl FnMut(Event<'_>) + Send + 'static) {
        *lock(&self.client.observer) = Some(Box::new(observer));
    }

    /// The requests so far, as `VERB path`.
    #[must_use]
    pub fn requests(&self) -> Vec<String> {
        lock(&self.client.requests).clone()
    }

    /// Clears the recorded requests.
    pub fn forget_requests(&self) {
        lock(&self.client.requests).clear();
    }

    /// The objects, past faults and observer.
    #[must_use]
    pub fn inner(&self) -> &InMemory {
        &self.objects.memory
    }

    /// Lets a random late create take effect. Returns `false` if there is none.
    pub async fn land(&self) -> bool {
        let (path, payload) = match &mut *lock(&self.client.late) {
            late if late.is_empty() => return false,
            late => late.swap_remove(self.below(late.len() as u64) as usize),
        };
        // The object may exist by now.
        _ = self.write(&path, payload, PutMode::Create).await;
        true
    }

    fn report(&self, event: Event<'_>) {
        match (&mut *lock(&self.client.observer), event) {
            (Some(observer), _) => observer(event),
            (None, Event::Request(verb, path)) => lock(&self.client.requests).push(format!("{verb} {path}")),
            (None, _) => (),
        }
    }

    fn faults(&self) -> Faults {
        lock(&self.client.faults).clone()
    }

    fn below(&self, bound: u64) -> u64 {
        self.client.random.next_u64() % bound
    }
}

impl fmt::Display for FaultyStore {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("FaultyStore")
    }
}

impl fmt::Debug for FaultyStore {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns an environment with one seed and Tokio's clock. Must be called within a runtime.
#[must_use]
pub fn environment(seed: u64) -> Environment {
    Environment { clock: Arc::new(PausableClock::default()), random: Arc::new(SeededRandom::new(seed)) }
}

/// Returns the dataset called `name` in `store`.
pub fn dataset(store: &Arc<impl ObjectStore>, name: &str, environment: Environment) -> Dataset {
    Store::new("faulty:", Arc::clone(store) as _).dataset(name).expect("a name").with_environment(environment)
}
