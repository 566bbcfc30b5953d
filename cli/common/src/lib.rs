//! What the programs `hollowcast` and `hollowcast-kv` share: flags, buses, schema files, help and manual pages.
//!
//! This crate is internal. It is not a part of `hollowcast-runtime`, because the adapter for Kafka depends on that crate.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod bus;
#[doc(hidden)]
pub mod help;
#[doc(hidden)]
pub mod manual;
#[doc(hidden)]
pub mod schema_file;
#[doc(hidden)]
pub mod signing;
#[doc(hidden)]
pub mod state_directory;
#[doc(hidden)]
pub mod time;
