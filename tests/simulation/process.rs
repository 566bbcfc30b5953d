//! A simulated process with its own client of the store and its own clock. It is paused, cut off from the store, killed and restarted.

use std::fmt::Display;
use std::future::pending;
use std::rc::Rc;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use hollowcast::Dataset;
use hollowcast::environment::{Clock, Environment, PausableClock, SeededRandom};
use hollowcast::internal::store::faulty::{self, Event, Faults, FaultyStore};
use tokio::sync::Notify;

use crate::judge::Judge;
use crate::model::choices::Choices;
use crate::roles::Role;
use crate::world::{DATASET, World};

const DAY: Duration = Duration::from_hours(24);

/// A program on a host, from its start to its end.
pub(crate) struct Process {
    pub(crate) world: Rc<World>,
    pub(crate) host: String,
    /// The host and a number that no other process has.
    pub(crate) name: String,
    pub(crate) dataset: Dataset,
    faults: Faults,
    store: FaultyStore,
    /// Brings the next mishap forward to a moment when a log entry is under way.
    exposed: Arc<Notify>,
}

/// Runs `role` on `host`, in a new process after each end.
pub(crate) async fn keep_running(world: Rc<World>, role: Role, host: String) {
    loop {
        let process = Process::new(&world, role, &host);
        tokio::select! {
            biased;
            () = world.replaced.notified(), if role != Role::Consumer => (),
            () = process.suffer() => (),
            () = role.play(&process) => (),
        }
        // Tasks and destructors of a dead process must not reach the store.
        process.store.set_frozen(true);
        tokio::time::sleep(Duration::from_secs(1 + world.below(10) as u64)).await;
    }
}

impl Process {
    /// Connects a new process to the store.
    pub(crate) fn new(world: &Rc<World>, role: Role, host: &str) -> Self {
        let name = world.judge.lock().label(host);
        let mut faults = world.settings.faults.clone();
        let store = world.store.another_client(world.seed(), Faults::none());
        if role != Role::Consumer {
            // The commit protocol requires that a LIST shows every completed write.
            faults.list_is_stale = 0;
            world.writers.borrow_mut().push(store.clone());
        }
        let dataset = faulty::dataset(&Arc::new(store.clone()), DATASET, environment(world, &name));
        let process = Self {
            world: Rc::clone(world),
            host: host.to_owned(),
            name,
            dataset,
            faults,
            store,
            exposed: Arc::default(),
        };
        process.observe();
        process
    }

    pub(crate) fn judge(&self) -> MutexGuard<'_, Judge> {
        self.world.judge.lock()
    }

    /// Counts an event of this process.
    pub(crate) fn count(&self, event: impl Display) {
        self.judge().trace.count(&self.name, event);
    }

    /// Shows each event of the store to the judge.
    fn observe(&self) {
        let (judge, name, exposed) = (self.world.judge.clone(), self.name.clone(), Arc::clone(&self.exposed));
        let mut choices = Choices::new(self.world.seed());
        self.store.observe(move |event| {
            if matches!(event, Event::Request("CREATE", path) if path.as_ref().contains("/log/"))
                && choices.chance(5)
            {
                exposed.notify_waiters();
            }
            judge.lock().observe(&name, event);
        });
    }

    /// Causes mishaps until the faults stop. Returns if the process is killed.
    async fn suffer(&self) {
        self.store.set(self.faults.clone());
        while self.next_mishap().await {
            match self.world.below(3) {
                0 => self.pause().await,
                1 => self.outage().await,
                _ => return self.count("fault: kill"),
            }
        }
        self.store.set(Faults { latency: self.faults.latency, ..Faults::none() });
        pending::<()>().await;
    }

    /// Waits for the time of the next mishap. Returns `false` if the faults have stopped.
    async fn next_mishap(&self) -> bool {
        tokio::select! {
            biased;
            is_due = self.world.rest(self.world.settings.mishap_seconds) => is_due,
            () = self.exposed.notified() => true,
        }
    }

    async fn pause(&self) {
        self.count("fault: pause");
        self.store.set_frozen(true);
        self.world.rest(self.world.pick(&[5, 40, 150])).await;
        self.store.set_frozen(false);
    }

    async fn outage(&self) {
        self.count("fault: outage");
        let latency = self.faults.latency;
        self.store.set(Faults { request_fails: 100, create_is_late: 100, latency, ..Faults::none() });
        self.world.rest(60).await;
        self.store.set(self.faults.clone());
    }
}

/// Returns the random numbers and the clock of a new process.
fn environment(world: &World, process: &str) -> Environment {
    let mut now = world.judge.lock().trace.clock.now();
    if world.chance(10) {
        world.judge.lock().trace.count(process, "fault: clock a day off");
        now = world.pick(&[now - DAY, now + DAY]);
    }
    Environment {
        clock: Arc::new(PausableClock::starting_at(now)),
        random: Arc::new(SeededRandom::new(world.seed())),
    }
}
