//! The read service: follows datasets and answers questions about them.
//!
//! [`Datasets`] follows datasets, [`Followed`] is one of them, and a [`View`] reads the records of one version. The front ends show their [`answers`] as JSON
//! or as pages.

pub mod answers;
mod budget;
mod cursor;
mod datasets;
mod difference;
mod download;
mod error;
mod first_readings;
mod followed;
mod history;
mod holds;
mod known;
mod lineage;
pub(crate) mod links;
mod listing;
mod named;
mod older;
mod pace;
mod part;
mod past;
mod prepared;
mod schema;
mod search;
mod sending;
mod taken_back;
#[cfg(test)]
mod tests;
mod view;
mod visible;
mod words;
mod worker;

pub(crate) use budget::Charge;
pub use datasets::{Datasets, ListenerOf, Options, Source};
pub(crate) use difference::{ChangeKind, Excerpt, Focus};
pub(crate) use download::DOWNLOAD_RECORDS;
pub use error::ReadError;
pub(crate) use followed::FieldReaders;
pub use followed::Followed;
pub(crate) use known::Signers;
pub(crate) use named::VersionParameter;
pub use pace::RefreshTable;
pub(crate) use part::HeldPart;
pub(crate) use past::KnownRules;
pub(crate) use sending::{charge_answers, charged};
pub use view::{RecordQuery, View};
pub(crate) use visible::{Guarded, Permitted, Visible};
pub(crate) use worker::Worker;
