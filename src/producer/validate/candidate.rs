//! The version that validators judge.

use std::sync::atomic::Ordering::Relaxed;

use either::Either;
use rayon::prelude::*;

use super::super::CycleKind;
use super::super::compare::{Changes, TypeChange};
use super::Counted;
use crate::schema::{Schema, StructIndex};
use crate::state::packed::PackedRow;
use crate::state::{Row, State, Table};
use crate::wire::{DynamicStruct, StructReader, key_text};

/// A version that is ready to be published, with its changes.
#[derive(Clone, Copy)]
pub struct Candidate<'c> {
    kind: CycleKind,
    before: &'c State,
    after: &'c State,
    changes: &'c Changes,
    /// For each table, what the tasks of a distributed build have counted.
    pub(in crate::producer) counted: Option<&'c [Counted]>,
}

impl<'c> Candidate<'c> {
    pub(super) fn new(kind: CycleKind, before: &'c State, after: &'c State, changes: &'c Changes) -> Self {
        assert_eq!(after.tables().len(), changes.types.len(), "all types were compared");
        Self { kind, before, after, changes, counted: None }
    }

    /// The kind of the cycle. In an incremental one, a validator should take time only for the [changes](Candidate::changes).
    #[must_use]
    pub fn kind(&self) -> CycleKind {
        self.kind
    }

    /// The state of the previous version. It has no records if there was none, or if it cannot be read.
    #[must_use]
    pub fn before(&self) -> &'c State {
        self.before
    }

    /// The state of the new version, read from the encoded data.
    #[must_use]
    pub fn after(&self) -> &'c State {
        self.after
    }

    /// The added, changed and removed records of a type, in no particular order. In the first version and after a break, all records are new.
    ///
    /// Takes a few lookups for each change, regardless of the size of the dataset.
    pub fn changes(&self, type_name: &str) -> impl Iterator<Item = ChangedRecord<'c>> + use<'c> {
        let changes = self.index_of(type_name).map(|index| ChangedTable::new(*self, index));
        changes.into_iter().flat_map(|changes| {
            if changes.parent.is_empty() {
                return Either::Left(changes.after.rows().map(move |row| changes.record(None, Some(row))));
            }
            let (mut written_key, mut old_key) = (Vec::new(), Vec::new());
            let written = (0..changes.written_count()).map(move |at| changes.written(at, &mut written_key));
            let old_rows = 0..changes.old_row_count();
            Either::Right(written.chain(old_rows.filter_map(move |at| changes.removed(at, &mut old_key))))
        })
    }

    /// The number of records of each type in the previous version, even if it cannot be read.
    pub(super) fn counts_before(&self) -> &'c [(String, u64)] {
        &self.changes.counts_before
    }

    /// Returns the number of records that the changes of a type remove; `None` if the type is stated anew or had no records.
    pub(super) fn removed_count(&self, type_name: &str) -> Option<u64> {
        if let Some(counted) = self.counted {
            return Some(counted[self.index_of(type_name)?].removed_keys);
        }
        let index =
            self.index_of(type_name).filter(|index| !self.changes.parent.tables()[*index].is_empty())?;
        Some(self.changes.types[index].counts.removed)
    }

    /// Tells whether only the changes can have left a reference dangling, so that the others need no check.
    pub(super) fn inherits_checked_references(&self) -> bool {
        let records = |state: &State| state.tables().iter().map(|table| table.len()).sum::<u64>();
        // The changes do not name the removed records of a type that is stated anew.
        let lists_all_removals = records(&self.changes.parent) == records(self.before);
        self.before.is_empty()
            || self.changes.references.before
                && lists_all_removals
                && self.before.schema() == self.after.schema()
    }

    /// Notes for the manifest that the new version has no dangling references.
    pub(super) fn note_checked_references(&self) {
        self.changes.references.after.store(true, Relaxed);
    }

    /// Returns how many of the previous `records` of a table are changed or removed.
    pub(in crate::producer) fn replaced_count(&self, index: usize, records: u64) -> u64 {
        let counts = self.changes.types[index].counts;
        if self.changes.parent.tables()[index].is_empty() { records } else { counts.changed + counts.removed }
    }

    /// Returns the index of a type among the tables of the new state.
    pub(in crate::producer) fn index_of(&self, type_name: &str) -> Option<usize> {
        self.after.tables().iter().position(|table| table.name() == type_name)
    }

    /// Iterates over [`Candidate::changes`] in parallel.
    pub(in crate::producer) fn par_changes(
        &self,
        index: usize,
    ) -> impl ParallelIterator<Item = ChangedRecord<'c>> + use<'c> {
        let changes = ChangedTable::new(*self, index);
        if changes.parent.is_empty() {
            return Either::Left(changes.after.par_rows().map(move |row| changes.record(None, Some(row))));
        }
        let written = (0..changes.written_count()).into_par_iter();
        let written = written.map_init(Vec::new, move |key, at| changes.written(at, key));
        Either::Right(written.chain(self.par_removed(index)))
    }

    /// Iterates over the removed records in parallel.
    pub(super) fn par_removed(
        &self,
        index: usize,
    ) -> impl ParallelIterator<Item = ChangedRecord<'c>> + use<'c> {
        let changes = ChangedTable::new(*self, index);
        let old_rows = (0..changes.old_row_count()).into_par_iter();
        old_rows.map_init(Vec::new, move |key, at| changes.removed(at, key)).flatten_iter()
    }
}

/// The changes of one type, with the tables before and after. If the parent is empty, they may not be listed: all rows are added then.
#[derive(Clone, Copy)]
struct ChangedTable<'c> {
    schema: &'c Schema,
    structure: StructIndex,
    parent: &'c Table,
    after: &'c Table,
    change: &'c TypeChange,
}

impl<'c> ChangedTable<'c> {
    fn new(candidate: Candidate<'c>, index: usize) -> Self {
        let schema = candidate.after.schema();
        Self {
            schema,
            structure: schema.types()[index].structure,
            parent: &candidate.changes.parent.tables()[index],
            after: &candidate.after.tables()[index],
            change: &candidate.changes.types[index],
        }
    }

    fn written_count(&self) -> usize {
        self.change.forward.written.len()
    }

    fn old_row_count(&self) -> usize {
        self.change.old_rows.len()
    }

    /// Returns an added or changed record. It is looked up by key, because the hash may belong to another seed or may have had another key before.
    fn written(&self, at: usize, key: &mut Vec<u8>) -> ChangedRecord<'c> {
        let message = self.change.message(self.change.forward.written[at].record);
        self.write_key(StructReader::root(message).expect("a staged message has a root"), key);
        let after = self.after.get_bytes(key);
        assert!(after.is_some(), "the new state has all written records");
        self.record(self.parent.get_bytes(key), after)
    }

    /// Returns the record of an old row, unless another record has its key now.
    fn removed(&self, at: usize, key: &mut Vec<u8>) -> Option<ChangedRecord<'c>> {
        let row = self.parent.row(self.change.old_rows[at].position);
        row.with_key(|record| self.write_key(record, key));
        self.after.get_bytes(key).is_none().then(|| self.record(Some(row), None))
    }

    fn write_key(&self, record: StructReader<'_>, key: &mut Vec<u8>) {
        key.clear();
        self.after.keys().write_bytes(record, key).expect("the key was read before");
    }

    fn record(&self, before: Option<Row<'c>>, after: Option<Row<'c>>) -> ChangedRecord<'c> {
        ChangedRecord { schema: self.schema, structure: self.structure, table: self.after, before, after }
    }
}

/// A record that was added, changed or removed.
#[derive(Clone, Copy)]
pub struct ChangedRecord<'c> {
    schema: &'c Schema,
    structure: StructIndex,
    table: &'c Table,
    before: Option<Row<'c>>,
    after: Option<Row<'c>>,
}

impl<'c> ChangedRecord<'c> {
    /// The record in the previous version; `None` if it was added.
    #[must_use]
    pub fn before(&self) -> Option<Row<'c>> {
        self.before
    }

    /// The record in the new version; `None` if it was removed.
    #[must_use]
    pub fn after(&self) -> Option<Row<'c>> {
        self.after
    }

    /// Reads the fields of [`ChangedRecord::before`] or [`ChangedRecord::after`] by name.
    #[must_use]
    pub fn dynamic(&self, row: Row<'c>) -> DynamicStruct<'c> {
        DynamicStruct::new(self.schema, self.structure, row.reader())
    }

    /// Returns the key as text, with commas between its fields.
    #[must_use]
    pub fn key(&self) -> String {
        let row = self.after.or(self.before).expect("a changed record is in one of the versions");
        key_of(self.table, row)
    }
}

/// Returns the key of a row as text.
pub(super) fn key_of(table: &Table, row: Row<'_>) -> String {
    let mut key = Vec::new();
    match row.with_key(|record| table.keys().write_bytes(record, &mut key)) {
        Ok(()) => key_text(table.keys().kinds(), &key),
        Err(error) => format!("({error})"),
    }
}
