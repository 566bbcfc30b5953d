//! What the programs of Hollowcast share.
//!
//! This crate is internal, and promises no stable API. It has two halves, and each is a feature.
//!
//! | feature | for | modules |
//! |---|---|---|
//! | `terminal` | a command | `output`, `progress`, `log`, `interrupt`, `exit` |
//! | `service` | a process that keeps running | `configuration`, `metrics`, `http`, `shutdown`, `producing`, `feed` |

#![forbid(unsafe_code)]

mod cold_start;
pub mod discovery;
pub mod log_queue;
pub mod status;

#[cfg(feature = "terminal")]
pub mod exit;
#[cfg(feature = "terminal")]
pub mod interrupt;
#[cfg(feature = "terminal")]
pub mod log;
#[cfg(feature = "terminal")]
pub mod output;
#[cfg(feature = "terminal")]
pub mod progress;

#[cfg(feature = "service")]
pub mod bus_metric;
#[cfg(feature = "service")]
pub mod configuration;
#[cfg(feature = "service")]
pub mod feed;
#[cfg(feature = "service")]
pub mod http;
#[cfg(all(feature = "service", feature = "terminal"))]
mod json_log;
#[cfg(feature = "service")]
pub mod metrics;
#[cfg(feature = "service")]
pub mod producing;
#[cfg(feature = "service")]
pub mod shutdown;
