//! Lets only a few datasets read their past for the first time at once.
//!
//! Each sends many requests together, and each request is an open file or a connection. Hundreds of datasets
//! that start together would exhaust the limit of the process.

use std::pin::pin;
use std::time::Duration;

use tokio::sync::Semaphore;

/// The number of datasets that read at the same time.
const AT_ONCE: usize = 4;
/// A reading gives up its turn after this time and goes on, so that a stalled store does not block the others.
const LONGEST_TURN: Duration = Duration::from_secs(3);

/// The turns of all datasets of a service.
pub(super) struct FirstReadings(Semaphore);

impl Default for FirstReadings {
    fn default() -> Self {
        Self(Semaphore::new(AT_ONCE))
    }
}

impl FirstReadings {
    /// Waits for a turn, and runs `reading`.
    pub(super) async fn in_turn<T>(&self, reading: impl Future<Output = T>) -> T {
        let turn = self.0.acquire().await.expect("it is never closed");
        let mut reading = pin!(reading);
        if let Ok(read) = tokio::time::timeout(LONGEST_TURN, &mut reading).await {
            return read;
        }
        drop(turn);
        reading.await
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;
    use tokio::time::{Instant, sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn readings_take_turns_unless_they_stall() {
        for (seconds, expected) in [(1, [0, 0, 0, 0, 1]), (60, [0, 0, 0, 0, 3])] {
            let (readings, start) = (FirstReadings::default(), Instant::now());
            let read = || async {
                let begun = start.elapsed().as_secs();
                sleep(Duration::from_secs(seconds)).await;
                begun
            };
            assert_eq!(join_all((0..5).map(|_| readings.in_turn(read()))).await, expected);
        }
    }
}
