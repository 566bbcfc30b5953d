//! The run of one seed, which ends at the first panic.
//!
//! Tokio and the library catch panics of tasks and listeners, so a hook records them.

use std::cell::RefCell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use futures::FutureExt;
use tokio::sync::oneshot;
use tokio::task::LocalSet;

use crate::trace::Trace;
use crate::world::World;

thread_local! {
    /// Receives the first panic of the run on this thread.
    static FAILURE: RefCell<Option<oneshot::Sender<String>>> = const { RefCell::new(None) };
}

/// A run that has ended.
pub(crate) struct Run {
    seed: u64,
    pub(crate) trace: Trace,
    failure: Option<String>,
}

impl Run {
    /// Runs `seed` on a thread of its own.
    pub(crate) fn of(seed: u64) -> Self {
        hollowcast::internal::workers::on_one_thread(|| {
            let runtime =
                tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
            LocalSet::new().block_on(&runtime.expect("a runtime"), Self::play(seed))
        })
    }

    async fn play(seed: u64) -> Self {
        let world = World::new(seed);
        let mut panicked = first_panic();
        let failure = tokio::select! {
            biased;
            failure = &mut panicked => failure.ok(),
            _ = AssertUnwindSafe(world.play()).catch_unwind() => panicked.try_recv().ok(),
        };
        let trace = std::mem::take(&mut world.judge.lock().trace);
        Self { seed, trace, failure }
    }

    /// Fails if a check failed, and tells how to repeat the run.
    pub(crate) fn expect_success(&self) {
        if let Self { seed, failure: Some(failure), .. } = self {
            panic!("seed {seed} failed: {failure}\nprint its trace with: make simulate SEED={seed}");
        }
    }
}

/// Returns the message of the next panic on this thread.
fn first_panic() -> oneshot::Receiver<String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |panic| match FAILURE.take() {
            Some(failure) => _ = failure.send(panic.to_string()),
            None => print(panic),
        }));
    });
    let (send, receive) = oneshot::channel();
    FAILURE.set(Some(send));
    receive
}
