//! Applying the changes of a step to a table.

use std::sync::Arc;

use arrayvec::ArrayVec;
use rayon::prelude::*;

use super::base::Slot;
use super::many;
use super::overlay::OverlaySection;
use super::row::{Row, RowError};
use super::section::Section;
use super::table::{Position, Table};
use super::together::UnreadRows;
use crate::error::{Classify, ErrorKind};
use crate::format::sections::message::SectionError;
use crate::format::sections::sharding::Sharding;
use crate::identifiers::{Fingerprint, KeyHash};
use crate::part::Part;
use crate::wire::prefetch_values;

/// The least number of changes for one task.
pub(super) const BATCH: usize = 512;
/// The number of changes whose effects are collected before they are applied. This bounds the memory for effects to 2 MB.
pub(super) const GROUP: usize = if cfg!(test) { 4 } else { 1 << 16 };

impl Table {
    /// Applies all changes sections of one step and updates the fingerprint.
    ///
    /// Costs time proportional to the number of changes. After an error, the table is inconsistent and must be dropped.
    pub(crate) fn apply(&mut self, sections: Vec<Arc<Section>>) -> Result<(), ApplyError> {
        self.apply_with(sections, None)
    }

    /// As [`Table::apply`]. With `unread`, rows of the base may die without being read. They are noted there, and stay in the fingerprint.
    pub(super) fn apply_with(
        &mut self,
        sections: Vec<Arc<Section>>,
        mut unread: Option<&mut UnreadRows>,
    ) -> Result<(), ApplyError> {
        let opened = sections.into_iter().map(|section| OverlaySection::open(section, true));
        let opened = opened.collect::<Result<Vec<_>, _>>()?;
        let parts = opened.len();
        for (part, section) in opened.into_iter().enumerate() {
            check_part(&section, self.range(), part, parts)?;
            self.apply_changes(section.hashes(), Some(&section), unread.as_deref_mut())?;
            self.apply_changes(section.removed(), None, unread.as_deref_mut())?;
            for hash in section.hashes() {
                self.touch(KeyHash(*hash));
            }
            self.push_section(section);
        }
        Ok(())
    }

    /// Collects the effects of the changes under `hashes` in parallel, and applies them. Without `written` rows, they are removals.
    fn apply_changes(
        &mut self,
        hashes: &[u64],
        written: Option<&OverlaySection>,
        mut unread: Option<&mut UnreadRows>,
    ) -> Result<(), ApplyError> {
        let reads_base = unread.is_none();
        for (group, hashes) in hashes.chunks(GROUP).enumerate() {
            let table = &*self;
            let changes = hashes.par_chunks(many::GROUP).enumerate().with_min_len(BATCH / many::GROUP);
            let effects = changes.try_fold(
                || Effects::new(table, reads_base),
                |mut effects, (at, hashes)| {
                    effects.change(hashes, (group * GROUP + at * many::GROUP) as u32, written)?;
                    Ok(effects)
                },
            );
            let effects = effects.map(|effects| effects.map(|it| (it.dead, it.unread, it.fingerprint)));
            for (dead, slots, fingerprint) in effects.collect::<Result<Vec<_>, ApplyError>>()? {
                // An unread slot may turn out to be unused.
                self.count = self.count.saturating_sub((dead.len() + slots.len()) as u64);
                self.fingerprint = self.fingerprint.plus(fingerprint);
                for position in dead {
                    assert!(self.kill(position), "the hashes of a step are distinct, so each row dies once");
                }
                for &(hash, slot) in &slots {
                    if !self.kill(Position::Base(slot)) {
                        return Err(ApplyError::NoRecord { hash });
                    }
                }
                if let Some(unread) = &mut unread {
                    unread.add(slots, self)?;
                }
            }
        }
        Ok(())
    }

    /// Adds a section whose slots are marked as touched.
    pub(super) fn push_section(&mut self, section: Arc<OverlaySection>) {
        self.count += u64::from(section.len());
        self.overlay.push(section);
    }
}

/// Checks that all hashes of a section belong to its part of `held`, so that the sections of a step do not change the same rows.
fn check_part(section: &OverlaySection, held: Part, part: usize, parts: usize) -> Result<(), ApplyError> {
    let sharding = Sharding::of_parts(parts as u32).ok_or(ApplyError::Parts { parts })?;
    // Hashes are sorted, so the first and the last tell about all.
    let ends =
        [section.hashes(), section.removed()].into_iter().flat_map(|hashes| [hashes.first(), hashes.last()]);
    let is_own = |hash| held.contains(hash) && sharding.shard(held.stretch(hash)) as usize == part;
    let foreign = ends.flatten().map(|hash| KeyHash(*hash)).find(|hash| !is_own(*hash));
    foreign.map_or(Ok(()), |hash| Err(ApplyError::OtherPart { hash, part, parts }))
}

/// The effects of some changes on a table.
struct Effects<'t> {
    table: &'t Table,
    /// The rows that die.
    dead: Vec<Position>,
    /// If not, the rows that die in unchanged slots of the base are only listed in `unread`.
    reads_base: bool,
    unread: Vec<(KeyHash, Slot)>,
    /// The difference to the fingerprint of the table.
    fingerprint: Fingerprint,
    scratch: Vec<u64>,
}

impl<'t> Effects<'t> {
    fn new(table: &'t Table, reads_base: bool) -> Self {
        Self {
            table,
            dead: Vec::new(),
            reads_base,
            unread: Vec::new(),
            fingerprint: Fingerprint::default(),
            scratch: Vec::new(),
        }
    }

    /// Notes a few changes, whose rows in `written` begin with `first`. Their cache misses overlap.
    fn change(
        &mut self,
        hashes: &[u64],
        first: u32,
        written: Option<&OverlaySection>,
    ) -> Result<(), ApplyError> {
        let changes = hashes.iter().map(|hash| KeyHash(*hash)).zip(first..);
        let old = changes.clone().filter(|(_, row)| written.is_none_or(|section| !section.added(*row)));
        let mut old: ArrayVec<_, { many::GROUP }> = old.map(|(hash, _)| hash).collect();
        if !self.reads_base {
            old.retain(|hash| !self.leave_unread(*hash));
        }
        self.table.prefetch_records(&old);
        if let Some(section) = written {
            // The values of an expansion lie in the order of its patches, not in that of its rows.
            changes.clone().for_each(|(_, row)| prefetch_values(section.row(row).reader()));
        }
        old.into_iter().try_for_each(|hash| self.remove(hash))?;
        let Some(section) = written else { return Ok(()) };
        changes.into_iter().try_for_each(|(hash, row)| self.add(hash, section.row(row)))
    }

    /// Notes the row with this hash as unread, if it can only be the one in an unchanged slot of the base. Tells whether it has done so.
    fn leave_unread(&mut self, hash: KeyHash) -> bool {
        let slot = self.table.base.slot(hash).filter(|slot| self.table.slots.is_pair_clear(slot.0));
        self.unread.extend(slot.map(|slot| (hash, slot)));
        slot.is_some()
    }

    fn remove(&mut self, hash: KeyHash) -> Result<(), ApplyError> {
        let (position, row) = self.table.locate_hash(hash).ok_or(ApplyError::NoRecord { hash })?;
        let removed = self.table.fingerprint_of_row(row, &mut self.scratch).map_err(RowError::from)?;
        self.dead.push(position);
        self.fingerprint = self.fingerprint.minus(removed);
        Ok(())
    }

    fn add(&mut self, hash: KeyHash, row: Row<'_>) -> Result<(), ApplyError> {
        let found = self.table.key_hash(row).map_err(RowError::from)?;
        if found != hash {
            return Err(ApplyError::WrongHash { expected: hash, found });
        }
        let added = self.table.fingerprint_of_row(row, &mut self.scratch).map_err(RowError::from)?;
        self.fingerprint = self.fingerprint.plus(added);
        Ok(())
    }
}

/// An error while applying changes to a table.
#[doc(hidden)]
#[derive(Debug, thiserror::Error)]
pub enum ApplyError {
    #[error("section {section}: {error}")]
    Section { section: String, error: SectionError },
    #[error("expected a record with key hash {:016x} to update or remove, found none", hash.0)]
    NoRecord { hash: KeyHash },
    #[error("a record is listed under key hash {:016x}, but its key has hash {:016x}", expected.0, found.0)]
    WrongHash { expected: KeyHash, found: KeyHash },
    #[error("expected a power of two of changes sections, found {parts}")]
    Parts { parts: usize },
    #[error("part {part} of {parts} has a record with key hash {:016x}, which belongs to another part", hash.0)]
    OtherPart { hash: KeyHash, part: usize, parts: usize },
    #[error("a changed record is malformed: {0}")]
    Record(#[from] RowError),
}

impl Classify for ApplyError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Corrupt
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::SectionName;
    use crate::format::sections::changes::write_changes;
    use crate::segment::Segment;
    use crate::state::testing::{Items, base_of};

    /// Writes a changes section that removes the record with the key hash `hash`.
    fn removing(table: &Table, hash: u64) -> Arc<Section> {
        let removed = [KeyHash(hash)].into_iter();
        let words =
            write_changes(table.width, std::iter::empty(), |_| false, removed, |_, _| Ok(())).unwrap();
        let name = SectionName::of(bytemuck::cast_slice(&words));
        Arc::new(Section::new(name, Segment::heap(words.to_vec(), name.length).unwrap()))
    }

    #[test]
    fn a_row_of_another_key_is_noticed_when_it_is_read() {
        let mut table = Table::clone(&base_of(&Items::from([(1, 1)])).tables()[0]);
        let (sections, mut unread) = (vec![removing(&table, 7)], UnreadRows::default());
        table.apply_with(sections, Some(&mut unread)).unwrap();
        assert!(matches!(unread.read(&table), Err(ApplyError::NoRecord { hash: KeyHash(7) })));
    }

    #[test]
    fn sections_of_a_step_with_overlapping_hashes_are_refused() {
        let apply = |hashes: &[u64]| {
            let mut table = Table::clone(&base_of(&Items::from([(1, 1)])).tables()[0]);
            let sections = hashes.iter().map(|hash| removing(&table, *hash)).collect();
            table.apply(sections).unwrap_err()
        };
        assert!(matches!(apply(&[0, u64::MAX]), ApplyError::NoRecord { hash: KeyHash(0) }));
        assert!(matches!(apply(&[u64::MAX, 0]), ApplyError::OtherPart { part: 0, parts: 2, .. }));
        assert!(matches!(apply(&[0, 1, 2]), ApplyError::Parts { parts: 3 }));
    }
}
