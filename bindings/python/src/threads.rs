//! Waits and computes without the global interpreter lock, until Ctrl-C.
//!
//! The threads never call Python, so they cannot disturb the end of the interpreter.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, Once, PoisonError};
use std::time::Duration;

use hollowcast::internal::workers;
use hollowcast::{Error, ErrorKind};
use pyo3::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};
use tokio::runtime::Runtime;
use tokio::time::{sleep, timeout};

use crate::descriptors::prepare_signal_socket;
use crate::error::{Failure, Result};

/// The time between two checks for signals.
const SIGNAL_INTERVAL: Duration = Duration::from_millis(50);

/// The number of forks between the first process that had threads and this one.
static FORKS: AtomicU32 = AtomicU32::new(0);

/// The threads of a process.
pub(crate) struct Threads {
    /// The value of [`FORKS`] in that process.
    forks: u32,
    pub(crate) runtime: Runtime,
}

impl Threads {
    /// Starts the threads at the first call of each process.
    pub(crate) fn get(_: Python<'_>) -> PyResult<&'static Self> {
        // Locked only under the global interpreter lock, and therefore never during a fork.
        static THREADS: Mutex<Option<&Threads>> = Mutex::new(None);
        let mut threads = THREADS.lock().unwrap_or_else(PoisonError::into_inner);
        threads.take_if(|threads| threads.are_of_parent());
        if let Some(threads) = *threads {
            return Ok(threads);
        }
        prepare_signal_socket()?;
        match workers::build_runtime(workers::IO_THREADS) {
            Ok(runtime) => Ok(*threads.insert(Box::leak(Box::new(Self { forks: count_forks(), runtime })))),
            Err(error) => {
                // Creating the exception runs Python code, during which another thread can get the interpreter lock.
                drop(threads);
                Err(Failure::from(error).into())
            }
        }
    }

    /// Whether a fork has left the threads behind. Each lookup asks, so this makes no system call.
    pub(crate) fn are_of_parent(&self) -> bool {
        self.forks != FORKS.load(Ordering::Relaxed)
    }

    /// Runs `work` in a task, and returns a channel that is closed at its end.
    ///
    /// Unlike [`wait`], this works during `exit`, which has destroyed Tokio's thread-local variables.
    pub(crate) fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) -> Receiver<()> {
        let (running, end) = mpsc::sync_channel(0);
        self.runtime.spawn(async move {
            work.await;
            drop(running);
        });
        end
    }
}

/// Counts all forks from now on, also those that bypass Python's hooks. Returns the count so far.
#[allow(unsafe_code)]
fn count_forks() -> u32 {
    static REGISTERED: Once = Once::new();
    extern "C" fn in_child() {
        FORKS.fetch_add(1, Ordering::Relaxed);
    }
    // SAFETY: the function takes no lock, and stays valid because Python never unloads an extension.
    REGISTERED.call_once(|| _ = unsafe { libc::pthread_atfork(None, None, Some(in_child)) });
    FORKS.load(Ordering::Relaxed)
}

/// Waits for the `end` of a task of [`Threads::spawn`], or until a signal handler raises an exception.
pub(crate) fn join(py: Python<'_>, mut end: Receiver<()>) -> PyResult<()> {
    loop {
        let end = &mut end;
        match py.detach(move || end.recv_timeout(SIGNAL_INTERVAL)) {
            Err(RecvTimeoutError::Timeout) => py.check_signals()?,
            _ => return Ok(()),
        }
    }
}

/// Waits for `future`. It is dropped if a signal handler raises an exception.
pub(crate) fn wait<T: Send>(py: Python<'_>, future: impl Future<Output = T> + Send) -> PyResult<T> {
    let (runtime, mut future) = (&Threads::get(py)?.runtime, pin!(future));
    loop {
        match py.detach(|| runtime.block_on(async { timeout(SIGNAL_INTERVAL, &mut future).await })) {
            Ok(output) => return Ok(output),
            Err(_) => py.check_signals()?,
        }
    }
}

/// Runs `work` and its parallel iterators in the library's pool. The global pool of rayon would not survive a fork.
pub(crate) fn compute<T: Send>(
    py: Python<'_>,
    work: impl FnOnce(&Interrupt) -> Result<T> + Send,
) -> Result<T> {
    compute_in(py, &*workers::shared_pool()?, work)
}

/// Runs `work` in `pool`. An exception of a signal handler interrupts the work, and is returned when the work has ended.
fn compute_in<T: Send>(
    py: Python<'_>,
    pool: &ThreadPool,
    work: impl FnOnce(&Interrupt) -> Result<T> + Send,
) -> Result<T> {
    let (interrupt, mut raised) = (&Interrupt::default(), None);
    let (sender, mut receiver) = mpsc::sync_channel(1);
    let result = pool.in_place_scope(|scope| {
        scope.spawn(move |_| _ = sender.send(work(interrupt)));
        loop {
            let receiver = &mut receiver;
            match py.detach(move || receiver.recv_timeout(SIGNAL_INTERVAL)) {
                Err(RecvTimeoutError::Timeout) => {}
                result => break result,
            }
            if let Err(exception) = py.check_signals() {
                raised = Some(exception);
                interrupt.0.store(true, Ordering::Relaxed);
            }
        }
    });
    raised.map_or_else(|| result.expect("the scope passes a panic on"), |exception| Err(exception.into()))
}

/// Runs `work`, which both waits and computes. After an interrupt, it has the time `grace` to end.
pub(crate) fn run<T: Send>(
    py: Python<'_>,
    grace: Duration,
    work: impl AsyncFnOnce(&Interrupt) -> hollowcast::Result<T> + Send,
) -> Result<T> {
    let runtime = &Threads::get(py)?.runtime;
    workers::start()?;
    // One of these threads waits for the store and for the pool of the process, so it cannot belong to that pool.
    let builder = ThreadPoolBuilder::new().thread_name(|number| format!("hollowcast-py-{number}"));
    compute_in(py, &workers::build_pool(builder, workers::count())?, |interrupt| {
        Ok(runtime.block_on(interrupt.limit(grace, Box::pin(work(interrupt))))?)
    })
}

/// Tells work to end early.
#[derive(Default)]
pub(crate) struct Interrupt(pub(crate) Arc<AtomicBool>);

impl Interrupt {
    /// Fails after an interrupt.
    pub(crate) fn check(&self) -> hollowcast::Result<()> {
        if self.0.load(Ordering::Relaxed) { Err(interrupted()) } else { Ok(()) }
    }

    /// Waits for an interrupt, and returns its error.
    pub(crate) async fn arrives(&self) -> Error {
        while self.check().is_ok() {
            sleep(SIGNAL_INTERVAL).await;
        }
        interrupted()
    }

    /// Waits for `future`, but no longer than `grace` after an interrupt.
    pub(crate) async fn limit<T>(
        &self,
        grace: Duration,
        future: impl Future<Output = hollowcast::Result<T>>,
    ) -> hollowcast::Result<T> {
        let mut future = Box::pin(future);
        while self.check().is_ok() {
            if let Ok(result) = timeout(SIGNAL_INTERVAL, &mut future).await {
                return result;
            }
        }
        timeout(grace, future).await.map_err(|_| interrupted())?
    }
}

fn interrupted() -> Error {
    Error::new(ErrorKind::Cancelled, "interrupted")
}
