//! `restore` fills an empty cluster from a dataset.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::Result;
use clap::Args;
use hollowcast::Dataset;
use hollowcast::consumer::{LogEntry, Memory};
use hollowcast::internal::advice::quoted;
use hollowcast::internal::loader::{Chain, Loaded, VersionLoader, VersionName};
use hollowcast_kv_client::Error;
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_datasets::restore;
use hollowcast_runtime::output::{counted, time};
use hollowcast_runtime::progress::bars;
use serde_json::json;

use super::store::StoreOptions;
use crate::arguments::Common;

/// Disaster recovery: fill an empty cluster from a feed's dataset
///
/// The cluster may have any number of shards. Writes after the version are lost, and old tokens and revisions are refused. A feed continues the same dataset
/// when the restore is complete. After an interruption, run the command again.
///
/// From then on, a feed of this cluster replaces the records of the dataset. After a recovery drill, run `feed URL --forget` to prevent that.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv restore s3://bucket/shop
  hollowcast-kv restore s3://bucket/shop --version 4711")]
pub(crate) struct Restore {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: String,
    /// The version: a number, `latest` or a time [default: the newest, unless consumers are held at another]
    #[arg(long)]
    version: Option<VersionName>,
    #[command(flatten)]
    store: StoreOptions,
}

impl Restore {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        self.store.signing.apply();
        let options: Vec<_> =
            self.store.options.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let (dataset, client) = (Dataset::open_with(&self.dataset, &options)?, common.connect().await?);
        let chain = Chain::open(&dataset).await?;
        if self.version.is_none() {
            require_one_version(chain.entry())?;
        }
        let version = chain.resolve(self.version.unwrap_or(VersionName::Latest)).await?;
        self.store.state.apply();
        let loader =
            VersionLoader::open(&dataset, &Memory::Mapped(self.store.state_dir))?.with_progress(bars());
        let Loaded { state, reference, .. } = loader.load(&chain, Some(version), None).await?;
        let manifest = loader.manifest(state.dataset(), &reference).await?;
        let namespaces = restore(&client, &dataset, &state, bars()).await?;
        let (version, published) =
            (state.version().0, time(UNIX_EPOCH + Duration::from_millis(manifest.created_at_ms)));
        let url = quoted(&dataset.to_string());
        let keys = counted(state.len(), "key", "keys");
        common.report(
            format!("restored version {version} of {published}: {keys} in {}; later writes are lost\na feed of this cluster may now take the dataset over; if this was for practice, run `hollowcast-kv feed {url} --forget`", listed(&namespaces)),
            json!({ "version": version, "published": published, "keys": state.len(), "namespaces": namespaces }),
        )
    }
}

/// Fails if consumers are held back, because the newest version may then be the bad one.
fn require_one_version(entry: &LogEntry) -> Result<(), Error> {
    let newest = entry.latest_version();
    match entry.targets.iter().find(|target| target.version() != newest) {
        Some(held) => Err(Error::invalid(format!(
            "consumers are held at version {}, and the newest is {newest}; choose one with --version",
            held.version()
        ))),
        None => Ok(()),
    }
}
