//! Rolls a version out ring by ring, and takes it back if it does harm.
//!
//! A commit with a [`Plan`], or under a [policy](crate::Operator::set_policy), gives its version only to the first ring. A [`Controller`] then asks
//! the [`Check`]s that the plan names, and advances, halts or takes back the [`Rollout`]. Any number of controllers can run; without one, nothing
//! advances. People steer with an [`Operator`](crate::Operator).
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::rollout::Controller;
//! use hollowcast::{Consumer, Dataset, Operator};
//!
//! let dataset = Dataset::open("./data/prices")?;
//! Operator::new(&dataset, "ops").set_policy(Some("canary:10m,10%:20m,100%".parse()?)).await?;
//! tokio::spawn(Controller::new(&dataset, "pricing").run());
//!
//! // In a service of the first ring
//! let consumer = Consumer::builder(&dataset).name("checkout").ring("canary").start().await?;
//! consumer.report_problem("a tenth of the orders fail"); // takes the version on trial back
//! # Ok(())
//! # }
//! ```

mod assessment;
mod check;
mod controller;
mod reports;
mod servers;

pub use crate::log::{
    Decision, Place, Plan, Rollout, RolloutState, Stage, Staging, check_ring_name, parse_ring, ring_label,
};
pub use assessment::{Assessment, Status};
pub use check::{Check, Trial, Verdict};
pub use controller::{Controller, Step};
