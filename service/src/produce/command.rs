//! A command whose output is published. Messages never repeat the command, which may contain a password.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::process::ExitStatus;
use std::time::Duration;

use hollowcast::Result;
use hollowcast::error::{Classify, ErrorKind};
use hollowcast_records::ingest::{self, Delimiter, Format};
use hollowcast_records::publication::Typed;
use tokio::time::{Instant, sleep_until};

use super::configuration::SourceConfiguration;
use crate::shell;

/// The end of the messages of a failed command that is logged.
const SHOWN_BYTES: u64 = 2000;

/// The status of a shell whose command was ended by SIGPIPE.
const CLOSED_PIPE: i32 = 141;
const CLOSED_PIPE_ADVICE: &str = "; a stage of the pipe, such as head, stopped reading before the previous one had finished: use one that reads all input, such as sed -n 1,20p";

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
pub(super) enum CommandError {
    #[error("source.command cannot be run: {0}; it needs the shell sh, and room in /tmp or TMPDIR")]
    NotRun(#[from] io::Error),
    #[error("source.command was ended after {0}: raise source.timeout if it needs longer")]
    TooSlow(humantime::Duration),
    #[error("source.command failed with {status}{messages}{advice}")]
    Failed { status: ExitStatus, messages: String, advice: &'static str },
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
        let output = self.run().await?;
        let name = "the output of source.command".to_owned();
        let source = ingest::Source::new(name.clone(), output, self.format)?.delimited_by(self.delimiter);
        Ok((vec![Typed { type_name: None, value: source }], name))
    }

    /// Runs the command in a shell. Returns the file with its output.
    async fn run(&self) -> Result<File, CommandError> {
        let (output, messages) = (tempfile::tempfile()?, tempfile::tempfile()?);
        let mut command = shell::command(&self.command);
        command.stdout(output.try_clone()?).stderr(messages.try_clone()?);
        let status =
            shell::run(command, self.timeout).await?.ok_or(CommandError::TooSlow(self.timeout.into()))?;
        if status.success() {
            return Ok(output);
        }
        let messages = end_of(messages)?;
        let advice = if status.code() == Some(CLOSED_PIPE) { CLOSED_PIPE_ADVICE } else { "" };
        Err(CommandError::Failed { status, messages, advice })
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
