//! Tools for operators: verification, history, comparison, statistics and JSON.
//!
//! | to | use |
//! |---|---|
//! | check that a dataset is complete and undamaged | [`verify`] |
//! | list the versions that changed a record | [`History`] |
//! | read why versions were refused before their publication | [`Refusal::newest`] |
//! | compare two versions | [`Difference`], or [`Comparison`] if they can differ in millions of records |
//! | see the memory that types and fields use | [`TypeStats`] |
//! | print records as JSON | [`json`] |
//!
//! ```standalone_crate
//! # mod generated {
//! #     #![allow(warnings, clippy::all)]
//! #     pub mod movies_capnp {
//! #         include!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/generated/movies_capnp.rs"));
//! #     }
//! # }
//! # use generated::movies_capnp::movie;
//! # use hollowcast::{Dataset, Producer, Schema};
//! use hollowcast::tools::{History, VerifyOptions, verify};
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let folder = tempfile::tempdir()?;
//! # let url = folder.path().join("movies");
//! # let mut producer = Producer::open(&url, Schema::of::<movie::Owned>()?).await?;
//! # for title in ["Solaris", "Solyaris"] {
//! #     producer.cycle(|writer| writer.add::<movie::Owned>(|mut movie| { movie.set_id(42); movie.set_title(title) })).await?;
//! # }
//! # /*
//! let dataset = Dataset::open("./data/movies")?;
//! # */
//! # let dataset = Dataset::open(&url)?;
//!
//! let report = verify(&dataset, VerifyOptions::default()).await?;
//! println!("{} versions are intact", report.versions);
//! # assert_eq!(report.versions, 2);
//!
//! let history = History::open(&dataset).await?;
//! let mut changes = history.changes::<u32>("Movie", 42)?;
//! # let mut found = 0;
//! while let Some(entry) = changes.next().await? {
//!     println!("version {}: {:?}", entry.version, entry.change);
//! #   found += 1;
//! }
//! # assert_eq!(found, 2);
//! # Ok(())
//! # }
//! ```

pub(crate) mod conversion;
pub(crate) mod deep;
mod diff;
pub(crate) mod history;
pub mod json;
pub(crate) mod stats;
mod verify;

pub use crate::log::Refusal;
pub use diff::{Comparison, Difference, RecordPair};
pub use history::{Changes, History, HistoryEntry, HistoryOptions, RecordChange};
pub use stats::{FieldStats, TypeStats};
pub use verify::{VerificationReport, VerifyError, VerifyOptions, verify};
