//! A signed dataset under attack: between the work of its owner, a writer without the key appends, overwrites and deletes.
//!
//! Consumers refresh in the background, and restart. Each state that they show must be a target that the owner has signed for their ring.

mod intruder;
mod owner;

use std::collections::{BTreeMap, BTreeSet};
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::FutureExt;
use hollowcast::consumer::{Memory, PollOptions, RefreshListener, StateChange, Wait};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::signing::Signed;
use hollowcast::{Consumer, Dataset, Error, ErrorKind, State};
use tokio::time::sleep;

use crate::model::choices::Choices;
use crate::support::cities::cities;
use crate::world::DATASET;
use owner::Owner;
pub(crate) use owner::log_of;

pub(crate) const RINGS: [&str; 2] = ["", "canary"];
/// The number of attacks and repairs in a run.
const ROUNDS: usize = 4;

/// The cities of a version.
type Content = BTreeMap<u32, String>;

/// Runs `seed`. Returns the number of refreshes that were refused as untrusted.
pub(crate) fn run(seed: u64) -> usize {
    on_simulated_time(seed, "an intrusion", play)
}

/// Plays `seed` on one thread. A failure names the seed and `what` was played.
pub(crate) fn on_simulated_time<T: Send, F: Future<Output = T>>(
    seed: u64,
    what: &str,
    play: fn(u64) -> F,
) -> T {
    let outcome = hollowcast::internal::workers::on_one_thread(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.expect("a runtime").block_on(AssertUnwindSafe(play(seed)).catch_unwind())
    });
    outcome.unwrap_or_else(|panic| {
        let failure = panic.downcast_ref::<String>().map_or("a panic", String::as_str);
        panic!("seed {seed} failed: {what}\n{failure}")
    })
}

async fn play(seed: u64) -> usize {
    let (mut choices, store) = (Choices::new(seed), FaultyStore::new(seed, Faults::none()));
    let mut owner = Owner::new(&store, &mut choices).await;
    let twin = FaultyStore::new(seed, Faults::none());
    Owner::new(&twin, &mut choices).await;
    let mut hosts: Vec<_> = (0..6).map(|number| Host::new(RINGS[number % 2], number < 4)).collect();
    for _ in 0..ROUNDS {
        let intrusions = *choices.pick(&[10, 30, 70]);
        for _ in 0..12 {
            match choices.chance(intrusions) {
                true => intruder::strike(&store, &twin, &mut choices).await,
                false => owner.work(&mut choices).await,
            }
            for host in &mut hosts {
                if host.consumer.is_none() || choices.chance(10) {
                    host.restart(&connect(&store, &mut choices).with_trust(owner.trust_file())).await;
                }
            }
            sleep(Duration::from_millis(choices.below(3000) as u64)).await;
            hosts.iter_mut().for_each(|host| host.check(&owner.signed));
        }
        let last = owner.recover(&mut choices).await;
        for host in hosts.iter_mut().filter(|host| host.consumer.is_none()) {
            host.restart(&connect(&store, &mut choices).with_trust(owner.trust_file())).await;
        }
        sleep(Duration::from_secs(120)).await;
        for host in &mut hosts {
            host.check(&owner.signed);
            let consumer = host.consumer.as_ref().expect("every consumer starts after the repair");
            assert_eq!(cities(&consumer.read()), last, "a consumer does not follow after the repair");
        }
    }
    hosts.iter().map(|host| *host.witness.untrusted.lock().unwrap()).sum()
}

/// The dataset for a new process.
pub(crate) fn connect(store: &FaultyStore, choices: &mut Choices) -> Dataset {
    let faults = Faults { latency: Duration::from_millis(50), request_fails: 3, ..Faults::none() };
    let client = Arc::new(store.another_client(choices.number(), faults));
    faulty::dataset(&client, DATASET, faulty::environment(choices.number()))
}

struct Host {
    ring: &'static str,
    /// Without it, each start is that of a new host.
    state_directory: Option<tempfile::TempDir>,
    consumer: Option<Consumer>,
    witness: Arc<Witness>,
    accepted: Sequence,
}

impl Host {
    fn new(ring: &'static str, has_state: bool) -> Self {
        let state_directory = has_state.then(|| tempfile::tempdir().unwrap());
        Self { ring, state_directory, consumer: None, witness: Arc::default(), accepted: Sequence(0) }
    }

    async fn restart(&mut self, dataset: &Dataset) {
        self.consumer = None;
        let memory = match &self.state_directory {
            Some(folder) => Memory::Mapped(Some(folder.path().to_owned())),
            None => {
                self.accepted = Sequence(0);
                Memory::Heap
            }
        };
        let poll = PollOptions { interval: Duration::from_secs(2), unprompted: Duration::from_secs(10) };
        let builder = Consumer::builder(dataset).memory(memory).ring(self.ring).wait(Wait::Never).poll(poll);
        self.consumer = builder.listener(Arc::clone(&self.witness) as _).start().await.ok();
    }

    fn check(&mut self, signed: &BTreeSet<(&'static str, Content)>) {
        let shown = std::mem::take(&mut *self.witness.shown.lock().unwrap());
        for content in shown.iter().map(|state| cities(state)) {
            let ring = self.ring;
            assert!(
                signed.contains(&(ring, content.clone())),
                "{content:?} was not signed for ring {ring:?}"
            );
        }
        if let Some(Signed { entry, .. }) = self.consumer.as_ref().and_then(Consumer::signed) {
            assert!(entry >= self.accepted, "a host went back from entry {} to {entry}", self.accepted);
            self.accepted = entry;
        }
    }
}

#[derive(Default)]
struct Witness {
    shown: Mutex<Vec<Arc<State>>>,
    untrusted: Mutex<usize>,
}

impl RefreshListener for Witness {
    fn changed(&self, change: &StateChange) {
        self.shown.lock().unwrap().push(Arc::clone(&change.state));
    }

    fn failed(&self, error: &Error) {
        *self.untrusted.lock().unwrap() += usize::from(error.kind() == ErrorKind::Untrusted);
    }
}
