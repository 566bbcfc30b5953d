//! The parts that make a service of a [`Controller`](hollowcast::rollout::Controller): configuration, checks over HTTP, and metrics.
//!
//! `hollowcast produce` and `hollowcast rollout run` share them. The log has only the names of checks, so no verdict may contain an address or a secret.

mod configuration;
mod endpoint;
mod headers;
mod incomplete;
mod metrics;
mod prometheus;
mod promql;
mod webhook;

pub use configuration::{ControllerConfiguration, ListenConfiguration, RolloutConfiguration};
pub use metrics::RolloutMetrics;
