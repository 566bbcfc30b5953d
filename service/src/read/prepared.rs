//! A version in memory, prepared for reading by names and texts.

use std::sync::Arc;

use axum::http::HeaderValue;
use hollowcast::State;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Schema, StructIndex, TypeIndex};
use hollowcast::state::Table;
use hollowcast::tools::json::JsonPrinter;
use hollowcast_records::ingest::{InputError, KeyParser};

use super::ReadError;
use super::schema::Sizes;

/// A version with everything that is compiled once, so that a lookup only parses its key, reads the record and prints it.
pub(super) struct Prepared {
    pub(super) state: Arc<State>,
    pub(super) content: ContentHash,
    /// The number and a hash of the content, because a restore from a backup reuses numbers (keeps semantics 35).
    pub(super) revision: String,
    /// The number, and the revision as an `ETag`. Each answer has them, so they are spelled once.
    pub(super) number_header: HeaderValue,
    pub(super) etag: HeaderValue,
    pub(super) plans: Arc<Plans>,
    pub(super) sizes: Arc<Sizes>,
}

/// Reads and prints the records of a schema.
pub(super) struct Plans {
    schema: Arc<Schema>,
    pub(super) printer: JsonPrinter,
    types: Vec<TypePlan>,
}

/// Reads the records of a type.
pub(super) struct TypePlan {
    pub(super) index: TypeIndex,
    pub(super) name: String,
    pub(super) structure: StructIndex,
    keys: Result<KeyParser, ReadError>,
}

impl Prepared {
    /// Prepares a version. The plans of `other`, another version of the dataset, are used again if the schema is the same.
    pub(super) fn new(state: Arc<State>, other: Option<&Self>) -> Self {
        let content = state.content_hash();
        let revision = format!("{}-{:.16}", state.version().0, content.to_string());
        let schema = state.schema();
        let known = other.map(|other| &other.plans).filter(|plans| plans.schema.reads_like(schema));
        let plans = known.map_or_else(|| Arc::new(Plans::new(schema)), Arc::clone);
        let sizes = other.map_or_default(|other| Arc::clone(&other.sizes));
        let number_header = HeaderValue::from(state.version().0);
        let etag = HeaderValue::try_from(format!("\"{revision}\"")).expect("digits and letters are valid");
        Self { state, content, revision, number_header, etag, plans, sizes }
    }

    pub(super) fn version(&self) -> u64 {
        self.state.version().0
    }

    /// Finds a type and its records, which may be a part of them.
    pub(super) fn find(&self, name: &str) -> Result<(&TypePlan, &Table), ReadError> {
        let plan = self.plans.types.iter().find(|known| known.name == name);
        plan.zip(self.state.held(name)).ok_or_else(|| self.unknown_type(name))
    }

    pub(super) fn plan(&self, index: TypeIndex) -> &TypePlan {
        &self.plans.types[index.0 as usize]
    }

    #[cold]
    fn unknown_type(&self, name: &str) -> ReadError {
        if self.state.schema().find_type(name).is_some() {
            return ReadError::OnlyPart(format!(
                "this service holds a partition of {name}, but version {} allows fewer partitions: ask a service that holds the whole type",
                self.version()
            ));
        }
        let known = self.plans.types.iter().map(|known| known.name.as_str()).collect::<Vec<_>>().join(", ");
        ReadError::UnknownType { version: self.version(), name: name.to_owned(), known }
    }
}

impl Plans {
    fn new(schema: &Arc<Schema>) -> Self {
        let types = (0..schema.types().len() as u32).map(|index| TypePlan::new(schema, TypeIndex(index)));
        Self { printer: JsonPrinter::new(schema), types: types.collect(), schema: Arc::clone(schema) }
    }
}

impl TypePlan {
    fn new(schema: &Schema, index: TypeIndex) -> Self {
        let record_type = schema.record_type(index);
        let keys = KeyParser::new(schema, index).map_err(ReadError::from);
        Self { index, name: record_type.name.clone(), structure: record_type.structure, keys }
    }

    /// Whether the records have a key, and are not only a set.
    pub(super) fn has_key(&self) -> bool {
        self.keys.is_ok()
    }

    /// Returns the bytes of a key.
    pub(super) fn key(&self, text: &str) -> Result<Vec<u8>, ReadError> {
        Ok(self.keys.as_ref().map_err(Clone::clone)?.parse(text)?)
    }

    /// Reverses [`TypePlan::key`]. Returns `None` for a type without a key.
    pub(super) fn key_text(&self, key: &[u8]) -> Option<String> {
        Some(self.keys.as_ref().ok()?.text(key).into_owned())
    }

    /// Appends the bytes of a key to `out`.
    pub(super) fn append_key(&self, text: &str, out: &mut Vec<u8>) -> Result<(), ReadError> {
        Ok(self.keys.as_ref().map_err(Clone::clone)?.append(text, out)?)
    }
}

impl From<InputError> for ReadError {
    fn from(error: InputError) -> Self {
        hollowcast::Error::from(error).into()
    }
}
