//! The services as processes, on real servers.

mod chart;
mod clients;
mod monitoring;
mod soak;
