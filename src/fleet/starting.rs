//! Deletes the reports of consumers that are stopped during their start (keeps semantics 34).
//!
//! Their programs have no [`Consumer`](crate::Consumer) yet that could leave, and a rollout would wait for them.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak, mpsc};
use std::time::Duration;

use futures::future::join_all;
use tokio::runtime::Handle;

use super::process::is_ending;
use super::{RemoteProgram, Reporter};
use crate::workers::OfProcess;

static STARTS: OfProcess<Start> = OfProcess::new();

struct Start {
    reporter: Arc<Reporter>,
    runtime: Handle,
    /// Whether the program has given up the start.
    is_cancelled: AtomicBool,
}

/// The start of a named consumer. Dropping it before it is finished deletes the report in the background.
pub(crate) struct Starting(Option<Arc<Start>>);

impl Starting {
    pub(crate) fn begin(reporter: &Arc<Reporter>) -> Self {
        let (reporter, runtime) = (Arc::clone(reporter), Handle::current());
        let start = Arc::new(Start { reporter, runtime, is_cancelled: AtomicBool::new(false) });
        STARTS.list().push(Arc::downgrade(&start));
        Self(Some(start))
    }

    pub(crate) fn finish(mut self) {
        self.0 = None;
    }
}

impl Drop for Starting {
    fn drop(&mut self) {
        let Some(start) = self.0.take() else { return };
        let membership = start.reporter.membership();
        // The report of a program that has died stays, as it does after the start.
        if start.reporter.has_reported() && !membership.is_dying(true) {
            membership.close();
            start.is_cancelled.store(true, Ordering::SeqCst);
            start.runtime.clone().spawn(async move { start.reporter.leave().await });
        }
    }
}

/// Waits until the consumers whose start was given up have left the fleet. After [`expect_end`](super::process::expect_end),
/// those that are still starting leave too.
pub async fn leave_starting() {
    leave(starts(Start::is_stopped)).await;
}

/// As [`leave_starting`], for a thread outside the runtime. Waits no longer than `patience`.
pub fn leave_starting_blocking(patience: Duration) {
    let stopped = starts(Start::is_stopped);
    let Some(runtime) = stopped.first().map(|start| start.runtime.clone()) else { return };
    let (done, is_done) = mpsc::channel();
    runtime.spawn(async move {
        leave(stopped).await;
        let _ = done.send(());
    });
    let _ = is_done.recv_timeout(patience);
}

/// Makes the consumer of a remote program leave the fleet, if it has not finished its start.
pub(crate) async fn leave_starting_of(program: &dyn RemoteProgram) {
    leave(starts(|start| start.reporter.membership().is_of(program))).await;
}

impl Start {
    fn is_stopped(&self) -> bool {
        is_ending() || self.is_cancelled.load(Ordering::SeqCst)
    }
}

/// Leaves out the starts without a report, so that a store which has never answered does not delay the end.
fn starts(is_wanted: impl Fn(&Start) -> bool) -> Vec<Arc<Start>> {
    let mut starts: Vec<_> = STARTS.list().iter().filter_map(Weak::upgrade).collect();
    starts.retain(|start| is_wanted(start) && start.reporter.has_reported());
    starts
}

async fn leave(starts: Vec<Arc<Start>>) {
    let leaving: Vec<_> = starts.iter().map(|start| start.reporter.leave()).collect();
    join_all(leaving).await;
}
