//! When a table is compacted.

use std::sync::Arc;

use super::{Compaction, CompactionError};
use crate::cache::{FilePressure, SegmentStore};
use crate::identifiers::Version;
use crate::state::base::Shard;
use crate::state::{State, Table};

/// Decides when a consumer compacts a table.
///
/// A table is compacted when many of its records have changed since its base was written, or when its changes are spread over many sections, steps
/// or files. The defaults suit nearly all datasets. Whatever they are, a table with packed rows is also compacted when its changes take a quarter of
/// the bytes of its base; a small base counts with its plain size. Any table is compacted when its changes exceed both its plain base and 16 MiB.
/// Changes are merged sooner when the process nears its limit of open files or of mappings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionThresholds {
    /// A new base is written when more than one in `base_share` records has changed. Default: 8.
    pub base_share: u64,
    /// Up to this many changed records are no reason for a new base, unless the changes must be merged anyway. Default: 65,536.
    /// Such an overlay fits into the CPU's cache.
    pub base_records: u64,
    /// The changes are merged when they take this many sections. Each section is an open file and a part of every scan. Default: 64.
    pub sections: usize,
    /// The changes are merged after this many steps. A restart replays each step. Default: 256.
    pub steps: usize,
    /// The tables with the most files are compacted when the steps of all tables keep this many files open. Applies only with a state directory.
    /// Default: 512. That is half of the usual limit of a process. A table with small changes is compacted at a 64th of this number, but at least 8.
    pub files: usize,
}

/// Tables with fewer files are not compacted to close files, because each compaction writes all changes since the base.
const FEW_FILES: usize = 8;
/// A compaction that writes up to this many bytes costs little, so it does not wait for many files.
const CHEAP_BYTES: u64 = 1 << 20;
/// Such a compaction is due at this share of [`CompactionThresholds::files`].
const CHEAP_SHARE: usize = 64;

/// Few but large records can change by many bytes. The changes may take this much even if the base is smaller.
const LARGE_CHANGES_BYTES: u64 = 16 << 20;

/// The changes of a packed table are plain. It is compacted when they take this share of the bytes of its base.
const PACKED_SHARE: u64 = 4;
/// Changes of up to this size are no reason for that.
const PACKED_CHANGES_BYTES: u64 = 1 << 20;
/// Nor are changes up to that share of the plain base, whose size decides the cost of a compaction. This allows
/// all tables together at most so many bytes, which `docs/sizing.md` includes.
const PACKED_ALLOWANCE_BYTES: u64 = 32 << 20;

/// A start does not wait for a new base in place of one whose plain rows are larger than this.
const START_BASE_BYTES: u64 = 256 << 20;

impl Default for CompactionThresholds {
    fn default() -> Self {
        Self { base_share: 8, base_records: 1 << 16, sections: 64, steps: 256, files: 512 }
    }
}

impl CompactionThresholds {
    /// Returns the thresholds for `state`. They are lower if its steps take too much of the disk, or if the
    /// process is short of files.
    pub(crate) fn on_disk(self, state: &State, segments: &SegmentStore) -> Self {
        match segments.state_directory() {
            None => self,
            Some(_) if state.crowds(segments, &self) => Self { steps: 2, base_records: 0, ..self },
            Some(_) => self.under(FilePressure::of_process(), state),
        }
    }

    /// A large base allows more steps: they add little to its files, and merging them costs more.
    fn under(self, pressure: FilePressure, state: &State) -> Self {
        let shards = state.tables().iter().map(|table| table.base.shards().len()).max().unwrap_or(0);
        let steps = match pressure {
            FilePressure::Low => self.steps,
            FilePressure::Raised => shards.max(4),
            FilePressure::High => (shards / 4).max(2),
        };
        Self { steps: steps.min(self.steps), ..self }
    }
}

/// The work of a compaction for one table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CompactionKind {
    /// Writes all records as a new base.
    Base,
    /// Merges all changes since the base into one step.
    Changes,
    /// Merges the levels of the overlay, without writing a section.
    Levels,
}

impl Compaction {
    /// As [`Compaction::of`], for a start that waits for the result.
    pub(crate) fn at_start(
        state: &State,
        thresholds: &CompactionThresholds,
        segments: &SegmentStore,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Self, CompactionError> {
        Self::of_tables(state, state.due_at_start(thresholds, START_BASE_BYTES), segments, stopped)
    }
}

impl State {
    /// Tells whether [`Compaction::at_start`] would write anything.
    pub(crate) fn is_compaction_due_at_start(&self, thresholds: &CompactionThresholds) -> bool {
        self.due_at_start(thresholds, START_BASE_BYTES).next().is_some()
    }

    /// Returns the due compactions that the next start benefits from. A base above `base_bytes` stays, and only its
    /// steps are merged if there are many.
    fn due_at_start(
        &self,
        thresholds: &CompactionThresholds,
        base_bytes: u64,
    ) -> impl Iterator<Item = (&Arc<Table>, CompactionKind)> {
        let files = self.files_threshold(thresholds.files.max(1));
        self.due_tables(thresholds).filter_map(move |(table, kind)| match kind {
            CompactionKind::Levels => None,
            CompactionKind::Base if table.plain_base_bytes() > base_bytes => {
                table.is_history_long(thresholds, files).then_some((table, CompactionKind::Changes))
            }
            CompactionKind::Base | CompactionKind::Changes => Some((table, kind)),
        })
    }

    /// Tells whether a table reaches one of the thresholds.
    pub(crate) fn is_compaction_due(&self, thresholds: &CompactionThresholds) -> bool {
        self.due_tables(thresholds).next().is_some()
    }

    /// Tells whether the sections may have dead rows that only versions below `floor` had.
    pub(crate) fn is_purge_due(&self, floor: Version) -> bool {
        self.tables().iter().any(|table| table.due_purge(floor).is_some())
    }

    /// Returns the size of the steps that a compaction would merge. The first step of a table can be the result of one, and only a new base replaces it.
    pub(crate) fn step_bytes(&self, thresholds: &CompactionThresholds) -> u64 {
        let tables = self.tables().iter();
        let steps = tables
            .flat_map(|table| table.applied.iter().skip(usize::from(!table.is_base_outdated(thresholds))));
        steps.flat_map(|step| &step.sections).map(|section| section.length).sum()
    }

    /// Tells whether the steps take too much of the disk of `segments`.
    pub(crate) fn crowds(&self, segments: &SegmentStore, thresholds: &CompactionThresholds) -> bool {
        segments
            .state_directory()
            .is_some_and(|directory| directory.is_crowded_by(self.step_bytes(thresholds)))
    }

    /// Returns the tables that reach one of the thresholds.
    pub(super) fn due_tables(
        &self,
        thresholds: &CompactionThresholds,
    ) -> impl Iterator<Item = (&Arc<Table>, CompactionKind)> {
        let files = self.files_threshold(thresholds.files.max(1));
        let packed = self.tables().iter().filter(|table| table.packs_changes());
        let all_plain_bytes = packed.map(|table| table.plain_base_bytes()).sum();
        let tables = self.tables().iter();
        tables
            .filter_map(move |table| Some((table, table.due_compaction(thresholds, files, all_plain_bytes)?)))
    }

    /// Returns the number of files from which a table is compacted: the average over all tables with files, once they have `most` files together.
    fn files_threshold(&self, most: usize) -> usize {
        let files = self.tables().iter().map(|table| table.files()).filter(|files| *files > 0);
        let (tables, total) = files.fold((0, 0), |(tables, total), files| (tables + 1, total + files));
        if total < most { usize::MAX } else { FEW_FILES.max(total / tables) }
    }
}

impl Table {
    /// The base has the rows of the version before the first step, and each step has rows of the version after it.
    /// A new base is thus due again only when retention deletes the version at which it was written.
    pub(super) fn due_purge(&self, floor: Version) -> Option<CompactionKind> {
        let has_dead_base_rows = self.base.records() + self.overlay.live_rows() > self.count;
        if self.applied.first()?.from < floor && has_dead_base_rows {
            return Some(CompactionKind::Base);
        }
        let has_old_step = self.applied.iter().any(|step| step.to < floor);
        (has_old_step && self.overlay.has_dead_rows()).then_some(CompactionKind::Changes)
    }

    /// `all_plain_bytes` is the plain size of all packed bases of the state.
    fn due_compaction(
        &self,
        thresholds: &CompactionThresholds,
        files: usize,
        all_plain_bytes: u64,
    ) -> Option<CompactionKind> {
        let changed = self.changed_records();
        let is_base_outdated = self.is_base_outdated(thresholds);
        if is_base_outdated && changed > thresholds.base_records {
            return Some(CompactionKind::Base);
        }
        if let Some(kind) = self.due_beside_packed_rows(changed, all_plain_bytes) {
            return Some(kind);
        }
        match self.is_history_long(thresholds, files) {
            true if is_base_outdated => Some(CompactionKind::Base),
            true => Some(CompactionKind::Changes),
            false => self.overlay.is_merge_due().then_some(CompactionKind::Levels),
        }
    }

    fn is_history_long(&self, thresholds: &CompactionThresholds, files: usize) -> bool {
        // The first step can be the result of a compaction, so its sections count as one.
        let first = self.applied.first().map_or(0, |step| step.sections.len());
        let sections = (self.overlay.live_sections().count() + 1).saturating_sub(first);
        sections >= thresholds.sections.max(2)
            || self.applied.len() >= thresholds.steps.max(2)
            || self.files() >= files
            || self.is_cheap_merge_due(thresholds)
            || self.have_steps_outgrown_base()
    }

    /// The first step can be the result of a compaction, so it does not count.
    fn have_steps_outgrown_base(&self) -> bool {
        let later = self.applied.iter().skip(1).flat_map(|step| &step.sections);
        let bytes: u64 = later.map(|name| name.length).sum();
        bytes > LARGE_CHANGES_BYTES && bytes > self.plain_base_bytes()
    }

    /// Small changes are merged after a few steps, so that many datasets fit into one process.
    fn is_cheap_merge_due(&self, thresholds: &CompactionThresholds) -> bool {
        if self.files() < FEW_FILES.max(thresholds.files / CHEAP_SHARE) {
            return false;
        }
        let rewritten = if self.is_base_outdated(thresholds) {
            self.base.shards().iter().map(Shard::bytes).sum()
        } else {
            self.slots.len() / 8
        };
        rewritten + self.bytes_of_steps() <= CHEAP_BYTES
    }

    fn bytes_of_steps(&self) -> u64 {
        self.applied.iter().flat_map(|step| &step.sections).map(|name| name.length).sum()
    }

    /// Keeps the plain changes small beside a packed base. Merging them is enough if the same records change again and again.
    fn due_beside_packed_rows(&self, changed: u64, all_plain_bytes: u64) -> Option<CompactionKind> {
        if !self.packs_changes() {
            return None;
        }
        let (plain, bytes) = (self.plain_base_bytes(), self.bytes_of_steps());
        let most =
            most_changes_bytes(self.base.shards().iter().map(Shard::bytes).sum(), plain, all_plain_bytes);
        let merged = changed.saturating_mul(plain / self.base.records().max(1));
        let is_merge_enough = self.applied.len() > 1 && merged < most / 2;
        (bytes > most).then_some(if is_merge_enough { CompactionKind::Changes } else { CompactionKind::Base })
    }

    /// All processes of a host get the same size, so that they compact at the same version and share the result.
    fn plain_base_bytes(&self) -> u64 {
        let of_shard = |shard: &Shard| match &shard.records.published {
            Some(published) => published.estimated_bytes(),
            None => shard.records.plain_bytes(),
        };
        self.base.shards().iter().map(of_shard).sum()
    }

    fn is_base_outdated(&self, thresholds: &CompactionThresholds) -> bool {
        self.changed_records().saturating_mul(thresholds.base_share) > self.count
    }

    /// Returns the number of files that all steps after the first keep open.
    fn files(&self) -> usize {
        self.applied.iter().skip(1).map(|step| step.files()).sum()
    }

    /// Returns the number of records that differ from the base.
    fn changed_records(&self) -> u64 {
        let in_overlay = self.overlay.live_rows();
        let dead_in_base = (self.base.records() + in_overlay).saturating_sub(self.count);
        in_overlay.max(dead_in_base)
    }
}

/// Returns the size that the changes of a packed base may have. Tables share the allowance by their plain sizes.
fn most_changes_bytes(packed_bytes: u64, plain_bytes: u64, all_plain_bytes: u64) -> u64 {
    let allowance =
        u128::from(PACKED_ALLOWANCE_BYTES) * u128::from(plain_bytes) / u128::from(all_plain_bytes.max(1));
    let floor = (plain_bytes / PACKED_SHARE).min(allowance as u64).max(PACKED_CHANGES_BYTES);
    floor.max(packed_bytes / PACKED_SHARE)
}

#[cfg(test)]
mod tests {
    use CompactionKind::{Base, Changes};

    use super::*;
    use crate::cache::SectionName;
    use crate::state::table::AppliedStep;
    use crate::state::testing::{Items, base_of, step};

    const SMALL: CompactionThresholds =
        CompactionThresholds { base_share: 8, base_records: 4, sections: 3, steps: 5, files: 100 };

    fn due(state: &State) -> Option<CompactionKind> {
        let due = state.due_tables(&SMALL).next().map(|(_, kind)| kind);
        assert_eq!(state.is_compaction_due(&SMALL), due.is_some());
        due
    }

    /// A base of the ids below `records`, all with value 0.
    fn zeros(records: u64) -> (Items, State) {
        let items: Items = (0..records).map(|id| (id, 0)).collect();
        let state = base_of(&items);
        (items, state)
    }

    fn change((items, state): &mut (Items, State), change: impl FnOnce(&mut Items)) {
        let before = items.clone();
        change(items);
        *state = step(state, &before, items);
    }

    /// The due compaction after one change to a base of `records`.
    fn due_after(records: u64, changes: impl FnOnce(&mut Items)) -> Option<CompactionKind> {
        let mut version = zeros(records);
        change(&mut version, changes);
        due(&version.1)
    }

    #[test]
    fn a_new_base_needs_both_a_share_and_a_number_of_changed_records() {
        let update = |records, count| due_after(records, |items| items.extend((0..count).map(|id| (id, 1))));
        assert_eq!([update(48, 1), update(48, 6), update(48, 7)], [None, None, Some(Base)]);
        assert_eq!([update(16, 3), update(16, 4), update(16, 5)], [None, None, Some(Base)]);
    }

    #[test]
    fn removed_and_added_records_count_as_changed() {
        let remove = |count: u64| due_after(48, |items| items.retain(|id, _| *id >= count));
        assert_eq!([remove(5), remove(6)], [None, Some(Base)], "6 to 42 records are more than an eighth");
        let add = |count: u64| due_after(48, |items| items.extend((100..100 + count).map(|id| (id, 1))));
        assert_eq!([add(6), add(7)], [None, Some(Base)], "7 to 55 records are more than an eighth");
    }

    #[test]
    fn many_sections_are_merged_into_one_or_into_a_small_base() {
        let changes = |records, steps| {
            let mut version = zeros(records);
            (0..steps).for_each(|id| change(&mut version, |items| items.extend([(id, 1)])));
            due(&version.1)
        };
        assert_eq!([changes(100, 2), changes(100, 3), changes(10, 3)], [None, Some(Changes), Some(Base)]);
    }

    #[test]
    fn a_start_keeps_a_large_base_and_merges_only_a_long_history() {
        let at_start =
            |state: &State, base_bytes| state.due_at_start(&SMALL, base_bytes).next().map(|(_, kind)| kind);
        let mut version = zeros(48);
        change(&mut version, |items| items.extend((0..7).map(|id| (id, 1))));
        assert_eq!([at_start(&version.1, u64::MAX), at_start(&version.1, 0)], [Some(Base), None]);
        (7..10).for_each(|id| change(&mut version, |items| items.extend([(id, 1)])));
        assert_eq!([at_start(&version.1, u64::MAX), at_start(&version.1, 0)], [Some(Base), Some(Changes)]);
    }

    #[test]
    fn many_steps_are_merged_even_if_only_one_section_is_live() {
        let mut version = zeros(100);
        for value in 1..=5 {
            assert_eq!(due(&version.1), None);
            change(&mut version, |items| items.extend([(7, value)]));
            assert_eq!(version.1.tables()[0].overlay.live_sections().count(), 1);
        }
        assert_eq!(due(&version.1), Some(Changes));
    }

    #[test]
    fn sections_of_the_first_step_are_not_merged_again() {
        let mut version = zeros(100);
        change(&mut version, |items| items.extend([(7, 1)]));
        let mut table = Table::clone(&version.1.tables()[0]);
        let step = &table.applied[0];
        let mut parts = AppliedStep::new((step.from, step.to), step.fingerprint, Vec::new());
        parts.sections = vec![step.sections[0]; 9];
        table.applied = vec![Arc::new(parts)];
        assert_eq!(table.due_compaction(&CompactionThresholds { sections: 2, ..SMALL }, usize::MAX, 0), None);
    }

    #[test]
    fn a_few_large_steps_are_compacted() {
        let due_with_steps_of = |records, mebibytes: [u64; 3]| {
            let mut version = zeros(records);
            change(&mut version, |items| items.extend([(7, 1), (8, 1)]));
            let mut table = Table::clone(&version.1.tables()[0]);
            let step = Arc::clone(&table.applied[0]);
            let sized = mebibytes.map(|mebibytes| {
                let mut sized = AppliedStep::new((step.from, step.to), step.fingerprint, Vec::new());
                sized.sections = vec![SectionName { length: mebibytes << 20, ..step.sections[0] }];
                Arc::new(sized)
            });
            table.applied = sized.to_vec();
            table.due_compaction(&CompactionThresholds::default(), usize::MAX, 0)
        };
        assert_eq!(due_with_steps_of(100, [99, 8, 8]), None);
        assert_eq!(due_with_steps_of(100, [1, 8, 9]), Some(Changes));
        assert_eq!(due_with_steps_of(10, [1, 8, 9]), Some(Base));
    }

    #[test]
    fn packing_well_does_not_cause_earlier_compactions() {
        let mib = |packed: u64, plain: u64, all: u64| {
            most_changes_bytes(packed << 20, plain << 20, all << 20) >> 20
        };
        assert_eq!([mib(4, 80, 80), mib(40, 80, 80)], [20, 20]);
        assert_eq!([mib(0, 0, 0), mib(1, 2, 2)], [1, 1]);
        assert_eq!([mib(10, 300, 400), mib(10, 100, 400)], [24, 8], "two tables share 32 MiB");
        assert_eq!(mib(400, 2000, 2000), 100);
    }

    #[test]
    fn a_lack_of_files_lowers_the_steps() {
        let steps = |thresholds: CompactionThresholds| {
            [FilePressure::Low, FilePressure::Raised, FilePressure::High]
                .map(|pressure| thresholds.under(pressure, &zeros(100).1).steps)
        };
        assert_eq!(steps(CompactionThresholds::default()), [256, 4, 2]);
        assert_eq!(steps(CompactionThresholds { steps: 3, ..SMALL }), [3, 3, 2]);
    }

    #[test]
    fn a_new_base_is_never_due() {
        let zero =
            CompactionThresholds { base_share: u64::MAX, base_records: 0, sections: 0, steps: 0, files: 0 };
        assert!(!zeros(0).1.is_compaction_due(&zero));
        assert!(!zeros(100).1.is_compaction_due(&zero));
    }
}
