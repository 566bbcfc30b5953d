//! Takes the records that a cycle states.

#[cfg(feature = "derive")]
pub(crate) mod derived;
#[cfg(feature = "serde")]
mod lacking;
#[cfg(feature = "serde")]
mod serialized;

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, Ordering};

use capnp::introspect::Introspect;
use capnp::message::{Builder, ScratchSpaceHeapAllocator};
use capnp::traits::Owned;

use super::builder::Settings;
use super::newest::Baseline;
use super::staged_records::{StageError, StagedRecords};
use super::{CycleKind, ProducerError};
use crate::cache::Spool;
use crate::error::Result;
use crate::schema::{Labels, Schema, StructIndex, TypeIndex, node_id_of};
use crate::state::{Key, NaturalKey, RowId, State, Table, check_key, natural_key_bytes};
use crate::unfilled::Stated;
use crate::wire::{CopyError, CopyPlans, key_text};

/// Size of the first segment of a new record, which is on the stack. Larger records get more segments.
const FIRST_SEGMENT_WORDS: usize = 128;

/// Takes the records of a full cycle, from any number of threads.
pub struct Writer(pub(super) CycleWriter);

impl Writer {
    /// Adds the record that `fill` sets the fields of.
    ///
    /// This takes a few hundred nanoseconds and looks up the previous record with the same key.
    ///
    /// # Errors
    /// `Invalid` if the dataset has no such type, if a key contains a null or was added before, or if the record exceeds a limit. The cycle
    /// fails then, even if the closure ignores the error.
    pub fn add<T: Owned + Introspect>(&self, fill: impl FnOnce(<T as Owned>::Builder<'_>)) -> Result<()> {
        self.0.put::<T>(fill)
    }

    /// Adds the record of type `index` that is encoded in `words`: a Cap'n Proto message of one segment, without a segment table.
    ///
    /// # Errors
    /// As [`Writer::add`].
    pub fn add_words(&self, index: TypeIndex, words: &[u64]) -> Result<()> {
        self.0.put_words(index, words)
    }

    /// Keeps all records of the types that are not in `stated` (keeps semantics 3).
    pub fn carry_over_all_but(&self, stated: &[TypeIndex]) {
        let types = (0..self.parent().tables().len() as u32).map(TypeIndex);
        for index in types.filter(|index| !stated.contains(index)) {
            self.0.records.carry_over(index.0 as usize);
        }
    }

    /// Returns the newest version, which the next one builds on. It has no records across a break.
    #[must_use]
    pub fn parent(&self) -> &State {
        &self.0.baseline.parent
    }

    /// Returns the index of the type `name`.
    ///
    /// # Errors
    /// `Invalid` if there is no such type.
    pub fn type_index(&self, name: &str) -> Result<TypeIndex> {
        self.0.type_index(name)
    }
}

/// Methods of [`Writer`] that only Hollowcast's own crates use.
pub trait RowKeeper {
    /// Returns a function that states a row of the [parent](Writer::parent) again, and tells whether this is the first statement of its key. `None` if
    /// the records of the type must be added, because they have new labels to satisfy or the producer's schema lacks them.
    #[must_use]
    fn row_keeper(&self, index: TypeIndex) -> Option<impl Fn(RowId) -> bool + Sync>;
}

impl RowKeeper for Writer {
    fn row_keeper(&self, index: TypeIndex) -> Option<impl Fn(RowId) -> bool + Sync> {
        let (records, is_unknown) = (&self.0.records, &self.0.is_unknown[index.0 as usize]);
        let may_keep = self.0.baseline.relabelled.is_empty() && !is_unknown.load(Ordering::Relaxed);
        may_keep.then_some(move |row: RowId| records.keep(index.0 as usize, row.0))
    }
}

/// Takes the changes of an incremental cycle, from any number of threads. The last change of a key counts.
pub struct ChangeWriter(pub(super) CycleWriter);

impl ChangeWriter {
    /// Adds the record that `fill` sets the fields of, or replaces the one with the same key.
    ///
    /// # Errors
    /// As [`Writer::add`].
    pub fn upsert<T: Owned + Introspect>(&self, fill: impl FnOnce(<T as Owned>::Builder<'_>)) -> Result<()> {
        self.0.put::<T>(fill)
    }

    /// Adds or replaces the record of type `index` that is encoded in `words`; see [`Writer::add_words`].
    ///
    /// # Errors
    /// As [`Writer::add`].
    pub fn upsert_words(&self, index: TypeIndex, words: &[u64]) -> Result<()> {
        self.0.put_words(index, words)
    }

    /// Deletes the record with this key, if there is one.
    ///
    /// # Errors
    /// `Invalid` if the dataset has no such type, or another key for it.
    pub fn delete<T, K>(&self, key: K::Borrowed<'_>) -> Result<()>
    where
        T: Owned + Introspect,
        K: Key,
    {
        let index = self.0.index_of::<T>()?;
        let table = self.0.table(index);
        check_key::<K>(table.name(), table.keys()).map_err(|error| self.0.refuse(error))?;
        self.delete_bytes(index, K::bytes(key).as_ref())
    }

    /// Deletes the record of the type `type_name` with a key such as `"EDDF"`, if there is one.
    ///
    /// # Errors
    /// As [`ChangeWriter::delete`].
    pub fn delete_key<'k>(&self, type_name: &str, key: impl NaturalKey<'k>) -> Result<()> {
        let index = self.type_index(type_name)?;
        let bytes = natural_key_bytes(self.parent().schema(), self.0.table(index), key);
        let bytes = bytes.map_err(|error| self.0.refuse(error))?;
        bytes.map_or(Ok(()), |bytes| self.delete_bytes(index, bytes.as_ref()))
    }

    /// Deletes the record whose key has these bytes, if there is one. [`Table::get_bytes`] explains the bytes of a key.
    ///
    /// # Errors
    /// `Invalid` if the type has no key.
    pub fn delete_bytes(&self, index: TypeIndex, key: &[u8]) -> Result<()> {
        self.0.delete(index, key)
    }

    /// Returns the newest version, which the next one builds on.
    #[must_use]
    pub fn parent(&self) -> &State {
        &self.0.baseline.parent
    }

    /// Returns the index of the type `name`.
    ///
    /// # Errors
    /// `Invalid` if there is no such type.
    pub fn type_index(&self, name: &str) -> Result<TypeIndex> {
        self.0.type_index(name)
    }
}

/// Takes the records of any cycle.
pub(super) struct CycleWriter {
    baseline: Baseline,
    plans: CopyPlans,
    records: StagedRecords,
    /// Node ids of the producer's record types, with the indexes of these types in the dataset.
    generated: Vec<(u64, TypeIndex)>,
    /// For each type, whether a full cycle leaves it as it is: the producer's schema lacks it, and no record of it was stated (keeps semantics 9).
    is_unknown: Vec<AtomicBool>,
    /// For each type, whether a record of it was added.
    has_records: Vec<AtomicBool>,
    /// For each type, the fields that the program's own structs lack.
    #[cfg(feature = "serde")]
    lacking: Vec<lacking::Lacking>,
    /// Whether a record was refused. The cycle fails then, even if the closure ignores the error.
    has_failed: AtomicBool,
    pub(super) kind: CycleKind,
}

#[derive(Default)]
struct Scratch {
    message: Vec<u64>,
    key: Vec<u8>,
}

thread_local! {
    static SCRATCH: RefCell<Scratch> = RefCell::default();
}

impl CycleWriter {
    pub(super) fn new(kind: CycleKind, settings: &Settings, baseline: Baseline, spool: Spool) -> Self {
        // The dataset may have more types than the producer's own schema.
        let (own, schema, tables) = (&settings.schema, baseline.parent.schema(), baseline.parent.tables());
        let generated = own.types().iter().filter_map(|record_type| {
            Some((own.structure(record_type.structure).id, schema.find_type(&record_type.name)?))
        });
        let is_unknown =
            tables.iter().map(|table| kind == CycleKind::Full && own.find_type(table.name()).is_none());
        let plans = match kind {
            // A rollback restores the very same bytes.
            CycleKind::Rollback(_) => CopyPlans::new(&Schema::clone(schema).with_labels(&Labels::default())),
            _ => CopyPlans::new(schema),
        };
        Self {
            plans,
            records: StagedRecords::new(kind, &baseline.parent, spool),
            generated: generated.collect(),
            is_unknown: is_unknown.map(AtomicBool::new).collect(),
            has_records: tables.iter().map(|_| AtomicBool::new(false)).collect(),
            #[cfg(feature = "serde")]
            lacking: tables.iter().map(|_| lacking::Lacking::default()).collect(),
            has_failed: AtomicBool::new(false),
            baseline,
            kind,
        }
    }

    /// Returns the stated records.
    pub(super) fn finish(mut self) -> Result<(Baseline, StagedRecords), ProducerError> {
        #[cfg(feature = "serde")]
        self.list_lacking_fields();
        for (index, is_unknown) in self.is_unknown.into_iter().enumerate() {
            if is_unknown.into_inner() {
                self.records.carry_over(index);
            }
        }
        let tables = self.baseline.parent.tables().iter().enumerate();
        let mut carried = tables.filter(|(index, _)| self.records.is_carried_over(*index));
        if let Some((_, table)) =
            carried.find(|(_, table)| self.baseline.relabelled.iter().any(|name| name == table.name()))
        {
            return Err(ProducerError::Relabelled { type_name: table.name().to_owned() });
        }
        let stated = self.has_records.into_iter().enumerate().map(|(index, has_records)| {
            let keeps_others = self.kind == CycleKind::Incremental || self.records.is_carried_over(index);
            match (keeps_others, has_records.into_inner()) {
                (false, _) => Stated::All,
                (true, true) => Stated::Some,
                (true, false) => Stated::Nothing,
            }
        });
        self.baseline.stated = stated.collect();
        match self.has_failed.into_inner() {
            true => Err(ProducerError::RefusedRecord),
            false => Ok((self.baseline, self.records)),
        }
    }

    pub(super) fn type_index(&self, name: &str) -> Result<TypeIndex> {
        let unknown = || self.refuse(ProducerError::UnknownType { type_name: name.to_owned() });
        self.baseline.parent.schema().find_type(name).ok_or_else(unknown)
    }

    pub(super) fn put_words(&self, index: TypeIndex, words: &[u64]) -> Result<()> {
        self.put_copy(index, |structure, message| self.plans.copy_words(structure, words, message))
    }

    fn put<T: Owned + Introspect>(&self, fill: impl FnOnce(<T as Owned>::Builder<'_>)) -> Result<()> {
        let index = self.index_of::<T>()?;
        let mut first = [0_u64; FIRST_SEGMENT_WORDS];
        let allocator = ScratchSpaceHeapAllocator::new(bytemuck::cast_slice_mut(&mut first));
        let mut builder = Builder::new(allocator.second_segment_words(2 * FIRST_SEGMENT_WORDS as u32));
        fill(builder.init_root::<<T as Owned>::Builder<'_>>());
        self.put_copy(index, |structure, message| self.plans.copy_builder(structure, &builder, message))
    }

    /// Takes the record whose canonical message `copy` appends to a buffer.
    fn put_copy(
        &self,
        index: TypeIndex,
        copy: impl FnOnce(StructIndex, &mut Vec<u64>) -> Result<(), CopyError>,
    ) -> Result<()> {
        let (schema, table) = (self.baseline.parent.schema(), self.table(index));
        // A store for each record would make the threads contend for the flag.
        let has_records = &self.has_records[index.0 as usize];
        if !has_records.load(Ordering::Relaxed) {
            has_records.store(true, Ordering::Relaxed);
            self.is_unknown[index.0 as usize].store(false, Ordering::Relaxed);
        }
        SCRATCH.with_borrow_mut(|Scratch { message, key }| {
            message.clear();
            let put = copy(schema.record_type(index).structure, message)
                .map_err(StageError::from)
                .and_then(|()| self.records.put(index.0 as usize, table, message, key));
            let key = || key_text(table.keys().kinds(), key);
            put.map_err(|error| self.refuse(ProducerError::stage(table.name(), &key(), error)))
        })
    }

    fn delete(&self, index: TypeIndex, key: &[u8]) -> Result<()> {
        let table = self.table(index);
        if table.keys.is_keyless() {
            return Err(self.refuse(ProducerError::Keyless { type_name: table.name().to_owned() }));
        }
        let delete = |key: &[u8]| self.records.delete(index.0 as usize, table, key);
        let deleted = delete(key).and_then(|()| table.keys.respelled(key).map_or(Ok(()), |key| delete(&key)));
        deleted.map_err(|error| self.refuse(ProducerError::stage(table.name(), "", error)))
    }

    fn refuse(&self, error: impl Into<crate::Error>) -> crate::Error {
        self.has_failed.store(true, Ordering::Relaxed);
        error.into()
    }

    fn table(&self, index: TypeIndex) -> &Table {
        &self.baseline.parent.tables()[index.0 as usize]
    }

    /// Returns the index of the generated type `T`.
    fn index_of<T: Owned + Introspect>(&self) -> Result<TypeIndex> {
        let node = node_id_of::<T>();
        let known = self.generated.iter().find(|(id, _)| Some(*id) == node);
        let unknown = || ProducerError::UnknownType { type_name: std::any::type_name::<T>().to_owned() };
        known.map(|(_, index)| *index).ok_or_else(|| self.refuse(unknown()))
    }
}
