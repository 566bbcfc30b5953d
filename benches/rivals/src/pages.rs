//! Gives each program the same kind of free memory, and counts the pages of files.
//!
//! A virtual machine returns free pages to its host after a few seconds. Such a page then takes ten times as
//! long to clear as one that was just in use, so a program would pay for whatever ran before it.

use std::fs::{self, File};
use std::hint::black_box;
use std::io;
use std::path::Path;

use memmap2::{Mmap, MmapMut};

/// More memory than any program takes for each record that it starts with, its files included.
const BYTES_A_RECORD: usize = 500;
const SMALL_PAGE_BYTES: usize = 4096;

/// The free pages that a measured step finds.
#[derive(Clone, Copy)]
pub(crate) enum Pages {
    /// Whatever the step before has left. This costs no time, and suits steps whose figures are discarded.
    Any,
    /// Pages that were just in use, enough for so many records.
    Warm(usize),
}

impl Pages {
    /// Prepares a first publication, which takes twice the memory of a start.
    pub(crate) fn before_publishing(self) {
        if let Self::Warm(records) = self {
            warm(2 * records);
        }
    }

    /// Prepares any other step.
    pub(crate) fn before_step(self) {
        if let Self::Warm(records) = self {
            warm(records);
        }
    }
}

/// Uses and frees the memory that a start with so many records needs.
pub(crate) fn warm(records: usize) {
    let bytes = records * BYTES_A_RECORD;
    // The system takes small pages from other lists than huge ones.
    let maps = [bytes, bytes / 4].map(|bytes| MmapMut::map_anon(bytes).expect("the machine has memory"));
    // Without huge pages, it only takes longer.
    #[cfg(target_os = "linux")]
    let _ = maps[0].advise(memmap2::Advice::HugePage);
    let mut used = maps;
    for map in &mut used {
        map.iter_mut().step_by(SMALL_PAGE_BYTES).for_each(|byte| *byte = 1);
    }
    black_box(used);
}

/// Asks `mincore` about a file, or about all files below a folder. A file that was deleted meanwhile has no bytes.
pub(crate) fn resident_bytes(path: &Path) -> io::Result<u64> {
    let bytes = match path.is_dir() {
        true => fs::read_dir(path).and_then(|all| all.map(|entry| resident_bytes(&entry?.path())).sum()),
        false => File::open(path).and_then(|file| resident_bytes_of(&file)),
    };
    match bytes {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(0),
        bytes => bytes,
    }
}

fn resident_bytes_of(file: &File) -> io::Result<u64> {
    // SAFETY: the mapping is never read, and `sysconf` takes only a number.
    let (map, page) = unsafe { (Mmap::map(file)?, libc::sysconf(libc::_SC_PAGESIZE) as usize) };
    let mut pages = vec![0_u8; map.len().div_ceil(page)];
    // SAFETY: the call writes one byte for each page of the mapping, for which `pages` has room.
    match unsafe { libc::mincore(map.as_ptr().cast_mut().cast(), map.len(), pages.as_mut_ptr().cast()) } {
        0 => Ok(pages.iter().map(|state| u64::from(state & 1) * page as u64).sum()),
        _ => Err(io::Error::last_os_error()),
    }
}
