//! Decides when to compact a replica, so that deleted keys free their space.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::ensure;
use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::{GroupId, ReplicaId};

use super::Host;
use crate::replica::Replica;
use crate::store::{Footprint, blocking};

const INTERVAL: Duration = Duration::from_secs(5);
const WARNING_INTERVAL: Duration = Duration::from_secs(300);
/// Less garbage is not worth a compaction.
const MIN_GARBAGE_BYTES: u64 = 4 << 20;
/// The space that a compaction leaves for other writes, which end the node if they fail.
const RESERVE_BYTES: u64 = 8 << 20;

/// What is known of a replica since its last compaction.
#[derive(Default)]
struct Usage {
    /// The largest size of the live data.
    peak_bytes: u64,
    /// What looked like garbage right after the compaction, and so is overhead.
    overhead_bytes: u64,
    applied_entry: u64,
    warned_at: Option<Instant>,
}

/// The circumstances of a replica.
#[derive(Clone, Copy)]
enum Urgency {
    /// It is being written, so the storage engine drops overwritten values by itself.
    Busy,
    Idle,
    DiskFull,
}

/// Compacts one replica at a time. Never returns.
pub(super) async fn reclaim_space(host: &Host) {
    let mut usages = BTreeMap::<(GroupId, ReplicaId), Usage>::new();
    let mut has_purged = false;
    loop {
        tokio::time::sleep(INTERVAL).await;
        let store = Arc::clone(&host.store);
        if std::mem::take(&mut has_purged)
            && let Err(error) = blocking(move || store.compact_logs()).await
        {
            tracing::warn!(%error, "cannot compact the Raft logs");
        }
        let replicas = host.replicas();
        usages.retain(|key, _| replicas.iter().any(|replica| (replica.group, replica.id) == *key));
        for replica in replicas.iter().filter(|replica| replica.machine.damage().is_none()) {
            let usage = usages.entry((replica.group, replica.id)).or_default();
            match usage.compact_if_due(host, replica).await {
                Ok(has_compacted) => has_purged |= has_compacted,
                Err(error) if usage.warned_at.is_none_or(|at| at.elapsed() > WARNING_INTERVAL) => {
                    usage.warned_at = Some(Instant::now());
                    tracing::warn!(%error, "cannot free the space of deleted keys in {}", group_name(replica.group));
                }
                Err(_) => {}
            }
        }
    }
}

impl Usage {
    /// Returns whether the replica was compacted, and its log purged.
    async fn compact_if_due(&mut self, host: &Host, replica: &Replica) -> anyhow::Result<bool> {
        let machine = replica.machine.clone();
        let before = blocking(move || machine.delete_replaced_tables().map(|()| machine.footprint())).await?;
        self.peak_bytes = self.peak_bytes.max(before.live_bytes);
        let applied_before = std::mem::replace(&mut self.applied_entry, replica.machine.applied_entry());
        let urgency = match host.require_space() {
            Err(_) => Urgency::DiskFull,
            Ok(()) if applied_before == self.applied_entry => Urgency::Idle,
            Ok(()) => Urgency::Busy,
        };
        if !self.is_due(before, urgency) {
            return Ok(false);
        }
        let needed_bytes = before.live_bytes.min(before.stored_bytes) + before.memtable_bytes + RESERVE_BYTES;
        ensure!(
            host.store.free_bytes() > needed_bytes,
            "a compaction needs {} MiB of free space; delete more keys, enlarge the disk, or move a replica away",
            needed_bytes >> 20
        );
        let machine = replica.machine.clone();
        let after = blocking(move || machine.compact().map(|()| machine.footprint())).await?;
        // Keys that were deleted during the compaction are still garbage.
        self.peak_bytes = before.live_bytes;
        self.overhead_bytes = after.stored_bytes.saturating_sub(before.live_bytes.max(after.live_bytes));
        let (name, from, to) =
            (group_name(replica.group), before.stored_bytes >> 20, after.stored_bytes >> 20);
        tracing::info!("compacted {name} from {from} MiB to {to} MiB");
        replica.purge_log().await?;
        Ok(true)
    }

    fn is_due(&self, Footprint { live_bytes, stored_bytes, .. }: Footprint, urgency: Urgency) -> bool {
        // Tables are compressed, so they can have garbage although they are smaller than the live data.
        let deleted_share = self.peak_bytes.saturating_sub(live_bytes) as f64 / self.peak_bytes.max(1) as f64;
        let deleted_bytes = (stored_bytes as f64 * deleted_share) as u64;
        let garbage_bytes = stored_bytes.saturating_sub(live_bytes + self.overhead_bytes).max(deleted_bytes);
        match urgency {
            Urgency::Busy => deleted_bytes > MIN_GARBAGE_BYTES.max(stored_bytes / 4),
            Urgency::Idle => garbage_bytes > MIN_GARBAGE_BYTES.max(stored_bytes / 4),
            Urgency::DiskFull => garbage_bytes > MIN_GARBAGE_BYTES.max(stored_bytes / 32),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_compaction_is_due_sooner_on_an_idle_or_full_node() {
        for (case, peak, live, stored, expected) in [
            ("no garbage", 900, 900, 900, [false, false, false]),
            ("too small", 3, 0, 3, [false, false, false]),
            ("a tenth deleted", 1000, 900, 1000, [false, false, true]),
            ("overwritten, or deleted before the start", 500, 500, 1000, [false, true, true]),
            ("half of compressed data deleted", 1000, 500, 200, [true, true, true]),
        ] {
            let usage = Usage { peak_bytes: peak << 20, ..Usage::default() };
            let footprint =
                Footprint { live_bytes: live << 20, stored_bytes: stored << 20, memtable_bytes: 0 };
            let due =
                [Urgency::Busy, Urgency::Idle, Urgency::DiskFull].map(|each| usage.is_due(footprint, each));
            assert_eq!(due, expected, "{case}");
        }
    }
}
