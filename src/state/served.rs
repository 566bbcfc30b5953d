//! Recording a state in the state directory, so that a restart needs no network (keeps semantics 24).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::SystemTime;

use super::open::TypeSections;
use super::table::AppliedStep;
use super::{ApplyError, ContentError, Section, State};
use crate::cache::{SectionName, ServedState, ServedStep, ServedType};
use crate::error::{Classify, ErrorKind};
use crate::format::Tags;
use crate::format::sections::slots::slots_bits;
use crate::identifiers::Sequence;
use crate::schema::{FieldsByType, Schema, SchemaError, TypeFilter};
use crate::store::ManifestReference;

impl State {
    /// Describes this state by the names of its sections. `sequence` is the log entry that confirmed it as the target of `ring`.
    pub(crate) fn record(
        &self,
        ring: String,
        sequence: Sequence,
        manifest: ManifestReference,
        confirmed_at: SystemTime,
    ) -> ServedState {
        let types = self.tables.iter().map(|table| ServedType {
            name: recorded_name(table.name(), &self.filter),
            record_count: table.len(),
            fingerprint: table.fingerprint(),
            base: table.base.section_names(),
            overlay: table
                .applied
                .iter()
                .map(|step| ServedStep {
                    from: step.from,
                    to: step.to,
                    fingerprint_after: step.fingerprint,
                    changes: step.sections.clone(),
                    slots: step.slots.as_ref().map(|section| section.name()),
                })
                .collect(),
        });
        ServedState {
            dataset: self.dataset,
            ring,
            sequence,
            manifest,
            confirmed_at,
            key_seed: self.seed,
            schema: self.schema.stored_bytes(),
            tags: Tags::clone(&self.tags),
            unfilled: self.unfilled.as_ref().map(|list| list.to_json()),
            has_packed_snapshots: false,
            types: types.collect(),
        }
    }

    /// Opens a recorded state from its sections, without verifying them. Types that `filter` excludes are left out.
    ///
    /// `find` returns the sections with the given names, in the same order.
    pub(crate) fn reopen(
        current: &ServedState,
        filter: &TypeFilter,
        find: impl Fn(&[SectionName]) -> Result<Vec<Arc<Section>>, crate::Error>,
    ) -> Result<Self, crate::Error> {
        let schema = Arc::new(Schema::from_stored_bytes(&current.schema).map_err(ReopenError::Schema)?);
        let usable: Vec<_> = current.types.iter().filter_map(|recorded| chosen(recorded, filter)).collect();
        let is_recorded = |name: &String| usable.iter().any(|recorded| recorded.name == *name);
        let mut names = schema.types().iter().map(|record_type| &record_type.name);
        if let Some(name) = names.find(|name| filter.has(name) && !is_recorded(name)) {
            return Err(ReopenError::NotRecorded { name: name.clone() }.into());
        }
        let types = || usable.iter();
        let in_bases = types().flat_map(|recorded| &recorded.base).flat_map(|shard| [shard.rows, shard.keys]);
        let in_steps =
            types().flat_map(|recorded| &recorded.overlay).flat_map(|step| step.changes.iter().copied());
        let mut names: Vec<SectionName> = in_bases.chain(in_steps).collect();
        // The shards of other parts have the same sections, and each mapping is an open file.
        names.sort_unstable();
        names.dedup();
        let sections: HashMap<SectionName, Arc<Section>> = names.iter().copied().zip(find(&names)?).collect();
        let section = |name: &SectionName| Arc::clone(&sections[name]);
        let bases = types().filter(|recorded| !recorded.base.is_empty()).map(|recorded| TypeSections {
            name: recorded.name.clone(),
            expected: None,
            shards: recorded.base.iter().map(|shard| (section(&shard.rows), section(&shard.keys))).collect(),
        });
        let (dataset, version, seed) = (current.dataset, current.manifest.version, current.key_seed);
        let tags = current.tags.clone();
        let unfilled = current.unfilled.as_deref().and_then(FieldsByType::from_json);
        let mut state = Self::open(dataset, version, seed, schema, tags, bases.collect(), false)?;
        state.snapshot.is_recorded_as_packed = current.has_packed_snapshots;
        let mut state = state.narrowed(filter).with_unfilled_list(unfilled).with_manifest(current.manifest);
        for recorded in types() {
            state.replay(recorded, section, |name| find(&[name]).ok()?.pop())?;
        }
        Ok(state)
    }

    /// Replays the recorded steps of one type.
    fn replay(
        &mut self,
        recorded: &ServedType,
        section: impl Fn(&SectionName) -> Arc<Section>,
        find_slots: impl Fn(SectionName) -> Option<Arc<Section>>,
    ) -> Result<(), ReopenError> {
        let unknown = || ReopenError::UnknownType { name: recorded.name.clone() };
        let table = self.tables.iter_mut().find(|table| table.name() == recorded.name).ok_or_else(unknown)?;
        let table = Arc::make_mut(table);
        for step in &recorded.overlay {
            let sections: Vec<_> = step.changes.iter().map(&section).collect();
            let slots = step.slots.and_then(&find_slots);
            let bits = slots.as_ref().and_then(|slots| slots_bits(slots.words(), table.base.slots()).ok());
            match bits {
                Some(bits) => table.replay_with_slots(sections.clone(), bits)?,
                None => table.replay(sections.clone())?,
            }
            let mut applied = AppliedStep::new((step.from, step.to), step.fingerprint_after, sections);
            applied.slots = slots;
            table.applied.push(Arc::new(applied));
        }
        table.fingerprint = recorded.fingerprint;
        Ok(table.check_content(recorded.record_count, recorded.fingerprint)?)
    }
}

/// Separates the name of a partial type from its part. The names of types have no control characters.
const BEFORE_PART: char = '\u{1}';

/// Returns the name under which a type is recorded. That of a partial type includes the part.
fn recorded_name(name: &str, filter: &TypeFilter) -> String {
    filter.part_of(name).map_or_else(|| name.to_owned(), |part| format!("{name}{BEFORE_PART}{part}"))
}

/// Returns a recorded type under its own name, if it has the records that `filter` selects.
fn chosen(recorded: &ServedType, filter: &TypeFilter) -> Option<ServedType> {
    let name = recorded.name.split(BEFORE_PART).next()?;
    let is_chosen = filter.has(name) && recorded.name == recorded_name(name, filter);
    is_chosen.then(|| ServedType { name: name.to_owned(), ..recorded.clone() })
}

/// An error while opening a recorded state.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReopenError {
    #[error("the recorded schema cannot be read: {0}")]
    Schema(SchemaError),
    #[error("the recorded state was loaded without type {name}")]
    NotRecorded { name: String },
    #[error("the recorded state has type {name}, which is not in its schema")]
    UnknownType { name: String },
    #[error("the recorded changes do not match the recorded snapshot: {0}")]
    Apply(#[from] ApplyError),
    #[error("the recorded sections have other records: {0}")]
    Content(#[from] ContentError),
}

impl Classify for ReopenError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::NotRecorded { .. } => ErrorKind::NotFound,
            _ => ErrorKind::Corrupt,
        }
    }
}
