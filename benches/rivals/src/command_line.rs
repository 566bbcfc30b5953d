//! Runs a program `hollowcast`.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::cost::{self, Cost};

/// The name of the column of `--baseline`.
pub(crate) const BASELINE: &str = "baseline";
/// The names of the columns with each form of deltas.
pub(crate) const ROWS: &str = "--deltas rows";
pub(crate) const PATCHES: &str = "--deltas fields";
/// The type of published records.
pub(crate) const TYPE: &str = "Record";

/// A program, with a dataset and a state directory.
pub(crate) struct CommandLine<'p> {
    pub(crate) program: &'p Path,
    pub(crate) dataset: PathBuf,
    pub(crate) state_directory: PathBuf,
}

impl<'p> CommandLine<'p> {
    /// Keeps dataset and state directory in `folder`.
    pub(crate) fn new(program: &'p Path, folder: &Path) -> Self {
        Self { program, dataset: folder.join("dataset"), state_directory: folder.join("state") }
    }

    /// Runs a command on the dataset, and returns its output.
    pub(crate) fn run(&self, verb: &str, arguments: &[&str]) -> Result<(Vec<u8>, Cost)> {
        let mut command = Command::new(self.program);
        command.arg(verb).arg(&self.dataset).args(arguments).arg("--state-dir").arg(&self.state_directory);
        cost::run(command.env_remove("HOLLOWCAST_BUS").env_remove("HOLLOWCAST_PACKED"))
    }

    /// Publishes a file. Returns `None` if it has the records of the version before.
    pub(crate) fn publish(&self, file: &Path, key: &str, options: &[&str]) -> Result<Option<Published>> {
        let file = file.to_str().context("the name of the file is not UTF-8")?;
        let (output, cost) =
            self.run("publish", &[&[file, "--type", TYPE, "--key", key, "--json"], options].concat())?;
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
