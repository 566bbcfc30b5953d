//! The metrics of nodes and proxies.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use hollowcast_kv_client::proto::{NodeStatus, ReplicaStatus};
use hollowcast_kv_client::{Channels, GroupId};
use hollowcast_kv_node::ReplicaHealth;
use hollowcast_runtime::metrics::Metrics;

/// The name of a metric, its help, and the function that reads it.
pub(super) type Definition<Read> = (&'static str, &'static str, Read);

const REPLICA_GAUGES: [Definition<fn(&NodeStatus, &ReplicaStatus) -> f64>; 9] = [
    (
        "hollowcast_kv_leader",
        "1 if this node leads the group. Group 0 is the metadata group, all others are shards.",
        |node, replica| (replica.leader == node.node).into(),
    ),
    (
        "hollowcast_kv_has_majority",
        "1 if this replica is in touch with a majority. If it is 0 on all nodes, the group refuses writes.",
        |_, replica| replica.has_majority.into(),
    ),
    (
        "hollowcast_kv_silence_seconds",
        "Time since a majority answered this leader, or since this follower heard from its leader.",
        |_, replica| replica.silence_millis as f64 / 1000.0,
    ),
    ("hollowcast_kv_term", "Grows with each election.", |_, replica| replica.term as f64),
    ("hollowcast_kv_last_entry", "The last entry in the Raft log.", |_, replica| replica.last_entry as f64),
    ("hollowcast_kv_applied_entry", "The last entry that reads see.", |_, replica| {
        replica.applied_entry as f64
    }),
    ("hollowcast_kv_purged_entry", "The last entry that a snapshot has replaced.", |_, replica| {
        replica.purged_entry as f64
    }),
    ("hollowcast_kv_keys", "Keys in this replica.", |_, replica| replica.keys as f64),
    ("hollowcast_kv_data_bytes", "Bytes of its keys and values.", |_, replica| replica.bytes as f64),
];

const HEALTH_GAUGES: [Definition<fn(&ReplicaHealth) -> bool>; 2] = [
    (
        "hollowcast_kv_reads_from_disk",
        "1 while this replica has no hash table, because it does not fit `hash_table_bytes` or is being loaded.",
        |replica| !replica.has_hash_table,
    ),
    (
        "hollowcast_kv_replica_unhealthy",
        "1 while this replica is stuck or damaged. `status` has the reason.",
        |replica| replica.problem.is_some(),
    ),
];

const NODE_GAUGES: [Definition<fn(&NodeStatus) -> u64>; 5] = [
    ("hollowcast_kv_node_id", "The id of this node.", |node| node.node.into()),
    ("hollowcast_kv_disk_bytes", "Logs and records on disk, with their journals.", |node| node.disk_bytes),
    ("hollowcast_kv_journal_bytes", "Journal files, which a start has to read.", |node| node.journal_bytes),
    ("hollowcast_kv_free_bytes", "Free space on the disk.", |node| node.free_bytes),
    ("hollowcast_kv_disk_full", "1 while the node refuses to store more.", |node| node.is_full.into()),
];

const NODE_COUNTERS: [Definition<fn(&NodeStatus) -> u64>; 2] = [
    ("hollowcast_kv_requests_total", "Keys that were read or written.", |node| node.requests.iter().sum()),
    ("hollowcast_kv_syncs_total", "Syncs of the log, each for new entries of all groups.", |node| node.syncs),
];

/// Registers the metrics of a node.
pub(crate) fn of_node(
    metrics: &Metrics,
    status: impl Fn() -> NodeStatus + Send + 'static,
    health: impl Fn() -> BTreeMap<GroupId, ReplicaHealth> + Send + 'static,
) {
    let show_replicas = of_replicas(metrics);
    let gauges = NODE_GAUGES.map(|(name, help, read)| (metrics.gauge(name, &[], help), read));
    let counters = NODE_COUNTERS.map(|(name, help, read)| (metrics.counter(name, &[], help), read));
    metrics.before_reading(move || {
        let node = status();
        show_replicas(&node, &health());
        for (gauge, read) in &gauges {
            gauge.with_label_values::<&str>(&[]).set(read(&node) as f64);
        }
        for (counter, read) in &counters {
            counter.reset();
            counter.with_label_values::<&str>(&[]).inc_by(read(&node));
        }
    });
}

fn of_replicas(metrics: &Metrics) -> impl Fn(&NodeStatus, &BTreeMap<GroupId, ReplicaHealth>) + use<> {
    let gauges = REPLICA_GAUGES.map(|(name, help, read)| (metrics.gauge(name, &["group"], help), read));
    let health_gauges = HEALTH_GAUGES.map(|(name, help, read)| (metrics.gauge(name, &["group"], help), read));
    let help = "On the leader: the entries that the replica on a node lacks.";
    let lag = metrics.gauge("hollowcast_kv_lag_entries", &["group", "peer"], help);
    move |node, health| {
        // Replicas and leaderships move away.
        gauges.iter().for_each(|(gauge, _)| gauge.reset());
        lag.reset();
        for (gauge, read) in &health_gauges {
            gauge.reset();
            for (group, replica) in health {
                gauge.with_label_values(&[group.to_string()]).set(read(replica).into());
            }
        }
        for (group, replica) in &node.replicas {
            for (gauge, read) in &gauges {
                gauge.with_label_values(&[group.to_string()]).set(read(node, replica));
            }
            for (peer, entries) in &replica.lag {
                lag.with_label_values(&[group.to_string(), peer.to_string()]).set(*entries as f64);
            }
        }
    }
}

/// Registers the metrics of a proxy.
pub(crate) fn of_proxy(metrics: &Metrics, undelivered: impl Fn() -> BTreeMap<GroupId, u64> + Send + 'static) {
    let help = "Requests that failed because their group had no majority or did not answer.";
    let counter = metrics.counter("hollowcast_kv_undelivered_requests_total", &["group"], help);
    metrics.before_reading(move || {
        counter.reset();
        for (group, requests) in undelivered() {
            counter.with_label_values(&[group.to_string()]).inc_by(requests);
        }
    });
}

/// Registers the expiry of the certificate of a node, a proxy or a feed.
pub(crate) fn of_certificate(metrics: &Metrics, channels: &Channels) {
    let help = "With TLS: the end of the certificate in use. Proxies and feeds have it too.";
    let gauge = metrics.gauge("hollowcast_kv_certificate_expiry_timestamp_seconds", &[], help);
    let Some(tls) = channels.tls().cloned() else { return };
    metrics.before_reading(move || {
        let expiry = tls.identity().expires_at.duration_since(UNIX_EPOCH).unwrap_or_default();
        gauge.with_label_values::<&str>(&[]).set(expiry.as_secs_f64());
    });
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use hollowcast_runtime::metrics::assert_documented;

    use super::*;
    use crate::service::storage_metrics;

    #[test]
    fn metrics_are_documented() {
        let (node, proxy) = (Metrics::default(), Metrics::default());
        of_node(&node, NodeStatus::default, BTreeMap::new);
        storage_metrics::timer(&node);
        storage_metrics::of_storage(&node, hollowcast_kv_node::Statistics::default);
        of_certificate(&node, &Channels::default());
        of_proxy(&proxy, BTreeMap::new);
        assert_documented("Key-value node", &node);
        assert_documented("Key-value proxy", &proxy);
    }

    #[test]
    fn a_replica_that_has_left_has_no_metrics() {
        let replica = ReplicaStatus {
            leader: 2,
            silence_millis: 250,
            lag: [(3, 9)].into(),
            ..ReplicaStatus::default()
        };
        let (metrics, replicas) = (Metrics::default(), Cell::new([(1, replica)].into()));
        let status =
            move || NodeStatus { node: 2, syncs: 5, replicas: replicas.take(), ..NodeStatus::default() };
        of_node(&metrics, status, BTreeMap::new);
        let (before, after) = (metrics.text(), metrics.text());
        for line in [r#"leader{group="1"} 1"#, r#"seconds{group="1"} 0.25"#, r#"{group="1",peer="3"} 9"#] {
            assert!(before.contains(line), "{before}");
        }
        assert!(!after.contains("group=") && after.contains("syncs_total 5\n"), "{after}");
    }
}
