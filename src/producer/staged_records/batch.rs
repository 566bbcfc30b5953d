//! The records of a thread on their way to the partitions.
//!
//! Neighbouring records belong to different partitions. To add each at once would take a lock, and wait for memory that
//! another core has written last. A batch pays that once for several records.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::partition::Totals;
use super::{PARTITIONS, partitioning};
use crate::identifiers::KeyHash;

/// The number of batches of a type. Further threads share them.
pub(super) const BATCHES: usize = 64;

/// Records that no partition has yet. It has cache lines of its own, so that other threads do not disturb it.
#[derive(Default)]
#[repr(align(64))]
pub(super) struct Batch {
    messages: Vec<u64>,
    records: Vec<Waiting>,
}

/// A record in a [`Batch`].
struct Waiting {
    hash: KeyHash,
    totals: Totals,
    /// Its words in [`Batch::messages`].
    start: u32,
    end: u32,
    /// The index of the next record of its partition, or [`NO_RECORD`].
    next: u32,
}

const NO_RECORD: u32 = u32::MAX;
/// The memory of a record besides its message.
const WAITING_WORDS: usize = size_of::<Waiting>().div_ceil(8);

/// The records of a batch that belong to one partition: key hash, canonical message and totals.
pub(super) struct PartitionRecords<'b> {
    batch: &'b Batch,
    next: u32,
}

impl<'b> Iterator for PartitionRecords<'b> {
    type Item = (KeyHash, &'b [u64], Totals);

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        let record = self.batch.records.get(self.next as usize)?;
        self.next = record.next;
        Some((record.hash, &self.batch.messages[record.start as usize..record.end as usize], record.totals))
    }
}

/// Returns the index of the batch of this thread.
#[inline]
pub(super) fn of_this_thread() -> usize {
    static THREADS: AtomicUsize = AtomicUsize::new(0);
    thread_local! {
        static NUMBER: usize = THREADS.fetch_add(1, Ordering::Relaxed);
    }
    NUMBER.with(|number| number % BATCHES)
}

impl Batch {
    /// Returns the memory that the records take, in words.
    #[inline]
    pub(super) fn words(&self) -> usize {
        self.messages.len() + WAITING_WORDS * self.records.len()
    }

    #[inline]
    pub(super) fn push(&mut self, hash: KeyHash, message: &[u64], totals: Totals) {
        let start = self.messages.len() as u32;
        self.messages.extend_from_slice(message);
        self.records.push(Waiting { hash, totals, start, end: self.messages.len() as u32, next: NO_RECORD });
    }

    /// Passes the records of each partition to `add`, from the partition `first` on. The batch is empty afterwards, even
    /// if `add` fails.
    pub(super) fn drain<E>(
        &mut self,
        first: usize,
        mut add: impl FnMut(u32, PartitionRecords<'_>) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut firsts = [NO_RECORD; PARTITIONS];
        let partitioning = partitioning();
        for (index, record) in self.records.iter_mut().enumerate().rev() {
            record.next =
                std::mem::replace(&mut firsts[partitioning.shard(record.hash) as usize], index as u32);
        }
        let mut used =
            (first..PARTITIONS).chain(0..first).filter(|partition| firsts[*partition] != NO_RECORD);
        let batch = &*self;
        let added = used.try_for_each(|at| add(at as u32, PartitionRecords { batch, next: firsts[at] }));
        self.messages.clear();
        self.records.clear();
        added
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_gets_its_records_once_and_in_order() {
        let mut batch = Batch::default();
        for (partition, message) in [(7_u64, &[1_u64, 2][..]), (255, &[3]), (7, &[4, 5, 6]), (0, &[7])] {
            batch.push(KeyHash(partition << 56 | message[0]), message, Totals::default());
        }
        let mut found = Vec::new();
        for _ in 0..2 {
            let Ok(()) = batch.drain(8, |partition, records| {
                found.push((partition, records.map(|(_, message, _)| message.to_vec()).collect::<Vec<_>>()));
                Ok::<_, std::convert::Infallible>(())
            });
        }
        assert_eq!(found, [(255, vec![vec![3]]), (0, vec![vec![7]]), (7, vec![vec![1, 2], vec![4, 5, 6]])]);
    }
}
