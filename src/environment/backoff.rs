//! Growing pauses between attempts.

use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBuilder};

/// An endless iterator over the pauses between attempts.
pub type Backoff = backon::ExponentialBackoff;

/// Returns pauses that double, from a first one up to a longest one.
///
/// They use no clock and no random numbers. Vary a pause with `Environment::jitter` and wait for it on the clock of the `Environment`, so that
/// tests stay reproducible.
#[must_use]
pub fn backoff(first: Duration, longest: Duration) -> Backoff {
    ExponentialBuilder::new().with_min_delay(first).with_max_delay(longest).without_max_times().build()
}
