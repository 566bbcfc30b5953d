//! Runs the command line as a user does.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::Arc;

use serde_json::Value;
use tempfile::TempDir;

pub(crate) mod airports;
#[cfg(all(target_os = "linux", feature = "s3", feature = "gcs", feature = "azure", feature = "services"))]
pub(crate) mod cloud;
#[allow(dead_code, reason = "the tests of the library use the rest")]
#[path = "../../../../tests/library/support/flawed_snapshots.rs"]
pub(crate) mod flawed_snapshots;
pub(crate) mod nobody;
pub(crate) mod service;
#[cfg(target_os = "linux")]
pub(crate) mod stopped;
pub(crate) mod waiting;

use waiting::{LONGEST_RUN, WithDeadline};

/// A temporary folder with a dataset, input files and a state directory.
pub(crate) struct Sandbox {
    folder: Arc<TempDir>,
    program: PathBuf,
}

impl Sandbox {
    pub(crate) fn new() -> Self {
        Self { folder: Arc::new(tempfile::tempdir().unwrap()), program: hollowcast().get_program().into() }
    }

    /// The same folder, with another build of the command line.
    pub(crate) fn with_program(&self, program: PathBuf) -> Self {
        Self { folder: Arc::clone(&self.folder), program }
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The folder of the dataset that the commands use.
    pub(crate) fn dataset(&self) -> PathBuf {
        self.folder().join("data/airports")
    }

    pub(crate) fn state_directory(&self) -> PathBuf {
        self.folder().join("state")
    }

    pub(crate) fn file(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder().join(name);
        fs::write(&path, content).unwrap();
        path
    }

    /// `hollowcast` with this state directory and without standard input.
    pub(crate) fn program(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.env("HOLLOWCAST_STATE_DIR", self.state_directory()).env_remove("RUST_LOG");
        command.envs([("USER", "ada"), ("HOLLOWCAST_HOST", "jobs-2")]).stdin(Stdio::null());
        command
    }

    /// `hollowcast <verb> <dataset>`.
    pub(crate) fn command(&self, verb: &str) -> Command {
        let mut command = self.program();
        command.args(verb.split(' ')).arg(self.dataset());
        command
    }

    pub(crate) fn run(&self, verb: &str, rest: &[&str]) -> RunResult {
        self.command(verb).args(rest).run_to_end().into()
    }

    /// Replaces `URL` in a command by the path of the dataset.
    pub(crate) fn pasteable(&self, command: &str) -> String {
        command.replace("URL", self.dataset().to_str().unwrap())
    }

    pub(crate) fn run_with_input(&self, verb: &str, rest: &[&str], input: impl Into<Vec<u8>>) -> RunResult {
        let mut command = assert_cmd::Command::from_std(self.command(verb));
        command.args(rest).write_stdin(input).timeout(LONGEST_RUN).output().unwrap().into()
    }

    pub(crate) fn publish(&self, name: &str, content: &str, rest: &[&str]) -> RunResult {
        let path = self.file(name, content).display().to_string();
        self.run("publish", &[&[path.as_str()], rest].concat())
    }

    /// Publishes changes. `how` is `--upsert` or `--merge`.
    pub(crate) fn change(&self, how: &str, name: &str, content: &str, rest: &[&str]) -> RunResult {
        let path = self.file(name, content).display().to_string();
        self.run("publish", &[&[how, path.as_str()], rest].concat())
    }

    /// Checks that `export` prints the lines of `csv`, in any order.
    #[track_caller]
    pub(crate) fn exports(&self, csv: &str, rest: &[&str]) {
        let exported = self.run("export", &[&["--format", "csv"], rest].concat()).succeeds().stdout;
        let [found, expected] = [&exported, csv].map(|text| text.lines().collect::<BTreeSet<_>>());
        assert_eq!(found.symmetric_difference(&expected).next(), None, "a row is wrong or missing");
        assert_eq!(exported.len(), csv.len(), "a row is repeated");
    }

    /// Writes the schema of the dataset to a file, and returns its path.
    pub(crate) fn schema_file(&self, form: SchemaForm) -> String {
        let mut command = self.command("schema");
        let output = command.args(matches!(form, SchemaForm::Compiled).then_some("--compiled")).run_to_end();
        assert!(output.status.success(), "{output:?}");
        self.file("own.schema", output.stdout).display().to_string()
    }

    /// All versions, newest first.
    pub(crate) fn versions(&self) -> Vec<u64> {
        let versions = self.run("versions", &["--json"]).json();
        versions.as_array().unwrap().iter().map(|version| version["version"].as_u64().unwrap()).collect()
    }

    /// The format version of each delta, oldest first: 2 if it has patches.
    pub(crate) fn delta_formats(&self) -> Vec<u8> {
        self.formats_in("deltas")
    }

    /// The format version of each snapshot, oldest first: 3 if it has packed rows.
    pub(crate) fn snapshot_formats(&self) -> Vec<u8> {
        self.formats_in("snapshots")
    }

    fn formats_in(&self, folder: &str) -> Vec<u8> {
        let blobs = fs::read_dir(self.dataset().join(folder)).unwrap().map(|blob| blob.unwrap().path());
        let blobs: BTreeSet<_> = blobs.collect();
        blobs.iter().map(|blob| fs::read(blob).unwrap()[8]).collect()
    }
}

/// Offset of a byte that a hash covers in every log entry and blob. A flipped bit in a compressed section may change nothing.
pub(crate) const IN_THE_HEADER: usize = 80;

/// The variables of a shell that is set up for signed datasets. A command that reads their files fails.
pub(crate) const OTHER_DATASETS_KEYS: [(&str, &str); 2] =
    [("HOLLOWCAST_TRUST", "missing.toml"), ("HOLLOWCAST_SIGNING_KEY", "missing.pem")];

/// The program.
pub(crate) fn hollowcast() -> Command {
    Command::new(assert_cmd::cargo::cargo_bin("hollowcast"))
}

/// The path of a schema of `tests/schemas` in its compiled form, which the program reads without `capnp`.
pub(crate) fn compiled_schema(name: &str) -> String {
    format!("{}/tests/schemas/{name}.bin", env!("CARGO_MANIFEST_DIR"))
}

/// The form in which a schema is passed on.
#[derive(Clone, Copy)]
pub(crate) enum SchemaForm {
    /// The program needs `capnp` to read it.
    Text,
    Compiled,
}

/// The result of a run.
#[derive(Debug)]
pub(crate) struct RunResult {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl From<Output> for RunResult {
    fn from(output: Output) -> Self {
        Self {
            code: output.status.code().unwrap_or_else(|| panic!("ended by a signal: {output:?}")),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }
}

impl RunResult {
    /// Standard output as one JSON document.
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Standard output as JSON lines.
    pub(crate) fn lines(&self) -> Vec<Value> {
        self.stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    #[track_caller]
    pub(crate) fn succeeds(self) -> Self {
        assert_eq!(self.code, 0, "{self:?}");
        self
    }

    /// Checks the exit status, and that the messages contain all `parts`.
    #[track_caller]
    pub(crate) fn fails(&self, code: i32, parts: &[&str]) {
        assert_eq!(self.code, code, "{self:?}");
        for part in parts {
            assert!(self.stderr.contains(part), "{part} is missing in {self:?}");
        }
    }
}
