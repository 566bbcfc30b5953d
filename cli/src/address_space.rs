//! Leaves a limited address space to the records.
//!
//! glibc reserves 64 MiB of it for each thread that allocates. Under `ulimit -v`, these arenas alone can reach the limit.

use std::os::unix::process::CommandExt;
use std::process::Command;
use std::{env, fs};

const VARIABLE: &str = "MALLOC_ARENA_MAX";

/// Address space for each arena that is allowed.
const BYTES_PER_ARENA: u64 = 512 << 20;

/// Replaces the process by one with few arenas if its address space is limited, because glibc reads the variable only at the start.
pub(crate) fn limit_arenas() {
    let (Some(limit), None) = (limit(), env::var_os(VARIABLE)) else { return };
    let mut arguments = env::args_os();
    let (Ok(program), Some(name)) = (env::current_exe(), arguments.next()) else { return };
    let arenas = (limit / BYTES_PER_ARENA).max(2);
    // If this fails, the process goes on as it is.
    let _ = Command::new(program).arg0(name).args(arguments).env(VARIABLE, arenas.to_string()).exec();
}

/// Returns the limit in bytes, if there is one.
fn limit() -> Option<u64> {
    let limits = fs::read_to_string("/proc/self/limits").ok()?;
    limits.split_once("Max address space")?.1.split_whitespace().next()?.parse().ok()
}
