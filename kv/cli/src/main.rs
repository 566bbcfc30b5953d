//! The binary `hollowcast-kv`.

#![deny(unsafe_code)]

#[cfg(target_env = "musl")]
mod resolver;

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    hollowcast_kv::run(hollowcast_commit::version!())
}
