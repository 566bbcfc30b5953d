//! Expands patches to changes sections, once for each host.
//!
//! An expansion is a changes section like one from the store. Lookups, compactions, restarts and readers in other languages cannot tell them apart.

use std::sync::Arc;

use super::{Section, Table};
use crate::cache::{CacheError, SegmentStore, StateDirectory};
use crate::digest::Digest;
use crate::format::sections::message::SectionError;
use crate::format::sections::patches::Patches;
use crate::identifiers::ContentHash;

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
        let old = |hash| table.locate_hash(hash).map(|(_, row)| row);
        let prefetch = |hashes: &[_]| table.prefetch_records(hashes);
        let opened = Patches::open(patches.words(), table.seed)?;
        let framed = opened.expand_rows(table.width, old, |row, buffer| row.read(buffer), prefetch)?;
        let (name, segment) = segments.store(bytemuck::cast_slice(&framed))?;
        Ok(Self {
            section: Arc::new(Section::new(name, segment)),
            unshared: Some(recipe(table, patches, segments)),
        })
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
