//! The HTTP server of a service, and its addresses for metrics and health.

mod connections;
mod operations;
mod server;

pub use connections::Connection;
pub use operations::{MonitoringConfiguration, monitor, operations};
pub use server::{Handshake, Transport};
pub use server::{Server, Shortcut};
