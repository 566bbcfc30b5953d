//! What all services that publish have: metrics, readiness, the deletion of old versions, the renewal of signatures, and pauses after errors.

pub mod condition;
pub mod loadability;
mod metrics;
mod outage;
mod readiness;
pub mod renewal;
mod report;
pub mod retention;
mod rights;

pub use metrics::ProducerMetrics;
pub use outage::Outage;
pub use readiness::Readiness;
pub use report::{described, kept, log_refusal};
pub use retention::RetentionConfiguration;
pub(crate) use rights::StoreRights;
