//! A node of the key-value store of Hollowcast.
//!
//! This crate is internal, and promises no stable API.
//!
//! From the bottom up: `store` keeps Raft logs and state machines in fjall, `raft` connects openraft to them and to the network, a `Replica` is
//! one member of one group, and a [`Node`] hosts the replicas that the topology gives it. `control` changes the cluster, and `server` answers gRPC.

#![forbid(unsafe_code)]

mod access;
mod control;
mod node;
#[allow(dead_code, unreachable_pub, reason = "the library shares this file")]
mod panic;
mod raft;
mod replica;
mod server;
mod settings;
mod statistics;
mod store;
mod throttle;

#[allow(unreachable_pub, clippy::pedantic, reason = "generated")]
mod proto {
    tonic::include_proto!("hollowcast.kv.node.v1");
}

pub use access::{Access, Grant};
pub use node::Node;
pub use server::serve_proxy;
pub use settings::{Schemas, Settings};
pub use {
    server::status_with_problems,
    settings::Tuning,
    statistics::{EngineStatistics, ReplicaHealth, Statistics, Timed, Timer},
    store::{DryRun, PointReads, Salvage},
};
