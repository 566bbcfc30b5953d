//! Rewrites sections that are wider than the part of a table.
//!
//! The result is an ordinary section with the rows of the part. Its name is that of its own bytes, so no process takes it for the wide one.

use std::sync::Arc;

use super::base::{Base, BaseError};
use super::{EncodeError, Section, ShardedSections, Table};
use crate::cache::{CacheError, SegmentStore};
use crate::format::sections::changes::{Changes, write_changes};
use crate::format::sections::message::SectionError;
use crate::format::sections::shard::ShardRecords;
use crate::format::sections::sharding::Sharding;
use crate::identifiers::KeyHash;
use crate::index::bits::SharedBits;
use crate::wire::gather;

/// The reason why a section was not narrowed.
#[derive(Debug, thiserror::Error)]
pub enum NarrowError {
    #[error(transparent)]
    Base(#[from] BaseError),
    #[error(transparent)]
    Section(#[from] SectionError),
    #[error(transparent)]
    Encode(#[from] EncodeError),
}

impl From<CacheError> for NarrowError {
    fn from(error: CacheError) -> Self {
        Self::Encode(error.into())
    }
}

impl Table {
    /// Returns a shard with those rows of `wide` that lie in the part of this table.
    pub(crate) fn narrow_shard(
        &self,
        wide: ShardedSections,
        segments: &SegmentStore,
    ) -> Result<ShardedSections, NarrowError> {
        let wide = Base::open(vec![wide])?;
        let none_dead = SharedBits::new(2 * wide.slots());
        let mut records = ShardRecords::with_capacity(0);
        for (_, row) in wide.shards()[0].rows(&none_dead) {
            let hash = self.key_hash(row).map_err(|error| EncodeError::record(self.name(), error))?;
            if self.range().contains(hash) {
                records.push(hash, row.reader());
            }
        }
        Ok(self.store_shard(&records, segments)?)
    }

    /// Returns all shards of `sharding`, given those that overlap the part of this table. The others are empty, and share their sections.
    pub(crate) fn with_empty_shards(
        &self,
        sharding: Sharding,
        own: Vec<ShardedSections>,
        segments: &SegmentStore,
    ) -> Result<Vec<ShardedSections>, EncodeError> {
        if own.len() == sharding.shards() as usize {
            return Ok(own);
        }
        let empty = self.store_shard(&ShardRecords::with_capacity(0), segments)?;
        let mut shards = vec![empty.clone(); sharding.of_part(self.range()).start as usize];
        shards.extend(own);
        shards.resize(sharding.shards() as usize, empty);
        Ok(shards)
    }

    /// Returns a section with those changes of the message `wide` that lie in the part of this table, or `None` if there are none.
    pub(crate) fn narrow_changes(
        &self,
        wide: &[u64],
        segments: &SegmentStore,
    ) -> Result<Option<Arc<Section>>, NarrowError> {
        let (changes, part) = (Changes::open(wide)?, self.range());
        let parts = Sharding::of_parts(part.count()).expect("the number of parts is a power of two");
        let [hashes, removed] = [changes.hashes(wide), changes.removed(wide)];
        let [rows, gone] = [hashes, removed].map(|all| parts.range(all, part.index(), |hash| KeyHash(*hash)));
        if rows.is_empty() && gone.is_empty() {
            return Ok(None);
        }
        let row_of = |index: usize| (rows.start + index) as u32;
        let [hashes, removed] =
            [&hashes[rows.clone()], &removed[gone]].map(|own| own.iter().map(|hash| KeyHash(*hash)));
        let mut message = Vec::new();
        let is_added = |index| changes.added(wide, row_of(index));
        let framed = write_changes(changes.rows.width(), hashes, is_added, removed, |index, put| {
            message.clear();
            gather(changes.rows.row(wide, row_of(index)), &mut message)?;
            put(&message)
        })?;
        Ok(Some(Section::store(&framed, segments)?))
    }

    fn store_shard(
        &self,
        records: &ShardRecords<'_>,
        segments: &SegmentStore,
    ) -> Result<ShardedSections, EncodeError> {
        let shard = records.write(self.width, 0).map_err(|error| EncodeError::shard(self.name(), error))?;
        Ok((Section::store(&shard.rows, segments)?, Section::store(&shard.keys, segments)?))
    }
}
