//! `status` shows nodes, shards and namespaces.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use clap::Args;
use hollowcast_kv_client::internal::{group_name, listed};
use hollowcast_kv_client::proto::{Group, Node};
use hollowcast_kv_client::{Error, ErrorKind, GroupId, METADATA, Namespace, NodeId, Topology};
use hollowcast_runtime::output::{bytes, print, print_json, print_table};
use serde::Serialize;

use crate::arguments::Common;
use crate::exit;
use crate::survey::Survey;

/// Show nodes, shards, namespaces, changes under way and problems
///
/// Each node answers for itself, so this also works without a majority. The lag is the number of log entries that a replica lacks.
/// Datasets are those that feeds have registered; the /readyz and the metrics of a feed tell whether it runs.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv status
  hollowcast-kv status --check >/dev/null || echo 'writes fail'
  hollowcast-kv status --json | jq -e '.problems == []'")]
pub(crate) struct Status {
    /// Exit with status 6 unless all is available: a shard or the metadata group may lack a majority, or be electing a leader
    #[arg(long)]
    check: bool,
}

#[derive(Serialize)]
struct Report {
    cluster: String,
    nodes: Vec<NodeRow>,
    groups: Vec<GroupRow>,
    namespaces: Vec<NamespaceRow>,
    changes: Vec<String>,
    notes: Vec<String>,
    problems: Vec<String>,
}

#[derive(Serialize)]
struct NodeRow {
    node: NodeId,
    address: String,
    state: &'static str,
    shards: usize,
    leads: usize,
    data_bytes: Option<u64>,
    disk_bytes: Option<u64>,
    free_bytes: Option<u64>,
    release: Option<String>,
}

#[derive(Serialize)]
struct GroupRow {
    group: GroupId,
    nodes: BTreeSet<NodeId>,
    leader: Option<NodeId>,
    term: Option<u64>,
    slots: Option<usize>,
    keys: Option<u64>,
    data_bytes: Option<u64>,
    lag: Option<BTreeMap<NodeId, u64>>,
}

#[derive(Serialize)]
struct NamespaceRow {
    namespace: String,
    content: String,
    datasets: Vec<String>,
}

impl Status {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let survey = Survey::take(&common.connect().await?).await?;
        let report = Report::new(&survey);
        if common.json { print_json(&report) } else { report.print() }?;
        let failing = listed(survey.without_majority().map(group_name));
        if self.check && !failing.is_empty() {
            let text =
                format!("no majority in {failing}; start the nodes that are down, or mend the network");
            return Err(Error::new(ErrorKind::NoMajority, text).into());
        }
        Ok(exit::DONE)
    }
}

impl Report {
    fn new(survey: &Survey) -> Self {
        let topology = &survey.topology;
        let namespaces: Vec<_> =
            topology.namespaces.values().map(|each| NamespaceRow::new(each, topology)).collect();
        Self {
            cluster: format!("{:08x}", topology.cluster),
            nodes: topology.nodes.iter().map(|(id, node)| NodeRow::new(*id, node, survey)).collect(),
            groups: topology.groups.iter().map(|(id, group)| GroupRow::new(*id, group, survey)).collect(),
            notes: notes(topology, &namespaces),
            namespaces,
            changes: survey.changes(),
            problems: survey.outages().into_iter().chain(survey.unhealthy_replicas()).collect(),
        }
    }

    fn print(self) -> Result<()> {
        let headings = ["node", "address", "state", "shards", "leads", "data", "on disk", "free", "release"];
        print_table(&headings, &[3, 4, 5, 6, 7], self.nodes.into_iter().map(NodeRow::cells).collect())?;
        print(b"\n")?;
        let headings = ["shard", "nodes", "leader", "term", "slots", "keys", "data", "lag"];
        print_table(&headings, &[2, 3, 4, 5, 6], self.groups.into_iter().map(GroupRow::cells).collect())?;
        print(b"\n")?;
        let headings = ["namespace", "content", "datasets"];
        print_table(&headings, &[], self.namespaces.into_iter().map(NamespaceRow::cells).collect())?;
        let verdict = if self.problems.is_empty() { "is healthy" } else { "needs attention" };
        let kinds = [("problem", self.problems), ("under way", self.changes), ("note", self.notes)];
        let lines =
            kinds.iter().flat_map(|(kind, lines)| lines.iter().map(move |line| format!("{kind}: {line}\n")));
        print(format!("\ncluster {} {verdict}\n{}", self.cluster, lines.collect::<String>()).as_bytes())
    }
}

impl NodeRow {
    fn new(id: NodeId, node: &Node, survey: &Survey) -> Self {
        let (topology, status) = (&survey.topology, survey.node(id));
        let shards = || topology.shards().filter(|shard| topology.groups[shard].member_on(id).is_some());
        Self {
            node: id,
            address: node.address.clone(),
            state: match status {
                _ if node.successor != 0 => "replaced",
                None => "down",
                Some(status) if status.is_full => "full",
                Some(_) if node.is_leaving => "leaving",
                Some(_) => "up",
            },
            shards: shards().count(),
            leads: shards().filter_map(|shard| survey.leader(shard)).filter(|each| each.leader == id).count(),
            data_bytes: status.map(|status| status.replicas.values().map(|replica| replica.bytes).sum()),
            disk_bytes: status.map(|status| status.disk_bytes),
            free_bytes: status.map(|status| status.free_bytes),
            release: status.map(|status| status.release.clone()),
        }
    }

    fn cells(self) -> Vec<String> {
        let [data, disk, free] =
            [self.data_bytes, self.disk_bytes, self.free_bytes].map(|size| cell(size.map(bytes)));
        let (id, shards, leads) = (self.node.to_string(), self.shards.to_string(), self.leads.to_string());
        vec![id, self.address, self.state.to_owned(), shards, leads, data, disk, free, cell(self.release)]
    }
}

impl GroupRow {
    fn new(id: GroupId, group: &Group, survey: &Survey) -> Self {
        let (leader, newest, is_shard) = (survey.leader(id), survey.newest(id), id != METADATA);
        Self {
            group: id,
            nodes: group.nodes().collect(),
            leader: leader.map(|replica| replica.leader),
            term: leader.or(newest).map(|replica| replica.term),
            slots: is_shard.then(|| survey.topology.slots_of(id).count()),
            keys: newest.filter(|_| is_shard).map(|replica| replica.keys),
            data_bytes: newest.filter(|_| is_shard).map(|replica| replica.bytes),
            lag: leader.map(|replica| replica.lag.clone()),
        }
    }

    fn cells(self) -> Vec<String> {
        let name = if self.group == METADATA { "0 (metadata)".to_owned() } else { self.group.to_string() };
        let lag = self.lag.map(|lag| match lag.into_iter().max_by_key(|(_, entries)| *entries) {
            Some((node, entries @ 1..)) => format!("{entries} on node {node}"),
            _ => "0".to_owned(),
        });
        let (slots, keys, data) = (cell(self.slots), cell(self.keys), cell(self.data_bytes.map(bytes)));
        vec![name, listed(self.nodes), cell(self.leader), cell(self.term), slots, keys, data, cell(lag)]
    }
}

impl NamespaceRow {
    fn new(namespace: &Namespace, topology: &Topology) -> Self {
        let feeds = topology.feeds.values().filter(|feed| feed.namespaces.contains(&namespace.name));
        Self {
            namespace: namespace.name.clone(),
            content: namespace.content().as_str_name().to_lowercase(),
            datasets: feeds.map(|feed| feed.dataset.clone()).collect(),
        }
    }

    fn cells(self) -> Vec<String> {
        vec![self.namespace, self.content, cell((!self.datasets.is_empty()).then(|| listed(self.datasets)))]
    }
}

/// Describes failed changes, and risks that do no harm yet.
fn notes(topology: &Topology, namespaces: &[NamespaceRow]) -> Vec<String> {
    let mut notes = Vec::new();
    for (id, group) in &topology.groups {
        let name = group_name(*id);
        if !group.failure.is_empty() {
            notes.push(format!("the last change of {name} did not succeed: {}", group.failure));
        }
        if group.members().count() < 3 && topology.nodes.len() >= 3 {
            notes.push(format!(
                "{name} needs three replicas to outlast a failure; run `add-replica --shard {id}`"
            ));
        }
    }
    let unfed = listed(namespaces.iter().filter(|row| row.datasets.is_empty()).map(|row| &row.namespace));
    if !unfed.is_empty() {
        notes.push(format!("no feed carries these namespaces, so they have no backup: {unfed}"));
    }
    notes
}

fn cell(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}
