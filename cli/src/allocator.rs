//! The allocator of the static program. That of musl is slow with several threads.

use std::ffi::{c_int, c_long};

#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// `mi_option_purge_delay` of `mimalloc.h`, for which the crate has no constant.
const PURGE_DELAY: c_int = 15;

/// Makes mimalloc return free memory to the system at once, unless `MIMALLOC_PURGE_DELAY` is set.
///
/// With its usual delay, a publish takes a sixth more memory, and an idle service keeps what its start has freed.
#[allow(unsafe_code)]
pub(crate) fn return_memory_at_once() {
    unsafe extern "C" {
        fn mi_option_set_default(option: c_int, value: c_long);
    }
    // SAFETY: the call only stores a number, and `main` makes it before any other thread exists.
    unsafe { mi_option_set_default(PURGE_DELAY, 0) };
}
