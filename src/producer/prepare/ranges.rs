//! Prepares a version in ranges: each task encodes one, and their driver joins the sections.

use std::sync::Arc;

use super::{Blobs, Changes, Preparation, Prepared, ProducerError, StagedRecords, TypeChange, snapshot};
use crate::format::{BlobWriter, BlobWriterOptions, FinishedBlob, PartSums, SectionKind, StagedSection};
use crate::identifiers::{Fingerprint, TypeId};
use crate::state::{State, Table, TypeStep};

impl Preparation {
    /// Encodes the partial table of the parent, even if nothing has changed. Returns no blobs if its keys need another seed.
    pub(in crate::producer) fn run_range(
        &self,
        stated: StagedRecords,
    ) -> Result<(State, Option<Blobs<FinishedBlob>>, Changes), ProducerError> {
        let mut changes = self.compare(stated)?;
        let encoded = (!changes.iter().any(|change| change.collides)).then(|| match self.allows_delta() {
            true => self.encode_with_room(&changes),
            false => self.encode_snapshot(&changes).map(|(state, snapshot)| (state, only(snapshot))),
        });
        let (state, blobs) = match encoded {
            Some(Ok((state, blobs))) => (state, Some(blobs)),
            Some(Err(error)) if !error.is_collision() => return Err(error),
            // Validators need the new records nevertheless: under the next seed, no task has a key's old and new record.
            _ => {
                changes.iter_mut().for_each(|change| change.collides = true);
                let uncut =
                    Self { blobs: BlobWriterOptions { cut: None, ..self.blobs.clone() }, ..self.clone() };
                (uncut.encode_snapshot_with_any_seed(&changes)?.0, None)
            }
        };
        // A step does not check the sums of a partial table (keeps semantics 8).
        for (table, change) in state.tables().iter().zip(&changes) {
            let checked = table.check_content(change.count, change.fingerprint);
            checked.map_err(|error| ProducerError::SelfCheck(error.into()))?;
        }
        Ok((state, blobs, self.changes(changes)))
    }

    /// Writes the headers of the version with the outline `after`. The expanded length of `staged` is what the patches add to the delta.
    pub(in crate::producer) fn join(
        &self,
        after: &Arc<State>,
        changes: &[TypeChange],
        staged: Blobs<Vec<StagedSection>>,
        parts: PartSums,
    ) -> Result<Prepared, ProducerError> {
        let mut blobs = Blobs { delta: None, reverse: None, snapshot: None, expanded_length: None };
        if let Some(sections) = staged.snapshot {
            let (_, blob) = snapshot::finish(self.writer_of(&sections)?, State::clone(after))?;
            blobs.snapshot = Some(blob.joined_from(sections));
        }
        if let (Some(mut delta), Some(mut reverse)) = (staged.delta, staged.reverse) {
            let [forward, backward] = self.type_steps(after, changes);
            for (sections, steps) in [(&mut delta, &forward), (&mut reverse, &backward)] {
                let changed: Vec<TypeId> = steps.iter().map(|step| TypeId::of(&step.name)).collect();
                sections.retain(|section| changed.contains(&section.entry.id.type_id));
            }
            let writers = [(forward, self.writer_of(&delta)?), (backward, self.writer_of(&reverse)?)];
            let [(_, forward), (_, backward)] = self.finish_deltas(writers)?;
            let has_patches = delta.iter().any(|section| section.entry.id.kind == SectionKind::Patches);
            blobs.expanded_length =
                staged.expanded_length.filter(|_| has_patches).map(|more| forward.length() + more);
            (blobs.delta, blobs.reverse) =
                (Some(forward.joined_from(delta)), Some(backward.joined_from(reverse)));
        }
        Ok(self.prepared(Arc::clone(after), blobs, parts, changes))
    }

    /// Lists the types of the delta and of the reverse delta, without sections.
    fn type_steps(&self, after: &State, changes: &[TypeChange]) -> [Vec<TypeStep>; 2] {
        let step = |from: &State, to: &Table| TypeStep {
            name: to.name().to_owned(),
            from: from.table(to.name()).map_or(Fingerprint::default(), Table::fingerprint),
            to: to.fingerprint(),
            records: to.len(),
            sections: Vec::new(),
        };
        let changed = after.tables().iter().zip(changes).filter(|(_, change)| !change.is_empty());
        let changed = changed.map(|(table, _)| &**table);
        let dropped = self.dropped().filter(|table| !table.is_empty()).map(|table| &**table);
        let restored = changed.clone().filter_map(|table| self.published.table(table.name())).chain(dropped);
        [
            changed.map(|table| step(&self.published, table)).collect(),
            restored.map(|table| step(after, table)).collect(),
        ]
    }

    fn writer_of(&self, sections: &[StagedSection]) -> Result<BlobWriter, ProducerError> {
        let writer = BlobWriter::new(&self.blobs)?;
        sections.iter().for_each(|section| writer.add_staged(section));
        Ok(writer)
    }
}

fn only(snapshot: FinishedBlob) -> Blobs<FinishedBlob> {
    Blobs { delta: None, reverse: None, snapshot: Some(snapshot), expanded_length: None }
}
