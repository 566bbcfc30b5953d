//! The complete partitions of a type.

use std::sync::Arc;

use rayon::prelude::*;

use super::partition::{Partition, Statement, Totals};
use super::{PARTITION_BITS, partitioning};
use crate::cache::MappedSpool;
use crate::format::sections::shard::ShardRecords;
use crate::format::sections::sharding::{ShardSizes, Sharding};
use crate::identifiers::KeyHash;
use crate::state::AddedRecords;

/// The last statement about each key of a type.
#[derive(Default)]
pub(in crate::producer) struct Partitions {
    pub(in crate::producer) spool: Arc<MappedSpool>,
    /// In ascending order of hashes. Empty if nothing was stated.
    pub(in crate::producer) all: Vec<Partition>,
}

/// The place of a record in [`Partitions`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::producer) struct StatedRecord {
    pub(in crate::producer) partition: u32,
    pub(in crate::producer) position: u32,
}

impl Partitions {
    pub(in crate::producer) fn totals(&self) -> Totals {
        self.all.iter().map(Partition::totals).fold(Totals::default(), Totals::plus)
    }

    /// Returns the canonical message of a record.
    pub(in crate::producer) fn message(&self, record: StatedRecord) -> &[u64] {
        match self.all[record.partition as usize].entry(&self.spool, record.position).statement {
            Statement::Put(message) => message,
            Statement::Delete(_) => unreachable!("a deletion is no record"),
        }
    }

    /// Iterates over the canonical messages of all records in parallel.
    pub(in crate::producer) fn par_messages(&self) -> impl ParallelIterator<Item = &[u64]> {
        self.all.par_iter().flat_map_iter(|partition| self.records(partition).map(|(_, message)| message))
    }

    fn records<'p>(&'p self, partition: &'p Partition) -> impl Iterator<Item = (KeyHash, &'p [u64])> {
        partition.entries(&self.spool).filter_map(|entry| match entry.statement {
            Statement::Put(message) => Some((entry.hash, message)),
            Statement::Delete(_) => None,
        })
    }
}

impl AddedRecords for Partitions {
    fn measure(&self, sizes: &mut ShardSizes) {
        for (number, totals) in (0..).zip(self.all.iter().map(Partition::totals)) {
            sizes.add_many(KeyHash(number << (64 - PARTITION_BITS)), totals.records, totals.bytes);
        }
    }

    fn collect<'r>(&'r self, sharding: Sharding, shard: u32, into: &mut ShardRecords<'r>) {
        let numbers = partitioning().overlapping(sharding, shard);
        for partition in numbers.filter_map(|number| self.all.get(number as usize)) {
            let records = self.records(partition).filter(|(hash, _)| sharding.shard(*hash) == shard);
            records.for_each(|(hash, message)| into.push_own_message(hash, message));
        }
    }
}
