//! Starts pools and runtimes, and turns a shortage of threads into an error.

use std::fmt::Display;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::RwLock;
use std::thread;

use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::runtime::{Builder, Runtime};

use crate::error::{Error, ErrorKind, Result};
use crate::tasks::panic_text;

/// The workers of a runtime that only runs consumers. They wait for I/O, while the pool computes.
pub const IO_THREADS: usize = 2;

/// The threads that must be left for a runtime's blocking work. Tokio panics if it cannot start any.
const SPARE_THREADS: usize = 4;

/// Starts a pool of `count` threads.
///
/// # Errors
/// `Internal` if the process cannot start so many threads, and a few more.
pub fn build_pool(builder: ThreadPoolBuilder, count: usize) -> Result<ThreadPool> {
    let pool = builder.num_threads(count).build().map_err(no_threads)?;
    ensure_room(SPARE_THREADS)?;
    Ok(pool)
}

/// Starts a runtime with `count` workers.
///
/// # Errors
/// `Internal` if the process cannot start so many threads and a few more, or if it has too many open files.
pub fn build_runtime(count: usize) -> Result<Runtime> {
    // Tokio reports a shortage only by a panic, which would be printed even if it is caught.
    ensure_room(count + SPARE_THREADS)?;
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(count).thread_name("hollowcast-io").enable_all();
    catch_unwind(AssertUnwindSafe(|| builder.build()))
        .map_err(|panic| no_threads(panic_text(&*panic)))?
        .map_err(|error| Error::new(ErrorKind::Internal, format!("cannot start threads: {error}")))
}

/// Fails unless `count` more threads can run at the same time.
fn ensure_room(count: usize) -> Result<()> {
    let gate = RwLock::new(());
    thread::scope(|scope| {
        let closed = gate.write();
        let start = |_| thread::Builder::new().spawn_scoped(scope, || drop(gate.read()));
        let started: std::io::Result<Vec<_>> = (0..count).map(start).collect();
        drop(closed);
        // The scope itself would not wait until the system has ended them.
        started.map_err(no_threads)?.into_iter().for_each(|thread| drop(thread.join()));
        Ok(())
    })
}

/// Returns the error for threads that the system has refused to start.
#[must_use]
pub fn no_threads(reason: impl Display) -> Error {
    let advice = "raise the limit on processes (`ulimit -u`, or the container's limit on PIDs), or set RAYON_NUM_THREADS to a smaller number";
    Error::new(ErrorKind::Internal, format!("cannot start threads: {reason}; {advice}"))
}
