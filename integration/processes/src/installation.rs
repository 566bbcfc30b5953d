//! Finds the installed servers, and runs the tests that need them.

use std::error::Error;
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};

use anyhow::Context;

use crate::LONGEST_RUN;

/// A server is not installed.
#[derive(Debug)]
pub struct NotInstalled {
    server: &'static str,
    folder: PathBuf,
}

impl fmt::Display for NotInstalled {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { server, folder } = self;
        write!(
            out,
            "the test server {server} is not in {}; install it with `scripts/servers.sh {server}`",
            folder.display()
        )
    }
}

impl Error for NotInstalled {}

/// The folder of a server that `scripts/servers.sh` installed.
pub fn folder_of(server: &'static str) -> Result<PathBuf, NotInstalled> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(2)
        .expect("the crate is in a folder of the repository");
    let servers = std::env::var_os("HOLLOWCAST_SERVERS").unwrap_or_else(|| OsString::from("target/servers"));
    let folder = repository.join(servers).join(server);
    // The file is written last.
    if folder.join("recipe").exists() { Ok(folder) } else { Err(NotInstalled { server, folder }) }
}

/// Finds a program that Cargo has built from a package of the workspace.
pub fn built_program(name: &str, package: &str) -> anyhow::Result<PathBuf> {
    // A test is in `build/PACKAGE/HASH/out`, below the folder of the programs.
    let folders = std::env::current_exe()?;
    let mut candidates = folders.ancestors().skip(1).take(5).map(|folder| folder.join(name));
    let program = candidates.find(|program| program.is_file());
    program.with_context(|| format!("the program {name} is missing; run `cargo build -p {package}`"))
}

/// Runs a test that needs servers. Panics if it fails, if a server is not installed, or after [`LONGEST_RUN`].
pub fn with_servers(test: impl Future<Output = anyhow::Result<()>>) {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let limited = async { tokio::time::timeout(LONGEST_RUN, test).await };
    let ended = runtime.expect("a runtime starts").block_on(limited);
    if let Err(error) =
        ended.with_context(|| format!("the test has not ended after {LONGEST_RUN:?}")).flatten()
    {
        panic!("{error:?}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic = "install it with `scripts/servers.sh nowhere`"]
    fn a_missing_server_fails_the_test() {
        with_servers(async { Ok(folder_of("nowhere").map(drop)?) });
    }
}
