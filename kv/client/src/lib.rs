//! The client of the key-value store of Hollowcast.
//!
//! A [`Client`] knows the slot map and the leaders, and sends each request to the right node.
//!
//! ```no_run
//! use hollowcast_kv_client::{Client, Level, Operation};
//!
//! # async fn example() -> hollowcast_kv_client::Result<()> {
//! let client = Client::connect(["10.0.0.1:7400", "10.0.0.2:7400"]).await?;
//! let token = client.set("default", "checkout", "on").await?;
//!
//! let entry = client.get("default", "checkout", Level::AtLeast(token)).await?.expect("it was set");
//! // Fails with `ErrorKind::Conflict` if the key has changed since it was read.
//! client.write([Operation::set("default", "checkout", "off").if_revision(entry.revision())]).await?;
//! # Ok(())
//! # }
//! ```
//!
//! Requests that certainly had no effect are retried until their deadline. A write whose answer is lost fails with
//! [`ErrorKind::OutcomeUnknown`] and is never repeated.

#![forbid(unsafe_code)]

mod admin;
mod channels;
mod client;
mod directory;
mod error;
#[cfg(feature = "consumer")]
mod fed;
mod operation;
// A link to the file of the library, which this crate can be built without.
#[allow(dead_code, unreachable_pub, reason = "the library exports all of it")]
mod reload;
mod routing;
mod scan;
mod tls;
mod token;
mod topology;
mod watch;

/// The messages and services of gRPC.
#[allow(missing_docs, clippy::pedantic, reason = "generated")]
pub mod proto {
    tonic::include_proto!("hollowcast.kv.v1");
}

/// What only the other crates of Hollowcast need. It promises no stable API.
#[doc(hidden)]
pub mod internal {
    pub use crate::channels::{CONNECTION_WINDOW, MAX_MESSAGE_BYTES};
    pub use crate::operation::quoted;
    pub use crate::routing::within;
    pub use crate::topology::{group_name, listed, node_of};
}

pub use channels::{Addressee, Channel, Channels};
pub use client::{Client, Level, Options};
pub use error::{Error, Result};
#[cfg(feature = "consumer")]
pub use fed::{FedNamespace, Origin, WaitFor};
pub use operation::{MAX_BATCH_BYTES, MAX_BATCH_OPERATIONS, MAX_KEY_BYTES, MAX_VALUE_BYTES};
pub use proto::{
    Batch, Change, Changes, Content, Entry, ErrorKind, Namespace, Operation, Position, Selection, Token,
    Topology, Written,
};
pub use routing::Route;
pub use scan::Scan;
pub use tls::{Identity, Tls, TlsFiles};
pub use topology::{DEFAULT_NAMESPACE, GroupId, METADATA, NodeId, ReplicaId, SLOTS, Slot, slot_of};
