//! The types of the standard library and of other crates as values of records.

mod containers;
pub(super) mod converted;
mod json_tree;
mod logical;
mod primitives;
mod times;
