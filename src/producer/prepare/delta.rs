//! Encodes the delta and the reverse delta of a version.

use std::sync::Arc;

use super::super::staged_records::StatedRecord;
use super::{Preparation, ProducerError, TypeChange};
use crate::format::sections::changes::Written;
use crate::format::{BlobDescription, BlobKind, BlobWriter, Deltas, FinishedBlob, Tags, TypeTransition};
use crate::identifiers::Version;
use crate::schema::Schema;
use crate::state::packed::PackedRow;
use crate::state::{
    EncodeError, Expansion, Position, Section, State, Step, Table, TableEncoder, TypeStep, put_row,
};
use crate::wire::{StructReader, prefetch_rows};

impl Preparation {
    /// Encodes the delta and the reverse delta. Returns each with the step that consumers will apply, and the expansions in the first step.
    pub(super) fn encode_deltas(
        &self,
        changes: &[TypeChange],
    ) -> Result<([(Step, FinishedBlob); 2], Vec<Expansion>), ProducerError> {
        let (delta, reverse) = (BlobWriter::new(&self.blobs)?, BlobWriter::new(&self.blobs)?);
        let (mut forward, mut backward, mut expansions) = (Vec::new(), Vec::new(), Vec::new());
        // A range needs its sections even if only other ranges have changes.
        let changed = self.parent.tables().iter().zip(changes);
        let changed = changed.filter(|(table, change)| !change.is_empty() || table.part().is_some());
        for (table, change) in changed {
            let encoder = |blob| TableEncoder { table, segments: &self.segments, blob: Some(blob) };
            let expanded = match self.deltas[1] {
                Deltas::Fields => {
                    let reverse = (self.parts > 1).then(|| change.reverse());
                    let message = |record: &StatedRecord| change.message(*record);
                    encoder(&delta).write_patches(&change.forward, reverse.as_ref(), message)?
                }
                Deltas::Rows => None,
            };
            let sections = match &expanded {
                Some(parts) => parts.iter().map(|part| Arc::clone(part.section())).collect(),
                None => encode(change, encoder(&delta))?,
            };
            expansions.extend(expanded.into_iter().flatten());
            forward.push(TypeStep {
                name: table.name().to_owned(),
                from: table.fingerprint(),
                to: change.fingerprint,
                records: change.count,
                sections,
            });
            // The older schema has no new types, so the reverse delta has nothing to remove from them.
            if self.published.held(table.name()).is_some() {
                backward.push(reverse_step(change, encoder(&reverse))?);
            }
        }
        // The schema of the delta is enough to drop a type, but the reverse delta needs all of its records.
        for table in self.dropped().filter(|table| !table.is_empty() || table.part().is_some()) {
            backward.push(self.restore(table, &reverse)?);
        }
        Ok((self.finish_deltas([(forward, delta), (backward, reverse)])?, expansions))
    }

    /// Gives the delta and the reverse delta their headers.
    pub(super) fn finish_deltas(
        &self,
        [(forward, delta), (backward, reverse)]: [(Vec<TypeStep>, BlobWriter); 2],
    ) -> Result<[(Step, FinishedBlob); 2], ProducerError> {
        let (old, new) = (&self.published, self.version());
        let forward = self.step(new, self.parent.schema(), &self.tags, forward);
        let backward = self.step(old.version(), old.schema(), old.tags(), backward);
        let delta = finish(delta, BlobKind::Delta, old, &forward)?;
        let reverse = finish(reverse, BlobKind::ReverseDelta, old, &backward)?;
        Ok([(forward, delta), (backward, reverse)])
    }

    /// Encodes the step that adds all records of `table` to an empty table.
    fn restore(&self, table: &Table, reverse: &BlobWriter) -> Result<TypeStep, ProducerError> {
        let removal = TypeChange::removal(table);
        let removal = removal.map_err(|error| ProducerError::record(table.name(), error))?;
        Ok(reverse_step(&removal, TableEncoder { table, segments: &self.segments, blob: Some(reverse) })?)
    }

    fn step(&self, to: Version, schema: &Arc<Schema>, tags: &Tags, types: Vec<TypeStep>) -> Step {
        let is_changed = !Arc::ptr_eq(self.published.schema(), self.parent.schema());
        let schema = is_changed.then(|| Arc::clone(schema));
        Step { to, seed: self.parent.seed(), schema, tags: tags.clone(), types }
    }
}

fn encode(change: &TypeChange, encoder: TableEncoder<'_>) -> Result<Vec<Arc<Section>>, EncodeError> {
    let words = |record: &StatedRecord| encoder.table.words_of(StructReader::root(change.message(*record))?);
    encoder.write_changes(&change.forward, words, |_| (), |record, row| row(change.message(*record)))
}

fn reverse_step(change: &TypeChange, encoder: TableEncoder<'_>) -> Result<TypeStep, EncodeError> {
    let table = encoder.table;
    let words = |position: &Position| table.row(*position).with_whole(|old| table.words_of(old));
    // In the order of their hashes, the old rows lie anywhere in memory.
    let prefetch = |group: &[Written<Position>]| {
        let rows = group.iter().map(|old| table.row(old.record));
        prefetch_rows(rows.filter(|row| !row.lacks_plain_form()).map(|row| row.reader()));
    };
    Ok(TypeStep {
        name: table.name().to_owned(),
        from: change.fingerprint,
        to: table.fingerprint(),
        records: table.len(),
        sections: encoder.write_changes(&change.reverse(), words, prefetch, |position, row| {
            put_row(table, *position, row)
        })?,
    })
}

/// Applies both steps to `published`, and returns the state between them (keeps semantics 8).
pub(super) fn apply_both(published: &State, forward: Step, backward: Step) -> Result<State, ProducerError> {
    let mut state = published.clone();
    state.apply(forward).map_err(ProducerError::SelfCheck)?;
    let mut restored = state.clone();
    restored.apply(backward).map_err(ProducerError::SelfCheck)?;
    let (expected, found) = (published.fingerprint(), restored.fingerprint());
    if expected != found {
        return Err(ProducerError::NotReversible { expected, found });
    }
    Ok(state)
}

fn finish(
    blob: BlobWriter,
    kind: BlobKind,
    published: &State,
    step: &Step,
) -> Result<FinishedBlob, ProducerError> {
    let transitions = step.types.iter().map(|part| TypeTransition {
        name: part.name.clone(),
        from_fingerprint: part.from,
        to_fingerprint: part.to,
        records: part.records,
    });
    let (old, new) = (published.version(), published.version().next());
    Ok(blob.finish(&BlobDescription {
        kind,
        dataset_id: published.dataset(),
        from_version: if kind == BlobKind::Delta { old } else { new },
        to_version: step.to,
        key_seed: step.seed,
        types: transitions.collect(),
        schema: step.schema.as_ref().map(|schema| schema.stored_bytes()),
        tags: step.tags.clone(),
    })?)
}
