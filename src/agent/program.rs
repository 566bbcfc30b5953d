//! The process of a reader: how it has ended, and what its conversations share (keeps semantics 33).

use std::os::fd::OwnedFd;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use rustix::process::Pid;
use tokio::time::Instant;

use super::reader::Reader;
use crate::fleet::Death;

/// The conversations that end within this time have lost their process together.
const TOGETHER: Duration = Duration::from_secs(1);
/// A signal for a group of processes can end the reader this much sooner than the agent handles it.
const SIGNAL_DELAY: Duration = Duration::from_millis(10);
/// The statuses of `wait` after an orderly stop: success, `SIGINT`, `SIGTERM`, and the codes with which a JVM exits after these signals.
const ORDERLY: [i32; 5] = [0, 2, 15, 130 << 8, 143 << 8];

static PROGRAMS: Mutex<Vec<Weak<Program>>> = Mutex::new(Vec::new());

/// The process at the other end of conversations.
#[derive(Default)]
pub struct Program {
    id: Option<Pid>,
    /// A pidfd, which outlasts the process.
    handle: Option<OwnedFd>,
    readers: Mutex<Vec<Weak<Reader>>>,
    /// Each load of a version holds a clone.
    pub(super) loads: Arc<()>,
    lost_in_load: Mutex<Option<Instant>>,
}

impl Program {
    /// Finds the process `id`. All that the agent cannot see, such as those of other containers, count as one.
    #[must_use]
    pub fn with_id(id: Option<i32>) -> Arc<Self> {
        let (id, mut programs) = (id.filter(|id| *id > 0).and_then(Pid::from_raw), locked(&PROGRAMS));
        programs.retain(|program| program.strong_count() > 0);
        programs.iter().filter_map(Weak::upgrade).find(|program| program.id == id).unwrap_or_else(|| {
            #[cfg(target_os = "linux")]
            let handle =
                id.and_then(|id| rustix::process::pidfd_open(id, rustix::process::PidfdFlags::empty()).ok());
            #[cfg(not(target_os = "linux"))]
            let handle = None;
            let program = Arc::new(Self { id, handle, ..Self::default() });
            programs.push(Arc::downgrade(&program));
            program
        })
    }

    /// Adds a reader that answers `release`.
    pub(super) fn add(&self, reader: &Arc<Reader>) {
        let mut readers = locked(&self.readers);
        readers.retain(|reader| reader.strong_count() > 0);
        readers.push(Arc::downgrade(reader));
    }

    /// Returns one such reader of each other process. A garbage collection covers a whole process.
    pub(super) fn neighbours(&self) -> Vec<Arc<Reader>> {
        let programs: Vec<_> = locked(&PROGRAMS).iter().filter_map(Weak::upgrade).collect();
        let others = programs.iter().filter(|other| other.id != self.id);
        others.filter_map(|other| locked(&other.readers).iter().find_map(Weak::upgrade)).collect()
    }

    /// Judges the end of a conversation that the reader has not announced. Returns `None` after an orderly stop.
    pub(super) async fn death(&self) -> Option<Death> {
        let death = {
            let mut lost = locked(&self.lost_in_load);
            if Arc::strong_count(&self.loads) > 1 {
                *lost = Some(Instant::now());
            }
            if lost.is_some_and(|at| at.elapsed() < TOGETHER) { Death::InLoad } else { Death::Other }
        };
        match self.id.map(|id| self.has_stopped(id)) {
            Some(Some(true)) => return None,
            Some(None) => tokio::time::sleep(SIGNAL_DELAY).await,
            _ => (),
        }
        Some(death)
    }

    /// Tells whether the process has ended in good order; `None` if the system does not tell.
    ///
    /// `/proc` has the status until the parent of the process has collected it, and the pidfd from then on, so they are asked in this order.
    fn has_stopped(&self, id: Pid) -> Option<bool> {
        let ending = is_stopping(id);
        let status = self.handle.as_ref().and_then(crate::segment::exit_status);
        status.map(|status| ORDERLY.contains(&status)).or(ending)
    }
}

/// Reads the flags and the exit status, which are the fields 9 and 52 in `proc_pid_stat(5)`.
fn is_stopping(id: Pid) -> Option<bool> {
    const PF_EXITING: u64 = 4;
    let folder = format!("/proc/{}", id.as_raw_nonzero());
    let stat = std::fs::read(format!("{folder}/stat")).ok()?;
    let stat = String::from_utf8_lossy(&stat);
    let fields: Vec<_> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    if fields.get(9 - 3)?.parse::<u64>().ok()? & PF_EXITING == 0 {
        return Some(false);
    }
    // Whoever may not follow this link is shown the status 0.
    let link = std::fs::read_link(format!("{folder}/cwd"));
    let is_hidden = link.is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied);
    let status = fields.get(52 - 3).filter(|_| !is_hidden)?.parse().ok()?;
    Some(ORDERLY.contains(&status))
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
