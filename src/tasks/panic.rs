//! Turns a panic into an error, which is logged and counted.
//!
//! The node of the key-value store compiles this file through a link, so it uses nothing of the library.

use std::any::Any;
use std::fmt;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;

static PANICS: AtomicU64 = AtomicU64::new(0);

/// A panic that was caught.
#[derive(Debug)]
pub struct Panic {
    task: &'static str,
    pub(crate) message: String,
}

impl fmt::Display for Panic {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "the task `{}` panicked: {}", self.task, self.message)
    }
}

impl std::error::Error for Panic {}

/// Awaits `work`, and returns its panic as an error.
pub fn catch<F: Future>(task: &'static str, work: F) -> impl Future<Output = Result<F::Output, Panic>> {
    let mut work = Box::pin(work);
    poll_fn(move |context| match catch_blocking(task, || work.as_mut().poll(context)) {
        Ok(polled) => polled.map(Ok),
        Err(panic) => Poll::Ready(Err(panic)),
    })
}

/// Calls `work` in a span with the name of the task, and returns its panic as an error.
pub fn catch_blocking<T>(task: &'static str, work: impl FnOnce() -> T) -> Result<T, Panic> {
    catch_unwind(AssertUnwindSafe(|| span(task).in_scope(work))).map_err(|panic| report(task, &*panic))
}

/// Returns the number of panics that were caught in this process.
#[must_use]
pub fn panics() -> u64 {
    PANICS.load(Ordering::Relaxed)
}

/// Returns the message of a panic.
pub(crate) fn panic_text(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<&str>().copied();
    text.or_else(|| panic.downcast_ref::<String>().map(String::as_str)).unwrap_or("(no message)")
}

fn span(name: &'static str) -> tracing::Span {
    tracing::trace_span!("task", name)
}

fn report(task: &'static str, panic: &(dyn Any + Send)) -> Panic {
    PANICS.fetch_add(1, Ordering::Relaxed);
    let panic = Panic { task, message: panic_text(panic).to_owned() };
    // The logger may be the cause: by default, `tracing-subscriber` panics when standard error is closed.
    let _ = catch_unwind(|| tracing::error!("{panic}"));
    panic
}
