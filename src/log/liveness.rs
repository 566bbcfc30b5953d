//! Heartbeats, by which producers avoid unnecessary takeovers.
//!
//! A claim fences the previous owner of the dataset. That is always safe (rule R3) but rarely intended: two cron jobs that overlap would fence each
//! other again and again. A producer therefore writes a heartbeat while it runs ([`HeartbeatTask`]), and a new producer checks whether the owner
//! is alive before it claims the dataset. Safety does not depend on clocks and heartbeats: a wrong result costs a refusal, some seconds, or a
//! fenced producer.
//!
//! | what is known about the owner | result |
//! |---|---|
//! | Its last heartbeat says that it has stopped. | gone |
//! | It was a producer of this process, and was dropped. | gone |
//! | Its process ran on this host and has ended. | gone |
//! | Its last heartbeat is at most [`HEARTBEAT_TIMEOUT`] old, by the clocks of both hosts. | alive |
//! | Its last heartbeat is older, or from the future. | alive if log or heartbeat change within [`HEARTBEAT_WATCH`] |
//! | It has no heartbeat, but its claim is the last entry and at most [`HEARTBEAT_TIMEOUT`] old. | alive, about to write one |
//! | It has no heartbeat. | gone |
//!
//! A producer that waits ([`TakeoverPolicy::Wait`]) claims the dataset as soon as the owner is gone, or when neither log nor heartbeat have changed
//! for [`HEARTBEAT_TIMEOUT`] by its own monotonic clock.

mod admit;
mod ended;
mod failures;
mod heartbeat;
mod heartbeat_task;
mod holder;
mod process;
mod source_state;

use std::time::Duration;

pub use admit::TakeoverPolicy;
pub(super) use admit::admit;
pub(crate) use admit::tail_if_owned;
pub use failures::heartbeat_failures;
pub use heartbeat::Heartbeat;
pub(crate) use heartbeat_task::HeartbeatTask;
pub(crate) use holder::with_holder;
pub use holder::{FEED, PRODUCER_SERVICE};
pub use process::ProcessIdentity;
pub use source_state::SourceState;

/// The time between two heartbeats. One or two lost heartbeats do no harm.
pub(crate) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(3);

/// The age from which a heartbeat no longer shows that a producer is alive. Several heartbeats may be late, because a store can be slow.
pub const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(15);

/// The time for which an old heartbeat is watched, because the clock of its host may be wrong: two intervals and a second for the store.
pub(crate) const HEARTBEAT_WATCH: Duration = Duration::from_secs(7);
