//! Makes tasks panic in tests: a `tracing` subscriber panics when a chosen task enters its span.
//!
//! It affects the whole process, so each crate compiles this file into a test executable of its own.

#![allow(dead_code, reason = "each crate that compiles this file uses a part of it")]

use std::fmt::Debug;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};

use tracing::field::Field;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

static TASKS: Mutex<Vec<Task>> = Mutex::new(Vec::new());
static IS_LOG_BROKEN: AtomicBool = AtomicBool::new(false);

#[derive(Default)]
struct Task {
    name: String,
    panics_left: u32,
    /// Whether it has run since its last planned panic.
    has_run: bool,
}

/// The right to cause panics, which one test has at a time.
pub(crate) struct Faults(tokio::sync::MutexGuard<'static, ()>);

impl Faults {
    pub(crate) async fn begin() -> Self {
        static TURN: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
        let turn = TURN.lock().await;
        let _ = tracing::subscriber::set_global_default(Panicking);
        Self(turn)
    }
}

impl Drop for Faults {
    fn drop(&mut self) {
        tasks().iter_mut().for_each(|task| task.panics_left = 0);
        IS_LOG_BROKEN.store(false, Ordering::Relaxed);
    }
}

/// Makes each of these tasks panic the next `times` that it is polled or started.
pub(crate) fn panic_in(names: &[&str], times: u32) {
    for at in names.iter().map(|name| index_of(name)) {
        let task = &mut tasks()[at];
        (task.panics_left, task.has_run) = (times, false);
    }
}

/// Fails with the first of these tasks that has not run again after its panics.
pub(crate) fn have_restarted<'a>(names: &[&'a str]) -> Result<(), &'a str> {
    let has_run = |at: usize| tasks()[at].has_run;
    names.iter().try_for_each(|name| has_run(index_of(name)).then_some(()).ok_or(*name))
}

/// Makes each line of the log panic, as `tracing-subscriber` does when standard error is closed.
pub(crate) fn break_log() {
    IS_LOG_BROKEN.store(true, Ordering::Relaxed);
}

fn tasks() -> MutexGuard<'static, Vec<Task>> {
    TASKS.lock().unwrap()
}

fn index_of(name: &str) -> usize {
    let mut tasks = tasks();
    tasks.iter().position(|task| task.name == name).unwrap_or_else(|| {
        tasks.push(Task { name: name.to_owned(), ..Task::default() });
        tasks.len() - 1
    })
}

struct Panicking;

impl Subscriber for Panicking {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.name() == "task" || metadata.is_event() && *metadata.level() <= Level::INFO
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        let mut name = String::new();
        span.record(&mut |_: &Field, value: &dyn Debug| name = format!("{value:?}"));
        Id::from_u64(index_of(name.trim_matches('"')) as u64 + 1)
    }

    fn enter(&self, span: &Id) {
        let runs = {
            let task = &mut tasks()[span.into_u64() as usize - 1];
            task.has_run = task.panics_left == 0;
            task.panics_left = task.panics_left.saturating_sub(1);
            task.has_run
        };
        assert!(runs, "planted");
    }

    fn event(&self, _: &Event<'_>) {
        assert!(!IS_LOG_BROKEN.load(Ordering::Relaxed), "the log is broken");
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
