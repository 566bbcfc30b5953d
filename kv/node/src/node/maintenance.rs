//! The background work on a node's storage.

use std::sync::Arc;
use std::time::Duration;

use hollowcast_kv_client::internal::group_name;

use super::Host;
use super::reclaimer::reclaim_space;
use crate::store::blocking;

const INTERVAL: Duration = Duration::from_secs(1);

impl Host {
    /// Never returns.
    pub(super) async fn maintain_storage(&self) {
        tokio::join!(self.load_hash_tables(), self.sample_statistics(), reclaim_space(self));
    }

    /// A table is missing after a start or a snapshot, and after its shard has outgrown the budget.
    async fn load_hash_tables(&self) {
        loop {
            for replica in self.replicas().iter().filter(|replica| !replica.machine.has_hash_table()) {
                let (machine, budget) = (replica.machine.clone(), Arc::clone(&self.store.hash_table_budget));
                if let Err(error) = blocking(move || machine.load_hash_table(&budget)).await {
                    tracing::error!(%error, "cannot load the hash table of {}", group_name(replica.group));
                }
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// The metrics read a copy, because the storage engine does not answer while the disk hangs.
    async fn sample_statistics(&self) {
        loop {
            let machines: Vec<_> = self.replicas().iter().map(|replica| replica.machine.clone()).collect();
            let store = Arc::clone(&self.store);
            match blocking(move || Ok(store.statistics(&machines))).await {
                Ok(statistics) => *self.statistics.write() = statistics,
                Err(error) => tracing::warn!(%error, "cannot read the statistics of the storage engine"),
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
}
