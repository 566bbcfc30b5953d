//! Computes the fingerprints of ranges that consumers of a part need.

use rayon::prelude::*;

use super::super::staged_records::partitioning;
use super::{Preparation, ProducerError, TypeChange};
use crate::format::{PartSums, RangeSums};
use crate::identifiers::{Fingerprint, KeyHash};
use crate::state::{RowError, State, Table};
use crate::wire::WireError;

/// Fails if a manifest has no room for the sums of so many parts of so many types.
pub(crate) fn ensure_room_for_parts(parts: u32, types: usize) -> Result<(), ProducerError> {
    let most = PartSums::most_parts(types);
    if parts <= most { Ok(()) } else { Err(ProducerError::TooManyParts { parts, types, most }) }
}

impl Preparation {
    /// Returns the sums of `state`, which is the parent with `changes`.
    pub(super) fn part_sums(&self, state: &State, changes: &[TypeChange]) -> Result<PartSums, ProducerError> {
        if self.parts == 1 {
            return Ok(PartSums::default());
        }
        let tables = self.parent.tables().par_iter().zip(state.tables()).zip(changes);
        let lists = tables.map(|((parent, table), change)| {
            // Under a new seed, all records change their ranges.
            let sums = match self.sums_of(parent).filter(|_| state.seed() == self.parent.seed()) {
                Some(sums) => changed(sums, parent, change),
                None => RangeSums::of_table(table, self.parts),
            };
            // The rows were read once more, and a damaged one must not get into the manifest.
            let is_right = |sums: &RangeSums| {
                sums.each().iter().map(|(_, share)| *share).sum::<Fingerprint>() == table.fingerprint()
            };
            let sums = sums
                .and_then(|sums| if is_right(&sums) { Ok(sums) } else { Err(WireError::DamagedRow.into()) });
            let name = table.name();
            Ok((name.to_owned(), sums.map_err(|error| ProducerError::record(name, error))?))
        });
        Ok(PartSums::new(self.parts, lists.collect::<Result<Vec<_>, ProducerError>>()?))
    }

    /// Returns the sums of a table of the parent, if they are known without reading it.
    pub(in crate::producer) fn sums_of(&self, parent: &Table) -> Option<RangeSums> {
        // Across a break, the newest version has sums of records that the parent lacks.
        if parent.is_empty() {
            return Some(RangeSums::new(self.parts));
        }
        self.kept_parts.as_ref()?.ranges(parent.name(), self.parts)
    }
}

/// Applies a change to the sums of `parent`. Only the replaced and removed rows are read.
fn changed(mut sums: RangeSums, parent: &Table, change: &TypeChange) -> Result<RangeSums, RowError> {
    // Each partition lies within one range.
    let bits = partitioning().shards().ilog2();
    for (number, partition) in (0..).zip(&change.written.all) {
        let totals = partition.totals();
        sums.add_many(KeyHash(number << (u64::BITS - bits)), totals.records, totals.fingerprint);
    }
    sums.with_rows(parent, change.old_rows.par_iter().map(|old| parent.row(old.position)), RangeSums::remove)
}
