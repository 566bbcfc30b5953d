//! Supervises background tasks and threads, so that none dies unnoticed.
//!
//! | the task | use | after a panic |
//! |---|---|---|
//! | can begin again | [`spawn`], [`supervise`], [`spawn_thread`] | It is restarted after a pause. A crash loop appears in [`failures`]. |
//! | has an owner that handles its errors | [`catch`], [`catch_blocking`] | The owner gets an error. |
//!
//! Work on a version belongs to the second kind. Otherwise, one version could fail the health checks of a whole fleet.

pub(crate) mod log_fields;
mod panic;
mod restarts;

use std::{io, thread};

use futures::future::BoxFuture;
use tokio_util::task::AbortOnDropHandle;

use crate::error::{Classify, ErrorKind};
pub(crate) use panic::Panic;
pub(crate) use panic::panic_text;
pub use panic::{catch, catch_blocking, panics};
use restarts::Restarts;
pub use restarts::failures;

/// Runs [`supervise`] in a new task, until the handle is dropped.
pub fn spawn<S: Send + 'static>(
    task: &'static str,
    state: S,
    run: fn(&mut S) -> BoxFuture<'_, ()>,
) -> AbortOnDropHandle<()> {
    AbortOnDropHandle::new(tokio::spawn(supervise(task, state, run)))
}

/// Awaits `run`, and again after each panic, until it returns. `state` is what outlasts a restart.
pub fn supervise<S: Send + 'static>(
    task: &'static str,
    mut state: S,
    run: fn(&mut S) -> BoxFuture<'_, ()>,
) -> BoxFuture<'static, ()> {
    log_fields::inherited_by(Box::pin(async move {
        let mut restarts = Restarts::new(task);
        while catch(task, async { run(&mut state).await }).await.is_err() {
            // The clock of an `Environment` may be what panics.
            tokio::time::sleep(restarts.next_pause()).await;
        }
    }))
}

/// Calls `run` on a new thread, and again after each panic, until it returns.
pub fn spawn_thread(task: &'static str, mut run: impl FnMut() + Send + 'static) -> io::Result<()> {
    let supervised = move || {
        let mut restarts = Restarts::new(task);
        while catch_blocking(task, &mut run).is_err() {
            thread::sleep(restarts.next_pause());
        }
    };
    thread::Builder::new().name(task.to_owned()).spawn(supervised).map(drop)
}

impl Classify for Panic {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Internal
    }
}
