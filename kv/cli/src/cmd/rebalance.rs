//! `rebalance` measures a cluster, plans moves and makes them.

use std::num::NonZeroU64;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::{Args, ValueEnum};
use hollowcast_cli_common::time::positive_time;
use hollowcast_kv_client::{Client, Error, ErrorKind, SLOTS};
use hollowcast_runtime::exit::print_error;
use hollowcast_runtime::output::message;

use crate::arguments::Common;
use crate::balance::{Goal, Load, Placement, Shard, plan};
use crate::exit;
use crate::step::Step;
use crate::survey::Survey;

/// Plan or apply the moves that balance shards and nodes
///
/// Slots move until the shards are even. Replicas and leaderships move until each node has its share of them. Nothing moves while a node is down or another
/// change is under way. The nodes limit their copying to `copy_rate`.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv rebalance
  hollowcast-kv rebalance --by requests --apply
  hollowcast-kv rebalance --by bytes --split-above 2000000000 --apply --every 10m")]
pub(crate) struct Rebalance {
    /// The load of a shard
    #[arg(long, value_name = "MEASURE", default_value = "slots")]
    by: Measure,
    /// Move slots only if a shard is further than this from the average
    #[arg(long, value_name = "PERCENT", default_value_t = 10, value_parser = clap::value_parser!(u8).range(1..100))]
    tolerance: u8,
    /// A shard with a higher load gives half its slots to a new one. Needs --by, which sets the unit: slots, bytes or
    /// requests a second
    #[arg(long, value_name = "LOAD", requires = "by")]
    split_above: Option<NonZeroU64>,
    /// The time for which requests are counted
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = positive_time)]
    sample: Duration,
    /// Make the moves
    #[arg(long)]
    apply: bool,
    /// Repeat after this pause, until Ctrl-C
    #[arg(long, value_name = "TIME", requires = "apply", value_parser = positive_time)]
    pub(super) every: Option<Duration>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Measure {
    /// Its slots, over which keys spread evenly
    Slots,
    /// The bytes of its keys and values
    Bytes,
    /// The keys that are read or written in a second
    Requests,
}

impl Rebalance {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let client = common.connect().await?;
        while let Some(pause) = self.every {
            match self.round(&client, common).await {
                Err(error) if exit::code_of(&error) == exit::INVALID => return Err(error),
                Err(error) => print_error(&error),
                Ok(_) => {}
            }
            tokio::time::sleep(pause).await;
        }
        match self.round(&client, common).await?.len() {
            0 => message("no move would make the cluster more even"),
            _ if self.apply => {}
            _ => message("nothing was changed; pass --apply to make these moves"),
        }
        Ok(exit::DONE)
    }

    /// Makes a plan, and prints or applies it.
    async fn round(&self, client: &Client, common: &Common) -> Result<Vec<Step>> {
        let (survey, load) = self.measure(client).await?;
        let goal = Goal {
            tolerance: f64::from(self.tolerance) / 100.0,
            limit: self.split_above.map(|limit| limit.get() as f64),
        };
        let mut steps = plan(&placement(&survey), &load, goal)?;
        steps.retain(|step| match *step {
            Step::TransferLeader { shard, node } if survey.is_unfit_to_lead(shard, node) => {
                message(format_args!(
                    "node {node} is not fit to lead shard {shard}; see `hollowcast-kv status`"
                ));
                false
            }
            _ => true,
        });
        for step in &steps {
            match self.apply {
                true => step.run(client, common).await.with_context(|| format!("cannot {step}"))?,
                false => common.report(step, step)?,
            };
        }
        Ok(steps)
    }

    async fn measure(&self, client: &Client) -> Result<(Survey, Load)> {
        let mut survey = survey_at_rest(client).await?;
        let load = match self.by {
            Measure::Slots => Load::of_slots(),
            Measure::Bytes => {
                let bytes_of = |shard| survey.newest(shard).map_or(0, |replica| replica.bytes);
                Load::of_bytes(&survey.topology.slots, bytes_of, survey.topology.version)
            }
            Measure::Requests => {
                if self.every.is_none() {
                    message(format_args!(
                        "counting requests for {}",
                        humantime::format_duration(self.sample)
                    ));
                }
                tokio::time::sleep(self.sample).await;
                let earlier = std::mem::replace(&mut survey, survey_at_rest(client).await?);
                Load::of_requests(
                    &requests_between(&earlier, &survey)?,
                    self.sample,
                    survey.topology.shards().count(),
                )
            }
        };
        Ok((survey, load))
    }
}

async fn survey_at_rest(client: &Client) -> Result<Survey> {
    let survey = Survey::take(client).await?;
    for (kind, reasons) in
        [(ErrorKind::Conflict, survey.changes()), (ErrorKind::Unavailable, survey.outages())]
    {
        if let Some(reason) = reasons.first() {
            bail!(Error::new(kind, format!("cannot rebalance while {reason}; see `hollowcast-kv status`")));
        }
    }
    Ok(survey)
}

fn placement(survey: &Survey) -> Placement {
    let topology = &survey.topology;
    let shard = |id| Shard {
        nodes: topology.groups[&id].nodes().collect(),
        leader: survey.leader(id).expect("there is no outage").leader,
    };
    Placement {
        nodes: topology.nodes.keys().copied().collect(),
        shards: topology.shards().map(|id| (id, shard(id))).collect(),
        slots: topology.slots.clone(),
    }
}

/// Sums the requests of each slot over all nodes.
fn requests_between(earlier: &Survey, later: &Survey) -> Result<Vec<u64>> {
    let mut sums = vec![0; SLOTS as usize];
    for node in later.answers.values().flatten() {
        let started = || {
            Error::unavailable(format!("node {} started while requests were counted; try again", node.node))
        };
        let before = &earlier.node(node.node).ok_or_else(started)?.requests;
        for (sum, (after, before)) in sums.iter_mut().zip(node.requests.iter().zip(before)) {
            *sum += after.checked_sub(*before).ok_or_else(started)?;
        }
    }
    Ok(sums)
}
