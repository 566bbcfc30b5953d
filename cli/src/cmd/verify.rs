//! `verify` checks all objects of a dataset.

use anyhow::Result;
use clap::Args;
use hollowcast::Version;
use hollowcast::tools::VerifyOptions;
use serde_json::json;

use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::{bytes, counted, print, print_json};
use crate::progress::bars;

/// Fetch and check all objects of a dataset
///
/// Checks checksums and structure, and the fingerprint of each version along the deltas and reverse deltas. Names each object that is damaged or
/// missing.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast verify ./data/airports
  hollowcast verify ./data/airports --version 6")]
pub struct Verify {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Check only this version and the versions that it is built on
    #[arg(long)]
    version: Option<u64>,
}

impl Verify {
    /// Verifies the dataset and prints a summary.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let options = VerifyOptions { version: self.version.map(Version), progress: bars() };
        let checked = hollowcast::tools::verify(&self.dataset.open(common)?, options).await?;
        if common.json {
            print_json(&json!({
                "clean": true,
                "log_entries": checked.entries,
                "versions": checked.versions,
                "deltas": checked.deltas,
                "snapshots": checked.snapshots,
                "bytes": checked.bytes,
            }))?;
        } else {
            let line = format!(
                "clean: {}, {}, {} and reverse deltas, {}, {}\n",
                counted(checked.entries, "log entry", "log entries"),
                counted(checked.versions, "version", "versions"),
                counted(checked.deltas, "delta", "deltas"),
                counted(checked.snapshots, "snapshot", "snapshots"),
                bytes(checked.bytes)
            );
            print(line.as_bytes())?;
        }
        Ok(exit::DONE)
    }
}
