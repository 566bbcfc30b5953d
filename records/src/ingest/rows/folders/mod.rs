//! Finds the files of folders, patterns, buckets and zip archives.
//!
//! A [`FileSearch`] makes a [`Listing`], which opens the files. After they are read, the search runs again and must find the same files.

mod commits;
mod error;
mod listing;
mod members;
mod output;
mod parts;
mod pattern;
mod search;
mod tree;

pub use listing::Listing;
pub(crate) use listing::Origin;
pub(in crate::ingest) use parts::is_of_databricks;
pub use search::FileSearch;
