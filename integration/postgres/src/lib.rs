//! Runs the program `hollowcast` against real PostgreSQL servers.
//!
//! The program is that in the variable `HOLLOWCAST_PROGRAM`, or else the one that Cargo has built beside the tests.

#![forbid(unsafe_code)]

mod producer;
mod server;
mod session;
mod site;

use std::time::Duration;

use anyhow::{Result, anyhow};
use hollowcast_processes::Polling;

pub use producer::Producer;
pub use server::Server;
pub use session::Session;
pub use site::{PASSWORD, Site, lsn_of};

/// Much longer than anything takes, also on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// Waits until a condition holds. `what` continues "waited in vain until".
pub async fn until(what: &str, mut holds: impl AsyncFnMut() -> Result<bool>) -> Result<()> {
    let waited = Polling::every_ms(25).for_at_most(PATIENCE).until(async || match holds().await {
        Ok(false) => Err(anyhow!("waited in vain until {what}")),
        // An error of the condition ends the wait too.
        ended => Ok(ended),
    });
    waited.await?.map(drop)
}
