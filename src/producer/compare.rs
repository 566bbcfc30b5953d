//! Compares the stated records with the newest version.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use rayon::prelude::*;

use super::staged_records::{
    Entry, Partition, Partitions, SeenRows, StatedRecord, StatedType, Statement, Totals, partitioning,
};
use crate::cache::MappedSpool;
use crate::format::sections::changes::{Change, ChangeCounts, Written};
use crate::identifiers::{Fingerprint, KeyHash};
use crate::state::{Position, Row, RowError, State, Table};
use crate::wire::{StructReader, WireError};

/// The least number of partitions for one task.
const PARTITIONS_AT_ONCE: usize = 8;

/// The changes of a cycle.
pub(super) struct Changes {
    /// The state that the changes apply to: the newest version under the schema of the next one. It has no records across a break.
    pub(super) parent: Arc<State>,
    /// The number of records of each type in the newest version, as far as it is known. Dropped types are left out.
    pub(super) counts_before: Vec<(String, u64)>,
    /// In the order of the tables.
    pub(super) types: Vec<TypeChange>,
    pub(super) references: CheckedReferences,
}

/// Whether the versions before and after a cycle are known to have no dangling references.
#[derive(Default)]
pub(super) struct CheckedReferences {
    /// The manifest of the newest version says so.
    pub(super) before: bool,
    /// A validator has found none in the candidate.
    pub(super) after: Arc<AtomicBool>,
}

/// The changes of one type.
pub(super) struct TypeChange {
    /// The added and changed records.
    pub(super) written: Partitions,
    /// The records to write and the hashes to remove, for a delta. [`TypeChange::for_snapshot`] leaves it empty.
    pub(super) forward: Change<StatedRecord>,
    /// The rows of the parent that are replaced or removed, by ascending hash.
    pub(super) old_rows: Vec<OldRow>,
    pub(super) counts: ChangeCounts,
    /// The number of records after the change.
    pub(super) count: u64,
    /// The fingerprint after the change, computed from the stated records. That of the encoded version is compared with it.
    pub(super) fingerprint: Fingerprint,
    /// Whether two records are known to have the same key hash, which a delta cannot express.
    pub(super) collides: bool,
}

/// A row of the parent that is replaced or removed.
#[derive(Clone, Copy, Debug)]
pub(super) struct OldRow {
    pub(super) hash: KeyHash,
    pub(super) position: Position,
    /// False if another record has the hash after the change.
    pub(super) is_removed: bool,
}

impl TypeChange {
    pub(super) fn between(parent: &Table, stated: StatedType) -> Result<Self, RowError> {
        let StatedType { seen, mut partitions } = stated;
        let is_scanned = seen.is_some();
        let unseen_rows = seen.map_or(Ok(Vec::new()), |seen| unseen_rows(parent, &seen))?;
        if !unseen_rows.is_empty() {
            partitions.all.resize_with(partitioning().shards() as usize, Partition::default);
        }
        let mut unseen = vec![Vec::new(); partitions.all.len()];
        for old in unseen_rows {
            unseen[partitioning().shard(old.hash) as usize].push(old);
        }
        let parts = partitions.all.par_iter_mut().zip(unseen).enumerate().with_min_len(PARTITIONS_AT_ONCE);
        let parts = parts.map(|(number, (partition, unseen))| {
            PartitionChange::of(number as u32, partition, &partitions.spool, unseen, parent)
        });
        let parts = parts.collect::<Result<Vec<_>, _>>()?;
        // Also a change that seems to change nothing rests on what was read (keeps semantics 24).
        let read: Vec<_> = parts.iter().flat_map(|part| &part.looked_up).copied().collect();
        if !parent.are_lookups_intact(&read) || is_scanned && !parent.are_used_slots_intact() {
            return Err(WireError::DamagedRow.into());
        }
        Ok(Self::join(parts, partitions, parent))
    }

    /// Returns the change for a version without a delta. If `parent` is empty, this neither reads nor lists the records.
    pub(super) fn for_snapshot(parent: &Table, stated: StatedType) -> Result<Self, RowError> {
        if !parent.is_empty() {
            return Self::between(parent, stated);
        }
        let change = Self::join(Vec::new(), stated.partitions, parent);
        Ok(Self { counts: ChangeCounts { added: change.count, ..change.counts }, ..change })
    }

    /// Returns the change that removes all records of `parent`.
    pub(super) fn removal(parent: &Table) -> Result<Self, RowError> {
        let seen = Some(SeenRows::none_of(parent));
        Self::between(parent, StatedType { seen, partitions: Partitions::default() })
    }

    /// Returns a change of which only the sums are known.
    pub(super) fn of_sums(counts: ChangeCounts, (count, fingerprint): (u64, Fingerprint)) -> Self {
        let (written, forward) = (Partitions::default(), Change::default());
        Self { written, forward, old_rows: Vec::new(), counts, count, fingerprint, collides: false }
    }

    fn join(parts: Vec<PartitionChange>, written: Partitions, parent: &Table) -> Self {
        let gained = written.totals();
        let mut change = Self {
            written,
            forward: Change::default(),
            old_rows: Vec::new(),
            counts: ChangeCounts::default(),
            count: parent.count + gained.records,
            fingerprint: parent.fingerprint.plus(gained.fingerprint),
            collides: false,
        };
        change.forward.written.reserve_exact(parts.iter().map(|part| part.written.len()).sum());
        for part in parts {
            change.count -= part.old_rows.len() as u64;
            change.fingerprint = change.fingerprint.minus(part.lost);
            change.collides |= part.collides;
            let removed = part.old_rows.iter().filter(|old| old.is_removed);
            change.forward.removed.extend(removed.map(|old| old.hash));
            change.forward.written.extend(part.written);
            change.old_rows.extend(part.old_rows);
        }
        Self { counts: change.forward.counts(), ..change }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.counts == ChangeCounts::default()
    }

    /// Returns the canonical message of a stated record.
    pub(super) fn message(&self, record: StatedRecord) -> &[u64] {
        self.written.message(record)
    }

    /// Returns the change that leads back to the parent.
    pub(super) fn reverse(&self) -> Change<Position> {
        let restored = |old: &OldRow| Written { hash: old.hash, added: old.is_removed, record: old.position };
        let added = self.forward.written.iter().filter(|written| written.added);
        Change {
            written: self.old_rows.iter().map(restored).collect(),
            removed: added.map(|written| written.hash).collect(),
        }
    }
}

/// Finds the rows of the parent that a full cycle did not state again.
fn unseen_rows(parent: &Table, seen: &SeenRows) -> Result<Vec<OldRow>, RowError> {
    let unseen = |(position, row)| {
        let old = |hash| OldRow { hash, position, is_removed: true };
        (!seen.contains(position)).then(|| parent.key_hash(row).map(old))
    };
    let shards = (0..parent.base.shards().len()).into_par_iter();
    let shards =
        shards.map(|shard| parent.shard_rows(shard).filter_map(unseen).collect::<Result<Vec<_>, _>>());
    let mut rows = shards.collect::<Result<Vec<_>, _>>()?.concat();
    for row in parent.overlay_rows().filter_map(unseen) {
        rows.push(row?);
    }
    Ok(rows)
}

/// The changes of one partition.
#[derive(Default)]
struct PartitionChange {
    written: Vec<Written<StatedRecord>>,
    old_rows: Vec<OldRow>,
    /// The positions of the records that equal those of the parent.
    unchanged: Vec<(u32, Totals)>,
    /// The hashes of all stated and removed keys, ascending. It stays empty if the parent has no records.
    looked_up: Vec<KeyHash>,
    lost: Fingerprint,
    collides: bool,
}

/// Reused from record to record.
#[derive(Default)]
struct Buffers {
    key: Vec<u8>,
    /// The canonical message of an old row.
    message: Vec<u64>,
}

impl PartitionChange {
    /// Finds the changes, and withdraws the records that change nothing.
    fn of(
        number: u32,
        partition: &mut Partition,
        spool: &MappedSpool,
        unseen: Vec<OldRow>,
        parent: &Table,
    ) -> Result<Self, RowError> {
        let written = Vec::with_capacity(partition.totals().records as usize);
        let looked_up = unseen.iter().map(|old| old.hash).collect();
        let mut change = Self { written, looked_up, old_rows: unseen, ..Self::default() };
        let mut buffers = Buffers::default();
        for old in &change.old_rows {
            let share = parent.fingerprint_of_row(parent.row(old.position), &mut buffers.message)?;
            change.lost = change.lost.plus(share);
        }
        for entry in partition.entries(spool) {
            change.add(number, entry, parent, &mut buffers)?;
        }
        for (position, totals) in std::mem::take(&mut change.unchanged) {
            partition.withdraw(position, totals);
        }
        partition.settle();
        change.written.sort_unstable_by_key(|written| written.hash);
        change.old_rows.sort_unstable_by_key(|old| old.hash);
        change.looked_up.sort_unstable();
        change.reuse_hashes(parent);
        Ok(change)
    }

    fn add(
        &mut self,
        number: u32,
        entry: Entry<'_>,
        parent: &Table,
        buffers: &mut Buffers,
    ) -> Result<(), RowError> {
        let hash = entry.hash;
        self.looked_up.extend((!parent.is_empty()).then_some(hash));
        match entry.statement {
            Statement::Delete(key) => {
                if let Some((position, row)) = parent.locate(hash, key) {
                    self.lost = self.lost.plus(parent.fingerprint_of_row(row, &mut buffers.message)?);
                    self.old_rows.push(OldRow { hash, position, is_removed: true });
                }
            }
            Statement::Put(message) => {
                let old = find(parent, hash, message, &mut buffers.key)?;
                if let Some((position, row)) = old {
                    // This leaves the old record in the buffer, so a packed row is unpacked only once.
                    let share = parent.fingerprint_of_row(row, &mut buffers.message)?;
                    if buffers.message == message {
                        self.unchanged.push((entry.position, Totals::of(parent, entry.statement)?));
                        return Ok(());
                    }
                    self.lost = self.lost.plus(share);
                    self.old_rows.push(OldRow { hash, position, is_removed: false });
                }
                let record = StatedRecord { partition: number, position: entry.position };
                self.written.push(Written { hash, added: old.is_none(), record });
            }
        }
        Ok(())
    }

    /// Turns a new record with the hash of a removed one into an update, and detects records that have the same hash.
    fn reuse_hashes(&mut self, parent: &Table) {
        self.collides = self.written.windows(2).any(|pair| pair[0].hash == pair[1].hash);
        for written in self.written.iter_mut().filter(|written| written.added) {
            if parent.locate_hash(written.hash).is_none() {
                continue;
            }
            match self.old_rows.binary_search_by_key(&written.hash, |old| old.hash) {
                Ok(at) if self.old_rows[at].is_removed => {
                    self.old_rows[at].is_removed = false;
                    written.added = false;
                }
                _ => self.collides = true,
            }
        }
    }
}

/// Finds the row of the parent with the key of `message`. `key` is overwritten.
fn find<'t>(
    parent: &'t Table,
    hash: KeyHash,
    message: &[u64],
    key: &mut Vec<u8>,
) -> Result<Option<(Position, Row<'t>)>, RowError> {
    if parent.is_empty() {
        return Ok(None);
    }
    key.clear();
    parent.keys.write_bytes(StructReader::root(message)?, key)?;
    Ok(parent.locate(hash, key))
}
