//! Runs a program `hollowcast`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::cost::{self, Cost};
use crate::form::Form;
use crate::source::{Entry, Source, write_lines};

/// The name of the column of `--baseline`.
pub(crate) const BASELINE: &str = "baseline";
/// The name of the column with deltas of whole records.
pub(crate) const ROWS: &str = "--deltas rows";
/// The type of published records.
pub(crate) const TYPE: &str = "Record";

/// A program, with a dataset and a state directory.
pub(crate) struct CommandLine<'p> {
    pub(crate) program: &'p Path,
    /// A folder or a URL.
    pub(crate) dataset: PathBuf,
    pub(crate) store_options: Vec<String>,
    state_directory: PathBuf,
}

impl<'p> CommandLine<'p> {
    /// Keeps dataset and state directory in `folder`.
    pub(crate) fn new(program: &'p Path, folder: &Path) -> Self {
        let (dataset, state_directory) = (folder.join("dataset"), folder.join("state"));
        Self { program, dataset, store_options: Vec::new(), state_directory }
    }

    /// Runs a command on the dataset, and returns its output.
    pub(crate) fn run(&self, verb: &str, arguments: &[&str]) -> Result<(Vec<u8>, Cost)> {
        let mut command = Command::new(self.program);
        command.arg(verb).arg(&self.dataset).args(arguments).args(&self.store_options);
        command.arg("--state-dir").arg(&self.state_directory);
        cost::run(command.env_remove("HOLLOWCAST_BUS").env_remove("HOLLOWCAST_PACKED"))
    }

    /// Publishes a file. Returns `None` if it has the records of the version before.
    pub(crate) fn publish(&self, file: &Path, key: &str, options: &[&str]) -> Result<Option<Published>> {
        let file = file.to_str().context("the name of the file is not UTF-8")?;
        self.publish_with(&[&[file, "--type", TYPE, "--key", key], options].concat())
    }

    /// Publishes a file with all records of a version of `source`.
    pub(crate) fn publish_source(&self, file: &Path, source: &Source, form: Form) -> Result<Published> {
        let columns = source.columns.iter().flat_map(|column| ["--column", *column]);
        let options: Vec<_> = columns.chain(form.options().iter().copied()).collect();
        self.publish(file, &source.key, &options)?.context("no record has changed")
    }

    /// Publishes only the records that have changed.
    pub(crate) fn publish_changes(&self, changes: &[Entry]) -> Result<Published> {
        let folder = tempfile::tempdir()?;
        let [upserts, keys] = ["upserts.jsonl", "keys.txt"].map(|name| folder.path().join(name));
        write_lines(&upserts, changes)?;
        let removed: Vec<_> =
            changes.iter().filter(|it| it.json.is_none()).map(|it| it.key.as_str()).collect();
        fs::write(&keys, removed.join("\n"))?;
        let [upserts, keys] = [&upserts, &keys].map(|file| file.to_string_lossy());
        let deletion: &[&str] = if removed.is_empty() { &[] } else { &["--delete", &keys] };
        self.publish_with(&[&["--upsert", &upserts], deletion].concat())?.context("no record has changed")
    }

    fn publish_with(&self, arguments: &[&str]) -> Result<Option<Published>> {
        let (output, cost) = self.run("publish", &[arguments, &["--json"]].concat())?;
        let report: Value = serde_json::from_slice(&output)?;
        let bytes = |blob: &str| report["bytes"][blob].as_u64();
        let records = report["records"][TYPE].as_u64();
        Ok(records.map(|records| Published {
            records,
            snapshot: bytes("snapshot"),
            delta: bytes("delta"),
            cost,
        }))
    }
}

/// A new version, with the bytes of its blobs.
pub(crate) struct Published {
    pub(crate) records: u64,
    pub(crate) snapshot: Option<u64>,
    pub(crate) delta: Option<u64>,
    pub(crate) cost: Cost,
}
