//! Writing the packed shards of a snapshot or of a compaction.
//!
//! The tables of a shard are learnt from its own rows alone, so that no erased value survives in them.

use std::sync::Arc;

use super::{EncodeError, TableEncoder};
use crate::cache::{CacheError, with_room};
use crate::format::sections::message::SectionError;
use crate::format::sections::packed::{
    PackError, PackedRows, StaysPlain, UnpackedRow, Wanted, pack_to_words,
};
use crate::format::sections::shard::ShardRows;
use crate::format::sections::sharding::Sharding;
use crate::format::{SectionId, SectionKind};
use crate::identifiers::TypeId;
use crate::segment::Segment;
use crate::state::packed::store_packed;
use crate::state::{PublishedRows, Section};

impl TableEncoder<'_> {
    /// Adds a framed rows section to the segment store, and to the blob in the form that this asks for.
    pub(super) fn add_rows(
        &self,
        framed: &[u64],
        part: u32,
        parts: Sharding,
    ) -> Result<Arc<Section>, EncodeError> {
        let kind = SectionKind::Rows;
        if let Some(blob) = self.blob.filter(|blob| blob.packs_rows)
            && let Some(packed) = self.pack(&framed[1..])?
        {
            let id = SectionId { type_id: TypeId::of(self.table.name()), kind, part, parts: parts.shards() };
            let add = || blob.add_packed(id, packed.segment().section_bytes(), size_of_val(framed) as u64);
            with_room(self.segments.state_directory(), add)?;
            blob.sample_plain_rows(bytemuck::cast_slice(framed));
            return Ok(self.store(bytemuck::cast_slice(framed))?);
        }
        self.add_section(framed, kind, part, parts)
    }

    /// Adds the packed form of a framed rows section to the segment store, unless the shard stays plain.
    pub(super) fn add_packed_rows(&self, framed: &[u64]) -> Result<Arc<Section>, EncodeError> {
        let (name, plain) = (self.table.name(), &framed[1..]);
        let is_empty = ShardRows::open(plain)?.rows.is_empty();
        let packed = if is_empty { None } else { store_packed(name, plain, self.segments)? };
        let Some(packed) = packed else { return Ok(Section::store(framed, self.segments)?) };
        // The packer has compared each row with the plain one, and opening the base verifies the slots.
        let packed = Arc::new(packed.with_fingerprint_of(plain, TypeId::of(name)));
        Ok(PublishedRows::open(packed, Some(size_of_val(framed) as u64), self.segments)?.into_packed())
    }

    /// Packs the rows section with the message `plain`. Returns `None` if it stays plain.
    fn pack(&self, plain: &[u64]) -> Result<Option<PackedRows>, EncodeError> {
        let shard = ShardRows::open(plain)?;
        if shard.rows.is_empty() {
            return Ok(None);
        }
        let framed = match pack_to_words(plain) {
            Ok(framed) => framed,
            Err(PackError::StaysPlain(reason)) => {
                let message = format!("a shard of type {} is not packed: {reason}", self.table.name());
                // Saving too little is usual for small types, and does no harm.
                if reason == StaysPlain::SavesTooLittle {
                    tracing::info!("{message}");
                } else {
                    tracing::warn!("{message}");
                }
                return Ok(None);
            }
            Err(PackError::Write(error)) => return Err(CacheError::of_section(error).into()),
        };
        let bytes = size_of_val(&framed[..]) as u64;
        let packed = PackedRows::open(Arc::new(Segment::heap(framed, bytes).map_err(CacheError::from)?))?;
        self.check_slots(&packed, plain, &shard)?;
        Ok(Some(packed))
    }

    /// Checks that each slot leads to its own row (keeps semantics 8). The packer has unpacked each row already, but
    /// not through the offsets of the section.
    fn check_slots(&self, packed: &PackedRows, plain: &[u64], shard: &ShardRows) -> Result<(), SectionError> {
        let (keys, seed) = (&self.table.keys, self.table.seed);
        let key = if keys.is_keyless() { Wanted::ALL } else { Wanted::only(keys.pointers()) };
        let mut unpacked = UnpackedRow::default();
        let mut is_equal = |slot: u32| {
            let row = shard.rows.row(plain, slot);
            packed.unpack(slot, &key, &mut unpacked).is_ok()
                && packed.is_populated(slot) == shard.populated.get(plain, slot)
                && unpacked.reader().data_section() == row.data_section()
                && (keys.is_number()
                    || keys.hash_of(seed, unpacked.reader()).ok() == keys.hash_of(seed, row).ok())
        };
        match (0..shard.rows.len()).find(|slot| !is_equal(*slot)) {
            None => Ok(()),
            Some(slot) => Err(SectionError::Inconsistent {
                what: "a row that was just packed",
                expected: "the same; please report this".to_owned(),
                found: format!("another one in slot {slot}"),
            }),
        }
    }
}
