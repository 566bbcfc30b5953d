//! Threads for work that uses the processor: encoding, decoding, hashing and checking.

// The pool is separate from rayon's global one, which belongs to the program. Async runtimes may start hundreds of threads for blocking work,
// and the allocator keeps memory for each thread, so this work gets few threads of its own.

mod budget;
mod of_process;
mod pauses;
mod pool;
mod registry;
mod spares;
mod starting;

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::error::Result;
pub(crate) use budget::{map_few_at_once, threads_for};
pub(crate) use of_process::OfProcess;
pub(crate) use pauses::give_way;
use pool::{BACKGROUND, POOL};
pub use pool::{count, use_all_cores};
pub(crate) use registry::Registry;
pub(crate) use spares::Spares;
pub use starting::{IO_THREADS, build_pool, build_runtime, no_threads};

/// The longest pause between two pieces of background work. Refreshes that the work has delayed catch up meanwhile.
const LONGEST_REST: Duration = Duration::from_secs(1);

/// The data for which [`OwnThreads::beside_pool`] starts a thread: about a shard, which one thread compresses.
const BYTES_PER_THREAD: u64 = 16 << 20;

thread_local! {
    /// Whether this thread does the work of the pools itself.
    static WORKS_IN_PLACE: Cell<bool> = const { Cell::new(false) };
    static IS_IN_BACKGROUND: Cell<bool> = const { Cell::new(false) };
}

tokio::task_local! {
    /// Takes the place of the pools in [`OwnThreads::scope`].
    static OWN: Arc<ThreadPool>;
}

/// Starts the pool of the process unless it is running, so that no later work can fail for lack of threads.
///
/// # Errors
/// `Internal` if the threads cannot be started.
pub fn start() -> Result<()> {
    if is_simulated() { Ok(()) } else { POOL.threads().map(drop) }
}

/// Returns the pool of the process, and starts it if necessary.
///
/// # Errors
/// As [`start`].
pub fn shared_pool() -> Result<Arc<ThreadPool>> {
    POOL.threads()
}

/// Returns the pool for work that cannot return an error. Consumers and producers have called [`start`].
fn started_pool() -> Arc<ThreadPool> {
    let smaller = |error| {
        tracing::warn!(%error, "the worker pool cannot grow to all cores, and keeps its size");
        POOL.threads()
    };
    POOL.threads().or_else(smaller).unwrap_or_else(|error| panic!("{error}"))
}

/// Threads for work that may use only some cores of the machine.
pub(crate) struct OwnThreads(Option<Arc<ThreadPool>>);

impl OwnThreads {
    /// Starts `count` threads. Without a count, work goes to the usual pool, on all cores.
    pub(crate) fn start(count: Option<usize>) -> Result<Self> {
        let Some(count) = count else {
            use_all_cores();
            return start().map(|()| Self(None));
        };
        let builder = ThreadPoolBuilder::new().thread_name(|number| format!("hollowcast-task-{number}"));
        Ok(Self(Some(Arc::new(build_pool(builder, count.max(1))?))))
    }

    /// Starts threads for long work on `bytes` of data, which would keep the pool from other work.
    ///
    /// Their number follows the data, because the allocator keeps the buffers of each thread that has worked.
    pub(crate) fn beside_pool(bytes: u64) -> Result<Self> {
        let wanted = usize::try_from(bytes.div_ceil(BYTES_PER_THREAD)).unwrap_or(usize::MAX);
        Self::start((!is_simulated()).then(|| wanted.min(count())))
    }

    /// Awaits `future`, whose calls of [`run`] use these threads.
    pub(crate) async fn scope<T>(&self, future: impl Future<Output = T>) -> T {
        match &self.0 {
            Some(threads) => OWN.scope(Arc::clone(threads), future).await,
            None => future.await,
        }
    }
}

/// Runs `simulation` on a new thread that does all work of the pools itself, including parallel iterators.
///
/// A runtime of one thread with a paused clock, started by `simulation`, then runs its tasks in the same order each time.
pub fn on_one_thread<T: Send>(simulation: impl FnOnce() -> T + Send) -> T {
    let builder = ThreadPoolBuilder::new().num_threads(1).stack_size(16 << 20);
    let pool = builder.start_handler(|_| WORKS_IN_PLACE.set(true)).build();
    pool.expect("a process can start one more thread").install(simulation)
}

/// Tells whether this is the thread of [`on_one_thread`].
pub(crate) fn is_simulated() -> bool {
    WORKS_IN_PLACE.get()
}

/// Tells whether this is the thread of [`run_in_background`].
#[inline]
pub(crate) fn is_in_background() -> bool {
    IS_IN_BACKGROUND.get()
}

/// Runs `work` in the pool, whose other threads run its parallel iterators. A panic is passed to the caller.
///
/// If the future is dropped, the work still runs to its end.
pub(crate) async fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    run_on(Some(started_pool), work).await
}

/// As [`run`], for work on a few small files, without parallel iterators. It neither wakes the pool nor waits for it.
pub(crate) async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    run_on(None, work).await
}

tokio::task_local! {
    static IS_AWAITED: ();
}

/// Lets the background work of `future` run in the pool, because the program waits for it.
pub(crate) fn awaited<F: Future>(future: F) -> impl Future<Output = F::Output> {
    IS_AWAITED.scope((), future)
}

/// Runs `work` and its parallel iterators on one thread outside of the pool. Otherwise this is the same as [`run`].
///
/// The thread then rests twice as long as it has worked. Despite its priority, a queue of such work would otherwise keep a processor from refreshes.
pub(crate) async fn run_in_background<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    if IS_AWAITED.try_with(|()| ()).is_ok() {
        return run(work).await;
    }
    let work_and_rest = || {
        let started = Instant::now();
        let done = work();
        if !WORKS_IN_PLACE.get() {
            let rest = LONGEST_REST.min(2 * started.elapsed());
            // A thread takes its own jobs before those of other threads.
            rayon::spawn(move || std::thread::sleep(rest));
        }
        done
    };
    let background = || {
        BACKGROUND.threads().unwrap_or_else(|error| {
            tracing::warn!(%error, "background work runs in the worker pool, where it can delay refreshes");
            started_pool()
        })
    };
    run_on(Some(background), work_and_rest).await
}

async fn run_on<T: Send + 'static>(
    pool: Option<fn() -> Arc<ThreadPool>>,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    if WORKS_IN_PLACE.get() {
        let done = work();
        // Other tasks get their turn, as they do while a pool works.
        tokio::task::yield_now().await;
        return done;
    }
    let done = match pool {
        Some(pool) => {
            let pool = OWN.try_with(Arc::clone).unwrap_or_else(|_| pool());
            let ((sender, done), busy) = (oneshot::channel(), keep_runtime_busy());
            pool.spawn(move || {
                drop(sender.send(catch_unwind(AssertUnwindSafe(work))));
                drop(busy);
            });
            done.await.expect("a pool finishes its jobs")
        }
        None => match tokio::task::spawn_blocking(work).await {
            Ok(done) => Ok(done),
            Err(error) if error.is_panic() => Err(error.into_panic()),
            // The runtime is shutting down and drops this future as well.
            Err(_) => std::future::pending().await,
        },
    };
    done.unwrap_or_else(|panic| resume_unwind(panic))
}

/// Blocks a thread of the runtime until the result is dropped. All jobs of a runtime share that thread.
///
/// A paused clock therefore does not advance while a pool works, and a runtime that shuts down waits for the work.
fn keep_runtime_busy() -> Arc<mpsc::SyncSender<()>> {
    static BUSY: Registry<mpsc::SyncSender<()>> = Registry::new();
    let runtime = Handle::current().id().to_string();
    BUSY.get(&runtime).unwrap_or_else(|| {
        let (busy, end) = mpsc::sync_channel(0);
        drop(tokio::task::spawn_blocking(move || end.recv()));
        BUSY.share(&runtime, busy)
    })
}

/// Runs `work` in the pool and blocks the current thread. Async code uses [`run`].
pub(crate) fn work<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    if WORKS_IN_PLACE.get() { work() } else { started_pool().install(work) }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures::FutureExt;
    use rayon::prelude::*;

    use super::*;

    #[tokio::test]
    async fn work_runs_in_the_pool() {
        let names = run(|| {
            let names =
                (0..10_000).into_par_iter().map(|_| std::thread::current().name().unwrap().to_owned());
            names.collect::<std::collections::BTreeSet<String>>()
        });
        let names = names.await;
        assert!(names.iter().all(|name| name.starts_with("hollowcast-")), "{names:?}");
        assert!(names.len() <= started_pool().current_num_threads());
    }

    #[tokio::test]
    async fn blocking_work_runs_neither_in_the_pool_nor_on_the_thread_of_its_task() {
        let (index, thread) =
            run_blocking(|| (rayon::current_thread_index(), std::thread::current().id())).await;
        assert!(index.is_none() && thread != std::thread::current().id());
    }

    #[tokio::test]
    async fn background_work_runs_outside_of_the_pool() {
        let names = || {
            let name = |_| std::thread::current().name().unwrap().to_owned();
            (0..1000).into_par_iter().map(name).collect::<std::collections::BTreeSet<String>>()
        };
        assert_eq!(run_in_background(names).await, ["hollowcast-background".to_owned()].into());
        assert!(!run(names).await.contains("hollowcast-background"));
    }

    #[tokio::test]
    async fn background_work_is_followed_by_a_rest() {
        let started = Instant::now();
        run_in_background(|| std::thread::sleep(Duration::from_millis(50))).await;
        assert!(run_in_background(move || started.elapsed()).await >= Duration::from_millis(150));
    }

    #[test]
    fn a_simulation_does_all_work_on_its_own_thread() {
        on_one_thread(|| {
            let own = std::thread::current().id();
            let is_here = move || (0..10_000).into_par_iter().all(|_| std::thread::current().id() == own);
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            assert!(runtime.block_on(run(is_here)) && runtime.block_on(run_in_background(is_here)));
            assert!(work(is_here));
        });
    }

    #[tokio::test]
    async fn the_threads_beside_the_pool_follow_the_data() {
        // Another test may start a producer at any time.
        use_all_cores();
        for (bytes, expected) in [(0, 1), (130_000, 1), (1 << 40, run(rayon::current_num_threads).await)] {
            let threads = OwnThreads::beside_pool(bytes).unwrap();
            assert_eq!(threads.scope(run(rayon::current_num_threads)).await, expected);
        }
    }

    /// Each waiting job used to block a thread of the runtime.
    #[test]
    fn waiting_jobs_share_one_thread_of_the_runtime() {
        let started = Arc::new(AtomicUsize::new(0));
        let (counter, mut builder) = (Arc::clone(&started), tokio::runtime::Builder::new_current_thread());
        builder.on_thread_start(move || _ = counter.fetch_add(1, Ordering::Relaxed));
        let (own, gate) = (OwnThreads::start(Some(1)).unwrap(), Arc::new(std::sync::Barrier::new(2)));
        let jobs = (0..50).map(|number| {
            let gate = Arc::clone(&gate);
            run(move || _ = (number == 0).then(|| gate.wait()))
        });
        builder.build().unwrap().block_on(own.scope(async {
            let mut jobs: Vec<_> = jobs.map(Box::pin).collect();
            jobs.iter_mut().for_each(|job| assert!(job.now_or_never().is_none()));
            gate.wait();
            futures::future::join_all(jobs).await;
        }));
        assert_eq!(started.load(Ordering::Relaxed), 1);
    }

    #[tokio::test]
    async fn a_panic_is_passed_to_the_caller() {
        let awaited = tokio::spawn(run(|| panic!("broken"))).await;
        assert!(awaited.unwrap_err().is_panic());
        assert_eq!(run(|| 7).await, 7);
    }
}
