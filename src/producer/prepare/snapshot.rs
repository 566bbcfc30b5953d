//! Encodes snapshots.

use std::sync::Arc;

use rayon::prelude::*;

use super::super::CycleKind;
use super::super::staged_records::{Partitions, StageError, StagedRecords};
use super::{Preparation, ProducerError, TypeChange};
use crate::cache::{SegmentStore, Spool};
use crate::format::{BlobDescription, BlobKind, BlobWriter, BlobWriterOptions, FinishedBlob, TypeTransition};
use crate::identifiers::{Fingerprint, KeySeed, Version};
use crate::state::packed::PackedRow;
use crate::state::{BaseEncoder, State, Table, TableEncoder, TypeSections, write_bases};
use crate::wire::gather;

/// Encodes a snapshot of `state`, and opens it.
pub(in crate::producer) fn snapshot_of(
    state: &State,
    segments: &SegmentStore,
    blobs: &BlobWriterOptions,
) -> Result<(State, FinishedBlob), ProducerError> {
    let blob = BlobWriter::new(blobs)?;
    let encoders = state.tables().iter().map(|table| TableEncoder { table, segments, blob: Some(&blob) });
    let bases: Vec<_> = encoders.map(|encoder| BaseEncoder { encoder, added: None }).collect();
    let types = write_types(&bases, state.tables().iter().map(|table| (table.len(), table.fingerprint())))?;
    let (dataset, version, seed) = (state.dataset(), state.version(), state.seed());
    let schema = Arc::clone(state.schema());
    let opened = State::open(dataset, version, seed, schema, state.tags().clone(), types, true)?;
    finish(blob, opened)
}

/// Writes the bases of all types. `expected` has the number of records and the fingerprint of each.
fn write_types(
    bases: &[BaseEncoder<'_>],
    expected: impl Iterator<Item = (u64, Fingerprint)>,
) -> Result<Vec<TypeSections>, ProducerError> {
    let types = bases.iter().zip(expected).zip(write_bases(bases, &|| false)?);
    let types = types.map(|((base, expected), shards)| TypeSections {
        name: base.encoder.table.name().to_owned(),
        expected: Some(expected),
        shards,
    });
    Ok(types.collect())
}

/// Finishes the blob of a snapshot. `opened` was opened from its sections as consumers do, with all slots verified: each key leads to its record
/// (keeps semantics 8).
pub(super) fn finish(blob: BlobWriter, opened: State) -> Result<(State, FinishedBlob), ProducerError> {
    let transitions = opened.tables().iter().map(|table| TypeTransition {
        name: table.name().to_owned(),
        from_fingerprint: Fingerprint::default(),
        to_fingerprint: table.fingerprint(),
        records: table.len(),
    });
    let description = BlobDescription {
        kind: BlobKind::Snapshot,
        dataset_id: opened.dataset(),
        from_version: Version::NONE,
        to_version: opened.version(),
        key_seed: opened.seed(),
        types: transitions.collect(),
        schema: Some(opened.schema().stored_bytes()),
        tags: opened.tags().clone(),
    };
    let blob = blob.finish(&description)?;
    Ok((opened, blob))
}

impl Preparation {
    /// Encodes a snapshot of the parent with `changes`, and opens it.
    pub(super) fn encode_snapshot(
        &self,
        changes: &[TypeChange],
    ) -> Result<(State, FinishedBlob), ProducerError> {
        let kept: Vec<_> = self.kept_rows(changes).collect();
        let types = kept.iter().zip(changes.iter().map(|change| &change.written));
        self.encode_types(types, changes, self.parent.seed())
    }

    /// As [`Preparation::encode_snapshot`], with keys hashed by `seed`. All records go through the spool again, to find their new partitions.
    pub(super) fn encode_snapshot_with_new_seed(
        &self,
        changes: &[TypeChange],
        seed: KeySeed,
    ) -> Result<(State, FinishedBlob), ProducerError> {
        let schema = Arc::clone(self.parent.schema());
        let empty = State::without_records(self.parent.dataset(), self.parent.version(), seed, schema);
        let spool = Spool::new(self.blobs.temporary_folder.as_deref(), self.segments.state_directory());
        let staged = StagedRecords::new(CycleKind::Full, &empty, spool);
        for (index, (kept, change)) in self.kept_rows(changes).zip(changes).enumerate() {
            let put =
                |key: &mut Vec<u8>, message: &[u64]| staged.put(index, &empty.tables()[index], message, key);
            let rows =
                kept.par_rows().try_for_each_init(<(Vec<u8>, Vec<u64>)>::default, |(key, message), row| {
                    message.clear();
                    row.with_whole(|record| gather(record, message))
                        .map_err(StageError::from)
                        .and_then(|()| put(key, message))
                });
            let all = rows.and_then(|()| change.written.par_messages().try_for_each_init(Vec::new, put));
            all.map_err(|error| ProducerError::stage(kept.name(), "", error))?;
        }
        let stated = staged.finish()?;
        let types = empty.tables().iter().zip(&stated).map(|(table, stated)| (&**table, &stated.partitions));
        self.encode_types(types, changes, seed)
    }

    /// Returns the tables of the parent without the rows that `changes` replace or remove. Only their rows are valid, not their sums.
    fn kept_rows(&self, changes: &[TypeChange]) -> impl Iterator<Item = Table> {
        self.parent.tables().iter().zip(changes).map(|(table, change)| {
            let mut kept = Table::clone(table);
            for old in &change.old_rows {
                kept.kill(old.position);
            }
            kept
        })
    }

    /// Encodes each type from the rows of a table and from further records. Together they must be the result of `changes`.
    fn encode_types<'r>(
        &self,
        types: impl Iterator<Item = (&'r Table, &'r Partitions)>,
        changes: &[TypeChange],
        seed: KeySeed,
    ) -> Result<(State, FinishedBlob), ProducerError> {
        let blob = BlobWriter::new(&self.blobs)?;
        let bases = types.map(|(table, added)| BaseEncoder {
            encoder: TableEncoder { table, segments: &self.segments, blob: Some(&blob) },
            added: Some(added),
        });
        let expected = changes.iter().map(|change| (change.count, change.fingerprint));
        let types = write_types(&bases.collect::<Vec<_>>(), expected)?;
        let (dataset, schema) = (self.parent.dataset(), Arc::clone(self.parent.schema()));
        let opened = State::open(dataset, self.version(), seed, schema, self.tags.clone(), types, true)?;
        finish(blob, opened)
    }
}
