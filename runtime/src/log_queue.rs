//! Writes the log on a thread of its own, so that a closed, full or unread log blocks nothing else.

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Write};
use std::sync::{Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use hollowcast::internal::{tasks, warnings};

/// New lines are dropped while this much waits to be written.
const QUEUE_BYTES: usize = 1 << 20;
/// The wait for a line that has none before it. A working log is then in order with other output, and complete after a crash.
const LINE_WAIT: Duration = Duration::from_millis(20);
/// The wait for the remaining lines when the process exits.
const EXIT_WAIT: Duration = Duration::from_secs(1);

/// The queue of standard error.
pub(crate) static STDERR: LogQueue = LogQueue::new();
/// The queue of standard output, for services that print their progress there.
pub static STDOUT: LogQueue = LogQueue::new();

/// A bounded queue in front of an output.
pub struct LogQueue {
    is_started: OnceLock<bool>,
    state: Mutex<State>,
    filled: Condvar,
    emptied: Condvar,
}

struct State {
    lines: VecDeque<Vec<u8>>,
    /// Includes the line that is being written.
    bytes: usize,
    dropped: u64,
}

impl LogQueue {
    const fn new() -> Self {
        let state = Mutex::new(State { lines: VecDeque::new(), bytes: 0, dropped: 0 });
        Self { is_started: OnceLock::new(), state, filled: Condvar::new(), emptied: Condvar::new() }
    }

    /// Starts the thread that writes to `output`. Only the first call has an effect.
    pub fn start(&'static self, mut output: impl Write + Send + 'static) {
        self.is_started.get_or_init(|| {
            let started = tasks::spawn_thread("log", move || self.drain(&mut output));
            let warn = |error| {
                warnings::warn(&format!("writes to the log can block, because it has no thread: {error}"));
            };
            started.map_err(warn).is_ok()
        });
    }

    /// Queues a line, or drops it if the queue is full. Returns `false` if the queue was not started, so that the caller must write the line.
    pub fn offer(&self, line: &[u8]) -> bool {
        if self.is_started.get() != Some(&true) {
            return false;
        }
        let mut state = self.state();
        if state.bytes >= QUEUE_BYTES {
            state.dropped += 1;
            return true;
        }
        let is_first = state.bytes == 0;
        state.bytes += line.len();
        state.lines.push_back(line.to_vec());
        drop(state);
        self.filled.notify_one();
        if is_first {
            self.wait_until_empty(LINE_WAIT);
        }
        true
    }

    fn drain(&self, output: &mut impl Write) {
        let mut reported = 0;
        loop {
            let filled = self.filled.wait_while(self.state(), |state| state.lines.is_empty());
            let line = filled.unwrap_or_else(PoisonError::into_inner).lines.pop_front().unwrap_or_default();
            let is_written = write_line(output, &line).is_ok();
            let mut state = self.state();
            state.bytes -= line.len();
            state.dropped += u64::from(!is_written);
            let (is_empty, lost) = (state.bytes == 0, state.dropped - reported);
            drop(state);
            self.emptied.notify_all();
            if is_written && is_empty && lost > 0 {
                reported += lost;
                warnings::warn(&format!(
                    "{lost} log lines were dropped, because the log was closed, full or not read"
                ));
            }
        }
    }

    fn wait_until_empty(&self, limit: Duration) {
        drop(self.emptied.wait_timeout_while(self.state(), limit, |state| state.bytes > 0));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Unlike `write_all`, this also waits for a pipe that another process has made non-blocking.
fn write_line(output: &mut impl Write, mut rest: &[u8]) -> io::Result<()> {
    while !rest.is_empty() {
        match output.write(rest) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(written) => rest = &rest[written..],
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                std::thread::sleep(LINE_WAIT);
            }
            Err(error) => return Err(error),
        }
    }
    output.flush()
}

/// Returns the number of lines that are missing in the log.
#[must_use]
pub fn dropped() -> u64 {
    [&STDOUT, &STDERR].iter().map(|queue| queue.state().dropped).sum()
}

/// Waits a moment for the queued lines. Call it before the process exits.
pub fn flush() {
    STDOUT.wait_until_empty(EXIT_WAIT);
    STDERR.wait_until_empty(EXIT_WAIT);
}

/// Ends the process after [`flush`].
pub fn flush_and_exit(status: i32) -> ! {
    flush();
    std::process::exit(status)
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader};
    use std::os::unix::net::UnixStream;

    use super::*;

    #[test]
    fn an_unread_log_keeps_whole_lines_up_to_the_limit_and_then_continues() {
        static QUEUES: [LogQueue; 2] = [LogQueue::new(), LogQueue::new()];
        for (queue, is_non_blocking) in QUEUES.iter().zip([false, true]) {
            let (reader, writer) = UnixStream::pair().unwrap();
            reader.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
            writer.set_nonblocking(is_non_blocking).unwrap();
            queue.start(writer);
            let line = "x".repeat(16 * 1024 - 1);
            (0..256).for_each(|_| assert!(queue.offer(format!("{line}\n").as_bytes())));
            let kept = 256 - queue.state().dropped;
            assert!((64..192).contains(&kept), "{kept} lines are not 1 MiB and the buffer of a socket");
            let mut lines = BufReader::new(reader).lines().map(Result::unwrap);
            (0..kept).for_each(|_| assert_eq!(lines.next().unwrap(), line));
            queue.offer(b"again\n");
            assert_eq!(lines.next().unwrap(), "again");
        }
    }
}
