//! The progress bar, on a terminal only.

use std::fmt::Write;
use std::io::IsTerminal;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use hollowcast::progress::{Progress, Stage, Unit};
use indicatif::{HumanCount, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};

/// Shorter work shows no bar.
const DELAY: Duration = Duration::from_millis(500);

/// The bar of the current work. All output of the program clears it first, so that it never remains above an answer.
static CURRENT: Mutex<Option<ProgressBar>> = Mutex::new(None);

/// Draws progress on standard error if that is a terminal.
#[must_use]
pub fn bars() -> Arc<dyn Progress> {
    if std::io::stderr().is_terminal() { Arc::new(Bars) } else { Arc::new(()) }
}

/// Shows that `done` of `total` steps are done, if standard error is a terminal.
pub fn steps(name: &str, done: usize, total: usize) {
    let style = ProgressStyle::with_template("{spinner} {msg} {human_pos}/{human_len} {wide_bar}");
    let mut current = current();
    let bar = current.get_or_insert_with(start);
    bar.set_style(style.expect("the template is valid"));
    bar.set_message(name.to_owned());
    bar.set_length(total as u64);
    bar.set_position(done as u64);
}

/// Removes the bar from the terminal. The next stage starts a new one.
pub fn clear() {
    if let Some(bar) = current().take() {
        bar.finish_and_clear();
    }
}

fn current() -> MutexGuard<'static, Option<ProgressBar>> {
    CURRENT.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Creates a bar that becomes visible after [`DELAY`].
fn start() -> ProgressBar {
    let bar = ProgressBar::hidden();
    let started = bar.downgrade();
    // If no thread can be started, the bar stays hidden.
    _ = thread::Builder::new().spawn(move || {
        thread::sleep(DELAY);
        // While this lock is held, the bar cannot be cleared.
        let _current = current();
        if let Some(bar) = started.upgrade() {
            bar.set_draw_target(ProgressDrawTarget::stderr());
            bar.enable_steady_tick(Duration::from_millis(100));
        }
    });
    bar
}

struct Bars;

impl Progress for Bars {
    fn stage(&self, stage: Stage<'_>) {
        let amount = match (stage.unit, stage.total.is_some()) {
            (Unit::Bytes, true) => "{bytes}/{total_bytes} {wide_bar}",
            (Unit::Bytes, false) => "{bytes}",
            (Unit::Records, true) => "{human_pos}/{human_len} records {wide_bar}",
            (Unit::Records, false) => "{records}",
            (Unit::Versions, true) => "{human_pos}/{human_len} versions {wide_bar}",
            (Unit::Versions, false) => "{human_pos} versions",
        };
        let template = format!("{{spinner}} {{msg}} {amount}");
        let style = ProgressStyle::with_template(&template).expect("the template is valid");
        let mut current = current();
        let bar = current.get_or_insert_with(start);
        bar.set_position(0);
        bar.set_length(stage.total.unwrap_or(0));
        bar.set_style(style.with_key("records", records_so_far));
        bar.set_message(stage.name.to_owned());
    }

    fn advance(&self, amount: u64) {
        if let Some(bar) = &*current() {
            bar.inc(amount);
        }
    }
}

/// Prints the number of records, or nothing for a stage that does not count.
fn records_so_far(state: &ProgressState, out: &mut dyn Write) {
    if state.pos() > 0 {
        let _ = write!(out, "{} records", HumanCount(state.pos()));
    }
}
