//! The time and memory that work takes.

use std::mem::MaybeUninit;
use std::process::{Command, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_measure::own_memory::own_memory;

/// The time between two looks at the memory of a process.
const TICK: Duration = Duration::from_millis(10);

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

/// Returns the CPU time of a running process, in steps of 10 ms. Only Linux tells it.
pub(crate) fn cpu_time_of(process: i32) -> Option<Duration> {
    let status = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The fields `utime` and `stime`, counted from the end of the name.
    let ticks = status.rsplit(')').next()?.split_whitespace().skip(11).take(2);
    ticks.map(|ticks| Some(Duration::from_millis(10 * ticks.parse::<u64>().ok()?))).sum()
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
