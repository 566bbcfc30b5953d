//! `ls` lists the datasets in a folder or bucket.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::Result;
use clap::Args;
use futures::{StreamExt, stream};
use hollowcast::Dataset;
use hollowcast::consumer::Memory;
use hollowcast::internal::format::Manifest;
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::log::LogEntry;
use serde_json::{Map, Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::holds::{held_elsewhere, held_elsewhere_json, reason_text};
use crate::describe::mirrors::warn_if_stopped;
use crate::describe::rollouts::holding_rollout;
use crate::exit;
use crate::output::{message, print_json, print_table, time};

/// Number of datasets that are read at the same time.
const AT_ONCE: usize = 16;

/// List the datasets in a folder or bucket, each with its newest version
///
/// No records are fetched, and deeper folders are not searched. A dataset that cannot be read is reported on standard error and sets the exit status.
///
/// With --json, the output is an array of {"name", "url", "version", "time", "writer", "records": {TYPE: number}, "held"}.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast ls ./data
  hollowcast ls s3://bucket/path --json")]
pub(crate) struct Ls {
    /// The folder or bucket that contains the datasets
    #[arg(value_name = "DIR", default_value = ".")]
    store: DatasetUrl,
}

impl Ls {
    /// Prints the datasets.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let datasets = self.datasets(common).await?;
        let results: Vec<_> = stream::iter(&datasets).map(Listed::read).buffered(AT_ONCE).collect().await;
        let (mut listed, mut code) = (Vec::new(), exit::DONE);
        for (dataset, result) in datasets.iter().zip(results) {
            match result {
                Ok(read) => listed.push(read),
                Err(error) => {
                    message(format_args!("cannot read {}: {error}", dataset.name()));
                    code = exit::code_of(&error);
                }
            }
        }
        if common.json {
            print_json(&listed.iter().map(Listed::json).collect::<Vec<_>>())?;
        } else if !listed.is_empty() {
            let headings = ["DATASET", "VERSION", "TIME", "BY", "RECORDS", "TYPES", ""];
            print_table(&headings, &[1, 4], listed.iter().map(Listed::row).collect())?;
        }
        Ok(code)
    }

    /// Finds the datasets in the folder, or the dataset that the folder is.
    async fn datasets(&self, common: &Common) -> Result<Vec<Dataset>> {
        let store = self.store.open_store(common)?;
        let datasets = store.datasets().await?;
        if datasets.is_empty() {
            match self.store.open(common) {
                Ok(dataset) if dataset.exists().await.map_err(hollowcast::Error::from)? => {
                    return Ok(vec![dataset]);
                }
                _ => message(format_args!("there are no datasets in {}", store.url())),
            }
        }
        Ok(datasets)
    }
}

struct Listed<'d> {
    dataset: &'d Dataset,
    entry: LogEntry,
    /// `None` before the first version.
    newest: Option<Manifest>,
}

impl<'d> Listed<'d> {
    async fn read(dataset: &'d Dataset) -> Result<Self> {
        let entry = Chain::open(dataset).await?.entry().clone();
        warn_if_stopped(dataset).await;
        let newest = match &entry.latest {
            Some(latest) => {
                Some(VersionLoader::open(dataset, &Memory::Heap)?.manifest(entry.dataset, latest).await?)
            }
            None => None,
        };
        Ok(Self { dataset, entry, newest })
    }

    fn row(&self) -> Vec<String> {
        let name = self.dataset.name().to_owned();
        let Some(newest) = &self.newest else { return vec![name, "-".to_owned()] };
        let types = newest.types.iter();
        let rollout = holding_rollout(&self.entry).map(ToString::to_string);
        let holds = held_elsewhere(&self.entry).filter(|(_, hold)| !hold.reason.is_of_rollout()).map(
            |(target, hold)| {
                format!("{} {} at {}", target.ring, reason_text(hold.reason), target.version())
                    .trim_start()
                    .to_owned()
            },
        );
        vec![
            name,
            newest.version.to_string(),
            created(newest),
            newest.writer.clone(),
            types.clone().map(|summary| summary.records).sum::<u64>().to_string(),
            types.map(|summary| summary.name.as_str()).collect::<Vec<_>>().join(", "),
            rollout.into_iter().chain(holds).collect::<Vec<_>>().join(", "),
        ]
    }

    fn json(&self) -> Value {
        let newest = self.newest.as_ref();
        let types = newest.iter().flat_map(|newest| &newest.types);
        let records: Map<_, _> =
            types.map(|summary| (summary.name.clone(), summary.records.into())).collect();
        json!({
            "name": self.dataset.name(),
            "url": self.dataset.url(),
            "version": newest.map(|newest| newest.version.0),
            "time": newest.map(created),
            "writer": newest.map(|newest| &newest.writer),
            "records": records,
            "held": held_elsewhere_json(&self.entry),
        })
    }
}

fn created(manifest: &Manifest) -> String {
    time(UNIX_EPOCH + Duration::from_millis(manifest.created_at_ms))
}
