//! A command that runs in the background.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use super::Sandbox;
use super::waiting::{PATIENCE, until};

/// A running service. Its log is a file.
pub(crate) struct Service {
    pub(crate) process: Child,
    log: PathBuf,
}

impl Service {
    pub(crate) fn spawn(sandbox: &Sandbox, name: &str, command: &mut Command) -> Self {
        let log = sandbox.folder().join(format!("{name}.log"));
        let file = fs::File::create(&log).unwrap();
        let process =
            command.stdin(Stdio::null()).stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
        Self { process, log }
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    /// Waits until the log contains `text`.
    #[track_caller]
    pub(crate) fn logs(&self, text: &str) {
        wait_for(text, || self.log());
    }

    /// Waits until the answer to a GET request contains `text`.
    #[track_caller]
    pub(crate) fn answers(&self, path: &str, text: &str) {
        self.logs("listening on http://");
        wait_for(text, || self.get(path));
    }

    pub(crate) fn connect(&self) -> TcpStream {
        let log = self.log();
        // The URL of a dataset has a path.
        let mut places = log.split("http://").skip(1).filter_map(|rest| rest.split_whitespace().next());
        let address = places.find(|place| !place.contains('/')).expect("an address");
        let connection = TcpStream::connect(address).unwrap();
        connection.set_read_timeout(Some(PATIENCE)).unwrap();
        connection
    }

    /// Returns the answer to a GET request.
    pub(crate) fn get(&self, path: &str) -> String {
        let mut connection = self.connect();
        write!(connection, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").unwrap();
        let mut answer = String::new();
        connection.read_to_string(&mut answer).unwrap();
        answer
    }

    #[track_caller]
    pub(crate) fn measures(&self, sample: &str) {
        let metrics = self.get("/metrics");
        assert!(metrics.lines().any(|line| line == sample), "{sample} is missing in\n{metrics}");
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.process), signal).unwrap();
    }

    /// Waits for the end, and returns the exit status.
    pub(crate) fn ends(mut self) -> Option<i32> {
        until(|| self.process.try_wait().unwrap().ok_or_else(|| format!("the process runs:\n{}", self.log())))
            .code()
    }

    /// Sends SIGTERM, and returns the exit status.
    pub(crate) fn terminate(self) -> Option<i32> {
        self.signal(Signal::TERM);
        self.ends()
    }
}

#[track_caller]
fn wait_for(text: &str, read: impl Fn() -> String) {
    until(|| {
        let found = read();
        found.contains(text).then_some(()).ok_or_else(|| format!("{text} is missing in\n{found}"))
    });
}

impl Drop for Service {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
