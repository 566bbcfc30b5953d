//! The binary `hollowcast`.

#![deny(unsafe_code)]

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod address_space;
#[cfg(target_env = "musl")]
mod allocator;
#[cfg(target_env = "musl")]
mod resolver;

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    address_space::limit_arenas();
    #[cfg(target_env = "musl")]
    allocator::return_memory_at_once();
    hollowcast_cli::run_as_version(hollowcast_commit::version!())
}
