//! Maps records to and from the types of a program, through serde. [`dynamic`](crate::dynamic) documents the mapping.

mod deserialize;
mod encode;
mod error;
mod value;

pub(crate) use encode::encode;
pub use error::MappingError;
pub(crate) use value::Value;
