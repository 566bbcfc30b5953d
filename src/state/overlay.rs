//! The overlay of a table: the changes since its base.

use std::sync::Arc;

use rayon::prelude::*;

use super::ApplyError;
use super::apply::BATCH;
use super::records::Records;
use super::row::Row;
use super::section::Section;
use crate::format::sections::changes::Changes;
use crate::format::sections::sharding::Sharding;
use crate::identifiers::KeyHash;
use crate::index::bits::SharedBits;
use crate::index::directory::{Directory, OverlayPosition, estimate, position};
use crate::segment::prefetch;

/// The most entries that a refresh merges, which takes about 3 ms. Larger levels are merged by a compaction.
const MERGED_BY_REFRESH: usize = if cfg!(test) { 8 } else { 1 << 16 };

/// An opened changes section.
#[derive(Debug)]
pub(crate) struct OverlaySection {
    records: Records,
    changes: Changes,
}

impl OverlaySection {
    /// Opens a changes section. A section that was verified before can be opened without `verify`, which then does not read its hashes.
    pub(crate) fn open(section: Arc<Section>, verify: bool) -> Result<Arc<Self>, ApplyError> {
        let name = section.name();
        let changes =
            if verify { Changes::open(section.words()) } else { Changes::from_checked(section.words()) };
        let opened =
            changes.and_then(|changes| Ok(Self { records: Records::open(section, changes.rows)?, changes }));
        opened.map(Arc::new).map_err(|error| ApplyError::Section { section: name.to_string(), error })
    }

    /// Returns the size of the section in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.records.section().name().length
    }

    /// Returns the number of rows.
    pub(crate) fn len(&self) -> u32 {
        self.records.len()
    }

    pub(super) fn records(&self) -> &Records {
        &self.records
    }

    #[inline]
    pub(crate) fn row(&self, row: u32) -> Row<'_> {
        self.records.row(row)
    }

    pub(crate) fn hashes(&self) -> &[u64] {
        self.changes.hashes(self.records.words())
    }

    pub(crate) fn removed(&self) -> &[u64] {
        self.changes.removed(self.records.words())
    }

    pub(crate) fn added(&self, row: u32) -> bool {
        self.changes.added(self.records.words(), row)
    }
}

/// An index from hashes to rows: either a section, whose rows are sorted by hash, or the merged directory of several sections.
#[derive(Clone, Debug)]
enum Level {
    Section(u32),
    Merged(Arc<Directory>),
}

/// Hashes and the positions of their rows, sorted by hash.
type Entries<'a> = Box<dyn Iterator<Item = (u64, OverlayPosition)> + 'a>;

/// The changes sections since the base, and the levels that find their rows.
///
/// A section is dropped when its last row dies. Its number is not used again, so that positions stay valid.
#[derive(Clone, Debug, Default)]
pub(crate) struct Overlay {
    sections: Vec<Option<LiveSection>>,
    levels: Vec<Level>,
}

/// A section with at least one live row.
#[derive(Clone, Debug)]
pub(crate) struct LiveSection {
    pub(crate) section: Arc<OverlaySection>,
    pub(super) dead: SharedBits,
    /// The number of live rows.
    count: u32,
}

impl LiveSection {
    /// Iterates over the numbers of the live rows.
    fn rows(&self) -> impl Iterator<Item = u32> {
        (0..self.section.len()).filter(|row| !self.dead.get(u64::from(*row)))
    }

    fn part(&self) -> impl Iterator<Item = Row<'_>> {
        self.rows().map(|row| self.section.row(row))
    }
}

impl Overlay {
    /// Finds the live row with the key hash `hash`, if it `matches`. A hash has at most one live row.
    pub(crate) fn find(
        &self,
        hash: KeyHash,
        matches: impl Fn(Row<'_>) -> bool,
    ) -> Option<(OverlayPosition, Row<'_>)> {
        self.levels.iter().find_map(|level| match level {
            Level::Section(number) => {
                let hashes = self.sections[*number as usize].as_ref()?.section.hashes();
                let row = position(hashes, hash.0)? as u32;
                self.live(OverlayPosition { section: *number, row }).filter(|(_, row)| matches(*row))
            }
            Level::Merged(directory) => {
                directory.find(hash.0).find_map(|at| self.live(at).filter(|(_, row)| matches(*row)))
            }
        })
    }

    /// Loads what [`Overlay::find`] reads into the cache. The processor waits for all levels at the same time.
    pub(super) fn prefetch(&self, hash: KeyHash) {
        for level in &self.levels {
            match level {
                Level::Section(number) => {
                    let Some(live) = &self.sections[*number as usize] else { continue };
                    let hashes = live.section.hashes();
                    estimate(hashes, hash.0).inspect(|at| prefetch(&hashes[*at]));
                }
                Level::Merged(directory) => _ = directory.prefetch(hash.0),
            }
        }
    }

    /// Returns the row at `at`, or `None` if it is dead.
    #[inline]
    pub(super) fn live(&self, at: OverlayPosition) -> Option<(OverlayPosition, Row<'_>)> {
        let live = self.sections[at.section as usize].as_ref()?;
        (!live.dead.get(u64::from(at.row))).then(|| (at, live.section.row(at.row)))
    }

    /// Returns the row at `at`, whose section must have live rows.
    pub(crate) fn row(&self, at: OverlayPosition) -> Row<'_> {
        self.section(at.section).row(at.row)
    }

    /// Returns a section that has live rows.
    pub(super) fn section(&self, number: u32) -> &OverlaySection {
        &self.sections[number as usize].as_ref().expect("the section of a live row is not dropped").section
    }

    /// Iterates over all live rows.
    pub(crate) fn rows(&self) -> impl Iterator<Item = (OverlayPosition, Row<'_>)> {
        self.live_sections().flat_map(|(section, live)| {
            live.rows().map(move |row| (OverlayPosition { section, row }, live.section.row(row)))
        })
    }

    /// Iterates over the live rows of each section that `other` does not share.
    pub(crate) fn parts_unlike<'o>(
        &'o self,
        other: Option<&'o Self>,
    ) -> impl Iterator<Item = impl Iterator<Item = Row<'o>>> {
        let sections = self.live_sections();
        let own =
            sections.filter(move |(number, live)| other.and_then(|it| it.shared(*number, live)).is_none());
        own.map(|(_, live)| live.part())
    }

    /// Iterates over the live rows of the sections that `other` shares, if they are dead there.
    pub(super) fn rows_dead_in<'o>(&'o self, other: &'o Self) -> impl Iterator<Item = Row<'o>> {
        let shared =
            self.live_sections().filter_map(|(number, live)| Some((live, other.shared(number, live)?)));
        shared.flat_map(|(live, there)| {
            there.dead.set_since(&live.dead).map(|row| live.section.row(row as u32))
        })
    }

    /// Returns the section `number` if it is the one of `live`. After a rollback, a number can stand for another one.
    fn shared(&self, number: u32, live: &LiveSection) -> Option<&LiveSection> {
        self.sections.get(number as usize)?.as_ref().filter(|own| Arc::ptr_eq(&own.section, &live.section))
    }

    /// Iterates in parallel over the live rows that were added since `earlier`, a previous state of this overlay.
    pub(super) fn par_rows_since(&self, earlier: &Self) -> impl ParallelIterator<Item = Row<'_>> {
        self.sections[earlier.sections.len()..].par_iter().flatten().flat_map(|live| {
            let rows = (0..live.section.len()).into_par_iter().with_min_len(BATCH);
            rows.filter(|row| !live.dead.get(u64::from(*row))).map(|row| live.section.row(row))
        })
    }

    /// Iterates over the live rows in `shard` of `sharding`, with their key hashes.
    pub(crate) fn rows_of_shard(
        &self,
        sharding: Sharding,
        shard: u32,
    ) -> impl Iterator<Item = (KeyHash, OverlayPosition)> {
        self.live_sections().flat_map(move |(section, live)| {
            let hashes = live.section.hashes();
            let rows = sharding.range(hashes, shard, |hash| KeyHash(*hash));
            let alive = rows.filter(|row| !live.dead.get(*row as u64));
            alive.map(move |row| (KeyHash(hashes[row]), OverlayPosition { section, row: row as u32 }))
        })
    }

    /// Iterates over the key hashes of all rows that were alive in `earlier`, a previous state of this overlay, and are dead now.
    pub(crate) fn died_since<'o>(&'o self, earlier: &'o Self) -> impl Iterator<Item = KeyHash> + 'o {
        let pairs = earlier.sections.iter().zip(&self.sections);
        pairs.filter_map(|(before, now)| Some((before.as_ref()?, now))).flat_map(|(before, now)| {
            let is_dead = |row| now.as_ref().is_none_or(|now| now.dead.get(row));
            let hashes = (0u64..).zip(before.section.hashes());
            let died = hashes.filter(move |(row, _)| !before.dead.get(*row) && is_dead(*row));
            died.map(|(_, hash)| KeyHash(*hash))
        })
    }

    /// Returns the number of live rows.
    pub(crate) fn live_rows(&self) -> u64 {
        self.live_sections().map(|(_, live)| u64::from(live.count)).sum()
    }

    /// Tells whether a row of any section was updated or removed.
    pub(super) fn has_dead_rows(&self) -> bool {
        self.sections.iter().any(|live| live.as_ref().is_none_or(|live| live.count < live.section.len()))
    }

    /// Returns the number that the next section will get.
    pub(crate) fn next_number(&self) -> u32 {
        self.sections.len() as u32
    }

    /// Iterates over the sections that have live rows, with their numbers.
    pub(crate) fn live_sections(&self) -> impl Iterator<Item = (u32, &LiveSection)> {
        (0..).zip(&self.sections).filter_map(|(number, live)| Some((number, live.as_ref()?)))
    }

    /// Returns the number of rows of each section, by section number; 0 for dropped sections.
    pub(crate) fn section_rows(&self) -> Vec<u32> {
        self.sections.iter().map(|live| live.as_ref().map_or(0, |live| live.section.len())).collect()
    }

    /// Marks a row as dead and tells whether it was alive.
    pub(crate) fn kill(&mut self, at: OverlayPosition) -> bool {
        let section = &mut self.sections[at.section as usize];
        let Some(live) = section.as_mut() else { return false };
        if live.dead.set(u64::from(at.row)) {
            return false;
        }
        live.count -= 1;
        if live.count == 0 {
            *section = None;
            self.levels.retain(|level| !matches!(level, Level::Section(number) if *number == at.section));
        }
        true
    }

    /// Adds a section as a new level and merges small levels, so that each level is at least twice as long as the next.
    pub(crate) fn push(&mut self, section: Arc<OverlaySection>) {
        let rows = section.len();
        if rows == 0 {
            return;
        }
        let number = self.next_number();
        self.sections.push(Some(LiveSection {
            section,
            dead: SharedBits::new(u64::from(rows)),
            count: rows,
        }));
        self.levels.push(Level::Section(number));
        self.merge_last(MERGED_BY_REFRESH);
    }

    /// Tells whether [`Overlay::push`] left levels unmerged because they are large.
    pub(crate) fn is_merge_due(&self) -> bool {
        self.levels.windows(2).any(|pair| self.length(&pair[0]) < 2 * self.length(&pair[1]))
    }

    /// Merges all levels that [`Overlay::push`] left unmerged. Lookups return the same rows as before.
    pub(crate) fn merge_all(&mut self) {
        let later = self.levels.split_off(self.levels.len().min(1));
        for level in later {
            self.levels.push(level);
            self.merge_last(usize::MAX);
        }
    }

    /// Merges the last levels until the level before them is twice as long, or until they have `most` entries.
    fn merge_last(&mut self, most: usize) {
        let mut from = self.levels.len() - 1;
        let mut length = self.length(&self.levels[from]);
        while let Some(before) = self.levels[..from].last().map(|level| self.length(level))
            && before < 2 * length
            && before + length <= most
        {
            length += before;
            from -= 1;
        }
        if from + 1 < self.levels.len() {
            let merged =
                Directory::merge(self.levels[from..].iter().map(|level| self.live_entries(level)), length);
            self.levels.truncate(from);
            self.levels.push(Level::Merged(Arc::new(merged)));
        }
    }

    /// Iterates over the live entries of a level, sorted by hash.
    fn live_entries<'a>(&'a self, level: &'a Level) -> Entries<'a> {
        let is_live = |(_, at): &(u64, OverlayPosition)| self.live(*at).is_some();
        match level {
            Level::Section(number) => {
                let section = *number;
                let live = self.sections[section as usize].iter();
                let hashes = live.flat_map(|live| live.section.hashes()).zip(0u32..);
                let entries = hashes.map(move |(hash, row)| (*hash, OverlayPosition { section, row }));
                Box::new(entries.filter(is_live))
            }
            Level::Merged(directory) => Box::new(directory.entries().filter(is_live)),
        }
    }

    fn length(&self, level: &Level) -> usize {
        match level {
            Level::Section(number) => {
                self.sections[*number as usize].as_ref().map_or(0, |live| live.section.hashes().len())
            }
            Level::Merged(directory) => directory.len(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::State;
    use crate::state::testing::{Items, base_of, step};

    /// Returns the items that a comparison of `state` with `other` reads.
    fn unlike(state: &State, other: &State) -> Items {
        let rows = state.tables()[0].par_rows_unlike(Some(&other.tables()[0]));
        rows.map(|row| (row.reader().u64(0), row.reader().u64(1))).collect()
    }

    /// Listing one change took as long as all changes since the base, because each row of the overlay was compared.
    #[test]
    fn a_comparison_reads_only_the_rows_that_the_states_do_not_share() {
        let first: Items = (1..=100).map(|id| (id, 1)).collect();
        let second: Items = (1..=100).map(|id| (id, if id <= 60 { 2 } else { 1 })).collect();
        let shared = step(&base_of(&first), &first, &second);
        let changed = |changes: &[(u64, u64)]| {
            let items = second.clone().into_iter().chain(changes.iter().copied()).collect();
            step(&shared, &second, &items)
        };
        // Both give the same number to their new section.
        let (one, other) = (changed(&[(5, 3), (90, 3)]), changed(&[(6, 4)]));
        assert_eq!(unlike(&one, &shared), Items::from([(5, 3), (90, 3)]));
        assert_eq!(unlike(&shared, &one), Items::from([(5, 2), (90, 1)]));
        assert_eq!(unlike(&one, &other), Items::from([(5, 3), (6, 2), (90, 3)]));
        assert_eq!(unlike(&other, &one), Items::from([(5, 2), (6, 4), (90, 1)]));
    }
}
