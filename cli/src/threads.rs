//! Chooses and starts the threads of a command.

use std::error::Error as _;
use std::{env, thread};

use hollowcast::Result;
use hollowcast::internal::workers;
use rayon::ThreadPoolBuilder;
use tokio::runtime::Runtime;

use crate::cmd::Command;

/// What a command needs its threads for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Workload {
    /// It only runs consumers.
    Following,
    /// It runs consumers, and answers requests on all cores.
    #[cfg(feature = "services")]
    Serving,
    /// It loads versions on all cores.
    Loading,
    /// It also reads files or scans records, in rayon's global pool.
    Scanning,
    /// It seldom computes, so it starts with a small pool, which grows to all cores at its first use.
    Other,
}

impl Workload {
    pub(crate) fn of(command: &Command) -> Self {
        use Command as C;
        match command {
            C::Agent(_) | C::Watch(_) => Self::Following,
            #[cfg(feature = "services")]
            C::Serve(_) => Self::Serving,
            #[cfg(feature = "services")]
            C::Produce(_) => Self::Scanning,
            C::Publish(_) | C::Set(_) | C::Delete(_) | C::Find(_) | C::Export(_) | C::Diff(_) => {
                Self::Scanning
            }
            C::Get(_) | C::History(_) | C::Snapshot(_) | C::Stats(_) | C::Verify(_) => Self::Loading,
            _ => Self::Other,
        }
    }

    /// Starts the runtime, and the pools that could later report a shortage of threads only by a panic.
    pub(crate) fn start(self) -> Result<Runtime> {
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let default = if self == Self::Following { cores.min(workers::IO_THREADS) } else { cores };
        let chosen = env::var("TOKIO_WORKER_THREADS").ok().and_then(|count| count.parse().ok());
        let runtime = workers::build_runtime(chosen.filter(|count| *count > 0).unwrap_or(default))?;
        // An error without a source only says that the pool is running already.
        if self == Self::Scanning
            && let Err(error) = ThreadPoolBuilder::new().build_global()
            && error.source().is_some()
        {
            return Err(workers::no_threads(error));
        }
        if matches!(self, Self::Loading | Self::Scanning) {
            workers::use_all_cores();
        }
        workers::start()?;
        if self == Self::Other {
            workers::use_all_cores();
        }
        Ok(runtime)
    }
}
