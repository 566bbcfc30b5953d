//! Writing records as sections.
//!
//! Snapshots, deltas and compactions all use a [`TableEncoder`]. It writes each section once into the segment store, from where it is read back by
//! the code that consumers run.

mod base;
mod changes;
mod cut;
mod error;
mod packed;
mod patches;
mod since;

use std::sync::Arc;

pub(super) use base::StoredForm;
pub(crate) use base::{AddedRecords, BaseEncoder, write_bases};
pub(crate) use error::EncodeError;

use super::{Position, Row, Section, Table};
use crate::cache::{CacheError, SegmentStore, with_room};
use crate::format::sections::message::SectionError;
use crate::format::sections::sharding::Sharding;
use crate::format::sections::slots::write_slots;
use crate::format::{BlobWriter, SectionId, SectionKind};
use crate::identifiers::{ContentHash, KeyHash, TypeId};
use crate::state::packed::PackedRow;
use crate::wire::{StructReader, WireError, gather, words_behind};

/// Writes the canonical message of a record into its row.
pub(crate) type PutRow<'a> = &'a mut dyn FnMut(&[u64]) -> Result<(), SectionError>;

/// Writes sections of one type.
#[derive(Clone, Copy)]
pub(crate) struct TableEncoder<'e> {
    /// Provides the name, the layout and the key hashes of the type.
    pub(crate) table: &'e Table,
    pub(crate) segments: &'e SegmentStore,
    /// A blob that receives the sections as well.
    pub(crate) blob: Option<&'e BlobWriter>,
}

impl TableEncoder<'_> {
    /// Adds a framed section to the segment store and to the blob.
    fn add_section(
        &self,
        framed: &[u64],
        kind: SectionKind,
        part: u32,
        parts: Sharding,
    ) -> Result<Arc<Section>, EncodeError> {
        let bytes = bytemuck::cast_slice::<u64, u8>(framed);
        let Some(blob) = self.blob else { return Ok(self.store(bytes)?) };
        let id = SectionId { type_id: TypeId::of(self.table.name()), kind, part, parts: parts.shards() };
        let hash = ContentHash::of(bytes);
        with_room(self.segments.state_directory(), || blob.add_hashed(id, (bytes, hash), &[]))?;
        let (name, segment) = self.segments.store_hashed(bytes, hash)?;
        Ok(Arc::new(Section::new(name, segment)))
    }

    /// Writes the value of [`Table::slots`] for the next restart. Without a state directory, there is nothing to write.
    pub(crate) fn write_slots(&self) -> Result<Option<Arc<Section>>, EncodeError> {
        if self.segments.state_directory().is_none() || self.table.slots.len() == 0 {
            return Ok(None);
        }
        let framed = write_slots(self.table.slots.words())?;
        Ok(Some(self.store(bytemuck::cast_slice(&framed))?))
    }

    fn store(&self, bytes: &[u8]) -> Result<Arc<Section>, CacheError> {
        let (name, segment) = self.segments.store(bytes)?;
        Ok(Arc::new(Section::new(name, segment)))
    }
}

impl Table {
    /// Returns the number of words that `record` takes in a section: a whole row, and everything that it points to.
    pub(crate) fn words_of(&self, record: StructReader<'_>) -> Result<u32, WireError> {
        Ok((self.width.words() + words_behind(record)?) as u32)
    }
}

fn hash_of(table: &Table, row: Row<'_>) -> Result<KeyHash, EncodeError> {
    table.key_hash(row).map_err(|error| EncodeError::record(table.name(), error))
}

/// Writes the row of `table` at `position` into `row`.
pub(crate) fn put_row(table: &Table, position: Position, row: PutRow<'_>) -> Result<(), SectionError> {
    thread_local! {
        static MESSAGE: std::cell::RefCell<Vec<u64>> = const { std::cell::RefCell::new(Vec::new()) };
    }
    MESSAGE.with_borrow_mut(|message| {
        message.clear();
        table.row(position).with_whole(|record| gather(record, message))?;
        row(message)
    })
}
