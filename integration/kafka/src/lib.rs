//! Topics on a real broker, and the program `hollowcast` that follows them.

#![forbid(unsafe_code)]

mod protoc;
mod service;
mod topic;

use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast_processes::{KafkaServer, Polling};
pub use protoc::{protoc, python_with_protobuf};
pub use service::Service;
pub use topic::Topic;

/// Much longer than any step takes, also on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(90);
/// Settings with which the broker compacts a topic within seconds.
pub const EAGER: [(&str, &str); 3] =
    [("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0"), ("delete.retention.ms", "10000")];

/// Starts a broker. With a short session, it would lose its partitions on a busy machine.
pub fn start_broker() -> Result<KafkaServer> {
    start_broker_with("")
}

/// Starts a broker with further lines of properties.
pub fn start_broker_with(more: &str) -> Result<KafkaServer> {
    block_on(KafkaServer::start_with(&format!("broker.session.timeout.ms=18000\n{more}")))?
}

/// Starts a killed broker again.
pub fn restart_broker(broker: &mut KafkaServer) -> Result<()> {
    block_on(broker.process.restart())?
}

fn block_on<T>(future: impl Future<Output = T>) -> Result<T> {
    Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(future))
}

/// Repeats `attempt` until it succeeds. After [`PATIENCE`], it returns the last error.
pub fn eventually<T>(pause: Duration, attempt: impl FnMut() -> Result<T>) -> Result<T> {
    let polling = Polling::every_ms(pause.as_millis() as u64).for_at_most(PATIENCE);
    polling.until_blocking(attempt).with_context(|| format!("after {PATIENCE:?}"))
}
