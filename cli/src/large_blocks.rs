//! Keeps glibc from holding on to the memory of finished requests.
//!
//! Once a large block has been freed, glibc takes blocks of up to 32 MiB from the arena of the calling thread, and each
//! arena keeps what it has had. Requests run on many threads, so the arenas would add up to more than their budgets.

use std::env;
use std::ffi::c_int;

/// Blocks of this size are returned to the system when they are freed.
const LARGE_BYTES: c_int = 1 << 20;

/// Changes the allocator only for `serve`, because other commands have no budgets, and reuse their large blocks.
#[allow(unsafe_code)]
pub(crate) fn return_when_serving() {
    if env::args_os().any(|argument| argument == "serve") {
        // SAFETY: the calls only store numbers, and `main` makes them before any other thread exists.
        unsafe {
            libc::mallopt(libc::M_MMAP_THRESHOLD, LARGE_BYTES);
            libc::mallopt(libc::M_TRIM_THRESHOLD, LARGE_BYTES);
        }
    }
}
