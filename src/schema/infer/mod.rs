//! Infers schemas from JSON and CSV files.
//!
//! A file without a schema is read twice. The first pass records in a [`Shape`] which kinds of value each column has. Shapes of parts of a
//! file can be merged, so the parts are read in parallel. [`infer`] then turns the shape of the records into a schema, or reports two values
//! of different kinds:
//!
//! | values | type |
//! |---|---|
//! | integers | `Int64`, or `UInt64` if one exceeds `Int64` |
//! | other numbers, also together with integers that a `Float64` represents exactly | `Float64` |
//! | `true`, `false` | `Bool` |
//! | strings, and cells of different kinds | `Text` |
//! | arrays | `List` |
//! | objects | a struct with the members of all objects |
//! | objects with too many different members for a struct | a list of entries with the label [`Logical::Map`] |
//! | only `null`, `[]` or `{}` | none: the column gets a field when it has a value |
//!
//! Numbers and bools outside of the key become optional groups, `elevation :group { union { none @0 :Void; value @1 :Float64; } }`, so a
//! value may be missing later. [`field_name`] turns column names into valid field names; `$name` keeps the original one.
//!
//! The fields of a new struct have the order of the columns, but its texts get lower ordinals than its lists and
//! structs, so that a reader of packed rows reaches them sooner.
//!
//! The files of an existing type must match its fields, and new columns become new fields (keeps the inferring half of semantics 4). Columns
//! that the files lack are reported (keeps semantics 9). [`conform`] compares files with a schema that must not change.

mod column;
mod declare;
mod extend;
mod label;
pub(crate) mod maps;
pub(crate) mod messages;
mod names;
pub(crate) mod rejection;
pub(crate) mod shape;
#[cfg(test)]
mod tests;
mod widen;

pub use label::{ColumnLabel, LabelChange};
pub use names::field_name;
#[cfg(feature = "derive")]
pub(crate) use names::struct_name;
pub(crate) use rejection::Rejection;
pub use shape::{ListShape, MAX_MEMBERS, Member, ObjectShape, Place, Shape, Side};

use super::{DeclaredType, Logical, Schema, SchemaError};
use crate::advice::Message;
use crate::error::{Classify, ErrorKind};
use column::Column;
use declare::Declarer;
use extend::Comparison;

/// The records of a type in some files.
#[derive(Clone, Copy, Debug)]
pub struct Observed<'a> {
    /// Name of the type: `Airport`.
    pub type_name: &'a str,
    /// Key columns in key order, by their names in the files, dotted if they are in objects. Empty for a keyless type, and for an existing type
    /// to keep its key.
    pub key: &'a [String],
    /// Shape of the records.
    pub records: &'a ObjectShape,
    /// Names of the files, for error messages; [`Place::file`] is an index into them.
    pub files: &'a [String],
}

/// Options of [`infer_with_labels`].
#[derive(Clone, Debug, Default)]
pub struct InferenceOptions {
    /// Types of columns, instead of inferred ones: numbers, `Bool`, `Text` or `Data`. `Text` accepts values of any kind.
    ///
    /// Names are dotted, and `[]` stands for the elements of a list.
    pub columns: Vec<(String, DeclaredType)>,
    /// Changes the type of a number or bool field that cannot hold its column: an integer to `Float64` if all values are exact, otherwise to `Text`.
    ///
    /// Keys, references and fields with a default never change. The new schema is incompatible with the stored records of the type.
    pub widen: bool,
}

/// A schema that matches the files of a type.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Inference {
    /// The existing schema with the new type, or with the new fields of an existing type.
    pub schema: Schema,
    /// Columns of an existing type that the files do not have. Members of a union are joined by `|` and only missing if all of them are.
    pub missing_columns: Vec<String>,
    /// Columns that became new fields of an existing type.
    pub new_columns: Vec<String>,
    /// Columns whose fields were widened, with their new types.
    pub widened_columns: Vec<(String, DeclaredType)>,
    /// Columns without a field, because no value has a type yet.
    pub waiting_columns: Vec<String>,
    /// Columns of existing fields whose labels change, or could.
    pub label_changes: Vec<(String, Logical, LabelChange)>,
}

/// Infers the schema of a type's records and adds it to the existing schema.
pub fn infer(observed: &Observed<'_>, existing: Option<&Schema>) -> Result<Inference, InferenceError> {
    inference(Column::of_records(observed, &InferenceOptions::default(), &[]), existing)
        .map_err(|rejection| rejection.error)
}

/// Runs [`infer`] with options, and gives logical types to columns.
///
/// The labels name their columns as [`InferenceOptions::columns`] does, and prevail over those. The error holds an
/// [`InferenceError`], and can [word its advice](crate::Error::worded).
pub fn infer_with_labels(
    observed: &Observed<'_>,
    existing: Option<&Schema>,
    options: &InferenceOptions,
    labels: &[(String, ColumnLabel)],
) -> crate::Result<Inference> {
    Ok(inference(Column::of_records(observed, options, labels), existing)?)
}

fn inference(records: Column<'_>, existing: Option<&Schema>) -> Result<Inference, Rejection> {
    let observed = records.observed;
    let known = existing.and_then(|schema| Some((schema, schema.find_type(observed.type_name)?)));
    let Some((schema, known)) = known else {
        let declaration = existing.map_or_default(Schema::to_declaration);
        let mut declarer =
            Declarer::new(records, declaration, existing.map_or_default(|schema| schema.labels.clone()));
        declarer.declare_type()?;
        return declarer.finish(Vec::new(), Vec::new());
    };
    let mut comparison = Comparison::new(records.clone(), schema, false);
    let missing_columns = comparison.compare(known)?;
    let mut declarer =
        Declarer::new(records, widen::widened(schema, &comparison.widenings), comparison.labels);
    let mut new_columns = Vec::new();
    for new in comparison.new_members {
        new_columns.extend(declarer.extend_struct(&new.structure, new.path, &new.members)?);
    }
    let widened_columns = comparison.widenings.into_iter().map(|field| (field.column, field.to)).collect();
    Ok(Inference {
        widened_columns,
        label_changes: comparison.label_changes,
        ..declarer.finish(missing_columns, new_columns)?
    })
}

/// Checks that the records of a type match a schema, which stays as it is. Returns the missing columns, as [`Inference::missing_columns`].
///
/// If an object has more than [`MAX_MEMBERS`] members, only the first of them are checked and no column is reported as missing.
pub fn conform(observed: &Observed<'_>, schema: &Schema) -> Result<Vec<String>, InferenceError> {
    conformance(observed, schema).map_err(|rejection| rejection.error)
}

/// Runs [`conform`]. The error holds an [`InferenceError`], and can [word its advice](crate::Error::worded).
pub fn conform_with_advice(observed: &Observed<'_>, schema: &Schema) -> crate::Result<Vec<String>> {
    Ok(conformance(observed, schema)?)
}

fn conformance(observed: &Observed<'_>, schema: &Schema) -> Result<Vec<String>, Rejection> {
    let Some(known) = schema.find_type(observed.type_name) else {
        let names: Vec<_> = schema.types().iter().map(|known| known.name.as_str()).collect();
        let problem =
            format!("the schema has no such record type, only {}; declare it with `$key`", names.join(", "));
        return Err(observed.error(problem));
    };
    Comparison::new(Column::of_records(observed, &InferenceOptions::default(), &[]), schema, true)
        .compare(known)
}

impl Observed<'_> {
    fn error(&self, problem: impl Into<Message>) -> Rejection {
        Rejection::new(problem.into(), |problem| InferenceError::Type {
            type_name: self.type_name.into(),
            problem,
        })
    }
}

/// An error while a schema is inferred.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum InferenceError {
    /// A value does not match the other values of its column, or the field in the schema.
    #[error("{file}:{line}: field {field}: {problem}")]
    Value {
        /// File of the value.
        file: String,
        /// Line of the value, from 1.
        line: u64,
        /// Dotted path of the column; `[]` stands for the elements of a list.
        field: String,
        /// The problem and its solution.
        problem: String,
    },
    /// The type cannot have a schema.
    #[error("type {type_name}: {problem}")]
    Type {
        /// Name of the type.
        type_name: String,
        /// The problem and its solution.
        problem: String,
    },
    /// The inferred schema is invalid.
    #[error(transparent)]
    Schema(#[from] SchemaError),
}

impl Classify for InferenceError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Schema(error) => error.kind(),
            _ => ErrorKind::Invalid,
        }
    }
}
