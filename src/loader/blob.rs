//! Turns a blob into a state.

use std::sync::Arc;

use super::fetch::FetchedSections;
use crate::cache::SegmentStore;
use crate::error::{Classify, ErrorKind};
use crate::format::sections::message::SectionError;
use crate::format::{BlobDescription, BlobHeader, SectionKind};
use crate::identifiers::TypeId;
use crate::schema::{Schema, SchemaError, TypeFilter};
use crate::state::{NarrowError, OpenError, Section, State, Step, StepError, TypeSections, TypeStep};
use crate::wire::WireError;

/// A blob whose sections are in memory, except for those of filtered types.
pub(crate) struct Blob {
    pub(super) name: String,
    pub(super) header: Arc<BlobHeader>,
    pub(super) filter: TypeFilter,
    pub(super) fetched: FetchedSections,
}

impl Blob {
    /// Opens the state of a snapshot. Verifies the sections, unless all of them are sealed. Partial types stay empty.
    pub(super) fn open(&self, segments: &SegmentStore) -> Result<State, BlobError> {
        let description = self.header.description();
        let schema = Arc::new(schema_of(description)?.ok_or(BlobError::NoSchema)?);
        let is_whole = |name: &str| self.filter.has(name) && self.filter.part_of(name).is_none();
        let types = description.types.iter().filter(|transition| is_whole(&transition.name));
        let types = types.map(|transition| {
            let rows = self.parts(&transition.name, SectionKind::Rows);
            let keys = self.parts(&transition.name, SectionKind::Keys);
            if rows.len() != keys.len() {
                return Err(BlobError::Shards { name: transition.name.clone() });
            }
            Ok(TypeSections {
                name: transition.name.clone(),
                expected: Some((transition.records, transition.to_fingerprint)),
                shards: rows.into_iter().zip(keys).collect(),
            })
        });
        let state = State::open(
            description.dataset_id,
            description.to_version,
            description.key_seed,
            Arc::clone(&schema),
            description.tags.clone(),
            types.collect::<Result<Vec<_>, _>>()?,
            !self.fetched.seals.is_empty(),
        );
        Ok(state?.narrowed(&self.filter).with_deferred_check(&self.name, segments)?)
    }

    /// Returns the step of a delta or reverse delta. Types with patches have no sections in it.
    pub(super) fn step(&self) -> Result<Step, BlobError> {
        let description = self.header.description();
        let types = description.types.iter().map(|change| TypeStep {
            name: change.name.clone(),
            from: change.from_fingerprint,
            to: change.to_fingerprint,
            records: change.records,
            sections: self.parts(&change.name, SectionKind::Changes),
        });
        Ok(Step {
            to: description.to_version,
            seed: description.key_seed,
            schema: schema_of(description)?.map(Arc::new),
            tags: description.tags.clone(),
            types: types.collect(),
        })
    }

    /// Returns the step of a delta, if it can be [applied together](State::after_all) with others. Patches and parts need the state before.
    pub(super) fn independent_step(&self) -> Option<Step> {
        let has_patches = self.fetched.sections.keys().any(|id| id.kind == SectionKind::Patches);
        if has_patches || self.filter.part().is_some() || self.header.description().schema.is_some() {
            return None;
        }
        self.step().ok()
    }

    /// Seals the sections in the state directory, after they have led to `state`.
    pub(super) fn seal(self, state: &State) {
        state.seal_when_checked(self.fetched.seals);
    }

    /// Returns the sections of one kind and type in order. The header contains all of them or none.
    pub(super) fn parts(&self, name: &str, kind: SectionKind) -> Vec<Arc<Section>> {
        let type_id = TypeId::of(name);
        let of_kind = self.fetched.sections.iter().filter(|(id, _)| id.kind == kind && id.type_id == type_id);
        let mut parts: Vec<_> = of_kind.map(|(id, section)| (id.part, Arc::clone(section))).collect();
        parts.sort_unstable_by_key(|(part, _)| *part);
        parts.into_iter().map(|(_, section)| section).collect()
    }
}

/// Returns the schema in the header, if it contains one.
pub(super) fn schema_of(description: &BlobDescription) -> Result<Option<Schema>, SchemaError> {
    description.schema.as_deref().map(Schema::from_stored_bytes).transpose()
}

/// The reason why a blob cannot be used, although its hashes are correct.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BlobError {
    /// A snapshot has no schema.
    #[error("the snapshot has no schema")]
    NoSchema,
    /// A type has not the same number of shards for rows and keys.
    #[error("the numbers of rows sections and keys sections of type {name} differ")]
    Shards {
        /// The type.
        name: String,
    },
    /// The schema is invalid.
    #[error("the schema in the blob cannot be used: {0}")]
    Schema(#[from] SchemaError),
    /// A section of changes is invalid.
    #[error("a section of changes cannot be used: {0}")]
    Section(#[from] SectionError),
    /// A section of packed rows is invalid.
    #[error("a section of packed rows cannot be used: {0}")]
    Packed(#[source] SectionError),
    /// A record is malformed.
    #[error("a record cannot be read: {0}")]
    Record(#[from] WireError),
    /// The sections do not form a valid state.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A section cannot be cut down to a part.
    #[error("a section cannot be narrowed to a partition: {0}")]
    Narrow(#[from] NarrowError),
    /// The changes do not fit the state.
    #[error(transparent)]
    Step(#[from] StepError),
}

impl Classify for BlobError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Corrupt
    }
}
