//! The program `hollowcast`, in which each task in the comma-separated variable `PANIC_IN` panics once.
//!
//! It has no log, and prints `restarted TASK` when such a task runs again.

#[path = "../../../src/tasks/faults.rs"]
mod faults;

use std::process::ExitCode;
use std::thread;
use std::time::Duration;

fn main() -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime starts");
    let _faults = runtime.block_on(faults::Faults::begin());
    for task in std::env::var("PANIC_IN").unwrap_or_default().split(',').map(str::to_owned) {
        faults::panic_in(&[&task], 1);
        thread::spawn(move || {
            while faults::have_restarted(&[&task]).is_err() {
                thread::sleep(Duration::from_millis(20));
            }
            let line = format!("restarted {task}\n");
            eprint!("{line}");
        });
    }
    hollowcast_cli::run(env!("CARGO_PKG_VERSION"))
}
