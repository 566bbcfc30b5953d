//! What a service can say about types that it holds only in part.

use hollowcast::state::Table;
use hollowcast::{Part, State};
use serde::Serialize;
use utoipa::ToSchema;

use super::ReadError;

/// The part of a dataset that this service holds.
///
/// For these types, `records` of the current version and of the schema count only this part. Changes and the list of versions count all parts.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct HeldPart {
    /// The name of the dataset.
    pub(crate) dataset: String,
    /// The number of the part, counted from 0, and the number of all parts.
    #[schema(example = "3/16")]
    pub(crate) part: String,
    /// The types that are held in part. All others are whole.
    pub(crate) types: Vec<String>,
}

impl HeldPart {
    /// Tells whether the type `name` is held in part.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.types.iter().any(|partial| partial == name)
    }
}

/// Fails if one of `keys` belongs to another part than `table`, which is of `state`.
pub(super) fn refuse_foreign<'k>(
    state: &State,
    table: &Table,
    keys: impl Iterator<Item = &'k [u8]>,
) -> Result<(), ReadError> {
    let Some(held) = table.part() else { return Ok(()) };
    let parts: Vec<Part> = keys.map(|key| table.part_of(key, held.count())).collect();
    match parts.iter().find(|part| **part != held).copied() {
        Some(part) => {
            let (type_name, version) = (table.name().to_owned(), state.version().0);
            Err(ReadError::ForeignKey { type_name, version, held, part, parts })
        }
        None => Ok(()),
    }
}

/// Fails if the type `name` is held in `part`. `what` needs all of its records.
pub(super) fn refuse_partial(name: &str, part: Option<Part>, what: &str) -> Result<(), ReadError> {
    let Some(part) = part else { return Ok(()) };
    Err(ReadError::OnlyPart(format!(
        "this service holds only partition {part} of {name}, and {what} needs the whole type: ask a service that holds the whole type, or use the command line"
    )))
}
