//! Threads for work that uses the processor: encoding, decoding, hashing and checking.

// The pool is separate from rayon's global one, which belongs to the program. Async runtimes may start hundreds of threads for blocking work,
// and the allocator keeps memory for each thread, so this work gets few threads of its own.

mod budget;
mod of_process;
mod registry;
mod spares;

use std::cell::Cell;
use std::sync::Arc;
use std::time::{Duration, Instant};

use arc_swap::ArcSwapOption;
use rayon::{ThreadPool, ThreadPoolBuilder};

pub(crate) use budget::{map_few_at_once, threads_for};
pub(crate) use of_process::OfProcess;
pub(crate) use registry::Registry;
pub(crate) use spares::Spares;

/// Threads that start at their first use in each process. The child of a fork, such as a worker of a Python server, has none of its parent's.
struct Pool {
    start: fn() -> ThreadPool,
    /// With the id of their process. A lock might be held during a fork.
    started: ArcSwapOption<(u32, Arc<ThreadPool>)>,
}

impl Pool {
    const fn new(start: fn() -> ThreadPool) -> Self {
        Self { start, started: ArcSwapOption::const_empty() }
    }

    fn threads(&self) -> Arc<ThreadPool> {
        let (process, started) = (std::process::id(), self.started.load_full());
        if let Some((_, threads)) = started.as_deref().filter(|(owner, _)| *owner == process) {
            return Arc::clone(threads);
        }
        self.started.compare_and_swap(&started, Some(Arc::new((process, Arc::new((self.start)())))));
        // Dropping the pool of the parent would take the locks of its threads.
        std::mem::forget(started);
        self.threads()
    }
}

static POOL: Pool = Pool::new(|| {
    let builder = ThreadPoolBuilder::new().thread_name(|number| format!("hollowcast-{number}"));
    builder.build().expect("a process can start a thread for each processor")
});

/// A thread for work that is not urgent, which would delay urgent work in the pool.
static BACKGROUND: Pool = Pool::new(|| {
    let builder = ThreadPoolBuilder::new().num_threads(1).thread_name(|_| "hollowcast-background".to_owned());
    let builder = builder.start_handler(|_| {
        IS_IN_BACKGROUND.set(true);
        // On a busy host, refreshes and the program itself come first. Only Linux has a priority for each thread.
        #[cfg(target_os = "linux")]
        let _ = rustix::process::nice(10);
    });
    builder.build().expect("a process can start one more thread")
});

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

/// Threads for work that may use only some cores of the machine.
pub(crate) struct OwnThreads(Option<Arc<ThreadPool>>);

impl OwnThreads {
    /// Starts `count` threads. Without a count, work goes to the usual pool.
    pub(crate) fn start(count: Option<usize>) -> Self {
        Self(count.map(|count| {
            let builder = ThreadPoolBuilder::new().num_threads(count.max(1));
            let builder = builder.thread_name(|number| format!("hollowcast-task-{number}"));
            Arc::new(builder.build().expect("a process can start some more threads"))
        }))
    }

    /// Starts threads for long work on `bytes` of data, which would keep the pool from other work.
    ///
    /// Their number follows the data, because the allocator keeps the buffers of each thread that has worked.
    pub(crate) fn beside_pool(bytes: u64) -> Self {
        let wanted = usize::try_from(bytes.div_ceil(BYTES_PER_THREAD)).unwrap_or(usize::MAX);
        Self::start((!is_simulated()).then(|| wanted.min(POOL.threads().current_num_threads())))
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
pub(crate) fn is_in_background() -> bool {
    IS_IN_BACKGROUND.get()
}

/// Runs `work` in the pool, whose other threads run its parallel iterators. A panic is passed to the caller.
///
/// If the future is dropped, the work still runs to its end.
pub(crate) async fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    run_on(Some(&POOL), work).await
}

/// As [`run`], for work on a few small files, without parallel iterators. It neither wakes the pool nor waits for it.
pub(crate) async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    run_on(None, work).await
}

/// Runs `work` and its parallel iterators on one thread outside of the pool. Otherwise this is the same as [`run`].
///
/// The thread then rests twice as long as it has worked. Despite its priority, a queue of such work would otherwise keep a processor from refreshes.
pub(crate) async fn run_in_background<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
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
    run_on(Some(&BACKGROUND), work_and_rest).await
}

async fn run_on<T: Send + 'static>(
    pool: Option<&'static Pool>,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    if WORKS_IN_PLACE.get() {
        let done = work();
        // Other tasks get their turn, as they do while a pool works.
        tokio::task::yield_now().await;
        return done;
    }
    let own = OWN.try_with(Arc::clone).ok();
    // A blocking thread of the runtime waits for the pool, so that a paused clock does not advance during the work.
    let blocking = tokio::task::spawn_blocking(move || match pool {
        Some(pool) => own.unwrap_or_else(|| pool.threads()).install(work),
        None => work(),
    });
    match blocking.await {
        Ok(done) => done,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime is shutting down and drops this future as well.
        Err(_) => std::future::pending().await,
    }
}

/// Runs `work` in the pool and blocks the current thread. Async code uses [`run`].
pub(crate) fn work<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    if WORKS_IN_PLACE.get() { work() } else { POOL.threads().install(work) }
}

#[cfg(test)]
mod tests {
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
        assert!(names.len() <= POOL.threads().current_num_threads());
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
        for (bytes, expected) in [(0, 1), (130_000, 1), (1 << 40, run(rayon::current_num_threads).await)] {
            let threads = OwnThreads::beside_pool(bytes);
            assert_eq!(threads.scope(run(rayon::current_num_threads)).await, expected);
        }
    }

    #[tokio::test]
    async fn a_panic_is_passed_to_the_caller() {
        let awaited = tokio::spawn(run(|| panic!("broken"))).await;
        assert!(awaited.unwrap_err().is_panic());
        assert_eq!(run(|| 7).await, 7);
    }
}
