//! The schema of a version.

use serde::Serialize;
use utoipa::ToSchema;

/// The schema of a version.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct SchemaAnswer {
    /// The version.
    pub(crate) version: u64,
    /// The record types.
    pub(crate) types: Vec<TypeSchema>,
    /// The schema in the language of Cap'n Proto, for services that read typed records.
    pub(crate) text: String,
}

/// A record type and its fields.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct TypeSchema {
    /// The name.
    pub(crate) name: String,
    /// The fields of the key, in order; empty for a set of records.
    pub(crate) key: Vec<String>,
    /// Number of records.
    pub(crate) records: u64,
    /// Average size of a record in the memory of this service; none if there is no record.
    pub(crate) bytes_per_record: Option<f64>,
    /// Whether the rows are packed, so that they take less memory than the sizes of their fields say.
    #[serde(skip)]
    pub(crate) is_packed: bool,
    /// The fields.
    pub(crate) fields: Vec<FieldSchema>,
}

/// A field of a record type.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct FieldSchema {
    /// The name in files and in JSON.
    pub(crate) name: String,
    /// The stored type, such as `Text` or `List(Float64)`.
    #[serde(rename = "type")]
    pub(crate) value_type: String,
    /// What the stored value means, such as `decimal(9,2)` or `List(date)`; none for a plain value.
    pub(crate) logical_type: Option<String>,
    /// Whether the value can be null.
    pub(crate) is_optional: bool,
    /// Memory of all values as plain rows, in bytes; none until it is measured.
    pub(crate) bytes: Option<u64>,
    /// Number of distinct stored values; none for numbers, until it is measured, and if there are too many to count in little memory.
    pub(crate) distinct: Option<u64>,
    /// Whether `distinct` is missing because there are too many values.
    #[serde(skip)]
    pub(crate) has_many_values: bool,
}
