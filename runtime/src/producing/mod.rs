//! What all services that publish have: metrics, a trial of their rights, the deletion of old versions, the renewal of signatures, and pauses after errors.

mod metrics;
mod outage;
#[doc(hidden)]
pub mod renewal;
mod report;
pub mod retention;
mod rights;

pub use metrics::ProducerMetrics;
pub use outage::Outage;
pub use report::{described, kept};
pub use retention::RetentionConfiguration;
pub use rights::StoreRights;
