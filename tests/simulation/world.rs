//! The course of a run: some minutes of faults, and the recovery.

use std::cell::{RefCell, RefMut};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::TryStreamExt;
use hollowcast::announce::{Announcement, Bus};
use hollowcast::identifiers::{Attempt, Sequence};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::bus::OrderedBus;
use crate::judge::{Backup, SharedJudge};
use crate::model::choices::Choices;
use crate::process::{self, Process};
use crate::roles::{self, Role};

/// The name of the dataset.
pub(crate) const DATASET: &str = "simulated";
/// The duration of the faults.
const FAULTY_SECONDS: usize = 300;
/// The time in which everyone must reach the target when there are no faults.
const RECOVERY_SECONDS: usize = 300;

/// Everything that the processes of a run share.
pub(crate) struct World {
    pub(crate) store: FaultyStore,
    pub(crate) bus: OrderedBus,
    pub(crate) judge: SharedJudge,
    pub(crate) settings: Settings,
    /// The clients of all writers so far. Their late creates outlive them.
    pub(crate) writers: RefCell<Vec<FaultyStore>>,
    /// Ends all writers when the dataset is deleted or restored.
    pub(crate) replaced: Notify,
    calm: CancellationToken,
    choices: RefCell<Choices>,
}

/// The settings of a run. Each run leaves some faults out, because frequent faults hide those that need a long history.
pub(crate) struct Settings {
    pub(crate) faults: Faults,
    /// The longest time between two kills, pauses or outages of a process.
    pub(crate) mishap_seconds: usize,
    /// The longest time between two cycles.
    pub(crate) cycle_seconds: usize,
    /// The longest time between two commands of an operator.
    pub(crate) command_seconds: usize,
    pub(crate) has_rollouts: bool,
}

impl Settings {
    fn random(choices: &mut Choices) -> Self {
        let mut share = || *choices.pick(&[0, 0, 3, 15]);
        let faults = Faults {
            create_fails_before: share(),
            create_fails_after: share(),
            create_lies: share(),
            create_denies: share(),
            create_is_late: share(),
            request_fails: share(),
            list_is_stale: 2 * share(),
            latency: Duration::from_millis(*choices.pick(&[5, 50, 400])),
            ..Faults::none()
        };
        Self {
            faults,
            mishap_seconds: *choices.pick(&[60, 200, 1000]),
            cycle_seconds: *choices.pick(&[4, 10, 30]),
            command_seconds: *choices.pick(&[15, 60, 400]),
            has_rollouts: choices.chance(60),
        }
    }
}

impl World {
    /// Creates the world of `seed`, with an empty store.
    pub(crate) fn new(seed: u64) -> Rc<Self> {
        let mut choices = Choices::new(seed);
        Rc::new(Self {
            store: FaultyStore::new(choices.number(), Faults::none()),
            bus: OrderedBus::default(),
            judge: SharedJudge::new(&mut choices),
            settings: Settings::random(&mut choices),
            writers: RefCell::default(),
            replaced: Notify::new(),
            calm: CancellationToken::new(),
            choices: RefCell::new(choices),
        })
    }

    /// Starts all processes, causes faults, and checks the recovery: first with all holds, then without them.
    pub(crate) async fn play(self: &Rc<Self>) {
        for (role, hosts) in Role::HOSTS {
            for number in 1..=hosts {
                let host = format!("{role:?}-{number}").to_lowercase();
                tokio::task::spawn_local(process::keep_running(Rc::clone(self), role, host));
            }
        }
        self.cause_faults().await;
        self.judge.lock().trace.note("world", "the faults stop");
        self.calm.cancel();
        self.expect_recovery().await;
        roles::release_everyone(&Process::new(self, Role::Operator, "operator")).await;
        self.expect_recovery().await;
    }

    async fn cause_faults(&self) {
        let (replace_at, landing) = (self.below(6 * FAULTY_SECONDS), self.pick(&[2, 10, 50]));
        let (backup_at, mut backup) = (self.below(2 * FAULTY_SECONDS), None);
        // A young backup lacks few entries, so that the new log soon has as many as consumers have seen.
        let restore_at = backup_at + 1 + self.below(self.pick(&[10, 30, 100]));
        for second in 0..FAULTY_SECONDS {
            sleep(Duration::from_secs(1)).await;
            let writers = self.writers.borrow().clone();
            for writer in writers.iter().filter(|_| self.chance(landing)) {
                writer.land().await;
            }
            if self.chance(2) {
                self.forge_announcement().await;
            }
            if second == replace_at {
                self.delete_dataset().await;
                self.judge.lock().dataset_deleted();
            }
            if second == backup_at {
                backup = Some(self.backup().await);
            }
            if let Some(backup) = backup.take_if(|_| second == restore_at) {
                self.restore(backup).await;
            }
        }
    }

    /// Announces a version with the number of another entry, or of none.
    async fn forge_announcement(&self) {
        let dataset = faulty::dataset(&Arc::new(self.store.clone()), DATASET, faulty::environment(0));
        let target = self.any_version();
        let attempt = self.judge.lock().current(target).map_or(Attempt(1), |known| known.reference.attempt);
        let forged = Announcement {
            dataset: dataset.url(),
            sequence: Sequence(self.pick(&[0, 1, target.0, 2 * target.0, 1000, u64::MAX])),
            entry_hash: None,
            target,
            attempt,
            has_delta: true,
            at: dataset.environment().clock.now(),
        };
        self.judge.lock().trace.count("world", "fault: announcement forged");
        dataset.put(&ObjectName::AnnouncedHint, forged.encode().unwrap()).await.unwrap();
        self.bus.announce(&forged).await.unwrap();
    }

    /// Ends all writers and deletes all objects. Consumers go on, and meet another log under the same name.
    async fn delete_dataset(&self) {
        self.writers.take().iter().for_each(|writer| writer.set_frozen(true));
        self.replaced.notify_waiters();
        let objects: Vec<_> = self.store.inner().list(None).try_collect().await.unwrap();
        for object in objects {
            self.store.inner().delete(&object.location).await.unwrap();
        }
    }

    async fn backup(&self) -> (Vec<(Path, Bytes)>, Backup) {
        let (store, mut objects) = (self.store.inner(), Vec::new());
        for object in store.list(None).try_collect::<Vec<_>>().await.unwrap() {
            let bytes = store.get(&object.location).await.unwrap().bytes().await.unwrap();
            objects.push((object.location, bytes));
        }
        (objects, self.judge.lock().backup())
    }

    async fn restore(&self, (objects, truth): (Vec<(Path, Bytes)>, Backup)) {
        self.delete_dataset().await;
        for (path, bytes) in objects {
            self.store.inner().put(&path, bytes.into()).await.unwrap();
        }
        let mut judge = self.judge.lock();
        judge.trace.count("world", "fault: backup restored");
        judge.restore(&truth);
    }

    async fn expect_recovery(&self) {
        for second in 0.. {
            let Some(laggard) = self.judge.lock().laggard() else { return };
            assert!(second < RECOVERY_SECONDS, "no recovery in {RECOVERY_SECONDS} s: {laggard}");
            sleep(Duration::from_secs(1)).await;
        }
    }

    /// Whether the faults have stopped.
    pub(crate) fn is_calm(&self) -> bool {
        self.calm.is_cancelled()
    }

    /// Waits for a random time of up to `seconds`. Returns `false` as soon as the faults have stopped.
    pub(crate) async fn rest(&self, seconds: usize) -> bool {
        let duration = Duration::from_millis(self.below(1000 * seconds) as u64);
        timeout(duration, self.calm.cancelled()).await.is_err()
    }

    /// Chooses one of the last versions. It may have been deleted.
    pub(crate) fn any_version(&self) -> hollowcast::Version {
        let newest = self.judge.lock().tail().map_or(0, |tail| tail.latest_version().0);
        hollowcast::Version(newest.saturating_sub(self.below(6) as u64).max(1))
    }

    /// The source of all choices of the run.
    pub(crate) fn choices(&self) -> RefMut<'_, Choices> {
        self.choices.borrow_mut()
    }

    pub(crate) fn seed(&self) -> u64 {
        self.choices().number()
    }

    pub(crate) fn below(&self, bound: usize) -> usize {
        self.choices().below(bound)
    }

    pub(crate) fn chance(&self, percent: usize) -> bool {
        self.choices().chance(percent)
    }

    pub(crate) fn pick<T: Copy>(&self, items: &[T]) -> T {
        *self.choices().pick(items)
    }
}
