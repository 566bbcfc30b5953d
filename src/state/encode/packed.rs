//! Writing the packed shards of a snapshot or of a compaction.
//!
//! The tables of a shard are learnt from its own rows alone, so that no erased value survives in them.
//!
//! Each row is unpacked once, to compare it with the plain row and to add its fingerprint. Opening the base then
//! compares the sum with the expected fingerprint, and checks that each key leads to its slot (keeps semantics 8).

use std::sync::Arc;

use super::{EncodeError, TableEncoder};
use crate::cache::{CacheError, SectionName, is_shortage, unpacking_recipe, with_room};
use crate::format::sections::packed::{PackError, PackedRows, StaysPlain};
use crate::format::sections::shard::ShardRows;
use crate::format::sections::sharding::Sharding;
use crate::format::{SectionId, SectionKind};
use crate::identifiers::{Fingerprint, TypeId};
use crate::state::packed::{pack_and_verify, store_packed};
use crate::state::section::Form;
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
            && let Some((packed, fingerprint)) = self.pack(&framed[1..])?
        {
            let (plain, packed) = (bytemuck::cast_slice(framed), packed.segment().section_bytes());
            let id = SectionId { type_id: TypeId::of(self.table.name()), kind, part, parts: parts.shards() };
            with_room(self.segments.state_directory(), || blob.add_packed(id, packed, plain.len() as u64))?;
            blob.sample_plain_rows(plain);
            let (name, segment) = self.segments.store(plain)?;
            let form = self.keep_packed(packed, name)?.map_or(Form::Ordinary, Form::UnpackedFrom);
            return Ok(Section::new(name, segment).with_known_fingerprint(fingerprint).with_form(form));
        }
        self.add_section(framed, kind, part, parts)
    }

    /// Stores the `packed` form of the rows section `plain`, as if this host had downloaded and unpacked it. The next
    /// process then needs to do neither. Returns the name of the packed section if it was stored.
    ///
    /// The file is not mapped, so a full disk can evict it.
    fn keep_packed(&self, packed: &[u8], plain: SectionName) -> Result<Option<SectionName>, CacheError> {
        if self.segments.state_directory().is_none() {
            return Ok(None);
        }
        match self.segments.store(packed) {
            Ok((name, _)) => {
                self.segments.note_derived(unpacking_recipe(name), plain);
                Ok(Some(name))
            }
            Err(error) if is_shortage(&error) => {
                tracing::info!(%error, "there is no room for packed rows; the next start will download them");
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Adds the packed form of a framed rows section to the segment store, unless the shard stays plain.
    pub(super) fn add_packed_rows(&self, framed: &[u64]) -> Result<Arc<Section>, EncodeError> {
        let (name, plain) = (self.table.name(), &framed[1..]);
        let is_empty = ShardRows::open(plain)?.rows.is_empty();
        let packed = if is_empty { None } else { store_packed(name, plain, self.segments)? };
        let Some(packed) = packed else { return Ok(Section::store(framed, self.segments)?) };
        Ok(PublishedRows::open(Arc::new(packed), Some(size_of_val(framed) as u64), self.segments)?
            .into_packed())
    }

    /// Packs the rows section with the message `plain`, and returns the verified rows with their fingerprint. Returns
    /// `None` if it stays plain.
    fn pack(&self, plain: &[u64]) -> Result<Option<(PackedRows, Fingerprint)>, EncodeError> {
        if ShardRows::open(plain)?.rows.is_empty() {
            return Ok(None);
        }
        match pack_and_verify(plain, TypeId::of(self.table.name())) {
            Ok(verified) => Ok(Some(verified)),
            Err(PackError::StaysPlain(reason)) => {
                let message = format!("a shard of type {} is not packed: {reason}", self.table.name());
                // Saving too little is usual for small types, and does no harm.
                if reason == StaysPlain::SavesTooLittle {
                    tracing::info!("{message}");
                } else {
                    tracing::warn!("{message}");
                }
                Ok(None)
            }
            Err(PackError::Write(error)) => Err(CacheError::of_section(error).into()),
        }
    }
}

#[cfg(test)]
mod tests;
