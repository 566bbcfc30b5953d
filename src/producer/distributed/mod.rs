//! Builds a version on many machines, with any engine that can shuffle records and retry tasks.
//!
//! A [`Driver`] owns the dataset and loads no records. Its [`Plan`] divides each type into ranges of key hashes. A [`Task`] compares the records of
//! one range with the newest version, stages its sections in the store, and returns a [`Receipt`]. The driver checks the receipts, joins the
//! sections and commits. The result is an ordinary version.
//!
//! ```no_run
//! # async fn example(dataset: hollowcast::Dataset, schema: hollowcast::Schema, movies: Vec<Vec<u64>>) -> hollowcast::Result<()> {
//! use hollowcast::Producer;
//! use hollowcast::producer::CycleOptions;
//! use hollowcast::producer::distributed::{Driver, Estimate, Progression, Task, TaskOptions};
//!
//! let mut driver = Driver::start(Producer::builder(&dataset, schema)).await?;
//! let mut plan = driver.plan(CycleOptions::default(), &[Estimate::new("Movie", movies.len() as u64, 0)]).await?;
//! let outcome = loop {
//!     // An engine runs these two loops on its workers.
//!     let (router, mut shuffled) = (plan.router("Movie")?, vec![Vec::new(); plan.tasks() as usize]);
//!     for movie in &movies {
//!         let mut canonical = Vec::new();
//!         let number = router.route(movie, &mut canonical)?;
//!         shuffled[number as usize].push(canonical);
//!     }
//!     let mut receipts = Vec::new();
//!     for (number, records) in (0..).zip(shuffled) {
//!         let mut task = Task::start(&dataset, &plan, number, TaskOptions::default()).await?;
//!         records.iter().try_for_each(|record| task.add(record))?;
//!         receipts.push(task.finish(Vec::new()).await?);
//!     }
//!     match driver.commit(&receipts).await? {
//!         Progression::Done(outcome) => break outcome,
//!         Progression::Repeat(again) => plan = again,
//!     }
//! };
//! driver.stop().await;
//! println!("the newest version is {}", outcome.version());
//! # Ok(())
//! # }
//! ```

mod build;
mod codec;
pub(crate) mod driver;
mod error;
mod estimate;
pub(crate) mod plan;
mod range_build;
mod receipt;
mod receipts;
mod router;
mod task;

pub use driver::{Driver, Progression};
pub use estimate::Estimate;
pub use plan::Plan;
pub use receipt::Receipt;
pub use router::Router;
pub use task::{Task, TaskOptions};
