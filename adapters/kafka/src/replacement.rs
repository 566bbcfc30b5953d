//! Decides when the bus replaces a client, and how long it waits before the next one.
//!
//! librdkafka cannot back off by itself: whenever all brokers have failed, it starts anew with its shortest
//! pause, and connects four times a second. So a refused client is destroyed, and none exists during the pause.

use std::thread;
use std::time::{Duration, Instant};

use hollowcast::environment::{Backoff, Environment, backoff};

use crate::client::KafkaClient;

/// The longest pause for each connection of a refused client. With its jitter, it lasts 10 to 15 seconds.
const LONGEST_PAUSE: Duration = Duration::from_millis(12_500);
/// A client that has lasted so long was not replaced in a hurry.
const SETTLED: Duration = Duration::from_secs(30);
/// Time between looks at whether a pause is still needed.
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// The pauses between the clients of a sender or a follower.
pub(crate) struct Replacements(Backoff);

impl Replacements {
    pub(crate) fn new() -> Self {
        Self(backoff(Duration::from_millis(500), LONGEST_PAUSE))
    }

    /// Returns the pause before the next client, if `client` must be replaced.
    pub(crate) fn due(&mut self, client: &impl KafkaClient, failing_for: Duration) -> Option<Duration> {
        let events = client.events();
        let is_refused = events.is_denied() || (events.have_all_hung_up() && !client.was_answered());
        if !is_refused && !client.knows_no_broker() && !events.needs_replacement(failing_for) {
            return None;
        }
        if events.has_worked() || events.age() >= SETTLED {
            *self = Self::new();
            if !is_refused {
                return Some(Duration::ZERO);
            }
        }
        // After an answer, a client leaves the broker of its URL and connects to the leader.
        let connections = if client.was_answered() { 2 } else { events.hang_ups().max(1) };
        Some(self.next_pause() * connections)
    }

    /// Counts a failed client, and returns the pause for one connection.
    pub(crate) fn next_pause(&mut self) -> Duration {
        Environment::system().jitter(self.0.next().unwrap_or(LONGEST_PAUSE))
    }
}

/// Sleeps for `pause`, or until `goes_on` returns false.
pub(crate) fn wait(pause: Duration, mut goes_on: impl FnMut() -> bool) {
    let begun = Instant::now();
    while goes_on() && begun.elapsed() < pause {
        thread::sleep(LOOK_EVERY.min(pause.saturating_sub(begun.elapsed())));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_to_at_least_ten_seconds_and_differ() {
        let mut replacements = Replacements::new();
        let pauses: Vec<_> = (0..100).map(|_| replacements.next_pause()).collect();
        assert!(pauses[0] < Duration::from_secs(1), "{pauses:?}");
        assert!(pauses[5..].iter().all(|pause| (10..=15).contains(&pause.as_secs())), "{pauses:?}");
        assert_ne!(pauses[98], pauses[99]);
    }
}
