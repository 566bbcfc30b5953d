//! Sets of the rows of one table.

use std::sync::{Arc, Weak};

use super::base::{Base, Slot};
use super::overlay::OverlaySection;
use super::{Position, Table};
use crate::identifiers::Fingerprint;
use crate::index::directory::OverlayPosition;

/// Names a row of a table. It has no meaning for another one, even with equal records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowId(pub(crate) Position);

/// Some rows of a table, in a bit for each row. The set does not keep the table in memory.
#[derive(Debug)]
pub struct RowSet {
    fingerprint: Fingerprint,
    base: Weak<Base>,
    sections: Vec<(u32, Weak<OverlaySection>)>,
    in_base: Vec<u64>,
    /// By the number of the section.
    in_overlay: Vec<Vec<u64>>,
}

impl RowSet {
    /// Creates an empty set.
    #[must_use]
    pub fn none_of(table: &Table) -> Self {
        let clear = |rows: u64| vec![0; rows.div_ceil(64) as usize];
        let sections = table.overlay.live_sections();
        Self {
            fingerprint: table.fingerprint,
            base: Arc::downgrade(&table.base),
            sections: sections.map(|(number, live)| (number, Arc::downgrade(&live.section))).collect(),
            in_base: clear(table.base.slots()),
            in_overlay: table.overlay.section_rows().into_iter().map(|rows| clear(rows.into())).collect(),
        }
    }

    /// Whether `table` has the same rows in the same places as the table of this set.
    #[must_use]
    pub fn is_of(&self, table: &Table) -> bool {
        let own = self.sections.iter().map(|(number, section)| (*number, section.as_ptr()));
        self.fingerprint == table.fingerprint
            && self.base.as_ptr() == Arc::as_ptr(&table.base)
            && own
                .eq(table.overlay.live_sections().map(|(number, live)| (number, Arc::as_ptr(&live.section))))
    }

    /// Adds a row. Returns whether it is new.
    #[inline]
    pub fn insert(&mut self, row: RowId) -> bool {
        let (words, at) = match row.0 {
            Position::Base(slot) => (&mut self.in_base, slot.0),
            Position::Overlay(at) => (&mut self.in_overlay[at.section as usize], u64::from(at.row)),
        };
        let (word, bit) = (&mut words[(at / 64) as usize], 1 << (at % 64));
        let is_new = *word & bit == 0;
        *word |= bit;
        is_new
    }

    /// Iterates over the rows.
    pub fn rows(&self) -> impl Iterator<Item = RowId> {
        let in_overlay = (0..).zip(&self.in_overlay).flat_map(|(section, words)| {
            ones(words).map(move |row| Position::Overlay(OverlayPosition { section, row: row as u32 }))
        });
        ones(&self.in_base).map(|slot| Position::Base(Slot(slot))).chain(in_overlay).map(RowId)
    }
}

fn ones(words: &[u64]) -> impl Iterator<Item = u64> {
    (0..64 * words.len() as u64).filter(|at| words[(at / 64) as usize] >> (at % 64) & 1 == 1)
}
