//! Cap'n Proto schemas at run time.
//!
//! A [`Schema`] describes the record types of a dataset: the layout of their records and their keys. There are four ways to get one:
//!
//! | from | with |
//! |---|---|
//! | generated code | [`Schema::of`], [`Schema::builder`] |
//! | a declaration in code | [`Schema::from_declaration`] |
//! | the output of `capnp compile -o-` | [`Schema::from_code_generator_request`] |
//! | JSON or CSV files | [`infer`] |
//!
//! [`Schema::compatibility`] tells whether a dataset can continue with another schema.

// Each of these ways first creates a declaration, so all schemas have the same layout and pass the same checks. The layout in compiled
// schemas is only compared with the result.

mod annotations;
mod assemble;
mod collection;
mod compatibility;
pub(crate) mod declaration;
mod default;
mod equality;
mod error;
pub(crate) mod extension;
pub(crate) mod field_types;
mod file;
pub mod infer;
mod introspect;
mod key;
mod labels;
mod layout;
pub(crate) mod legs;
pub mod limits;
mod literal;
pub(crate) mod logical;
mod model;
mod names;
mod nodes;
mod order;
pub(crate) mod parts;
mod path;
mod references;
pub(crate) mod stored_fields;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
#[cfg(test)]
#[rustfmt::skip]
#[allow(missing_docs, unreachable_pub, unsafe_code, clippy::all, clippy::pedantic, rustdoc::all, dead_code)]
mod testdata;
mod text;
mod type_filter;
pub(crate) mod unfilled_defaults;
mod wrappers;

pub(crate) use crate::fields_by_type::FieldsByType;
pub use annotations::ANNOTATIONS_FILE;
pub use compatibility::Compatibility;
pub use declaration::{
    CollectionDeclaration, DeclaredType, EnumDeclaration, MemberDeclaration, SchemaDeclaration,
    StructDeclaration, TypeDeclaration,
};
pub use error::SchemaError;
pub use introspect::SchemaBuilder;
pub(crate) use introspect::node_id_of;
pub(crate) use labels::Labels;
pub(crate) use logical::{ApparentType, address, base64_problem};
pub use logical::{Logical, LogicalError, TimeUnit};
pub(crate) use logical::{Moment, is_compact_json};
pub use model::{
    Collection, DefaultValue, EnumDefinition, EnumIndex, Field, FieldKind, FieldPath, RecordType, Schema,
    StructDefinition, StructIndex, Type, TypeIndex,
};
pub use type_filter::TypeFilter;
