//! The time and memory that work takes.

use std::mem::MaybeUninit;
use std::process::{Command, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_measure::own_memory::own_memory;

/// The time between two looks at a process.
const TICK: Duration = Duration::from_millis(10);
/// A process is idle if it uses less than half a core in each of so many ticks.
const IDLE_TICKS: u32 = 15;
/// Work in the background that takes longer fails the run.
const PATIENCE: Duration = Duration::from_secs(600);

/// How long a step has taken.
#[derive(Clone, Copy)]
pub(crate) struct Times {
    pub(crate) elapsed: Duration,
    pub(crate) cpu: Duration,
}

/// Measures `work`, with the CPU time of all threads of this process.
pub(crate) fn time<T>(work: impl FnOnce() -> T) -> (T, Times) {
    let (cpu_before, begun) = (own_cpu_time(), Instant::now());
    let result = work();
    (result, Times { elapsed: begun.elapsed(), cpu: own_cpu_time() - cpu_before })
}

/// Waits until `cpu_time` hardly grows, so that work in the background does not slow down the next program.
///
/// `is_busy` is asked after each tick, and its own CPU time does not count.
pub(crate) fn wait_until_idle(
    cpu_time: impl Fn() -> Duration,
    mut is_busy: impl FnMut() -> Result<bool>,
) -> Result<()> {
    let (begun, mut idle_ticks) = (Instant::now(), 0);
    while idle_ticks < IDLE_TICKS {
        ensure!(begun.elapsed() < PATIENCE, "the program is still busy after {PATIENCE:?}");
        let (was_busy, before) = (is_busy()?, cpu_time());
        std::thread::sleep(TICK);
        let is_idle = !was_busy && cpu_time().saturating_sub(before) < TICK / 2;
        idle_ticks = if is_idle { idle_ticks + 1 } else { 0 };
    }
    Ok(())
}

/// What a process has used.
pub(crate) struct Cost {
    pub(crate) elapsed: Duration,
    pub(crate) cpu: Duration,
    /// The most memory without mapped files. Only Linux tells it.
    pub(crate) private_bytes: Option<u64>,
}

/// Runs `command` to its end, and returns its output. No other child may end meanwhile.
pub(crate) fn run(command: &mut Command) -> Result<(Vec<u8>, Cost)> {
    let (begun, cpu_before) = (Instant::now(), cpu_time(libc::RUSAGE_CHILDREN));
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let child = child.with_context(|| format!("cannot start {}", command.get_program().display()))?;
    let ((running, ended), id) = (channel::<()>(), child.id().to_string());
    let observer = std::thread::spawn(move || {
        let mut most = None;
        while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
            most = most.max(own_memory(&id));
        }
        most
    });
    let output = child.wait_with_output()?;
    let (elapsed, cpu) = (begun.elapsed(), cpu_time(libc::RUSAGE_CHILDREN) - cpu_before);
    drop(running);
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?} ended with {}: {errors}", output.status);
    Ok((output.stdout, Cost { elapsed, cpu, private_bytes: observer.join().expect("it only reads a file") }))
}

/// Returns the CPU time of all threads of this process.
pub(crate) fn own_cpu_time() -> Duration {
    cpu_time(libc::RUSAGE_SELF)
}

/// Returns the CPU time of a running process.
#[cfg(target_os = "linux")]
pub(crate) fn cpu_time_of(process: i32) -> Option<Duration> {
    let (mut clock, mut time) = (0, MaybeUninit::<libc::timespec>::zeroed());
    // SAFETY: the pointers are valid, and the struct consists of numbers, for which zeros are valid too.
    let time = unsafe {
        let is_known = libc::clock_getcpuclockid(process, &raw mut clock) == 0
            && libc::clock_gettime(clock, time.as_mut_ptr()) == 0;
        is_known.then_some(time.assume_init())?
    };
    Some(Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
}

/// Only Linux tells the CPU time of a running process.
#[cfg(not(target_os = "linux"))]
pub(crate) fn cpu_time_of(_process: i32) -> Option<Duration> {
    None
}

/// Stops Linux from delaying the timers of this thread by 50 µs, which would count as latency.
pub(crate) fn wake_up_on_time() {
    #[cfg(target_os = "linux")]
    // SAFETY: this call takes only numbers.
    unsafe {
        libc::prctl(libc::PR_SET_TIMERSLACK, libc::c_ulong::from(1_u8));
    }
}

/// Adds the time in the program and in the kernel.
fn cpu_time(whose: libc::c_int) -> Duration {
    let mut usage = MaybeUninit::<libc::rusage>::zeroed();
    // SAFETY: the pointer is valid, and the struct consists of numbers, for which zeros are valid too.
    let usage = unsafe {
        libc::getrusage(whose, usage.as_mut_ptr());
        usage.assume_init()
    };
    let duration = |time: libc::timeval| Duration::new(time.tv_sec as u64, 1000 * time.tv_usec as u32);
    duration(usage.ru_utime) + duration(usage.ru_stime)
}
