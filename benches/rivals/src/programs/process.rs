//! A program in another language, which answers each command with a line of numbers.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result};

/// The process ends when its input is closed.
pub(crate) struct Process(Child);

impl Process {
    /// Starts `command`. The error tells the user to install `needed`.
    pub(crate) fn start(command: &mut Command, needed: &str) -> Result<Self> {
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let name = command.get_program().display();
        Ok(Self(child.with_context(|| format!("cannot start {name}: install {needed}"))?))
    }

    /// Sends `input` without waiting. A call with no input returns the reply.
    pub(crate) fn send(&mut self, input: &[u8]) -> Result<()> {
        Ok(self.0.stdin.as_mut().expect("it is piped").write_all(input)?)
    }

    /// Sends `input`, and returns the numbers of the reply.
    pub(crate) fn call<const N: usize>(&mut self, input: &[u8]) -> Result<[u64; N]> {
        self.call_in_steps(input, || {})
    }

    /// Does the same, and runs `prepare` whenever the process waits before a measured step.
    pub(crate) fn call_in_steps<const N: usize>(
        &mut self,
        input: &[u8],
        mut prepare: impl FnMut(),
    ) -> Result<[u64; N]> {
        self.send(input)?;
        let mut reply = self.read_line()?;
        while reply.trim_end() == "waiting" {
            prepare();
            self.send(b"\n")?;
            reply = self.read_line()?;
        }
        let numbers: Vec<u64> = reply.split_whitespace().flat_map(str::parse).collect();
        numbers.try_into().ok().with_context(|| format!("expected {N} numbers, found {reply:?}"))
    }

    fn read_line(&mut self) -> Result<String> {
        let mut line = String::new();
        BufReader::new(self.0.stdout.as_mut().expect("it is piped")).read_line(&mut line)?;
        Ok(line)
    }
}

impl Drop for Process {
    /// Closes the input and waits, so that nothing writes to the folder of the contest while it is deleted.
    fn drop(&mut self) {
        let _ = self.0.wait();
    }
}
