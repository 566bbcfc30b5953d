//! Waits for conditions and programs, always with a deadline.

use std::ops::{Deref, DerefMut};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

pub(crate) use polling::PATIENCE;

#[path = "../../../../src/waiting.rs"]
mod polling;

/// Longer than any program runs on a busy machine.
pub(crate) const LONGEST_RUN: Duration = Duration::from_secs(300);

/// Repeats `attempt` until it succeeds. Fails with its last error after [`PATIENCE`].
#[track_caller]
pub(crate) fn until<T>(attempt: impl FnMut() -> Result<T, String>) -> T {
    match polling::Polling::every_ms(10).until_blocking(attempt) {
        Ok(found) => found,
        Err(missing) => panic!("after {PATIENCE:?}, {missing}"),
    }
}

/// Runs a command for at most [`LONGEST_RUN`].
pub(crate) trait WithDeadline {
    /// Like [`Command::spawn`].
    fn start(&mut self) -> Running;

    /// Runs the command without input, and collects both of its outputs.
    fn run_to_end(&mut self) -> Output;
}

impl WithDeadline for Command {
    fn start(&mut self) -> Running {
        let child = self.spawn().unwrap_or_else(|error| panic!("{self:?} cannot start: {error}"));
        let (process, name) = (Pid::from_child(&child), format!("{self:?}"));
        let (deadline, cancelled) = channel();
        thread::spawn(move || {
            if cancelled.recv_timeout(LONGEST_RUN) == Err(RecvTimeoutError::Timeout) {
                eprintln!("{name} is killed, because it has not ended after {LONGEST_RUN:?}");
                let _ = kill_process(process, Signal::KILL);
            }
        });
        Running { child: Some(child), deadline: Some(deadline) }
    }

    fn run_to_end(&mut self) -> Output {
        self.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).start().output()
    }
}

/// A process that is killed when this is dropped, or at its deadline. That also ends all reads of its pipes.
pub(crate) struct Running {
    child: Option<Child>,
    /// Dropping it cancels the deadline.
    deadline: Option<Sender<()>>,
}

impl Running {
    /// Waits for the end.
    pub(crate) fn status(&mut self) -> ExitStatus {
        let status = self.wait().unwrap();
        // Another process may get the id.
        self.deadline = None;
        status
    }

    /// Waits for the end, and collects the outputs that are pipes.
    pub(crate) fn output(mut self) -> Output {
        self.child.take().unwrap().wait_with_output().unwrap()
    }
}

impl Deref for Running {
    type Target = Child;

    fn deref(&self) -> &Child {
        self.child.as_ref().unwrap()
    }
}

impl DerefMut for Running {
    fn deref_mut(&mut self) -> &mut Child {
        self.child.as_mut().unwrap()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
