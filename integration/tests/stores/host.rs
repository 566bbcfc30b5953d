//! Runs the program against a bucket.

use anyhow::{Result, ensure};
use hollowcast_integration::{Bucket, Services};
use tempfile::TempDir;
use tokio::process::Command;

/// A folder with two releases of a dataset, `1.csv` and `2.csv`.
pub(crate) struct Host(pub(crate) TempDir);

impl Host {
    pub(crate) fn new() -> Result<Self> {
        let folder = tempfile::tempdir()?;
        for runways in [1, 2] {
            std::fs::write(
                folder.path().join(format!("{runways}.csv")),
                format!("icao,runways\nEDDB,{runways}\n"),
            )?;
        }
        Ok(Self(folder))
    }

    /// Runs a command, in which `URL` is the dataset `airports` in `bucket`. It must end with `status`, and print `expected`.
    pub(crate) async fn run(&self, bucket: &Bucket, line: &str, status: i32, expected: &str) -> Result<()> {
        let (mut command, state) = (Command::new(Services::program()?), tempfile::tempdir()?);
        command
            .args(line.replace("URL", &format!("{}/airports", bucket.url)).split(' '))
            .current_dir(&self.0);
        command.env_clear().envs(bucket.environment()).env("HOME", self.0.path());
        command.envs(std::env::var_os("LLVM_PROFILE_FILE").map(|file| ("LLVM_PROFILE_FILE", file)));
        let output = command.env("HOLLOWCAST_STATE_DIR", state.path()).kill_on_drop(true).output().await?;
        let text = String::from_utf8([output.stdout, output.stderr].concat())?;
        ensure!(
            output.status.code() == Some(status) && text.contains(expected),
            "`{line}`: expected status {status} and {expected:?}, found {}:\n{text}",
            output.status
        );
        Ok(())
    }
}
