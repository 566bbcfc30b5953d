//! What the programs `hollowcast` and `hollowcast-kv` share: flags, buses, schema files, help and manual pages.
//!
//! This crate is internal, and promises no stable API. It is not a part of `hollowcast-runtime`, because the adapter
//! for Kafka depends on that crate.

#![forbid(unsafe_code)]

pub mod bus;
pub mod help;
pub mod manual;
pub mod schema_file;
pub mod signing;
pub mod state_directory;
pub mod time;
