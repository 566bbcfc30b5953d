//! `hollowcast produce` in a process of its own, and the commands that look at its dataset.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_processes::{Process, Ready, free_address, http_get, output_of};
use serde_json::{Map, Value};
use tempfile::TempDir;

use crate::{Topic, block_on, eventually};

/// A producer service with its dataset.
pub struct Service {
    program: PathBuf,
    /// The first lines of the table `[kafka]`.
    kafka: String,
    variables: Vec<(&'static str, String)>,
    address: SocketAddr,
    process: Option<Process>,
    folder: TempDir,
}

impl Service {
    /// Prepares a service that publishes topics, each as a type.
    pub fn new(program: &Path, topics: &[(&str, &Topic)]) -> Result<Self> {
        let names: Vec<_> = topics.iter().map(|(name, topic)| format!("{name}={}", topic.name)).collect();
        let kafka = format!("url = 'kafka://{}'\ntopics = {names:?}\ninterval = '50ms'", topics[0].1.broker);
        let program = program.canonicalize().with_context(|| format!("{} is missing", program.display()))?;
        Ok(Self {
            program,
            kafka,
            variables: Vec::new(),
            address: free_address(),
            process: None,
            folder: tempfile::tempdir()?,
        })
    }

    /// Sets an environment variable for the service and all commands.
    pub fn set_variable(&mut self, name: &'static str, value: String) {
        self.variables.push((name, value));
    }

    /// Writes the configuration. `settings` continue the table `[kafka]`.
    pub fn configure(&self, settings: &str) -> Result<()> {
        let Self { kafka, address, .. } = self;
        let text =
            format!("dataset = './data'\n[http]\nlisten = '{address}'\n[kafka]\n{kafka}\n{settings}\n");
        Ok(std::fs::write(self.folder().join("produce.toml"), text)?)
    }

    /// Kills the service if it runs, and starts it with these [settings](Self::configure) and an empty log.
    pub fn start(&mut self, settings: &str) -> Result<()> {
        self.kill();
        self.configure(settings)?;
        // A process begins in a folder of its own, but the paths in the settings are relative to that of the service.
        let mut command = self.prepare(Path::new("sh"));
        command.args(["-c", r#"cd "$0" && exec "$1" produce --config produce.toml"#]);
        command.args([self.folder(), &self.program]).env("HOLLOWCAST_DATASET", self.folder().join("data"));
        let (ready, log) = (Ready::Listens(self.address), self.folder().join("log"));
        self.process.insert(Process::new("hollowcast", tempfile::tempdir()?, command, ready, log)?).spawn()
    }

    /// Kills the service, as a crash does.
    pub fn kill(&mut self) {
        self.process = None;
    }

    /// Kills the service, and deletes its state directory. The next start is like one on another host.
    pub fn leave_host(&mut self) -> Result<()> {
        self.kill();
        Ok(std::fs::remove_dir_all(self.folder().join("state"))?)
    }

    /// Starts the service so that it replays the topics at once, and waits for the end of that. `settings` must not set `copy_every`.
    pub fn replay(&mut self, settings: &str) -> Result<()> {
        self.start(&format!("copy_every = '1s'\n{settings}"))?;
        self.logs("copied the source")
    }

    /// Returns the CPU time of the running service, in user and kernel mode. Needs Linux.
    pub fn cpu_time(&self) -> Result<Duration> {
        let id = self.process.as_ref().and_then(Process::id).context("the service does not run")?;
        let path = format!("/proc/{}/stat", id.as_raw_nonzero());
        let status = std::fs::read_to_string(&path).with_context(|| format!("cannot read {path}"))?;
        // Fields 14 and 15 count hundredths of a second. Field 2 is the name, in parentheses.
        let fields = status.rsplit(')').next().unwrap_or_default().split_whitespace();
        let ticks = fields.skip(11).take(2).map(str::parse::<u64>).sum::<Result<u64, _>>()?;
        Ok(Duration::from_millis(10 * ticks))
    }

    /// The working folder of commands. The dataset is `./data` in it.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Prepares a command of the program.
    #[must_use]
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.prepare(&self.program);
        command.args(arguments);
        command
    }

    fn prepare(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command
            .envs(self.variables.clone())
            .current_dir(self.folder())
            .env("HOLLOWCAST_STATE_DIR", self.folder().join("state"));
        command
    }

    /// Runs a command, and returns its output.
    pub fn run(&self, arguments: &[&str]) -> Result<String> {
        Ok(String::from_utf8(output_of(&mut self.command(arguments), b"")?)?)
    }

    /// Returns the records of a type in the newest version, sorted by key and without their null members.
    pub fn records(&self, type_name: &str) -> Result<Vec<Value>> {
        let lines = self.run(&["export", "./data", "--sorted", "--type", type_name])?;
        let record = |line| {
            let members: Map<String, Value> = serde_json::from_str(line)?;
            Ok(members.into_iter().filter(|(_, value)| !value.is_null()).collect())
        };
        lines.lines().map(record).collect()
    }

    /// Waits until a type has just the records in this array.
    pub fn reaches(&self, type_name: &str, expected: Value) -> Result<()> {
        self.until(Duration::from_millis(300), || {
            let found = Value::from(self.records(type_name)?);
            ensure!(found == expected, "expected {expected}\n   found {found}");
            Ok(())
        })
    }

    /// Returns the log since the last start.
    #[must_use]
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.folder().join("log")).unwrap_or_default()
    }

    /// Waits until the log has a text.
    pub fn logs(&self, text: &str) -> Result<()> {
        self.until(Duration::from_millis(10), || {
            self.log().find(text).map(drop).with_context(|| format!("the log lacks {text:?}"))
        })
    }

    /// Waits until the answer at an HTTP path has a text.
    pub fn answers(&self, path: &str, text: &str) -> Result<()> {
        self.until(Duration::from_millis(100), || {
            let (_, body) = block_on(http_get(&format!("http://{}{path}", self.address)))??;
            body.find(text).map(drop).with_context(|| format!("{path} lacks {text:?}: {body}"))
        })
    }

    /// Runs [`eventually`], and adds the log to its error.
    pub fn until<T>(&self, pause: Duration, attempt: impl FnMut() -> Result<T>) -> Result<T> {
        eventually(pause, attempt).with_context(|| format!("the service said:\n{}", self.log()))
    }
}
