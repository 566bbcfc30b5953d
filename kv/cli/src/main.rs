//! The binary `hollowcast-kv`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    hollowcast_kv::run_as_version(hollowcast_commit::version!())
}
