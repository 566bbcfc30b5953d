//! The records of one type in a state.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use either::Either;
use rayon::prelude::*;

use super::base::{Base, Shard, Slot};
use super::number::NumberKeys;
use super::overlay::Overlay;
use super::row::Row;
use super::section::Section;
use crate::cache::SectionName;
use crate::format::sections::rows::RowWidth;
use crate::identifiers::{Fingerprint, KeyHash, KeySeed, RecordHash, TypeId, Version};
use crate::index::bits::SharedBits;
use crate::index::directory::OverlayPosition;
use crate::part::Part;
use crate::schema::{Schema, TypeIndex};
use crate::state::packed::PackedRow;
use crate::wire::{KeyError, KeyPlan, WireError, gather, record_hash};

/// The records of one type in one version.
///
/// [`TypedTable`](super::TypedTable) reads a table through generated code. [`DynamicTable`](super::DynamicTable) reads it without.
// Rows come from the shards of the base and from the changes sections of the overlay. Each key hash has at most one live row among them. Two bits
// for each slot of the base tell whether the row in the slot is dead, and whether the overlay holds a key that maps to the slot.
#[derive(Clone, Debug)]
pub struct Table {
    pub(crate) name: Arc<str>,
    pub(crate) keys: Arc<KeyPlan>,
    pub(crate) seed: KeySeed,
    /// Follows from `keys` and `seed`.
    pub(crate) numbers: NumberKeys,
    pub(crate) width: RowWidth,
    pub(crate) base: Arc<Base>,
    /// Two bits for each slot of the base: [`DEAD`] and [`TOUCHED`].
    pub(crate) slots: SharedBits,
    pub(crate) overlay: Overlay,
    /// The steps that were applied to the base, in order. The state directory records them for a restart.
    pub(crate) applied: Vec<Arc<AppliedStep>>,
    pub(crate) count: u64,
    pub(crate) fingerprint: Fingerprint,
    /// `None` for a whole type. The shards of other parts are empty, and the sections of a step divide the part.
    pub(crate) part: Option<Part>,
    /// Whether any code has iterated over the rows recently. Later versions and compactions share the flag.
    pub(super) was_scanned: Arc<AtomicBool>,
}

/// A step between two versions that was applied to a table.
#[derive(Debug)]
pub(crate) struct AppliedStep {
    pub(crate) from: Version,
    pub(crate) to: Version,
    pub(crate) fingerprint: Fingerprint,
    pub(crate) sections: Vec<SectionName>,
    /// The value of [`Table::slots`] after the step, if a compaction wrote it. A restart copies it instead of applying the step.
    pub(crate) slots: Option<Arc<Section>>,
    /// Keeps the sections in the state directory, which deletes files that no process holds. A restart needs them even after their last row died.
    held: Vec<Arc<Section>>,
}

impl AppliedStep {
    pub(crate) fn new(
        (from, to): (Version, Version),
        fingerprint: Fingerprint,
        sections: Vec<Arc<Section>>,
    ) -> Self {
        let names = sections.iter().map(|section| section.name()).collect();
        let held = sections.into_iter().filter(|section| section.segment().is_mapped_file()).collect();
        Self { from, to, fingerprint, sections: names, slots: None, held }
    }

    /// Returns the number of files that the step keeps open, not counting its slots.
    pub(crate) fn files(&self) -> usize {
        self.held.len()
    }
}

/// The row in the slot was updated or removed.
pub(crate) const DEAD: u64 = 0b01;
/// The overlay holds a key that maps to the slot.
pub(crate) const TOUCHED: u64 = 0b10;

/// The position of a row in a table. It is valid for one state only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Position {
    Base(Slot),
    Overlay(OverlayPosition),
}

impl Position {
    /// Marks positions in the overlay. Section numbers stay below 2^31.
    const OF_OVERLAY: u64 = 1 << 63;

    /// Packs the position into one word.
    pub(crate) fn to_word(self) -> u64 {
        match self {
            Self::Base(slot) => slot.0,
            Self::Overlay(at) => Self::OF_OVERLAY | at.to_word(),
        }
    }

    /// Reverses [`Position::to_word`].
    pub(crate) fn of_word(word: u64) -> Self {
        match word & Self::OF_OVERLAY {
            0 => Self::Base(Slot(word)),
            _ => Self::Overlay(OverlayPosition::of_word(word & !Self::OF_OVERLAY)),
        }
    }
}

impl Table {
    /// Creates an empty table for the type at `index` of `schema`.
    pub(crate) fn empty(schema: &Schema, index: TypeIndex, seed: KeySeed) -> Self {
        let record_type = schema.record_type(index);
        let structure = schema.structure(record_type.structure);
        let width = RowWidth { data_words: structure.data_words, pointer_words: structure.pointer_words };
        let keys = Arc::new(KeyPlan::new(schema, index));
        Self::without_records(record_type.name.as_str().into(), keys, seed, width)
    }

    /// Iterates over the sections of the base and of the steps that are files.
    pub(super) fn mapped_sections(&self) -> impl Iterator<Item = &Arc<Section>> {
        let shards = self.base.shards().iter();
        let base = shards
            .flat_map(|shard| shard.records.section_if_present().into_iter().chain([&shard.keys_section]));
        let base = base.chain(self.packed_shards().map(|(_, packed)| &packed.section));
        base.chain(self.applied.iter().flat_map(|step| step.held.iter().chain(&step.slots)))
    }

    /// Returns an empty table of the same type.
    pub(crate) fn emptied(&self) -> Self {
        let (name, keys) = (Arc::clone(&self.name), Arc::clone(&self.keys));
        let was_scanned = Arc::clone(&self.was_scanned);
        Self { part: self.part, was_scanned, ..Self::without_records(name, keys, self.seed, self.width) }
    }

    fn without_records(name: Arc<str>, keys: Arc<KeyPlan>, seed: KeySeed, width: RowWidth) -> Self {
        Self {
            name,
            numbers: NumberKeys::new(keys.number_place(), seed),
            keys,
            seed,
            width,
            base: Arc::default(),
            slots: SharedBits::new(0),
            overlay: Overlay::default(),
            applied: Vec::new(),
            count: 0,
            fingerprint: Fingerprint::default(),
            part: None,
            was_scanned: Arc::default(),
        }
    }

    /// Returns the records of this table with the schema of `empty`.
    pub(crate) fn with_layout(&self, empty: &Self) -> Self {
        let numbers = NumberKeys::new(empty.keys.number_place(), self.seed);
        Self { keys: Arc::clone(&empty.keys), numbers, width: empty.width, ..self.clone() }
    }

    /// Returns the name of the type.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the number of records.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.count
    }

    /// Returns the size of rows and keys in bytes, mapped or on the heap. Packed rows count with their packed size.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        let base = self.base.shards().iter().map(Shard::bytes).sum::<u64>();
        base + self.overlay.live_sections().map(|(_, live)| live.section.bytes()).sum::<u64>()
    }

    /// Tells whether the table has no records.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns a checksum of the records that does not depend on their order.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        self.fingerprint
    }

    /// Returns the plan by which keys of this type are encoded, hashed and compared.
    #[must_use]
    pub fn keys(&self) -> &KeyPlan {
        &self.keys
    }

    /// Finds a record by the bytes of its key.
    ///
    /// Numbers, bools and enums are little-endian at their declared width; text and data follow their length as a `u32`. The fields of a composite
    /// key follow each other. The key of a record without a primary key is its canonical message. A text with a
    /// [logical type](crate::schema::Logical) may have any spelling of its value; the stored one is fastest.
    ///
    /// A lookup costs one cache miss, or a few if the record was changed since the base was written.
    #[inline(always)]
    #[must_use]
    pub fn get_bytes(&self, key: &[u8]) -> Option<Row<'_>> {
        self.get_by(key, ByKey(key))
    }

    /// As [`Table::get_bytes`], but a packed row is returned without a look at its key.
    #[inline(always)]
    pub(super) fn probable_row(&self, key: &[u8]) -> Option<Row<'_>> {
        self.get_by(key, ByPlainKey::<true>(key))
    }

    /// Continues a lookup whose probable row is packed and has another key.
    #[inline(never)]
    pub(super) fn row_behind_packed(&self, key: &[u8]) -> Option<Row<'_>> {
        self.get_by(key, ByPlainKey::<false>(key))
    }

    #[inline(always)]
    fn get_by(&self, key: &[u8], lookup: impl Lookup) -> Option<Row<'_>> {
        match self.find(self.numbers.hash(self.seed, key), lookup) {
            Some((_, row)) => Some(row),
            None => self.get_respelled(&self.keys.respelled(key)?),
        }
    }

    #[cold]
    fn get_respelled(&self, key: &[u8]) -> Option<Row<'_>> {
        self.locate(KeyPlan::hash(self.seed, key), key).map(|(_, row)| row)
    }

    /// Finds the live row with the key `key`, whose hash is `hash`.
    #[inline(always)]
    pub(crate) fn locate(&self, hash: KeyHash, key: &[u8]) -> Option<(Position, Row<'_>)> {
        self.find(hash, ByKey(key))
    }

    /// Returns the live row that most likely has the key hash `hash`, without reading it.
    #[inline(always)]
    pub(super) fn candidate(&self, hash: KeyHash) -> Option<Row<'_>> {
        let in_base = self.base.find(hash).map(|(slot, row)| (self.slots.pair(2 * slot.0), row));
        if let Some((0, row)) = in_base {
            return Some(row);
        }
        let changed = self.overlay.find(hash, |_| true).map(|(_, row)| row);
        changed.or_else(|| in_base.filter(|(bits, _)| bits & DEAD == 0).map(|(_, row)| row))
    }

    /// Tells whether `row` has the key `key`.
    #[inline(always)]
    pub(super) fn has_key(&self, row: Row<'_>, key: &[u8]) -> bool {
        ByKey(key).matches(self, row)
    }

    /// Finds the live row with the key hash `hash`.
    pub(crate) fn locate_hash(&self, hash: KeyHash) -> Option<(Position, Row<'_>)> {
        self.find(hash, ByHash(hash))
    }

    #[inline(always)]
    fn find<L: Lookup>(&self, hash: KeyHash, lookup: L) -> Option<(Position, Row<'_>)> {
        match self.base.find(hash) {
            Some((slot, row)) if self.slots.pair(2 * slot.0) == 0 => {
                lookup.matches(self, row).then_some((Position::Base(slot), row))
            }
            _ => self.find_changed(hash, lookup),
        }
    }

    /// Finds a row whose slot was changed since the base, or that has no slot.
    #[inline(never)]
    fn find_changed<L: Lookup>(&self, hash: KeyHash, lookup: L) -> Option<(Position, Row<'_>)> {
        if let Some((slot, row)) = self.base.find(hash) {
            let bits = self.slots.pair(2 * slot.0);
            if bits & DEAD == 0 && lookup.matches(self, row) {
                return Some((Position::Base(slot), row));
            }
            if bits & TOUCHED == 0 {
                return None;
            }
        }
        let found = self.overlay.find(hash, |row| lookup.matches(self, row));
        found.map(|(at, row)| (Position::Overlay(at), row))
    }

    /// Keeps the plain rows of a packed table in memory for a while.
    #[inline]
    pub(super) fn note_scan(&self) {
        self.was_scanned.store(true, Relaxed);
    }

    /// Iterates over all records, in no particular order.
    #[inline]
    pub fn rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.note_scan();
        let shards = 0..self.base.shards().len();
        let base = shards.flat_map(|shard| self.shard_rows(shard));
        base.chain(self.overlay_rows()).map(|(_, row)| row)
    }

    /// Iterates over all records in parallel.
    pub(crate) fn par_rows(&self) -> impl ParallelIterator<Item = Row<'_>> {
        self.note_scan();
        self.par_rows_unlike(None)
    }

    /// Iterates in parallel over the records that `other` may lack. Of the base and the sections that both tables
    /// share, these are only the rows that are dead in `other`.
    pub(crate) fn par_rows_unlike<'t>(
        &'t self,
        other: Option<&'t Self>,
    ) -> impl ParallelIterator<Item = Row<'t>> {
        let related = other.filter(|other| Arc::ptr_eq(&self.base, &other.base));
        let shards = if related.is_some() { 0 } else { self.base.shards().len() };
        let parts: Vec<_> = self.parts_of(&self.base.shards()[..shards], related).collect();
        let only_dead_there = related.into_iter().flat_map(|other| {
            other.base_rows_died_since(&self.slots).chain(self.overlay.rows_dead_in(&other.overlay))
        });
        let only_dead_there: Vec<Row<'_>> = only_dead_there.collect();
        parts.into_par_iter().flatten_iter().chain(only_dead_there)
    }

    /// Splits the records into parts, for a scan that threads share or that is continued later. A table returns the same parts each time.
    pub fn parts(&self) -> impl Iterator<Item = impl Iterator<Item = Row<'_>> + Send> {
        self.note_scan();
        self.parts_of(self.base.shards(), None)
    }

    /// Splits the live rows of some shards and of the overlay into parts, without the sections that `other` shares.
    fn parts_of<'t>(
        &'t self,
        shards: &'t [Shard],
        other: Option<&'t Self>,
    ) -> impl Iterator<Item = impl Iterator<Item = Row<'t>> + Send> {
        let base = shards.iter().flat_map(|shard| shard.parts(&self.slots)).map(Either::Left);
        base.chain(self.overlay.parts_unlike(other.map(|other| &other.overlay)).map(Either::Right))
    }

    /// Iterates over the live rows of one shard of the base.
    #[inline]
    pub(crate) fn shard_rows(&self, shard: usize) -> impl Iterator<Item = (Position, Row<'_>)> {
        self.base.shards()[shard].rows(&self.slots).map(|(slot, row)| (Position::Base(slot), row))
    }

    /// Iterates over the live rows of the overlay.
    pub(crate) fn overlay_rows(&self) -> impl Iterator<Item = (Position, Row<'_>)> {
        self.overlay.rows().map(|(at, row)| (Position::Overlay(at), row))
    }

    /// Iterates over the rows of the base that died since [`Table::slots`] was `earlier`.
    pub(crate) fn base_rows_died_since<'t>(
        &'t self,
        earlier: &'t SharedBits,
    ) -> impl Iterator<Item = Row<'t>> {
        let dead = self.slots.set_since(earlier).filter(|bit| 1 << (bit % 2) == DEAD);
        dead.map(|bit| self.base.row(Slot(bit / 2)))
    }

    /// Returns the row at `position`, which must come from this table.
    pub(crate) fn row(&self, position: Position) -> Row<'_> {
        match position {
            Position::Base(slot) => self.base.row(slot),
            Position::Overlay(at) => self.overlay.row(at),
        }
    }

    /// Computes the key hash of a row.
    pub(crate) fn key_hash(&self, row: Row<'_>) -> Result<KeyHash, KeyError> {
        row.with_key(|record| self.keys.hash_of(self.seed, record))
    }

    /// Computes the contribution of a row to the fingerprint. `scratch` is overwritten with the canonical message of the row.
    pub(crate) fn fingerprint_of_row(
        &self,
        row: Row<'_>,
        scratch: &mut Vec<u64>,
    ) -> Result<Fingerprint, WireError> {
        scratch.clear();
        row.with_record(|record| gather(record, scratch))?;
        Ok(self.fingerprint_of_record(record_hash(scratch)))
    }

    /// Computes the contribution of a record to the fingerprint.
    pub(crate) fn fingerprint_of_record(&self, record: RecordHash) -> Fingerprint {
        Fingerprint::of_record(TypeId::of(&self.name), record)
    }

    /// Compares the number of records and the fingerprint with the expected ones.
    pub(crate) fn check_content(&self, records: u64, fingerprint: Fingerprint) -> Result<(), ContentError> {
        let name = || self.name().to_owned();
        if self.count != records {
            return Err(ContentError::Count { name: name(), expected: records, found: self.count });
        }
        if self.fingerprint != fingerprint {
            let (expected, found) = (fingerprint, self.fingerprint);
            return Err(ContentError::Fingerprint { name: name(), expected, found });
        }
        Ok(())
    }

    /// Marks the row at `position` as dead and tells whether it was alive.
    pub(crate) fn kill(&mut self, position: Position) -> bool {
        match position {
            Position::Base(slot) => !self.slots.set(2 * slot.0),
            Position::Overlay(at) => self.overlay.kill(at),
        }
    }

    /// Records that the overlay holds a key with the hash `hash`.
    pub(crate) fn touch(&mut self, hash: KeyHash) {
        if let Some(slot) = self.base.slot(hash) {
            self.touch_slot(slot);
        }
    }

    pub(super) fn touch_slot(&mut self, slot: Slot) {
        self.slots.set(2 * slot.0 + 1);
    }
}

/// Decides whether the row in the slot of a hash is the one that a lookup is for.
// A trait, so that the comparison is inlined into the lookup. Implementations have at most two words, so that they stay in registers.
trait Lookup: Copy {
    fn matches(self, table: &Table, row: Row<'_>) -> bool;
}

/// Matches the row whose key has these bytes.
#[derive(Clone, Copy)]
struct ByKey<'k>(&'k [u8]);

impl Lookup for ByKey<'_> {
    #[inline(always)]
    fn matches(self, table: &Table, row: Row<'_>) -> bool {
        if row.is_packed() { self.matches_fields(table, row) } else { self.matches_plain(table, row) }
    }
}

impl ByKey<'_> {
    #[inline(always)]
    fn matches_plain(self, table: &Table, row: Row<'_>) -> bool {
        table.numbers.matches(row.fields(), self.0).unwrap_or_else(|| self.matches_fields(table, row))
    }

    #[inline(never)]
    fn matches_fields(self, table: &Table, row: Row<'_>) -> bool {
        row.with_key(|record| table.keys.matches(record, self.0) || record.is_damaged())
    }
}

/// Matches the plain row whose key has these bytes. The answer for a packed row is `IF_PACKED`.
#[derive(Clone, Copy)]
struct ByPlainKey<'k, const IF_PACKED: bool>(&'k [u8]);

impl<const IF_PACKED: bool> Lookup for ByPlainKey<'_, IF_PACKED> {
    #[inline(always)]
    fn matches(self, table: &Table, row: Row<'_>) -> bool {
        if row.is_packed() { IF_PACKED } else { ByKey(self.0).matches_plain(table, row) }
    }
}

/// Matches the row whose key has this hash.
#[derive(Clone, Copy)]
struct ByHash(KeyHash);

impl Lookup for ByHash {
    fn matches(self, table: &Table, row: Row<'_>) -> bool {
        table.key_hash(row).is_ok_and(|hash| hash == self.0)
    }
}

/// A table that does not have the expected records.
#[derive(Debug, thiserror::Error)]
pub enum ContentError {
    #[error("expected {expected} records of type {name}, found {found}")]
    Count { name: String, expected: u64, found: u64 },
    #[error("expected fingerprint {expected} for type {name}, found {found}")]
    Fingerprint { name: String, expected: Fingerprint, found: Fingerprint },
}
