//! Publishes the tables of PostgreSQL as a dataset, and follows their changes.
//!
//! This crate is internal, and promises no stable API.
//!
//! [`PostgresSource`] is a source for `hollowcast_runtime::feed`. Each table of a publication becomes a record type.
//!
//! 1. A *copy* creates the replication slot of the dataset anew, and reads all tables in the snapshot at which the slot begins.
//! 2. The *stream* decodes the transactions that follow. The slot is advanced only to positions that a committed version states in its tags.
//! 3. The stream does not show all changes: a new default or a detached partition changes rows silently. So the *catalogue* is read before each
//!    version, and any difference leads to another copy.
//! 4. The *guard* measures the WAL that the slot retains, and drops the slot beyond a limit.
//! 5. A *routine* copy takes its snapshot with a temporary slot, while the stream goes on. The stream then runs exactly to the snapshot, so whatever
//!    the copy changes was missed.

#![deny(unsafe_code)]

mod backlog;
mod catalogue;
mod changes;
mod check;
mod client;
mod configuration;
mod connection;
mod copy;
mod cursors;
mod database;
mod encoder;
mod exclusions;
mod field_type;
mod guard;
mod hazards;
mod lock_table;
mod mailbox;
mod mapping;
mod marked;
mod misfit;
mod new_slot;
mod position;
mod problems;
mod progress;
mod routine;
mod scalar;
mod setbacks;
mod slot;
mod source;
mod stream;
mod switches;
mod synchronous;
mod text;
mod transactions;

pub use check::{Findings, check, forget};
pub use client::parse_untrusted;
pub use configuration::PostgresConfiguration;
pub use database::Database;
pub use mapping::encode_row;
pub use source::PostgresSource;

use hollowcast::{Error, ErrorKind};

/// Returns the error about tables that cannot be published as they are. The feed reports it as a refusal.
fn invalid(reason: impl std::fmt::Display) -> Error {
    Error::new(ErrorKind::Invalid, reason.to_string())
}
