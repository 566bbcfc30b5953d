//! The fields of its schema that a version does not fill.
//!
//! A field stays in the schema when its source loses it, and a stored 0 does not show whether anybody wrote
//! it. So each manifest lists the *unfilled* fields of each type. A writer only says which fields its
//! records lack. `next_list` makes the list of the next version from that, and [`refused_losses`] decides
//! whether a person has to accept it. The `FieldWatch` of a consumer compares the list with the fields that
//! its program names.

mod consent;
mod losses;
mod names;
mod next;
#[cfg(test)]
mod tests;
mod watch;

pub use crate::fields_by_type::{FieldsByType, Need};
pub use crate::format::UNFILLED;
pub use crate::schema::field_types::{field_type, names_type};
pub(crate) use crate::schema::stored_fields::lacking_fields;
pub use crate::schema::stored_fields::{StoredField, fields_among, fields_of, filled_fields};
pub(crate) use consent::VARIABLE as ALLOW_MISSING_VARIABLE;
pub use consent::{AllowMissing, FieldNames};
pub use losses::{Loss, NextVersion, refused_losses};
pub(crate) use names::{Names, Spelling};
pub(crate) use next::{Stated, next_list};
pub(crate) use watch::FieldWatch;
