//! The worker pool of a process, and its background thread.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{env, process, thread};

use arc_swap::ArcSwapOption;
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::IS_IN_BACKGROUND;
use super::starting::{IO_THREADS, build_pool};
use crate::error::Result;

/// The most workers of a process that only consumes, including those that wait for I/O.
const MOST_WORKERS: usize = 16;

/// The id of the process that has called [`use_all_cores`]. The child of a fork may only consume.
static WANTS_ALL_CORES: AtomicU32 = AtomicU32::new(0);

pub(super) static POOL: Pool =
    Pool::new(count, || ThreadPoolBuilder::new().thread_name(|number| format!("hollowcast-{number}")));

/// A thread for work that is not urgent, which would delay urgent work in the pool.
pub(super) static BACKGROUND: Pool = Pool::new(
    || 1,
    || {
        ThreadPoolBuilder::new().thread_name(|_| "hollowcast-background".to_owned()).start_handler(|_| {
            IS_IN_BACKGROUND.set(true);
            // On a busy host, refreshes and the program itself come first. Only Linux has a priority for each thread.
            #[cfg(target_os = "linux")]
            let _ = rustix::process::nice(10);
        })
    },
);

/// Gives the pool a thread for each core from its next use on, as producers need.
pub fn use_all_cores() {
    WANTS_ALL_CORES.store(process::id(), Ordering::Relaxed);
}

fn wants_all_cores() -> bool {
    WANTS_ALL_CORES.load(Ordering::Relaxed) == process::id()
}

/// Returns the number of threads that the pool should have.
#[must_use]
pub fn count() -> usize {
    // These are the variables that rayon reads for its global pool.
    let variables = ["RAYON_NUM_THREADS", "RAYON_RS_NUM_CPUS"];
    let chosen = variables.into_iter().find_map(|name| env::var(name).ok()?.parse().ok());
    count_for(chosen, thread::available_parallelism().map_or(1, usize::from), wants_all_cores())
}

fn count_for(chosen: Option<usize>, cores: usize, wants_all_cores: bool) -> usize {
    match chosen {
        Some(chosen @ 1..) => chosen,
        _ if wants_all_cores => cores,
        _ => cores.min(MOST_WORKERS - IO_THREADS),
    }
}

/// Threads that start at their first use in each process.
///
/// The child of a fork, such as a worker of a Python server, has none of its parent's.
pub(super) struct Pool {
    count: fn() -> usize,
    builder: fn() -> ThreadPoolBuilder,
    /// A lock might be held during a fork.
    started: ArcSwapOption<Started>,
}

struct Started {
    process: u32,
    /// Whether the threads were counted after [`use_all_cores`].
    has_all_cores: bool,
    threads: Arc<ThreadPool>,
}

impl Pool {
    const fn new(count: fn() -> usize, builder: fn() -> ThreadPoolBuilder) -> Self {
        Self { count, builder, started: ArcSwapOption::const_empty() }
    }

    /// Returns the threads, and starts them if necessary.
    ///
    /// After [`use_all_cores`], a larger pool replaces the current one, whose threads end when their work is done. If
    /// the larger pool cannot be started, only this call fails, so that the consumers of the process keep their pool.
    pub(super) fn threads(&self) -> Result<Arc<ThreadPool>> {
        loop {
            let (process, has_all_cores) = (process::id(), wants_all_cores());
            let started = self.started.load_full();
            let own = started.as_deref().filter(|started| started.process == process);
            if let Some(own) = own.filter(|own| own.has_all_cores || !has_all_cores) {
                return Ok(Arc::clone(&own.threads));
            }
            let count = (self.count)();
            let threads = match own {
                Some(own) if own.threads.current_num_threads() >= count => Arc::clone(&own.threads),
                _ => {
                    let built = build_pool((self.builder)(), count);
                    Arc::new(built.inspect_err(|_| WANTS_ALL_CORES.store(0, Ordering::Relaxed))?)
                }
            };
            if own.is_none() {
                // Dropping the pool of the parent would take the locks of its threads.
                std::mem::forget(started.clone());
            }
            self.started
                .compare_and_swap(&started, Some(Arc::new(Started { process, has_all_cores, threads })));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_producers_and_the_variable_exceed_the_limit_of_consumers() {
        for (chosen, cores, of_consumer, of_producer) in [
            (None, 1, 1, 1),
            (None, 8, 8, 8),
            (None, 192, 14, 192),
            (Some(0), 192, 14, 192),
            (Some(3), 192, 3, 3),
            (Some(64), 2, 64, 64),
        ] {
            let counts = (count_for(chosen, cores, false), count_for(chosen, cores, true));
            assert_eq!(counts, (of_consumer, of_producer), "{chosen:?} on {cores} cores");
        }
    }
}
