//! Records as people have them.
//!
//! [`ingest`] turns files and keys into records, and [`export`] turns records into files. The other functions turn records, keys and changed fields into JSON and text, in the form that `ingest`
//! accepts. [`filter`] finds records by the values of their fields.

#![forbid(unsafe_code)]

#[cfg(feature = "derive")]
mod collection;
pub mod export;
mod fields;
pub mod filter;
pub mod ingest;
#[doc(hidden)]
pub mod internal;
mod order;
pub mod publication;

#[cfg(feature = "derive")]
pub use collection::{Publish, publish};
pub use fields::{Field, RecordKey, record_json};
pub use order::sort_key;

const WITHOUT_PARQUET: &str =
    "this program was built without the feature `parquet`; build it with --features parquet";
