//! Writes blobs.
//!
//! The header is the first part of a blob, but it is complete only when all sections are encoded. Until then, encoded sections are kept in a
//! temporary file. The bytes of a blob do not depend on the order in which sections were added.

mod finished;
mod packing_cost;
mod range_cut;
mod staged;
mod temporary_file;
#[cfg(test)]
mod tests;
mod writer;

pub use finished::FinishedBlob;
pub(crate) use range_cut::RangeCut;
pub(crate) use staged::StagedSection;
pub use writer::{BlobWriter, BlobWriterOptions, Compression};
