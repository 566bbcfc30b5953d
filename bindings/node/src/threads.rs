//! The threads that all consumers of a process share, also those of worker threads.

use std::sync::OnceLock;

use hollowcast::internal::workers;
use tokio::runtime::Runtime;
use tokio::sync::RwLock;

use crate::failure::Result;

/// It is never dropped, so no exit waits for it. Its threads only wait for I/O; the library has others for computing.
static RUNTIME: OnceLock<Runtime> = OnceLock::new();

/// Returns the runtime, and starts it if necessary.
pub(crate) fn runtime() -> Result<&'static Runtime> {
    if let Some(runtime) = RUNTIME.get() {
        return Ok(runtime);
    }
    let started = workers::build_runtime(workers::IO_THREADS)?;
    Ok(RUNTIME.get_or_init(|| started))
}

/// Each drop in the background has a share of it.
static DROPPING: RwLock<()> = RwLock::const_new(());

/// Waits for the drops that have begun.
pub(crate) async fn dropped() {
    drop(DROPPING.write().await);
}

/// Drops something that may unmap gigabytes or write a file.
pub(crate) fn drop_in_background<T: Send + 'static>(garbage: T) {
    let share = DROPPING.try_read();
    if let Some(runtime) = RUNTIME.get() {
        runtime.spawn_blocking(move || drop((garbage, share)));
    }
}
