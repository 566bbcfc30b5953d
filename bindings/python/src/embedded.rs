//! Hooks of the C library, for a server that embeds Python and then forks and exits without telling it.

use std::cell::Cell;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, Once, OnceLock, PoisonError, Weak};

use pyo3::prelude::*;

use crate::consumer::announce_end;
use crate::threads::Threads;

static BEFORE_FORK: OnceLock<Py<PyAny>> = OnceLock::new();
/// The process whose `exit` is a graceful shutdown, or 0.
static LEAVING_PROCESS: AtomicU32 = AtomicU32::new(0);
/// Locked only under the global interpreter lock, or at the exit.
static CONSUMERS: Mutex<Vec<(Weak<hollowcast::Consumer>, &Threads)>> = Mutex::new(Vec::new());

thread_local! {
    /// Another thread that forks may be one that the holder of the global interpreter lock waits for.
    static CALLS_BEFORE_FORK: Cell<bool> = const { Cell::new(false) };
}

/// Calls `hook` before each fork of this thread. Only the first call has an effect.
#[pyfunction]
#[allow(unsafe_code)]
pub(crate) fn call_before_fork(hook: Py<PyAny>) {
    if BEFORE_FORK.set(hook).is_ok() {
        CALLS_BEFORE_FORK.set(true);
        // SAFETY: the function stays valid, because Python never unloads an extension.
        unsafe { libc::pthread_atfork(Some(before_fork), None, None) };
    }
}

extern "C" fn before_fork() {
    let Some(hook) = BEFORE_FORK.get().filter(|_| CALLS_BEFORE_FORK.get()) else { return };
    Python::try_attach(|py| {
        if let Err(error) = hook.call0(py) {
            error.write_unraisable(py, None);
        }
    });
}

/// Sets whether the consumers of this process leave the fleet when it calls `exit`.
#[pyfunction]
#[allow(unsafe_code)]
pub(crate) fn leave_at_exit(leaves: bool) {
    static REGISTERED: Once = Once::new();
    LEAVING_PROCESS.store(if leaves { std::process::id() } else { 0 }, Ordering::SeqCst);
    if leaves {
        // SAFETY: the function stays valid, because Python never unloads an extension.
        REGISTERED.call_once(|| _ = unsafe { libc::atexit(at_exit) });
    }
}

/// Notes a consumer for [`leave_at_exit`].
pub(crate) fn note_consumer(_: Python<'_>, consumer: &Arc<hollowcast::Consumer>, threads: &'static Threads) {
    let mut consumers = CONSUMERS.lock().unwrap_or_else(PoisonError::into_inner);
    consumers.retain(|(known, _)| known.strong_count() > 0);
    consumers.push((Arc::downgrade(consumer), threads));
}

/// Calls no Python, because the server may exit from a signal handler in the middle of a request.
extern "C" fn at_exit() {
    if LEAVING_PROCESS.load(Ordering::SeqCst) != std::process::id() {
        return;
    }
    announce_end();
    let Ok(consumers) = CONSUMERS.try_lock() else { return };
    for (consumer, threads) in consumers.iter().filter(|(_, threads)| !threads.are_of_parent()) {
        if let Some(consumer) = consumer.upgrade() {
            let _ = threads.spawn(async move { consumer.leave().await }).recv();
        }
    }
}
