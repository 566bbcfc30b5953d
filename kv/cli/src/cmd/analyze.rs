//! `analyze` shows how files would spread over the shards.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result};
use clap::Args;
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::{Content, GroupId, Topology};
use hollowcast_kv_datasets::{Analysis, Existing, Plan, Share};
use hollowcast_records::internal::shell;
use hollowcast_runtime::output::{bytes, counted, json_line, print_table};
use serde_json::json;

use super::future_cluster::FutureCluster;
use super::load::Files;
use crate::arguments::Common;

/// Validate files, and show what each shard would get: keys, bytes and the largest value
///
/// Nothing is written to the cluster. A plan balances the shards by size; it is worth using if many keys share a {tag}, or some values are very large.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv analyze products.csv -n products -o plan.json
  hollowcast-kv analyze products.csv -n products --shards 12 --key id -o plan.json
  hollowcast-kv load products.csv -n products --plan plan.json")]
pub(crate) struct Analyze {
    #[command(flatten)]
    files: Files,
    /// Write the plan to this file
    #[arg(short, long, value_name = "FILE", help_heading = None)]
    output: Option<PathBuf>,
    #[command(flatten, next_help_heading = None)]
    future: FutureCluster,
}

impl Analyze {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let (analysis, topology) = self.analyze(common).await?;
        let plan = Plan::new(&analysis, &topology);
        let advice = match &self.output {
            Some(path) => {
                std::fs::write(path, json_line(&plan)?)
                    .with_context(|| format!("cannot write {}", path.display()))?;
                format!("`load --plan {}` applies it", shell::quoted(&path.to_string_lossy()))
            }
            None => "--output writes it".to_owned(),
        };
        let (now, planned) = (analysis.by_shard(&topology.slots), analysis.by_shard(&plan.slots));
        let moves = plan.slots.iter().zip(&topology.slots).filter(|(planned, now)| planned != now).count();
        if !common.json {
            print_shares(&topology, &now, &planned)?;
        }
        common.report(
            format!("the plan moves {}; {advice}", counted(moves as u64, "slot", "slots")),
            json!({ "shards": now, "planned": planned, "moves": moves }),
        )
    }

    async fn analyze(&self, common: &Common) -> Result<(Analysis, Arc<Topology>)> {
        let Some(topology) = self.future.topology() else {
            let client = common.connect().await.context("without --shards, `analyze` needs a cluster")?;
            return Ok((self.files.check(&client, Existing::Keep).await?.analysis, client.topology()));
        };
        let namespace = self.future.namespace(&self.files)?;
        let mut checked = self.files.check_against(&namespace, Existing::Keep);
        if namespace.content() == Content::Text {
            checked = checked
                .context("without --key or --schema, the files are read as the columns `key` and `value`");
        }
        Ok((checked?.analysis, Arc::new(topology)))
    }
}

fn print_shares(
    topology: &Topology,
    now: &BTreeMap<GroupId, Share>,
    planned: &BTreeMap<GroupId, Share>,
) -> Result<()> {
    let rows = topology.shards().map(|shard| {
        let [now, planned] = [now, planned].map(|shares| shares.get(&shard).cloned().unwrap_or_default());
        let largest = (now.largest_bytes > 0)
            .then(|| format!("{} at {}", bytes(now.largest_bytes), quoted(now.largest_key.as_bytes())));
        vec![
            shard.to_string(),
            now.keys.to_string(),
            bytes(now.bytes),
            bytes(planned.bytes),
            largest.unwrap_or_default(),
        ]
    });
    print_table(&["shard", "keys", "bytes", "bytes by plan", "largest value"], &[0, 1, 2, 3], rows.collect())
}
