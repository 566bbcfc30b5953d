//! Server processes.

use std::fs::File;
use std::io::{Seek, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use tempfile::TempDir;

/// Much longer than any server takes, also on a busy machine.
const PATIENCE: Duration = Duration::from_secs(90);
const LOG: &str = "server.log";

/// A server in a process of its own, with its data in a temporary folder. It is killed when this is dropped.
#[derive(Debug)]
pub struct Process {
    name: &'static str,
    command: Command,
    ready: Ready,
    running: Option<Child>,
    folder: TempDir,
}

/// How a server shows that it is ready.
#[derive(Debug)]
pub(crate) enum Ready {
    /// It answers a GET of this URL with success.
    Answers(String),
    /// It prints this text.
    Prints(&'static str),
}

impl Process {
    /// Starts a server and waits until it is ready. Its working directory is `folder`.
    pub(crate) async fn start(
        name: &'static str,
        folder: TempDir,
        mut command: Command,
        ready: Ready,
    ) -> anyhow::Result<Self> {
        let log = File::create(folder.path().join(LOG))?;
        command.current_dir(&folder).stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        let mut process = Self { name, command, ready, running: None, folder };
        process.restart().await?;
        Ok(process)
    }

    /// Kills the server at once, as a crash does. Its data stay.
    pub fn kill(&mut self) {
        if let Some(mut server) = self.running.take() {
            // Fails only if the server has ended.
            let _ = server.kill();
            let _ = server.wait();
        }
    }

    /// Starts the server again, with the same port and data, and waits until it is ready.
    pub async fn restart(&mut self) -> anyhow::Result<()> {
        self.kill();
        let printed = self.log()?.len();
        let name = self.name;
        self.running =
            Some(self.command.spawn().with_context(|| format!("cannot start the test server {name}"))?);
        let begun = Instant::now();
        while !self.is_ready(printed).await? {
            let ended = self.running.as_mut().expect("it was started").try_wait()?;
            let log = || self.log().unwrap_or_else(|error| error.to_string());
            if let Some(status) = ended {
                bail!("the test server {name} ended before it was ready ({status}):\n{}", log());
            }
            if begun.elapsed() > PATIENCE {
                bail!("the test server {name} is not ready after {PATIENCE:?}:\n{}", log());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(())
    }

    /// The temporary folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Everything that the server has printed.
    pub fn log(&self) -> std::io::Result<String> {
        Ok(String::from_utf8_lossy(&std::fs::read(self.folder().join(LOG))?).into_owned())
    }

    async fn is_ready(&self, printed: usize) -> anyhow::Result<bool> {
        Ok(match &self.ready {
            Ready::Prints(text) => self.log()?.get(printed..).is_some_and(|new| new.contains(text)),
            Ready::Answers(url) => reqwest::get(url).await.is_ok_and(|answer| answer.status().is_success()),
        })
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Runs a command with `input` to its end, and returns its output. An exit status other than 0 is an error.
pub fn output_of(command: &mut Command, input: &[u8]) -> anyhow::Result<Vec<u8>> {
    let mut file = tempfile::tempfile()?;
    file.write_all(input)?;
    file.rewind()?;
    let output = command.stdin(file).output().with_context(|| format!("cannot start {command:?}"))?;
    ensure!(output.status.success(), "{command:?} failed: {}", String::from_utf8_lossy(&output.stderr));
    Ok(output.stdout)
}
