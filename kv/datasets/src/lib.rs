//! Carries records between the key-value store of Hollowcast, files and datasets.
//!
//! This crate is internal, and promises no stable API.
//!
//! A [`Mapping`] converts between the entries of a namespace and the records of a type. All other parts build on it:
//!
//! | from | to | by |
//! |---|---|---|
//! | a client | the cluster | [`NamespaceRules`], which the leader applies |
//! | files | the cluster | [`Load`], with an [`Analysis`] and a [`Plan`] |
//! | the cluster | a dataset | [`feed()`] |
//! | a dataset | the cluster | [`restore()`] |
//!
//! The async functions need a runtime with several threads.

#![forbid(unsafe_code)]

mod analysis;
mod bulk;
mod catalogue;
mod feed;
mod load;
mod mapping;
mod plan;
mod restore;
mod rules;

pub use analysis::{Analysis, Share};
pub use bulk::Existing;
pub use feed::{FeedConfiguration, feed};
pub use load::{Differences, Load};
pub use mapping::{Mapping, typed_namespace};
pub use plan::Plan;
pub use restore::restore;
pub use rules::NamespaceRules;

/// Returns an error in the user's input.
fn invalid(message: impl Into<String>) -> hollowcast::Error {
    hollowcast::Error::new(hollowcast::ErrorKind::Invalid, message.into())
}

/// Returns an error about data that is in the way.
fn conflict(message: impl Into<String>) -> anyhow::Error {
    hollowcast::Error::new(hollowcast::ErrorKind::Conflict, message.into()).into()
}
