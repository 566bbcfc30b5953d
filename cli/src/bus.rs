//! Opens the message bus of `--bus`.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::internal::announce::flush;
pub(crate) use hollowcast_cli_common::bus::open_url;

use crate::arguments::Common;
use crate::output::message;

type Buses = Vec<Arc<dyn Bus>>;

/// The buses that the running command has opened. `None` outside of [`flushed_after`].
fn opened() -> MutexGuard<'static, Option<Buses>> {
    static OPENED: Mutex<Option<Buses>> = Mutex::new(None);
    OPENED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a command, and then waits for its queued announcements. A command that fails may have appended to the log too.
pub(crate) async fn flushed_after<T>(command: impl Future<Output = T>) -> T {
    *opened() = Some(Vec::new());
    let result = command.await;
    let buses = opened().take().unwrap_or_default();
    for bus in buses {
        flush(&*bus).await;
    }
    result
}

/// Opens the bus of `--bus`. Without this option, returns a bus within the process, where nobody listens.
pub(crate) fn open(common: &Common) -> Result<Arc<dyn Bus>> {
    let Some(url) = &common.bus else { return Ok(Arc::new(InProcessBus::new())) };
    open_flushed(url)
}

/// Opens a bus whose queued announcements are awaited when the command ends.
pub(crate) fn open_flushed(url: &str) -> Result<Arc<dyn Bus>> {
    let bus = open_url(url)?;
    if let Some(buses) = &mut *opened() {
        buses.push(Arc::clone(&bus));
    }
    Ok(bus)
}

/// Warns an operator who has changed what consumers use, but has not passed --bus. Fleets that share a local folder have no bus.
pub(crate) fn warn_if_missing(common: &Common, dataset: &Dataset) {
    if common.bus.is_none() && !dataset.url().starts_with("file:") {
        message("consumers that listen on a message bus notice this at their next poll; with --bus, at once");
    }
}
