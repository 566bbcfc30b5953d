//! Writing patches sections.

use rayon::prelude::*;

use super::changes::bytes_of;
use super::{EncodeError, TableEncoder};
use crate::cache::with_room;
use crate::format::sections::changes::Change;
use crate::format::sections::message::SectionError;
use crate::format::sections::patches::{MAX_EXPANDED_BYTES, MAX_PATCHES, Patch, memory_bytes, write_patches};
use crate::format::sections::sharding::Sharding;
use crate::format::{SectionId, SectionKind};
use crate::identifiers::{KeyHash, TypeId};
use crate::state::packed::PackedRow;
use crate::state::{ExpandError, Expansion, Position, Section};
use crate::wire::{StructReader, WireError, gather, touch};
use crate::workers::{map_few_at_once, threads_for};

/// The least number of old rows that one task looks up.
const LOOKUPS_AT_ONCE: usize = 512;

/// A record before its patch.
enum OldRow<'t> {
    Plain(StructReader<'t>),
    /// The canonical message of a packed row.
    Unpacked(Vec<u64>),
}

impl OldRow<'_> {
    fn reader(&self) -> Result<StructReader<'_>, WireError> {
        match self {
            Self::Plain(record) => Ok(*record),
            Self::Unpacked(message) => StructReader::root(message),
        }
    }
}

impl TableEncoder<'_> {
    /// Writes a change as patches, in the parts that its changes sections would have, and expands them as a consumer will.
    ///
    /// `message` returns the canonical message of a record. Writes nothing and returns `None` if a part is too large for patches.
    ///
    /// With `reverse`, the patches are cut at least as finely as the reverse delta. The consumer of a part fetches all old rows of a patches
    /// section, and they can be far larger than the new ones.
    pub(crate) fn write_patches<'m, R: Sync>(
        &self,
        change: &Change<R>,
        reverse: Option<&Change<Position>>,
        message: impl Fn(&R) -> &'m [u64] + Sync,
    ) -> Result<Option<Vec<Expansion>>, EncodeError> {
        let root = |record: &R| StructReader::root(message(record));
        let bytes = |record: &R| bytes_of(root(record).and_then(|root| self.table.words_of(root)));
        let old_bytes =
            |old: &Position| bytes_of(self.table.row(*old).with_whole(|old| self.table.words_of(old)));
        let forward = self.change_sharding(change, bytes);
        let backward = reverse.map(|reverse| self.change_sharding(reverse, old_bytes));
        let parts = backward.filter(|backward| backward.shards() > forward.shards()).unwrap_or(forward);
        let of_part = |part| self.changes_in(change, parts, part);
        let by_part: Vec<_> = (0..parts.shards()).map(|part| (part, of_part(part))).collect();
        let memory = by_part.par_iter().map(|(_, (written, removed))| {
            let expanded =
                written.iter().map(|written| bytes(&written.record)).sum::<u64>() + 8 * removed.len() as u64;
            let changes = written.len() + removed.len();
            // Writing the patches takes about as much as expanding them.
            let memory = memory_bytes(changes as u64, expanded) * 2;
            (expanded <= MAX_EXPANDED_BYTES && changes <= MAX_PATCHES).then_some(memory)
        });
        let Some(largest) = memory.try_reduce(|| 0, |left, right| Some(left.max(right))) else {
            return Ok(None);
        };
        let expansions = map_few_at_once(&by_part, threads_for(largest), |&(part, (written, removed))| {
            let updated = written.par_iter().map(|written| (!written.added).then_some(written.hash));
            let old_rows = updated
                .chain(removed.par_iter().copied().map(Some))
                .with_min_len(LOOKUPS_AT_ONCE)
                .map(|hash| hash.map(|hash| self.old_row(hash)).transpose())
                .collect::<Result<Vec<_>, SectionError>>()?;
            let written = written.iter().map(|written| (written.hash, Some(&written.record)));
            let changes = written.chain(removed.iter().map(|hash| (*hash, None)));
            let patches = changes.zip(&old_rows).map(|((hash, new), old)| {
                Ok(Patch {
                    hash,
                    old: old.as_ref().map(OldRow::reader).transpose()?,
                    new: new.map(root).transpose()?,
                })
            });
            let patches = patches.collect::<Result<Vec<_>, SectionError>>()?;
            self.add_patches(&patches, part, parts)
        });
        expansions.map(Some)
    }

    /// Finds the record that a patch updates or removes.
    fn old_row(&self, hash: KeyHash) -> Result<OldRow<'_>, SectionError> {
        // The record was there when the change was found, so only a damaged file can hide it.
        let (_, row) = self.table.locate_unread(hash).ok_or(WireError::DamagedRow)?;
        if row.lacks_plain_form() {
            let mut message = Vec::new();
            row.with_record(|record| gather(record, &mut message))?;
            return Ok(OldRow::Unpacked(message));
        }
        std::hint::black_box(touch(row.reader()));
        Ok(OldRow::Plain(row.reader()))
    }

    /// Adds one part to the blob, and its expansion to the segment store.
    fn add_patches(
        &self,
        patches: &[Patch<'_>],
        part: u32,
        parts: Sharding,
    ) -> Result<Expansion, EncodeError> {
        let written = write_patches(self.table.width, &self.table.keys, patches)?;
        let bytes = bytemuck::cast_slice::<u64, u8>(&written.framed);
        if let Some(blob) = self.blob {
            let type_id = TypeId::of(self.table.name());
            let id = SectionId { type_id, kind: SectionKind::Patches, part, parts: parts.shards() };
            with_room(self.segments.state_directory(), || {
                blob.add_streams(id, bytes, &written.stream_starts)
            })?;
        }
        let (name, segment) = self.segments.for_patches(bytes.len() as u64).store(bytes)?;
        Expansion::compute(self.table, &Section::new(name, segment), self.segments).map_err(|error| {
            match error {
                ExpandError::Patches(error) => error.into(),
                ExpandError::Cache(error) => error.into(),
            }
        })
    }
}
