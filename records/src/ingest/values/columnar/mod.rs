//! Reads tables whose columns have types: Parquet files and streams of Arrow.
//!
//! Both arrive as batches of Arrow. The schema of the table declares the types of new fields, so the first pass reads values only where the type depends
//! on them. The second pass writes the values of the arrays straight into records.

mod choice;
mod column;
mod decimal;
mod declaration;
mod heading;
mod shape;
mod stand_ins;
mod table;
mod value;

pub(super) use column::Column;
use column::Stored;
pub(super) use heading::{Heading, Kind};
#[cfg(feature = "parquet")]
pub(super) use heading::{leaves, repeated, unsupported};
pub(super) use shape::observe_tables;
#[cfg(feature = "parquet")]
pub(super) use table::{BATCH_ROWS, Batch, BatchSink};
pub(in crate::ingest) use table::{Rows, TableReader};
