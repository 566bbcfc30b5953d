//! The services of Hollowcast.
//!
//! This crate is internal, and promises no stable API.
//!
//! [`serve`] is the read service: it follows datasets ([`read`]) and answers over HTTP, with JSON for programs ([`api`]) and pages for people.
//! [`produce`] is the producer service, which publishes files and controls each [`rollout`]. Both services share [`configuration`], [`http`], [`metrics`] and [`shutdown`].

#![forbid(unsafe_code)]

pub mod api;
pub mod http;
pub mod mirror;
pub mod page;
pub mod produce;
pub mod read;
pub mod rollout;
pub mod serve;
mod shell;
#[cfg(test)]
mod waiting;

pub use hollowcast_runtime::{configuration, metrics, shutdown};
