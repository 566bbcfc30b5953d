//! Compacting tables in the background.
//!
//! Each delta adds sections to the overlay of a table, so lookups, scans and restarts become slower with time. A compaction replaces a table by one
//! with the same records: with a new base if many records changed, otherwise with all changes merged into one step. [`CompactionThresholds`] tell
//! when a table is compacted.
//!
//! Refreshes continue during a compaction. [`Compaction::caught_up`] applies what they changed.

mod error;
mod thresholds;

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

pub(crate) use error::CompactionError;
pub use thresholds::CompactionThresholds;

use super::encode::StoredForm;
use super::table::AppliedStep;
use super::{EncodeError, Row, State, Table, TableEncoder};
use crate::cache::SegmentStore;
use crate::identifiers::{Fingerprint, Version};
use crate::index::bits::SharedBits;
use crate::wire::WireError;
use thresholds::CompactionKind;

/// The compacted tables of a state.
#[derive(Debug)]
pub(crate) struct Compaction {
    version: Version,
    tables: Vec<CompactedTable>,
}

#[derive(Debug)]
struct CompactedTable {
    /// The table that is replaced.
    original: Arc<Table>,
    compacted: Table,
    kind: CompactionKind,
}

impl Compaction {
    /// Compacts all tables of `state` for which `thresholds` are reached. Fails with [`EncodeError::Cancelled`] soon after `stopped` returns true.
    pub(crate) fn of(
        state: &State,
        thresholds: &CompactionThresholds,
        segments: &SegmentStore,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Self, CompactionError> {
        Self::of_tables(state, state.due_tables(thresholds), segments, stopped)
    }

    /// As [`Compaction::of`], for the tables with dead rows of versions below `floor`.
    pub(crate) fn purging(
        state: &State,
        floor: Version,
        segments: &SegmentStore,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Self, CompactionError> {
        let due = state.tables().iter().filter_map(|table| Some((table, table.due_purge(floor)?)));
        Self::of_tables(state, due, segments, stopped)
    }

    fn of_tables<'s>(
        state: &State,
        due: impl Iterator<Item = (&'s Arc<Table>, CompactionKind)>,
        segments: &SegmentStore,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Self, CompactionError> {
        let mut tables = Vec::new();
        for (table, kind) in due {
            let compacted = match kind {
                CompactionKind::Levels => Ok(table.with_merged_levels()),
                CompactionKind::Base => {
                    table.with_new_base(state.form_of_new_base(table), segments, &stopped)
                }
                CompactionKind::Changes => table.with_merged_changes(segments, state.version()),
            };
            // A damaged file would fail each later compaction too.
            let may_be_damage = |error: &_| !matches!(error, CompactionError::Encode(EncodeError::Cache(_)));
            if compacted.as_ref().is_err_and(may_be_damage) && !stopped() {
                table.recheck(segments).map_err(EncodeError::from)?;
            }
            let compacted = compacted?;
            tables.push(CompactedTable { original: Arc::clone(table), compacted, kind });
        }
        Ok(Self { version: state.version(), tables })
    }

    /// Uses `snapshot`, which was opened from a new snapshot of `state`, as a compaction of all tables.
    pub(crate) fn from_snapshot(state: &State, snapshot: State) -> Self {
        assert_eq!(state.version(), snapshot.version(), "the snapshot is of the same version");
        let tables = state.tables.iter().zip(snapshot.tables).map(|(original, compacted)| {
            assert_eq!(original.fingerprint(), compacted.fingerprint(), "the snapshot has the same records");
            let (original, compacted) = (Arc::clone(original), Arc::unwrap_or_clone(compacted));
            CompactedTable { original, compacted, kind: CompactionKind::Base }
        });
        Self { version: state.version(), tables: tables.collect() }
    }

    /// Returns the names of all types for which sections were written.
    pub(crate) fn types(&self) -> impl Iterator<Item = &str> {
        let written = self.tables.iter().filter(|table| table.kind != CompactionKind::Levels);
        written.map(|table| table.original.name())
    }

    /// Applies what changed between the compacted state and `state`.
    ///
    /// Tables that got another base or went back to an earlier version in the meantime are dropped from the compaction.
    pub(crate) fn caught_up(
        mut self,
        state: &State,
        segments: &SegmentStore,
    ) -> Result<Self, CompactionError> {
        let mut tables = Vec::with_capacity(self.tables.len());
        for mut table in self.tables {
            let current = state.tables().iter().find(|current| current.name() == table.original.name());
            if let Some(current) = current.filter(|current| current.extends(&table.original)) {
                table.catch_up(current, segments, (self.version, state.version()))?;
                tables.push(table);
            }
        }
        self.tables = tables;
        self.version = state.version();
        Ok(self)
    }

    /// Returns `state` with the compacted tables, or `None` if there are none. The compaction must have caught up with `state`.
    pub(crate) fn finish(&self, state: &State) -> Option<State> {
        if self.tables.is_empty() {
            return None;
        }
        let mut state = state.clone();
        state.drop_indexes();
        for CompactedTable { original, compacted, .. } in &self.tables {
            let table = state.tables.iter_mut().find(|table| Arc::ptr_eq(table, original));
            *table.expect("the compaction has caught up with the state") = Arc::new(compacted.clone());
        }
        Some(state)
    }
}

impl CompactedTable {
    fn catch_up(
        &mut self,
        current: &Arc<Table>,
        segments: &SegmentStore,
        versions: (Version, Version),
    ) -> Result<(), CompactionError> {
        self.compacted = self.compacted.with_layout(current);
        // Changes that cancel out need no step.
        if self.compacted.fingerprint != current.fingerprint {
            let encoder = TableEncoder { table: current, segments, blob: None };
            let sections = encoder.write_changes_since(&self.original)?;
            self.compacted.apply(sections.clone())?;
            let step = AppliedStep::new(versions, self.compacted.fingerprint, sections);
            self.compacted.applied.push(Arc::new(step));
        }
        self.compacted.check_content(current.count, current.fingerprint)?;
        self.original = Arc::clone(current);
        Ok(())
    }
}

impl State {
    /// Chooses the form in which a compaction stores `table`. A consumer of packed rows packs a plain base afterwards.
    fn form_of_new_base(&self, table: &Table) -> StoredForm {
        let is_packed = table.packs_changes() || table.base.wants_packing.load(Relaxed);
        if is_packed && self.snapshot.omits_plain_rows { StoredForm::Packed } else { StoredForm::Plain }
    }
}

impl Table {
    /// Tells whether this table has the same base as `earlier`, and all of its steps.
    pub(super) fn extends(&self, earlier: &Self) -> bool {
        let steps = self.applied.get(..earlier.applied.len());
        Arc::ptr_eq(&self.base, &earlier.base)
            && steps.is_some_and(|steps| {
                steps.iter().zip(&earlier.applied).all(|(own, step)| Arc::ptr_eq(own, step))
            })
    }

    fn with_merged_levels(&self) -> Self {
        let mut table = self.clone();
        table.overlay.merge_all();
        table
    }

    fn with_new_base(
        &self,
        form: StoredForm,
        segments: &SegmentStore,
        stopped: impl Fn() -> bool + Sync,
    ) -> Result<Self, CompactionError> {
        let shards = TableEncoder { table: self, segments, blob: None }.write_base(form, stopped)?;
        let (mut table, packs_later) = (self.emptied(), form == StoredForm::Plain && self.packs_changes());
        table.open_base(shards, Some((self.count, self.fingerprint)), !packs_later)?;
        if packs_later {
            table.verify_shard_by_shard()?;
        }
        Ok(table)
    }

    /// Merges all steps over the base into one step to the version `to`.
    fn with_merged_changes(&self, segments: &SegmentStore, to: Version) -> Result<Self, CompactionError> {
        let mut table = Self {
            base: Arc::clone(&self.base),
            slots: SharedBits::new(self.slots.len()),
            count: self.base.records(),
            fingerprint: self
                .fingerprint_of_base()
                .map_err(|error| EncodeError::record(self.name(), error))?,
            ..self.emptied()
        };
        if table.fingerprint != self.fingerprint {
            let sections = TableEncoder { table: self, segments, blob: None }.write_changes_since(&table)?;
            // The fingerprint of the base was derived from the same rows, so it cannot reveal their damage.
            self.recheck_changes(segments, Duration::ZERO).map_err(EncodeError::from)?;
            table.apply(sections.clone())?;
            let from = self.applied.first().map_or(Version::NONE, |step| step.from);
            let mut step = AppliedStep::new((from, to), table.fingerprint, sections);
            step.slots =
                TableEncoder { table: &table, segments, blob: None }.write_slots().unwrap_or_else(|error| {
                    tracing::info!(%error, "cannot write the slots of a table; a restart will take longer");
                    None
                });
            table.applied.push(Arc::new(step));
        }
        table.check_content(self.count, self.fingerprint)?;
        Ok(table)
    }

    /// Computes the fingerprint of the base, including its dead rows.
    pub(super) fn fingerprint_of_base(&self) -> Result<Fingerprint, WireError> {
        let mut scratch = Vec::new();
        let mut sum = |rows: &mut dyn Iterator<Item = Row<'_>>| {
            let shares = rows.map(|row| self.fingerprint_of_row(row, &mut scratch));
            shares.sum::<Result<Fingerprint, _>>()
        };
        let added = sum(&mut self.overlay.rows().map(|(_, row)| row))?;
        let dead = sum(&mut self.base_rows_died_since(&SharedBits::new(self.slots.len())))?;
        Ok(self.fingerprint.minus(added).plus(dead))
    }
}

#[cfg(test)]
mod tests;
