//! Opening a snapshot.

use std::fmt::Display;
use std::sync::Arc;

use rayon::prelude::*;

use super::base::{Base, BaseError, Shard};
use super::index::References;
use super::packed::{KeptBytes, SnapshotFacts};
use super::rows_fingerprint::{PackedSum, ROWS_AHEAD};
use super::{ContentError, Section, State, Table};
use crate::error::{Classify, ErrorKind};
use crate::format::Tags;
use crate::identifiers::{DatasetId, Fingerprint, KeySeed, TypeId, Version};
use crate::index::bits::SharedBits;
use crate::schema::{Schema, TypeFilter, TypeIndex};
use crate::state::packed::PackedRow;
use crate::wire::StructReader;

/// The least number of slots for one task.
const BATCH: usize = 4096;

/// The rows section and the keys section of one shard.
pub(crate) type ShardedSections = (Arc<Section>, Arc<Section>);

/// The sections of one type in a snapshot.
#[derive(Debug)]
pub(crate) struct TypeSections {
    pub(crate) name: String,
    /// The expected number of records and their fingerprint; `None` if the caller checks them later.
    pub(crate) expected: Option<(u64, Fingerprint)>,
    /// The sections of each shard, in shard order.
    pub(crate) shards: Vec<ShardedSections>,
}

impl State {
    /// Opens the sections of a snapshot.
    ///
    /// With `verify`, all records are read once, in parallel, to check their slots and the fingerprint. Sections that are sealed need no `verify`.
    pub(crate) fn open(
        dataset: DatasetId,
        version: Version,
        seed: KeySeed,
        schema: Arc<Schema>,
        tags: Tags,
        mut types: Vec<TypeSections>,
        verify: bool,
    ) -> Result<Self, OpenError> {
        let sections = schema.types().iter().map(|record_type| {
            types
                .iter()
                .position(|sections| sections.name == record_type.name)
                .map(|at| types.swap_remove(at))
        });
        let sections: Vec<_> = sections.collect();
        let open = |(index, sections): (usize, Option<TypeSections>)| {
            let mut table = Table::empty(&schema, TypeIndex(index as u32), seed);
            if let Some(sections) = sections {
                table.open_base(sections.shards, sections.expected, verify)?;
            }
            Ok(Arc::new(table))
        };
        // Without `verify`, the caller may be outside of the workers' pool, and there is little to do.
        let tables: Vec<Result<_, OpenError>> = match verify {
            true => sections.into_par_iter().enumerate().map(open).collect(),
            false => sections.into_iter().enumerate().map(open).collect(),
        };
        let tables = tables.into_iter().collect::<Result<_, _>>()?;
        if let Some(unknown) = types.pop() {
            return Err(OpenError::UnknownType { name: unknown.name });
        }
        let (tags, filter) = (Arc::new(tags), TypeFilter::all());
        Ok(Self {
            dataset,
            version,
            manifest: None,
            seed,
            schema,
            tags,
            unfilled: None,
            name_listener: Arc::default(),
            plain_reads: Arc::default(),
            filter,
            tables,
            indexes: Arc::default(),
            interval_indexes: Arc::default(),
            references: References::default(),
            kept_bytes: KeptBytes::default(),
            snapshot: SnapshotFacts::default(),
            derived_values: Vec::new(),
            #[cfg(feature = "derive")]
            bindings: Arc::default(),
        })
    }

    /// Opens `shards` as the base of the partial type `name`. All of them are verified, because no header has the fingerprint of a part.
    pub(crate) fn open_part(&mut self, name: &str, shards: Vec<ShardedSections>) -> Result<(), OpenError> {
        let table = self.tables.iter_mut().find(|table| table.name() == name);
        let table = Arc::make_mut(table.expect("the state has the type"));
        table.open_base(shards, None, false)?;
        table.fingerprint = verify_base(table)?;
        Ok(())
    }
}

impl Table {
    /// Opens `shards` as the base of this table, which must be empty. See [`State::open`] for `expected` and `verify`.
    pub(super) fn open_base(
        &mut self,
        shards: Vec<ShardedSections>,
        expected: Option<(u64, Fingerprint)>,
        verify: bool,
    ) -> Result<(), OpenError> {
        let base =
            Base::open(shards).map_err(|error| OpenError::Base { name: self.name().to_owned(), error })?;
        self.slots = SharedBits::new(2 * base.slots());
        self.count = base.records();
        self.base = Arc::new(base);
        self.attach_published();
        let (records, fingerprint) = expected.unwrap_or((self.count, Fingerprint::default()));
        let found = if verify { verify_base(self)? } else { fingerprint };
        // `State::check_snapshot` verifies the shards that were left out.
        self.fingerprint = if self.base.defers_check() { fingerprint } else { found };
        Ok(self.check_content(records, fingerprint)?)
    }

    /// Verifies a base that was opened without `verify`. The rows of only one shard are in memory at a time, and none afterwards.
    pub(super) fn verify_shard_by_shard(&mut self) -> Result<(), OpenError> {
        let expected = std::mem::take(&mut self.fingerprint);
        for (number, shard) in self.base.shards().iter().enumerate() {
            shard.records.read_ahead();
            self.fingerprint = self.fingerprint.plus(verify_shard(self, number as u32, shard)?);
            shard.records.section().release();
        }
        Ok(self.check_content(self.count, expected)?)
    }
}

/// Verifies the slots of the base and computes its fingerprint, without the shards whose check is deferred.
fn verify_base(table: &Table) -> Result<Fingerprint, OpenError> {
    let shards = table.base.shards().par_iter().enumerate();
    let due = shards.filter(|(_, shard)| !shard.records.defers_check());
    let fingerprints = due.map(|(number, shard)| verify_shard(table, number as u32, shard));
    fingerprints.try_reduce(Fingerprint::default, |left, right| Ok(left.plus(right)))
}

/// Verifies all slots of the shard `number`, and computes its fingerprint. A packed row is unpacked once for both.
pub(super) fn verify_shard(table: &Table, number: u32, shard: &Shard) -> Result<Fingerprint, OpenError> {
    let Some(rows) = shard.rows_to_unpack_for_fingerprint() else {
        verify_slots(table, number, shard)?;
        return fingerprint_of(table, shard);
    };
    let batches = (0..rows.len()).into_par_iter().step_by(BATCH).map(|first| {
        let mut sum = PackedSum::new(rows, TypeId::of(table.name()));
        for slot in (first..rows.len()).take(BATCH) {
            let record = sum.add(slot).map_err(malformed);
            let verified = record.and_then(|record| verify_slot(table, number, shard, slot, record));
            verified.map_err(|problem| wrong_slot(table, shard, slot, problem))?;
        }
        Ok(sum.fingerprint())
    });
    batches.try_reduce(Fingerprint::default, |left, right| Ok(left.plus(right)))
}

/// Verifies all slots of the shard `number`.
fn verify_slots(table: &Table, number: u32, shard: &Shard) -> Result<(), OpenError> {
    (0..shard.records.len()).into_par_iter().with_min_len(BATCH).try_for_each(|slot| {
        if let Some(ahead) = shard.records.get(slot + ROWS_AHEAD).filter(|_| !table.keys.is_number()) {
            ahead.prefetch_values();
        }
        let verified =
            shard.records.row(slot).with_key(|record| verify_slot(table, number, shard, slot, record));
        verified.map_err(|problem| wrong_slot(table, shard, slot, problem))
    })
}

/// Computes the fingerprint of a shard of `table`.
fn fingerprint_of(table: &Table, shard: &Shard) -> Result<Fingerprint, OpenError> {
    let fingerprint = shard.fingerprint(TypeId::of(table.name()));
    fingerprint.map_err(|(slot, error)| wrong_slot(table, shard, slot, malformed(error)))
}

fn wrong_slot(table: &Table, shard: &Shard, slot: u32, problem: String) -> OpenError {
    let (name, section) = (table.name().to_owned(), shard.records.name().to_string());
    OpenError::Slot { name, section, slot, problem }
}

/// Verifies that `record`, which has at least its key, is the right one for a slot of the shard `number`.
/// Returns the problem with the slot.
#[inline]
fn verify_slot(
    table: &Table,
    number: u32,
    shard: &Shard,
    slot: u32,
    record: StructReader<'_>,
) -> Result<(), String> {
    let record = record.undamaged().map_err(malformed)?;
    let hash = table.keys.hash_of(table.seed, record).map_err(malformed)?;
    if table.base.sharding().shard(hash) != number {
        return Err("has a record of another shard".to_owned());
    }
    let home = shard.home(hash);
    let problem = match (shard.populated(slot), home == slot) {
        (true, true) => return Ok(()),
        (false, false) if shard.populated(home) => return Ok(()),
        (true, false) => "has a record that belongs to another slot",
        (false, true) => "is marked as unused, but has a record of its own",
        (false, false) => "is unused and repeats a record that is not in the shard",
    };
    Err(problem.to_owned())
}

fn malformed(error: impl Display) -> String {
    format!("has a malformed record: {error}")
}

/// An error while opening a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("the snapshot has records of type {name}, which is not in its schema")]
    UnknownType { name: String },
    #[error("the shards of type {name} cannot be opened: {error}")]
    Base { name: String, error: BaseError },
    #[error("slot {slot} of type {name} in section {section} {problem}")]
    Slot { name: String, section: String, slot: u32, problem: String },
    #[error(transparent)]
    Content(#[from] ContentError),
}

impl Classify for OpenError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Corrupt
    }
}
