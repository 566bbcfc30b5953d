//! Lets the child of a fork release the files of its parent, which would otherwise stay on the disk as long as it lives.
//!
//! The child cannot drop the consumers that own them: their threads are gone, perhaps with locks and in the middle of a
//! load. So it leaks them, and finds their descriptors and mappings in `/proc`. Without `/proc`, it keeps them.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use hollowcast::internal::prelude::*;
use hollowcast::internal::state::scan::ColumnOwner;
use pyo3::prelude::*;

use crate::descriptors;
use crate::dicts::Dicts;
use crate::string_cache::StringCache;

/// The folders of a state directory in which the library keeps files open.
const FOLDERS: [&str; 4] = ["segments", "tmp", "consumers", "signed"];

/// Locked only under the global interpreter lock, and therefore never during a fork.
static FILES: Mutex<Files> = Mutex::new(Files {
    directories: BTreeSet::new(),
    readings: Vec::new(),
    inherited: Vec::new(),
    columns: Vec::new(),
    inherited_columns: Vec::new(),
});

struct Files {
    /// The state directories that this process or its ancestors have used.
    directories: BTreeSet<PathBuf>,
    readings: Vec<Weak<Reading>>,
    /// The addresses of the inherited mappings that are not released yet.
    inherited: Vec<Range<usize>>,
    /// The tables in which filters of this process may have built columns. A consumer can outlive their readings.
    columns: Vec<ColumnOwner>,
    /// Those of its ancestors, unless their columns were dropped.
    inherited_columns: Vec<ColumnOwner>,
}

/// Shows that Python can read a state. Each object that can do so must hold one.
pub(crate) struct Reading {
    state: Weak<hollowcast::State>,
    pub(crate) dicts: Arc<Dicts>,
    /// No other state shares it, so that erased values leave memory.
    pub(crate) strings: Mutex<StringCache>,
}

impl Reading {
    pub(crate) fn new(_: Python<'_>, state: &Arc<hollowcast::State>, dicts: Arc<Dicts>) -> Arc<Self> {
        let reading = Arc::new(Self { state: Arc::downgrade(state), dicts, strings: Mutex::default() });
        let mut files = files();
        files.readings.retain(|reading| reading.strong_count() > 0);
        files.readings.push(Arc::downgrade(&reading));
        let owners = state.column_owners();
        files.columns.retain(|known| known.is_alive() && !owners.contains(known));
        files.columns.extend(owners);
        reading
    }

    pub(crate) fn is_of(&self, state: &Arc<hollowcast::State>) -> bool {
        self.state.as_ptr() == Arc::as_ptr(state)
    }
}

impl Drop for Reading {
    fn drop(&mut self) {
        files().release_unread();
    }
}

fn files() -> MutexGuard<'static, Files> {
    FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the states that Python can read.
pub(crate) fn readable_states() -> Vec<Arc<hollowcast::State>> {
    files().states().collect()
}

/// Notes that this process is about to open files in a state directory.
pub(crate) fn note_directory(_: Python<'_>, directory: Option<PathBuf>) {
    files().directories.extend(directory);
}

/// Releases the files of the parent. Those of a state that Python holds follow when it is dropped.
#[pyfunction]
pub(crate) fn release_inherited() {
    let mut files = files();
    let columns = std::mem::take(&mut files.columns);
    files.inherited_columns.extend(columns);
    let roots = files.directories.iter().filter_map(|directory| directory.canonicalize().ok());
    let folders: Vec<_> = roots.flat_map(|root| FOLDERS.map(|folder| root.join(folder))).collect();
    if folders.is_empty() {
        return files.release_unread();
    }
    let is_ours = |path: &Path| folders.iter().any(|folder| path.starts_with(folder));
    // Dropping them would close descriptors whose numbers a daemon may have used again.
    files.states().for_each(std::mem::forget);
    // A mapping keeps the lock of its file without a descriptor.
    if let (Ok(null), Ok(open)) = (File::open("/dev/null"), fs::read_dir("/proc/self/fd")) {
        let ours = open.flatten().filter(|link| fs::read_link(link.path()).is_ok_and(|path| is_ours(&path)));
        let numbers = ours.filter_map(|link| link.file_name().to_str()?.parse().ok());
        numbers.for_each(|number| descriptors::replace(number, null.as_raw_fd()));
    }
    let maps = fs::read("/proc/self/maps").unwrap_or_default();
    let mappings = maps.split(|byte| *byte == b'\n').filter_map(mapping);
    files.inherited = mappings.filter(|(_, path)| is_ours(path)).map(|(range, _)| range).collect();
    files.release_unread();
}

/// Parses a line of `/proc/self/maps` that names a file.
fn mapping(line: &[u8]) -> Option<(Range<usize>, &Path)> {
    let (numbers, path) = line.split_at(line.iter().position(|byte| *byte == b'/')?);
    let mut addresses = str::from_utf8(numbers).ok()?.split(['-', ' ']);
    let mut address = || usize::from_str_radix(addresses.next()?, 16).ok();
    Some((address()?..address()?, Path::new(OsStr::from_bytes(path))))
}

impl Files {
    fn states(&self) -> impl Iterator<Item = Arc<hollowcast::State>> {
        self.readings.iter().filter_map(|reading| reading.upgrade()?.state.upgrade())
    }

    /// Frees the inherited columns that Python cannot read. Their leaked states would keep erased values in them.
    fn drop_unread_columns(&mut self) {
        if self.inherited_columns.is_empty() {
            return;
        }
        let read: Vec<_> = self.states().flat_map(|state| state.column_owners()).collect();
        self.inherited_columns
            .extract_if(.., |owner| !read.contains(owner))
            .for_each(|owner| owner.drop_columns());
    }

    #[allow(unsafe_code)]
    fn release_unread(&mut self) {
        self.drop_unread_columns();
        if self.inherited.is_empty() {
            return;
        }
        let read: Vec<_> = self.states().flat_map(|state| state.addresses()).collect();
        let is_unread = |range: &mut Range<usize>| {
            read.iter().all(|read| read.end <= range.start || range.end <= read.start)
        };
        for range in self.inherited.extract_if(.., is_unread) {
            let flags = libc::MAP_FIXED | libc::MAP_PRIVATE | libc::MAP_ANON;
            // SAFETY: the range is a mapping that the library made before the fork. Its threads have stayed in the parent, and
            // Python reaches it only through a `Reading`. The addresses stay reserved, so its owner can still unmap them.
            unsafe { libc::mmap(range.start as *mut _, range.len(), libc::PROT_NONE, flags, -1, 0) };
        }
    }
}
