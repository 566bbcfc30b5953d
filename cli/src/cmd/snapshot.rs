//! `snapshot` adds a snapshot to a published version.

use anyhow::Result;
use clap::Args;
use hollowcast::identity::user_and_host;
use hollowcast::internal::format::Compression;
use hollowcast::internal::loader::{VersionLoader, VersionName};
use hollowcast::internal::prelude::*;
use hollowcast::producer::{SnapshotBuilder, SnapshotOutcome};
use serde_json::json;

use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::{bytes, print, print_json};
use crate::session::{Session, explained, operator, optional_version_of};

/// Add a snapshot to a version that does not have one
///
/// A new consumer fetches the newest snapshot and all deltas after it. `publish` adds a snapshot after 32 versions, or
/// when the deltas are larger than a quarter of the snapshot. This command adds one now, without a new version. It is
/// safe from any host, even while a producer is running.
///
/// A snapshot that has been deleted from the store is replaced. If the version no longer loads from the store, pass the --state-dir of a consumer that has it.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast snapshot ./data/airports
  hollowcast snapshot ./data/airports --version 41 --json")]
pub(crate) struct Snapshot {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version: a number, `latest`, `previous` or a time [default: the newest]
    #[arg(long)]
    version: Option<VersionName>,
    /// Why the snapshot is added; `log` shows it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

impl Snapshot {
    /// Writes the snapshot and records it in the log.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let Session { loader } = Session::open(&self.dataset.open(common)?, common)?;
        let version = match self.version {
            // It must not lead past a pin.
            Some(name @ VersionName::Previous) => {
                Some(explained(name, operator(loader.dataset()).resolve(name).await?))
            }
            name => optional_version_of(loader.dataset(), name).await?,
        };
        let built = snapshot_builder(loader, &self.message)?.build(version).await?;
        let (snapshot, is_new) = (built.snapshot(), matches!(built, SnapshotOutcome::Added(_)));
        if common.json {
            print_json(&json!({"version": snapshot.version.0, "added": is_new, "bytes": snapshot.bytes}))?;
        } else {
            let verb = if is_new { "has a snapshot now" } else { "has a snapshot already" };
            print(format!("version {} {verb}, {}\n", snapshot.version, bytes(snapshot.bytes)).as_bytes())?;
        }
        Ok(exit::DONE)
    }
}

/// Returns a builder that writes in the name of user and host, with the message `why`.
pub(super) fn snapshot_builder(loader: VersionLoader, why: &str) -> Result<SnapshotBuilder> {
    Ok(SnapshotBuilder::new(loader, user_and_host(), Compression::default())
        .compression_by_size()
        .message(why)?)
}
