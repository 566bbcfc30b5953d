//! Spaces out the restarts of a task, and detects a crash loop.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::time::Instant;

use crate::environment::backoff;

/// Long enough that a task which panics at once does not keep a core busy.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// A task whose cause of panics is gone should not stay away for long.
const LONGEST_PAUSE: Duration = Duration::from_secs(30);
/// This many panics in a row are a crash loop.
const CRASH_LOOP: usize = 5;
/// A task has recovered when it has run this long without a panic.
const RECOVERY: Duration = Duration::from_secs(120);

/// The last restart of each task that got into a crash loop and still exists.
static CRASH_LOOPS: Mutex<Vec<Weak<Restart>>> = Mutex::new(Vec::new());

/// The restarts of one task.
pub(super) struct Restarts {
    task: &'static str,
    /// The panics in a row.
    panics: usize,
    last: Option<Arc<Restart>>,
}

struct Restart {
    task: &'static str,
    at: Instant,
}

impl Restart {
    fn has_recovered(&self) -> bool {
        self.at.elapsed() >= RECOVERY
    }
}

impl Restarts {
    pub(super) fn new(task: &'static str) -> Self {
        Self { task, panics: 0, last: None }
    }

    /// Counts a panic, and returns the pause before the restart.
    pub(super) fn next_pause(&mut self) -> Duration {
        if self.last.as_ref().is_some_and(|last| last.has_recovered()) {
            self.panics = 0;
        }
        let pause = backoff(FIRST_PAUSE, LONGEST_PAUSE).nth(self.panics).unwrap_or(LONGEST_PAUSE);
        self.panics += 1;
        let restart = Arc::new(Restart { task: self.task, at: Instant::now() + pause });
        if self.panics >= CRASH_LOOP {
            crash_loops().push(Arc::downgrade(&restart));
        }
        self.last = Some(restart);
        pause
    }
}

/// Describes each task of this process that is in a crash loop. The texts name no dataset, so anybody may see them.
#[must_use]
pub fn failures() -> Vec<String> {
    let describe = |last: Arc<Restart>| {
        format!("the task `{}` keeps panicking; see the log, and restart the process", last.task)
    };
    crash_loops().iter().filter_map(Weak::upgrade).map(describe).collect()
}

fn crash_loops() -> MutexGuard<'static, Vec<Weak<Restart>>> {
    let mut loops = CRASH_LOOPS.lock().unwrap_or_else(PoisonError::into_inner);
    loops.retain(|last| last.upgrade().is_some_and(|last| !last.has_recovered()));
    loops
}
