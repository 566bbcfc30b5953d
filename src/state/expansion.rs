//! Expands patches to changes sections, once for each host.
//!
//! An expansion is a changes section like one from the store. Lookups, compactions, restarts and readers in other languages cannot tell them apart.

use std::sync::Arc;

use either::Either;

use super::old_rows::UnpackedOldRows;
use super::section::ReplacedRows;
use super::{ApplyError, Section, Table};
use crate::cache::{CacheError, SegmentStore, StateDirectory};
use crate::digest::Digest;
use crate::format::sections::message::SectionError;
use crate::format::sections::patches::{Patches, no_old_row};
use crate::identifiers::{ContentHash, KeyHash};

/// Tells the recipes of expansions from others. A release that expands patches to other bytes may keep it, as long as they are a valid section.
const RECIPE_PREFIX: &[u8] = b"expansion 1";

/// The changes section that a patches section stands for.
#[derive(Clone, Debug)]
pub(crate) struct Expansion {
    section: Arc<Section>,
    /// The recipe, unless the host has noted it already.
    unshared: Option<ContentHash>,
}

/// The reason why patches were not expanded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ExpandError {
    #[error(transparent)]
    Patches(#[from] SectionError),
    #[error(transparent)]
    Cache(#[from] CacheError),
}

impl Expansion {
    /// Returns what a process of the host has expanded `patches` to, unless it was evicted.
    pub(crate) fn find(
        table: &Table,
        patches: &Section,
        segments: &SegmentStore,
    ) -> Result<Option<Self>, CacheError> {
        let Some(name) = segments.derived_name(recipe(table, patches, segments)) else { return Ok(None) };
        let found = segments.find(&name)?;
        Ok(found.map(|segment| Self { section: Arc::new(Section::new(name, segment)), unshared: None }))
    }

    /// Expands `patches` with the rows of `table`: the version before, under the schema of the version after.
    pub(crate) fn compute(
        table: &Table,
        patches: &Section,
        segments: &SegmentStore,
    ) -> Result<Self, ExpandError> {
        let opened = Patches::open(patches.words(), table.seed)?;
        let unpacked = UnpackedOldRows::unpack(table, &opened);
        let (mut copies, needs_prefetch) = (unpacked.records().peekable(), unpacked.is_empty());
        let (mut sum, mut scratch) = (unpacked.fingerprint(), Vec::new());
        let framed = opened.expand_rows(
            table.width,
            |hash| match copies.next_if(|(own, _)| *own == hash) {
                Some((_, record)) => Some(Either::Left(record)),
                None => table.locate_unread(hash).map(|(_, row)| Either::Right((hash, row))),
            },
            |old, buffer| {
                let (hash, row) = match old {
                    Either::Left(record) => return Ok(*record),
                    Either::Right(in_table) => in_table,
                };
                let record = row.read(buffer);
                let fingerprint = table.fingerprint_of_old(*hash, record, &mut scratch);
                sum = sum.plus(fingerprint.map_err(|error| unusable_old_row(*hash, &error))?);
                Ok(record)
            },
            |hashes| {
                if needs_prefetch {
                    table.prefetch_records(hashes);
                }
            },
        )?;
        let (name, segment) = segments.store(bytemuck::cast_slice(&framed))?;
        let mut section = Section::new(name, segment);
        section.replaced = Some(ReplacedRows { table: table.fingerprint, sum });
        Ok(Self { section: Arc::new(section), unshared: Some(recipe(table, patches, segments)) })
    }

    pub(crate) fn section(&self) -> &Arc<Section> {
        &self.section
    }

    /// Lets the other processes of the host find the expansion. Its step must have led to the right fingerprint.
    pub(crate) fn share(&self, segments: &SegmentStore) {
        if let Some(recipe) = self.unshared {
            segments.note_derived(recipe, self.section.name());
        }
    }
}

fn unusable_old_row(hash: KeyHash, error: &ApplyError) -> SectionError {
    match error {
        ApplyError::NoRecord { .. } => no_old_row(hash),
        _ => SectionError::Inconsistent {
            what: "the old row of a patch",
            expected: "a readable record".to_owned(),
            found: error.to_string(),
        },
    }
}

/// Hashes everything that an expansion depends on: the patches, the records before, the seed of their key hashes, and the width of rows.
fn recipe(table: &Table, patches: &Section, segments: &SegmentStore) -> ContentHash {
    let mut inputs = [
        RECIPE_PREFIX,
        &table.fingerprint.0.to_le_bytes(),
        &table.seed.0.to_le_bytes(),
        &table.width.data_words.to_le_bytes(),
        &table.width.pointer_words.to_le_bytes(),
    ]
    .concat();
    if !segments.state_directory().is_some_and(StateDirectory::is_signed) {
        inputs.extend(patches.name().hash.0);
        return ContentHash::of(&inputs);
    }
    // Other records can be made to have the same fingerprint. The names of the sections are digests here, and leave no such doubt.
    inputs.extend(Digest::of(patches.segment().section_bytes()).0);
    let shards = table.base.shards().iter();
    let base = shards.flat_map(|shard| [shard.records.name(), shard.keys_section.name()]);
    let steps = table.applied.iter().flat_map(|step| step.sections.iter().copied());
    inputs.extend(base.chain(steps).flat_map(|name| name.hash.0));
    Digest::of(&inputs).name()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::sections::patches::{Patch, write_patches};
    use crate::state::testing::{Items, SEED, base_of, fingerprint_of, message};
    use crate::wire::{KeyPlan, StructReader};

    fn table_of(items: [(u64, u64); 2]) -> Table {
        Table::clone(&base_of(&Items::from(items)).tables()[0])
    }

    /// Expands a patch that changes the value of the item `id` from 10 to 11.
    fn expand(table: &Table, id: u64) -> Result<Arc<Section>, ExpandError> {
        let messages = [message(id, 10), message(id, 11)];
        let [old, new] = messages.each_ref().map(|message| StructReader::root(message).ok());
        let patch = Patch { hash: KeyPlan::hash(SEED, &id.to_le_bytes()), old, new };
        let (written, heap) = (write_patches(table.width, &table.keys, &[patch])?, SegmentStore::heap());
        let patches = Section::store(&written.framed, &heap)?;
        Ok(Expansion::compute(table, &patches, &heap)?.section)
    }

    #[test]
    fn old_fingerprints_are_reused_only_for_the_same_records() {
        let section = expand(&table_of([(1, 10), (2, 20)]), 1).unwrap();
        assert_eq!(section.replaced.unwrap().sum, fingerprint_of(&Items::from([(1, 10)])));
        for old_value in [10, 99] {
            let mut table = table_of([(1, old_value), (2, 20)]);
            table.apply(vec![Arc::clone(&section)]).unwrap();
            assert_eq!(table.fingerprint(), fingerprint_of(&Items::from([(1, 11), (2, 20)])));
        }
    }

    #[test]
    fn a_patch_of_an_absent_key_does_not_take_the_row_in_its_slot() {
        let error = expand(&table_of([(1, 10), (2, 10)]), 3).unwrap_err();
        assert!(error.to_string().contains("that of an existing record"), "{error}");
    }
}
