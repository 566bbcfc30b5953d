//! Compares the stated records with the newest version.

use std::sync::Arc;

use rayon::prelude::*;

use super::staged_records::{Entry, SeenRows, Spooled, StagedRecords, Stripe, stripe_of};
use crate::format::sections::changes::{Change, ChangeCounts, Written};
use crate::identifiers::{Fingerprint, KeyHash};
use crate::state::{Position, Row, RowError, State, Table};
use crate::wire::{StructReader, record_hash, row_equals};

/// The changes of a cycle.
pub(super) struct Changes {
    /// The state that the changes apply to: the newest version under the schema of the next one. It has no records across a break.
    pub(super) parent: Arc<State>,
    /// The number of records of each type in the newest version, as far as it is known. Dropped types are left out.
    pub(super) counts_before: Vec<(String, u64)>,
    /// In the order of the tables.
    pub(super) types: Vec<TypeChange>,
}

/// The changes of one type.
pub(super) struct TypeChange {
    stripes: Vec<Stripe>,
    /// The records to write and the hashes to remove.
    pub(super) forward: Change<StripedRecord>,
    /// The rows of the parent that are replaced or removed, by ascending hash.
    pub(super) old_rows: Vec<OldRow>,
    /// The number of records after the change.
    pub(super) count: u64,
    /// The fingerprint after the change, computed from the stated records. That of the encoded version is compared with it.
    pub(super) fingerprint: Fingerprint,
    /// Whether two records have the same key hash, which a delta cannot express.
    pub(super) collides: bool,
}

/// The place of a stated record: its stripe, and its place in the stripe's spool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct StripedRecord {
    stripe: u32,
    record: Spooled,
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
    pub(super) fn between(parent: &Table, stated: StagedRecords) -> Result<Self, RowError> {
        let (seen, stripes) = stated.finish();
        let mut unseen = vec![Vec::new(); stripes.len()];
        if let Some(seen) = seen {
            for old in unseen_rows(parent, &seen)? {
                unseen[stripe_of(old.hash)].push(old);
            }
        }
        let parts = stripes
            .par_iter()
            .zip(unseen)
            .enumerate()
            .map(|(number, (stripe, unseen))| StripeChange::of(number as u32, stripe, unseen, parent));
        let parts = parts.collect::<Result<Vec<_>, _>>()?;
        Ok(Self::join(parts, stripes, parent))
    }

    fn join(parts: Vec<StripeChange>, stripes: Vec<Stripe>, parent: &Table) -> Self {
        let mut change = Self {
            stripes,
            forward: Change::default(),
            old_rows: Vec::new(),
            count: parent.count,
            fingerprint: parent.fingerprint,
            collides: false,
        };
        for part in parts {
            change.count = change.count + part.written.len() as u64 - part.old_rows.len() as u64;
            change.fingerprint = change.fingerprint.plus(part.gained).minus(part.lost);
            change.collides |= part.collides;
            let removed = part.old_rows.iter().filter(|old| old.is_removed);
            change.forward.removed.extend(removed.map(|old| old.hash));
            change.forward.written.extend(part.written);
            change.old_rows.extend(part.old_rows);
        }
        change
    }

    pub(super) fn is_empty(&self) -> bool {
        self.forward.is_empty()
    }

    pub(super) fn counts(&self) -> ChangeCounts {
        self.forward.counts()
    }

    /// Returns the canonical message of a stated record.
    pub(super) fn message(&self, record: StripedRecord) -> &[u64] {
        self.stripes[record.stripe as usize].message(record.record)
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

/// The changes of one stripe.
#[derive(Default)]
struct StripeChange {
    written: Vec<Written<StripedRecord>>,
    old_rows: Vec<OldRow>,
    gained: Fingerprint,
    lost: Fingerprint,
    collides: bool,
}

impl StripeChange {
    fn of(number: u32, stripe: &Stripe, unseen: Vec<OldRow>, parent: &Table) -> Result<Self, RowError> {
        let mut change = Self { old_rows: unseen, ..Self::default() };
        let mut key = Vec::new();
        for entry in &stripe.entries {
            change.add(number, stripe, *entry, parent, &mut key)?;
        }
        change.written.sort_unstable_by_key(|written| written.hash);
        change.old_rows.sort_unstable_by_key(|old| old.hash);
        change.reuse_hashes(parent);
        let mut scratch = Vec::new();
        for old in &change.old_rows {
            let share = parent.fingerprint_of_row(parent.row(old.position), &mut scratch)?;
            change.lost = change.lost.plus(share);
        }
        Ok(change)
    }

    fn add(
        &mut self,
        number: u32,
        stripe: &Stripe,
        entry: Entry,
        parent: &Table,
        key: &mut Vec<u8>,
    ) -> Result<(), RowError> {
        match entry {
            Entry::Delete { hash, start, length } => {
                if let Some((position, _)) = parent.locate(hash, stripe.deleted_key(start, length)) {
                    self.old_rows.push(OldRow { hash, position, is_removed: true });
                }
            }
            Entry::Put { hash, record } => {
                let message = stripe.message(record);
                let old = find(parent, hash, message, key)?;
                if let Some((position, row)) = old {
                    if row_equals(row.reader(), message) {
                        return Ok(());
                    }
                    self.old_rows.push(OldRow { hash, position, is_removed: false });
                }
                self.gained = self.gained.plus(parent.fingerprint_of_record(record_hash(message)));
                let record = StripedRecord { stripe: number, record };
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
