//! The system calls and instructions that need unsafe code. The proofs use the facts of the [parent module](super).

use std::ffi::{c_int, c_void};
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;

use memmap2::{Mmap, MmapOptions};

use super::WORD_BYTES;

/// Words of a temporary file, mapped. They belong to the page cache and not to the memory of the process.
#[derive(Debug)]
pub(crate) struct MappedWords(Mmap);

impl MappedWords {
    /// Maps a file of whole words. The file must never be written or truncated again.
    pub(crate) fn of_file(file: &File) -> io::Result<Self> {
        map_file(file).map(Self)
    }

    /// Returns the words.
    pub(crate) fn words(&self) -> &[u64] {
        bytemuck::cast_slice(&self.0)
    }

    /// Begins to read `length` words from the index `first`, if they are only on disk. A fault would also read their neighbours, and wait.
    pub(crate) fn read_ahead(&self, first: usize, length: usize) {
        // This is only a hint.
        let _ = self.0.advise_range(memmap2::Advice::WillNeed, first * WORD_BYTES, length * WORD_BYTES);
    }
}

/// Maps a range of a temporary file that must never be written or truncated again, and reads it if it is only on disk.
pub(crate) fn map_range(file: &File, position: u64, length: usize) -> io::Result<Mmap> {
    // SAFETY: as in `map_file`.
    let map = unsafe { MmapOptions::new().offset(position).len(length).map(file) }?;
    match populate(&map) {
        Err(error) if error.kind() != io::ErrorKind::InvalidInput => Err(error),
        _ => Ok(map),
    }
}

/// Maps a file that must never be written or truncated again.
pub(super) fn map_file(file: &File) -> io::Result<Mmap> {
    // SAFETY: a mapping is sound if nobody writes or truncates the file. The callers pass files of the state directory (fact 2), and temporary
    // files without a name, which no other process can open and this process does not write again.
    unsafe { Mmap::map(file) }
}

/// Takes the pages of a file out of the page tables of this process. The next access maps them again.
pub(super) fn unmap_pages(map: &Mmap) {
    // SAFETY: the mapping is shared and read-only, so no page has content of its own, and the next access finds the same bytes in the file (fact 2).
    let _ = unsafe { map.unchecked_advise(memmap2::UncheckedAdvice::DontNeed) };
}

/// Counts the bytes of a mapped file in the page cache. Linux reports all of a file that belongs to another user.
pub(super) fn resident_bytes(map: &Mmap) -> Option<usize> {
    unsafe extern "C" {
        fn mincore(start: *mut c_void, length: usize, pages: *mut u8) -> c_int;
    }
    let page = rustix::param::page_size();
    // When QEMU imitates large pages, the kernel still writes a byte for each of its own.
    let mut pages = vec![0_u8; map.len().div_ceil(page.min(4096))];
    // SAFETY: the call reads no memory, and writes one byte for each page of the range, for which `pages` has room.
    let result = unsafe { mincore(map.as_ptr().cast_mut().cast(), map.len(), pages.as_mut_ptr()) };
    pages.truncate(map.len().div_ceil(page));
    (result == 0).then(|| page * pages.iter().map(|state| usize::from(state & 1)).sum::<usize>())
}

#[cfg(target_os = "linux")]
pub(super) fn populate(map: &Mmap) -> io::Result<()> {
    map.advise(memmap2::Advice::PopulateRead)
}

#[cfg(not(target_os = "linux"))]
pub(super) fn populate(_: &Mmap) -> io::Result<()> {
    Err(io::ErrorKind::InvalidInput.into())
}

/// Returns the status that `wait` has given for the process of `pidfd`. Linux tells it since 6.15.
#[cfg(target_os = "linux")]
pub(crate) fn exit_status(pidfd: &OwnedFd) -> Option<i32> {
    use rustix::ioctl::{Opcode, Updater, ioctl, opcode};

    /// The first edition of `struct pidfd_info`. It begins with a mask, and ends with the status.
    type Info = [u64; 8];
    const PIDFD_GET_INFO: Opcode = opcode::read_write::<Info>(0xFF, 11);
    const PIDFD_INFO_EXIT: u64 = 1 << 3;
    let mut info: Info = [PIDFD_INFO_EXIT, 0, 0, 0, 0, 0, 0, 0];
    // SAFETY: the opcode contains the size of `Info`, and the kernel reads and writes no more than that. Any bytes are a valid `Info`.
    unsafe { ioctl(pidfd, Updater::<PIDFD_GET_INFO, Info>::new(&mut info)) }.ok()?;
    (info[0] & PIDFD_INFO_EXIT != 0).then_some((info[7] >> 32) as i32)
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn exit_status(_: &OwnedFd) -> Option<i32> {
    None
}

/// Begins to load the cache line of `word`. Unlike a read, this does not hold up the instructions after it.
#[inline(always)]
pub(crate) fn prefetch<W: Copy>(word: &W) {
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    // SAFETY: Every x86-64 processor has SSE. A prefetch cannot fault, and changes no memory.
    unsafe {
        std::arch::x86_64::_mm_prefetch::<{ std::arch::x86_64::_MM_HINT_T0 }>(
            std::ptr::from_ref(word).cast(),
        );
    }
    #[cfg(all(target_arch = "aarch64", not(miri)))]
    // SAFETY: A prefetch cannot fault, and changes no memory and no register.
    unsafe {
        std::arch::asm!("prfm pldl1keep, [{}]", in(reg) std::ptr::from_ref(word), options(nostack, readonly, preserves_flags));
    }
    #[cfg(any(miri, not(any(target_arch = "x86_64", target_arch = "aarch64"))))]
    std::hint::black_box(*word);
}
