//! A command whose output is published. Messages never repeat the command, which may contain a password.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use hollowcast::Result;
use hollowcast::error::{Classify, ErrorKind};
use hollowcast_records::ingest::{self, Delimiter, Format};
use hollowcast_records::publication::Typed;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::Command;
use tokio::time::{Instant, sleep_until, timeout};

use super::configuration::SourceConfiguration;

/// The end of the messages of a failed command that is logged.
const SHOWN_BYTES: u64 = 2000;

/// A command that runs from time to time.
pub(super) struct CommandSource {
    command: String,
    format: Option<Format>,
    delimiter: Option<Delimiter>,
    every: Duration,
    timeout: Duration,
    due: Instant,
}

/// The command failed, so its output is incomplete.
#[derive(Debug, thiserror::Error)]
enum CommandError {
    #[error("source.command cannot be run: {0}")]
    NotRun(#[from] io::Error),
    #[error("source.command was ended after {0}: raise source.timeout if it needs longer")]
    TooSlow(humantime::Duration),
    #[error("source.command failed with {status}{messages}")]
    Failed { status: ExitStatus, messages: String },
}

impl Classify for CommandError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Unavailable
    }
}

impl CommandSource {
    pub(super) fn new(command: &str, configuration: &SourceConfiguration) -> Self {
        Self {
            command: command.to_owned(),
            format: configuration.format,
            delimiter: configuration.delimiter,
            every: configuration.every,
            timeout: configuration.timeout,
            due: Instant::now(),
        }
    }

    /// Runs the command again after `pause`.
    pub(super) fn retry_in(&mut self, pause: Duration) {
        self.due = self.due.min(Instant::now() + pause);
    }

    /// Runs the command when it is due. Returns its output with a name for it.
    pub(super) async fn next(&mut self) -> Result<(Vec<Typed<ingest::Source>>, String)> {
        sleep_until(self.due).await;
        self.due = Instant::now() + self.every;
        let output = timeout(self.timeout, self.run())
            .await
            .map_err(|_| CommandError::TooSlow(self.timeout.into()))??;
        let name = "the output of source.command".to_owned();
        let source = ingest::Source::new(name.clone(), output, self.format)?.delimited_by(self.delimiter);
        Ok((vec![Typed { type_name: None, value: source }], name))
    }

    /// Runs the command in a shell. Returns the file with its output.
    async fn run(&self) -> Result<File, CommandError> {
        let (output, messages) = (tempfile::tempfile()?, tempfile::tempfile()?);
        let mut command = Command::new("sh");
        command.arg("-c").arg(&self.command).stdin(Stdio::null());
        command.stdout(output.try_clone()?).stderr(messages.try_clone()?);
        // The group contains all processes of a pipe.
        let mut shell = command.process_group(0).spawn()?;
        let mut group = Group(shell.id().and_then(|id| Pid::from_raw(id as i32)));
        let status = shell.wait().await?;
        group.0 = None;
        if status.success() {
            return Ok(output);
        }
        let messages = end_of(messages)?;
        Err(CommandError::Failed { status, messages })
    }
}

/// The processes of a running command, which end when this is dropped.
struct Group(Option<Pid>);

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // Fails if they have just ended.
            let _ = kill_process_group(group, Signal::TERM);
        }
    }
}

/// Returns the end of the messages, after a colon.
fn end_of(mut messages: File) -> io::Result<String> {
    let length = messages.metadata()?.len();
    messages.seek(SeekFrom::Start(length.saturating_sub(SHOWN_BYTES)))?;
    let mut end = Vec::new();
    messages.read_to_end(&mut end)?;
    let end = String::from_utf8_lossy(&end).trim().to_owned();
    Ok(if end.is_empty() { end } else { format!(": {end}") })
}
