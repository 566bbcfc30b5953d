//! Records as JSON.
//!
//! A [`JsonPrinter`] is compiled from a schema and prints any number of records, from any thread. `hollowcast publish` uses the same mapping, so
//! printed records can be published again:
//!
//! | in the schema | in JSON |
//! |---|---|
//! | integers | numbers |
//! | `Float32`, `Float64` | the shortest number with the same value, with a point or an exponent: `3435.0`; `"NaN"`, `"Infinity"`, `"-Infinity"` |
//! | `Bool`, `Void` | `true`, `false`; `null` |
//! | `Text` | a string |
//! | `Data` | a string in base64 with padding |
//! | an enum | the name of the value, or its number if the schema has no name for it |
//! | a list, a set, a map | an array; input can state sets and maps in any order |
//! | `Text` with the label `json` | the value in it |
//! | a list with the label `map` | an object |
//! | a struct, a group | an object with the fields in code order, under their names in files (`$name`) |
//! | a union | the active member, in the object of its struct or group |
//! | an optional group | the value, or `null` |
//! | an absent pointer | the default that the schema has for it, or else `null` |

mod compare;
mod compile;
mod number;
mod print;
#[cfg(feature = "serde")]
mod serialize;
#[cfg(test)]
mod tests;

pub use crate::json_text::plain_length;
pub use compare::{FieldComparison, FieldDifference};
pub use compile::JsonPrinter;

use crate::error::{Classify, ErrorKind};
use crate::wire::{MAX_NESTING, WireError};

/// Longest JSON of a record, in bytes. Shared pointers can make the JSON far larger than the record.
pub const MAX_RECORD: usize = 1 << 30;

/// A record that cannot be printed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum JsonError {
    /// The words do not match the schema.
    #[error(transparent)]
    Wire(#[from] WireError),
    /// A union is set to a member that the schema does not have.
    #[error(
        "the union of {structure} is set to member {found}, but the schema has {expected}: use a newer schema"
    )]
    UnknownMember {
        /// The struct or group.
        structure: String,
        /// Number of members in the schema.
        expected: u16,
        /// The discriminant.
        found: u16,
    },
    /// Structs and lists are nested too deeply.
    #[error("the record is nested more than {MAX_NESTING} pointers deep: its bytes are damaged")]
    TooDeep,
    /// The JSON of the record is too long.
    #[error("the record has more than {MAX_RECORD} bytes of JSON: read it through the library")]
    TooLong,
}

impl Classify for JsonError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Wire(error) => error.kind(),
            Self::UnknownMember { .. } | Self::TooDeep => ErrorKind::Corrupt,
            Self::TooLong => ErrorKind::Invalid,
        }
    }
}
