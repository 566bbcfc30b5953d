//! Applies several steps together, when nobody sees the states in between.
//!
//! A step must read each row that it replaces, to confirm its key and to take it out of the fingerprint. Those of one step lie on as many
//! different pages, and finding a page takes longer than reading the row. So the rows of the base are read after the last step, all in one
//! pass, in which neighbours share their pages.

use std::collections::BTreeMap;

use rayon::prelude::*;

use super::apply::{ApplyError, BATCH};
use super::base::Slot;
use super::{State, Step, Table, many};
use crate::identifiers::{Fingerprint, KeyHash};
use crate::state::packed::PackedRow;
use crate::state::row::PrefetchRow;

/// The number of rows that are read without waiting for the last step. This bounds their list to 16 MB.
const MOST_UNREAD: usize = if cfg!(test) { 16 } else { 1 << 20 };

/// The rows of a base that were marked as dead without being read.
#[derive(Debug, Default)]
pub(super) struct UnreadRows {
    rows: Vec<(KeyHash, Slot)>,
    /// What the steps say that their fingerprints add up to.
    claimed: Fingerprint,
}

impl UnreadRows {
    /// Notes rows of `table` that have died under these hashes.
    pub(super) fn add(&mut self, rows: Vec<(KeyHash, Slot)>, table: &Table) -> Result<(), ApplyError> {
        self.rows.extend(rows);
        if self.rows.len() >= MOST_UNREAD { self.read(table) } else { Ok(()) }
    }

    /// Gives `table` the fingerprint that its step has `claimed`. The unread rows must account for the difference.
    pub(super) fn account_for(&mut self, claimed: Fingerprint, table: &mut Table) {
        self.claimed = self.claimed.plus(table.fingerprint.minus(claimed));
        table.fingerprint = claimed;
    }

    /// Confirms the keys of the rows, and subtracts their fingerprints from the claimed sum.
    pub(super) fn read(&mut self, table: &Table) -> Result<(), ApplyError> {
        self.rows.sort_unstable_by_key(|(hash, _)| *hash);
        let sums = self.rows.par_chunks(BATCH).map(|rows| sum_of(table, rows));
        let sum = sums.try_reduce(Fingerprint::default, |left, right| Ok(left.plus(right)))?;
        self.claimed = self.claimed.minus(sum);
        self.rows.clear();
        Ok(())
    }
}

/// Adds the fingerprints of rows in the base of `table`, which must have these key hashes.
fn sum_of(table: &Table, rows: &[(KeyHash, Slot)]) -> Result<Fingerprint, ApplyError> {
    let (mut sum, mut scratch) = (Fingerprint::default(), Vec::new());
    for group in rows.chunks(many::GROUP) {
        group.iter().for_each(|(_, slot)| table.base.row(*slot).prefetch());
        group.iter().for_each(|(_, slot)| table.base.row(*slot).prefetch_values());
        for &(hash, slot) in group {
            let row = table.base.row(slot);
            sum = sum.plus(row.with_record(|old| table.fingerprint_of_old(hash, old, &mut scratch))?);
        }
    }
    Ok(sum)
}

impl State {
    /// Returns the state after `steps`, of which none may change the schema. The fingerprints are compared only after the last one.
    ///
    /// Returns `None` if any step does not fit. [`State::apply`] tells which one.
    pub(crate) fn after_all(&self, steps: Vec<Step>) -> Option<Self> {
        assert!(steps.iter().all(|step| step.schema.is_none()), "each table keeps its base");
        let (mut state, mut unread) = (self.clone(), BTreeMap::new());
        for step in steps {
            state.apply_with(step, Some(&mut unread)).ok()?;
        }
        for (name, mut rows) in unread {
            rows.read(state.held(&name)?).ok()?;
            if rows.claimed != Fingerprint::default() {
                return None;
            }
        }
        Some(state)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::SegmentStore;
    use crate::state::testing::{Items, base_of, check, step, step_between};

    /// Returns a base, steps that replace some of its records twice, and the records in the end.
    fn chain() -> (State, Vec<Step>, Items) {
        let mut items: Items = (0..100).map(|id| (id, 0)).collect();
        let base = base_of(&items);
        let (mut state, mut steps) = (base.clone(), Vec::new());
        for turn in 1..5 {
            let mut after = items.clone();
            after.extend((10 * turn..10 * turn + 15).chain([100 + turn]).map(|id| (id, turn)));
            after.retain(|id, _| id % 20 != turn);
            steps.push(step_between(&state, state.version().next(), &items, &after, &SegmentStore::heap()));
            (state, items) = (step(&state, &items, &after), after);
        }
        (base, steps, items)
    }

    #[test]
    fn steps_together_lead_to_the_same_records() {
        let (base, steps, items) = chain();
        check(&base.after_all(steps).unwrap(), &items, 120);
    }

    #[test]
    fn a_wrong_fingerprint_is_noticed_in_the_end() {
        let (base, mut steps, _) = chain();
        steps[3].types[0].to.0 ^= 1;
        assert!(base.after_all(steps).is_none());
    }
}
