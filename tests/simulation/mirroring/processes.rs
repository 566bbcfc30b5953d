//! The processes that keep one mirror. They are killed and paused, also at the worst moments.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hollowcast::ErrorKind;
use hollowcast::internal::mirror::{Mirror, is_refusal};
use hollowcast::internal::store::faulty::{self, Event, Faults, FaultyStore};
use hollowcast::{Dataset, Store};
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::judge::Judge;
use crate::model::choices::Choices;
use crate::world::DATASET;

pub(super) struct Mirrors {
    pub(super) from: FaultyStore,
    pub(super) to: FaultyStore,
    pub(super) trust: Option<PathBuf>,
    pub(super) judge: Judge,
    /// The last one is meant to run. The others were paused, and may wake at any time.
    pub(super) processes: Vec<Process>,
}

pub(super) struct Process {
    clients: [FaultyStore; 2],
    task: JoinHandle<()>,
    has_copied: Arc<AtomicBool>,
    /// Pauses the process when it next sends a request that changes the log or deletes.
    is_trapped: Arc<AtomicBool>,
}

impl Process {
    fn freeze(&self, is_frozen: bool) {
        self.clients.iter().for_each(|client| client.set_frozen(is_frozen));
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.task.abort();
        self.freeze(true);
        // The observer has a clone of the client.
        self.clients[1].observe(|_| ());
    }
}

impl Mirrors {
    pub(super) fn start(&mut self, accepts_replaced: bool, choices: &mut Choices) {
        let latency = Duration::from_millis(*choices.pick(&[20, 300]));
        let faults =
            Faults { latency, request_fails: 3, create_fails_after: 5, create_is_late: 5, ..Faults::none() };
        let clients =
            [&self.from, &self.to].map(|store| store.another_client(choices.number(), faults.clone()));
        let (has_copied, is_trapped) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicBool::new(false)));
        let (judge, client, trap) = (self.judge.clone(), clients[1].clone(), Arc::clone(&is_trapped));
        let verb = *choices.pick(&["CREATE", "DELETE"]);
        clients[0].observe(|_| ());
        clients[1].observe(move |event| {
            if matches!(event, Event::Request(sent, _) if sent == verb) && trap.swap(false, Ordering::Relaxed)
            {
                judge.count("fault: pause before a create or a deletion");
                client.set_frozen(true);
            }
            judge.observe(&client, event);
        });
        let environment = faulty::environment(choices.number());
        let open = |url: &str, client: &FaultyStore| {
            Store::new(url, Arc::new(client.clone()))
                .dataset(DATASET)
                .unwrap()
                .with_environment(environment.clone())
        };
        let from = self.trust.iter().fold(open("from:", &clients[0]), Dataset::with_trust);
        let mirror = Mirror::new(&from, &open("to:", &clients[1])).unwrap().accept_replaced(accepts_replaced);
        let task = tokio::spawn(follow(mirror.following(), self.judge.clone(), Arc::clone(&has_copied)));
        self.processes.push(Process { clients, task, has_copied, is_trapped });
    }

    /// Causes one mishap, or none.
    pub(super) async fn suffer(&mut self, choices: &mut Choices) {
        let any = choices.below(self.processes.len());
        match choices.below(12) {
            0 | 1 => {
                self.judge.count("fault: kill");
                self.processes.remove(any);
                self.start(false, choices);
            }
            2 if self.processes.len() < 3 => {
                self.judge.count("fault: pause");
                self.processes[any].freeze(true);
                self.start(false, choices);
            }
            3 => self.trap(),
            4..7 => self.processes[any].freeze(false),
            7..9 if self.processes[any].clients[1].land().await => self.judge.count("fault: create delayed"),
            _ => {}
        }
    }

    pub(super) fn trap(&self) {
        self.processes.iter().for_each(|process| process.is_trapped.store(true, Ordering::Relaxed));
    }

    /// Lets all processes go on, and their late requests arrive.
    pub(super) async fn wake(&self) {
        for process in &self.processes {
            process.is_trapped.store(false, Ordering::Relaxed);
            process.freeze(false);
            while process.clients[1].land().await {}
        }
    }

    pub(super) fn have_ended(&self) -> bool {
        self.processes.iter().all(|process| process.task.is_finished())
    }

    /// Ends all processes, and starts others that accept the source until one of them has copied it.
    pub(super) async fn accept_replaced(&mut self, choices: &mut Choices) {
        for _ in 0..100 {
            self.processes.clear();
            self.start(true, choices);
            sleep(Duration::from_millis(choices.below(6000) as u64)).await;
            self.judge.expect_no_fault();
            if self.processes[0].has_copied.load(Ordering::Relaxed) {
                return;
            }
            self.judge.count("fault: kill during a replacement");
        }
        panic!("the mirror does not accept its source");
    }
}

async fn follow(mut mirror: Mirror, judge: Judge, has_copied: Arc<AtomicBool>) {
    loop {
        match mirror.copy().await {
            Ok(report) => {
                has_copied.store(true, Ordering::Relaxed);
                judge.count(if report.is_replaced { "mirror: log replaced" } else { "mirror: copy" });
            }
            Err(error) if error.kind() == ErrorKind::Fenced => return judge.count("mirror: fenced"),
            Err(error) if is_refusal(&error) => judge.count("mirror: source refused"),
            Err(_) => {}
        }
        mirror.wait().await;
    }
}
