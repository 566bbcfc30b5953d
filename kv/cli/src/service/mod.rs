//! The configuration and the monitoring of nodes and proxies.

mod configuration;
mod founders;
pub(crate) mod metrics;
pub(crate) mod storage_metrics;

pub(crate) use configuration::NodeConfiguration;
pub(crate) use hollowcast_runtime::http::monitor;
