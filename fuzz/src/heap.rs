//! An allocator that notices when the heap of the process outgrows a limit.

#![allow(unsafe_code)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::backtrace::Backtrace;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

static USED: AtomicUsize = AtomicUsize::new(0);
static LIMIT: AtomicUsize = AtomicUsize::new(usize::MAX);
static EXCESS: Mutex<Option<Excess>> = Mutex::new(None);

/// The allocation that passed the limit.
pub(crate) struct Excess {
    pub(crate) bytes: usize,
    pub(crate) place: Backtrace,
}

/// Runs `work`, during which the heap may grow by `bytes`.
pub(crate) fn within<T>(bytes: usize, work: impl FnOnce() -> T) -> Result<T, Excess> {
    LIMIT.store(USED.load(Relaxed) + bytes, Relaxed);
    let done = work();
    LIMIT.store(usize::MAX, Relaxed);
    EXCESS.lock().unwrap().take().map_or(Ok(done), Err)
}

fn count(bytes: usize) {
    let used = USED.fetch_add(bytes, Relaxed).saturating_add(bytes);
    // The limit is lifted first, because a backtrace allocates.
    if used > LIMIT.load(Relaxed)
        && LIMIT.swap(usize::MAX, Relaxed) != usize::MAX
        && let Ok(mut excess) = EXCESS.lock()
    {
        *excess = Some(Excess { bytes, place: Backtrace::force_capture() });
    }
}

struct Counting;

#[global_allocator]
static COUNTING: Counting = Counting;

// SAFETY: the system's allocator does all the work, and counting does not unwind.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size());
        // SAFETY: the caller keeps the contract of this method.
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size());
        // SAFETY: the caller keeps the contract of this method.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        USED.fetch_sub(layout.size(), Relaxed);
        // SAFETY: the caller keeps the contract of this method.
        unsafe { System.dealloc(memory, layout) }
    }
}
