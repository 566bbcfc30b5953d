//! Applying the changes of a step to a table.

use std::sync::Arc;

use arrayvec::ArrayVec;
use rayon::prelude::*;

use super::base::Slot;
use super::many;
use super::overlay::OverlaySection;
use super::row::{Row, RowError};
use super::section::Section;
use super::table::{DEAD, Position, TOUCHED, Table};
use super::together::UnreadRows;
use crate::error::{Classify, ErrorKind};
use crate::format::sections::message::SectionError;
use crate::format::sections::sharding::Sharding;
use crate::identifiers::{Fingerprint, KeyHash};
use crate::part::Part;
use crate::state::packed::PackedRow;
use crate::wire::{StructReader, gather, prefetch_values, record_hash};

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
        let (parts, before) = (opened.len(), self.fingerprint);
        for (part, section) in opened.into_iter().enumerate() {
            check_part(&section, self.range(), part, parts)?;
            let usual = if unread.is_some() { OldRows::ReadLater } else { OldRows::ReadNow };
            let updated = match section.records().section().replaced {
                Some(replaced) if replaced.table == before => {
                    self.fingerprint = self.fingerprint.minus(replaced.sum);
                    OldRows::AlreadyRead
                }
                _ => usual,
            };
            self.apply_changes(section.hashes(), Some(&section), updated, unread.as_deref_mut())?;
            self.apply_changes(section.removed(), None, usual, unread.as_deref_mut())?;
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
        old_rows: OldRows,
        mut unread: Option<&mut UnreadRows>,
    ) -> Result<(), ApplyError> {
        for (group, hashes) in hashes.chunks(GROUP).enumerate() {
            let table = &*self;
            let changes = hashes.par_chunks(many::GROUP).enumerate().with_min_len(BATCH / many::GROUP);
            let effects = changes.try_fold(
                || Effects::new(table, old_rows),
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

    /// Returns the only live row that can have the key hash `hash`, without reading it.
    pub(super) fn locate_unread(&self, hash: KeyHash) -> Option<(Position, Row<'_>)> {
        let in_base = self.base.find(hash);
        let bits = in_base.map_or(TOUCHED, |(slot, _)| self.slots.pair(2 * slot.0));
        if bits & TOUCHED != 0
            && let Some((at, row)) = self.overlay.find(hash, |_| true)
        {
            return Some((Position::Overlay(at), row));
        }
        in_base.filter(|_| bits & DEAD == 0).map(|(slot, row)| (Position::Base(slot), row))
    }

    /// Returns the fingerprint of a record that is updated or removed. Fails unless its key has the hash `hash`.
    pub(super) fn fingerprint_of_old(
        &self,
        hash: KeyHash,
        record: StructReader<'_>,
        scratch: &mut Vec<u64>,
    ) -> Result<Fingerprint, ApplyError> {
        scratch.clear();
        gather(record, scratch).map_err(RowError::from)?;
        if self.keys.hash_of(self.seed, record).map_err(RowError::from)? != hash {
            return Err(ApplyError::NoRecord { hash });
        }
        Ok(self.fingerprint_of_record(record_hash(scratch)))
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

/// When the rows that die are read, to confirm their keys and to take them out of the fingerprint.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OldRows {
    /// The expansion of their patches has done that.
    AlreadyRead,
    ReadNow,
    /// Those in unchanged slots of the base are only listed, for [`UnreadRows`].
    ReadLater,
}

/// The effects of some changes on a table.
struct Effects<'t> {
    table: &'t Table,
    /// The rows that die.
    dead: Vec<Position>,
    old_rows: OldRows,
    unread: Vec<(KeyHash, Slot)>,
    /// The difference to the fingerprint of the table.
    fingerprint: Fingerprint,
    scratch: Vec<u64>,
}

impl<'t> Effects<'t> {
    fn new(table: &'t Table, old_rows: OldRows) -> Self {
        Self {
            table,
            dead: Vec::new(),
            old_rows,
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
        if self.old_rows == OldRows::ReadLater {
            old.retain(|hash| !self.leave_unread(*hash));
        }
        if self.old_rows != OldRows::AlreadyRead {
            self.table.prefetch_records(&old);
        }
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
        let (position, row) = self.table.locate_unread(hash).ok_or(ApplyError::NoRecord { hash })?;
        if self.old_rows != OldRows::AlreadyRead {
            let removed =
                row.with_record(|old| self.table.fingerprint_of_old(hash, old, &mut self.scratch))?;
            self.fingerprint = self.fingerprint.minus(removed);
        }
        self.dead.push(position);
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
