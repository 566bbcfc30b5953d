//! The binary `hollowcast`.

#![deny(unsafe_code)]

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod address_space;
// With `clippy`, the lints reach these modules on every system.
#[cfg(any(target_env = "musl", clippy))]
mod allocator;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod large_blocks;
#[cfg(any(target_env = "musl", clippy))]
mod resolver;

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    address_space::limit_arenas();
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    large_blocks::return_when_serving();
    #[cfg(any(target_env = "musl", clippy))]
    allocator::return_memory_at_once();
    hollowcast_cli::run(hollowcast_commit::version!())
}
