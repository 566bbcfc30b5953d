//! Encodes a version, and verifies the result with the code that consumers run. This is all of a cycle's processor work and needs no network.

mod delta;
mod parts;
mod patches;
mod ranges;
mod room;
mod snapshot;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use rayon::prelude::*;

use super::builder::Settings;
use super::compare::{Changes, CheckedReferences, TypeChange};
use super::gate::mixed_fields;
use super::newest::{Baseline, Newest};
use super::snapshot_policy::{SnapshotDue, weight};
use super::staged_records::StagedRecords;
use super::{CycleOptions, ProducerError, PublishedBytes};
use crate::cache::{SegmentStore, StateDirectory};
use crate::format::sections::changes::ChangeCounts;
use crate::format::{BlobWriterOptions, Deltas, FinishedBlob, PartSums, Tags};
use crate::identifiers::{KeySeed, Version};
use crate::loader::VersionLoader;
use crate::state::{CompactionThresholds, State, Table};
use crate::store::dataset::DatasetInternals;
use crate::unfilled::FieldsByType;
pub(crate) use parts::ensure_room_for_parts;
pub(super) use snapshot::snapshot_of;

/// Key seeds that are tried if two keys have the same hash. That is rare; so many times in a row, it is a bug.
const SEEDS: usize = 4;

/// A version that is ready for the upload.
pub(super) struct Prepared {
    /// The new state, read from the encoded sections.
    pub(super) state: Arc<State>,
    pub(super) blobs: Blobs<FinishedBlob>,
    /// The name of each type and its numbers of changed records.
    pub(super) counts: Vec<(String, ChangeCounts)>,
    pub(super) dropped_types: Vec<String>,
    /// The choice that the manifest keeps.
    pub(super) deltas: Deltas,
    pub(super) has_packed_snapshots: bool,
    pub(super) parts: PartSums,
    pub(super) unfilled: FieldsByType,
    /// Whether the validators have found that it has no dangling references.
    pub(super) has_checked_references: bool,
}

/// The blobs of a version: as files before the upload, as references after it.
pub(super) struct Blobs<B> {
    /// `None` for a first version and after a break.
    pub(super) delta: Option<B>,
    pub(super) reverse: Option<B>,
    pub(super) snapshot: Option<B>,
    /// About the length that the delta would have with whole rows; `None` unless it has patches.
    pub(super) expanded_length: Option<u64>,
}

impl<B> Blobs<B> {
    pub(super) fn bytes(&self, length: impl Fn(&B) -> u64) -> PublishedBytes {
        PublishedBytes {
            snapshot: self.snapshot.as_ref().map(&length),
            delta: self.delta.as_ref().map(&length),
            reverse: self.reverse.as_ref().map(&length),
        }
    }
}

/// Everything that a version is prepared from, besides its records.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Preparation {
    /// The newest version under its own schema.
    pub(super) published: Arc<State>,
    /// The newest version under the schema of the next one. It has no records across a break.
    pub(super) parent: Arc<State>,
    pub(super) is_break: bool,
    /// See [`CheckedReferences::before`].
    pub(super) had_checked_references: bool,
    /// See [`Changes::counts_before`].
    pub(super) counts_before: Vec<(String, u64)>,
    pub(super) segments: SegmentStore,
    pub(super) blobs: BlobWriterOptions,
    pub(super) tags: Tags,
    /// The fields that the next version does not fill.
    pub(super) unfilled: FieldsByType,
    /// The tags alone justify a version, or those that only the manifest has: unfilled fields, omitted columns, and
    /// the choice of packed snapshots.
    pub(super) has_new_tags: bool,
    /// Any change of the schema justifies a version, and not only a new logical type.
    pub(super) publishes_schema: bool,
    /// The form of deltas that the newest version keeps, and that of the next one. A new choice justifies a version, too.
    pub(super) deltas: [Deltas; 2],
    /// The sums of parts in the newest version, if its manifest is known.
    pub(super) kept_parts: Option<PartSums>,
    /// The number of parts of the next version. A new one justifies a version.
    pub(super) parts: u32,
    pub(super) allow_empty: bool,
    pub(super) snapshot: SnapshotDue,
    /// Key seeds to try if two keys have the same hash.
    pub(super) seeds: Vec<KeySeed>,
}

impl Preparation {
    pub(super) fn new(
        settings: &Settings,
        loader: &VersionLoader,
        newest: &Newest,
        baseline: &Baseline,
        options: &CycleOptions,
        snapshot: SnapshotDue,
    ) -> Self {
        let listed = newest.unfilled();
        let unfilled = baseline.unfilled(settings, &listed);
        // A 0 in an unfilled field changes no byte, but the gate has to see it.
        let has_new_list = newest.reference.is_some() && !unfilled.iter().eq(listed.iter())
            || !mixed_fields(settings, newest, baseline, &unfilled).is_empty();
        let (parent, break_reason) = (Arc::clone(&baseline.parent), &baseline.break_reason);
        let mut counts_before = newest.counts();
        counts_before.retain(|(name, _)| parent.table(name).is_some() || !options.drop_types.contains(name));
        let random = &loader.dataset().environment().random;
        let kept = newest.manifest.as_ref().map(|manifest| manifest.patching.deltas);
        // If the manifest is lost, so is the choice.
        let unknown = if newest.reference.is_none() { Deltas::Fields } else { Deltas::Rows };
        let chosen = settings.deltas.or(kept).unwrap_or(unknown);
        let deltas = [kept.unwrap_or(chosen), chosen];
        let kept_parts = newest.manifest.as_ref().map(|manifest| manifest.parts.clone());
        let parts = settings.parts.or(kept_parts.as_ref().map(PartSums::count)).unwrap_or(1);
        // A new dataset is packed unasked. Any other keeps its choice.
        let was_packed = newest.reference.is_none() || newest.has_packed_snapshots();
        let packs_rows = settings.packed_snapshots.unwrap_or(was_packed);
        // Consumers that want the other form of rows should not have to wait for the next snapshot.
        let changes_packing = newest.reference.is_some() && packs_rows != was_packed;
        let version = newest.state.version().next();
        if let Some(warning) = kept_parts.as_ref().and_then(|kept| kept.warning_of_fewer(version, parts)) {
            tracing::warn!("{warning}");
        }
        Self {
            published: Arc::clone(&newest.state),
            parent,
            is_break: break_reason.is_some(),
            had_checked_references: newest.manifest.as_ref().is_some_and(|it| it.has_checked_references()),
            counts_before,
            segments: loader.segments().clone(),
            blobs: BlobWriterOptions { packs_rows, ..settings.blobs.clone() },
            tags: options.tags.clone(),
            unfilled,
            has_new_tags: has_new_list
                || changes_packing
                || settings.has_new_omissions(newest)
                || options.publish_tags && options.tags != *newest.state.tags(),
            publishes_schema: settings.publishes_schema && newest.reference.is_some(),
            allow_empty: options.allow_empty,
            deltas,
            parts,
            kept_parts,
            snapshot: if changes_packing { SnapshotDue::Always } else { snapshot },
            seeds: (0..SEEDS).map(|_| KeySeed(random.next_u64())).collect(),
        }
    }

    /// Prepares the next version. Returns `None` if nothing changed (keeps semantics 2).
    pub(super) fn run(&self, stated: StagedRecords) -> Result<Option<(Prepared, Changes)>, ProducerError> {
        ensure_room_for_parts(self.parts, self.parent.tables().len())?;
        let changes = self.compare(stated)?;
        if self.is_unchanged(&changes) {
            return Ok(None);
        }
        if !self.allow_empty {
            self.refuse_emptied(&changes)?;
        }
        for (table, change) in self.parent.tables().iter().zip(&changes) {
            table.unpack_for_changes(change.old_rows.len() as u64, &self.segments);
        }
        let (state, blobs) = self.encode_with_room(&changes)?;
        let parts = self.part_sums(&state, &changes)?;
        Ok(Some((self.prepared(Arc::new(state), blobs, parts, &changes), self.changes(changes))))
    }

    /// Tells whether nothing justifies a version.
    pub(super) fn is_unchanged(&self, changes: &[TypeChange]) -> bool {
        let has_same_records = changes.iter().all(TypeChange::is_empty) && self.dropped().next().is_none();
        let (before, after) = (self.published.schema(), self.parent.schema());
        has_same_records
            && !self.is_break
            && !self.has_new_tags
            && self.deltas[0] == self.deltas[1]
            && self.kept_parts.as_ref().is_none_or(|kept| kept.count() == self.parts)
            && !after.relabels(before)
            && !before.relabels(after)
            && (!self.publishes_schema || Arc::ptr_eq(before, after) || before == after)
    }

    fn prepared(
        &self,
        state: Arc<State>,
        blobs: Blobs<FinishedBlob>,
        parts: PartSums,
        changes: &[TypeChange],
    ) -> Prepared {
        let counts = self.parent.tables().iter().zip(changes);
        let counts = counts.map(|(table, change)| (table.name().to_owned(), change.counts)).collect();
        let dropped_types = self.dropped().map(|table| table.name().to_owned()).collect();
        Prepared {
            state,
            blobs,
            counts,
            dropped_types,
            deltas: self.deltas[1],
            has_packed_snapshots: self.blobs.packs_rows,
            parts,
            unfilled: self.unfilled.clone(),
            has_checked_references: false,
        }
    }

    pub(super) fn changes(&self, types: Vec<TypeChange>) -> Changes {
        let references = CheckedReferences { before: self.had_checked_references, after: Arc::default() };
        Changes {
            parent: Arc::clone(&self.parent),
            counts_before: self.counts_before.clone(),
            types,
            references,
        }
    }

    /// Returns the tables of the types that the next version no longer has.
    pub(super) fn dropped(&self) -> impl Iterator<Item = &Arc<Table>> {
        self.published.tables().iter().filter(|table| self.parent.held(table.name()).is_none())
    }

    fn compare(&self, stated: StagedRecords) -> Result<Vec<TypeChange>, ProducerError> {
        let compare = if self.allows_delta() { TypeChange::between } else { TypeChange::for_snapshot };
        let changes = self.parent.tables().par_iter().zip(stated.finish()?).map(|(table, stated)| {
            compare(table, stated).map_err(|error| ProducerError::record(table.name(), error))
        });
        changes.collect()
    }

    /// Tells whether there is a version that a delta could start from.
    pub(super) fn allows_delta(&self) -> bool {
        !self.published.version().is_none() && !self.is_break
    }

    /// Fails if a type loses all of its records.
    pub(super) fn refuse_emptied(&self, changes: &[TypeChange]) -> Result<(), ProducerError> {
        let is_empty = |name: &str| {
            let mut types = self.parent.tables().iter().zip(changes);
            !types.any(|(table, change)| table.name() == name && change.count > 0)
        };
        let emptied = self.counts_before.iter().find(|(name, records)| *records > 0 && is_empty(name));
        if let Some((type_name, records)) = emptied {
            return Err(ProducerError::Emptied { type_name: type_name.clone(), records: *records });
        }
        if self.is_break && changes.iter().all(|change| change.count == 0) {
            return Err(ProducerError::NothingStated);
        }
        Ok(())
    }

    fn encode(&self, changes: &[TypeChange]) -> Result<(State, Blobs<FinishedBlob>), ProducerError> {
        if !self.allows_delta() || changes.iter().any(|change| change.collides) {
            let (state, snapshot) = self.encode_snapshot_with_any_seed(changes)?;
            return Ok((
                state,
                Blobs { delta: None, reverse: None, snapshot: Some(snapshot), expanded_length: None },
            ));
        }
        let ([(forward, delta), (backward, reverse)], expansions) = self.encode_deltas(changes)?;
        let mut state = delta::apply_both(&self.published, forward, backward)?;
        let expanded_length = self.share_and_measure(expansions, &delta);
        let mut snapshot = None;
        if state.crowds(&self.segments, &CompactionThresholds::default()) {
            // The sections of the deltas make room for the snapshot.
            drop(state);
            self.segments.state_directory().into_iter().for_each(StateDirectory::evict_unneeded);
            let (compacted, blob) = self.encode_snapshot(changes)?;
            (state, snapshot) = (compacted, Some(blob));
        } else if self.snapshot.is_due(weight(expanded_length.unwrap_or(delta.length()), reverse.length())) {
            let (compacted, blob) = snapshot_of(&state, &self.segments, &self.blobs)?;
            (state, snapshot) = (compacted, Some(blob));
        }
        Ok((state, Blobs { delta: Some(delta), reverse: Some(reverse), snapshot, expanded_length }))
    }

    /// Keeps the key seed unless two keys have the same hash under it.
    fn encode_snapshot_with_any_seed(
        &self,
        changes: &[TypeChange],
    ) -> Result<(State, FinishedBlob), ProducerError> {
        if !changes.iter().any(|change| change.collides) {
            match self.encode_snapshot(changes) {
                Err(error) if error.is_collision() => (),
                encoded => return encoded,
            }
        }
        let (last, seeds) = self.seeds.split_last().expect("there are seeds");
        for seed in seeds {
            match self.encode_snapshot_with_new_seed(changes, *seed) {
                Err(error) if error.is_collision() => (),
                encoded => return encoded,
            }
        }
        self.encode_snapshot_with_new_seed(changes, *last)
    }

    fn version(&self) -> Version {
        self.published.version().next()
    }
}
