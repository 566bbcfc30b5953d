//! The one way in which tests wait for a condition: they poll it until a deadline.
//!
//! The tests of the other crates compile this file too, so it uses nothing of the library.

#![allow(dead_code, unreachable_pub, reason = "each crate that compiles this file uses a part of it")]

use std::panic::Location;
use std::time::{Duration, Instant};

/// Longer than any step takes on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// Repeats an attempt until it succeeds. The error of an attempt says what is still missing.
#[derive(Clone, Copy, Debug)]
pub struct Polling {
    pause: Duration,
    patience: Duration,
}

impl Polling {
    /// Pauses for this many milliseconds between two attempts, and gives up after a minute.
    #[must_use]
    pub const fn every_ms(pause_ms: u64) -> Self {
        Self { pause: Duration::from_millis(pause_ms), patience: PATIENCE }
    }

    /// Gives up after another time. It is real time, also while the clock of Tokio is paused.
    #[must_use]
    pub const fn for_at_most(self, patience: Duration) -> Self {
        Self { patience, ..self }
    }

    /// Returns the first success, or the last error when the time is over.
    pub async fn until<T, E>(self, mut attempt: impl AsyncFnMut() -> Result<T, E>) -> Result<T, E> {
        let begun = Instant::now();
        loop {
            match attempt().await {
                Err(_) if begun.elapsed() < self.patience => (),
                ended => return ended,
            }
            tokio::time::sleep(self.pause).await;
        }
    }

    /// Does the same as [`Polling::until`], but blocks the thread.
    pub fn until_blocking<T, E>(self, mut attempt: impl FnMut() -> Result<T, E>) -> Result<T, E> {
        let begun = Instant::now();
        loop {
            match attempt() {
                Err(_) if begun.elapsed() < self.patience => std::thread::sleep(self.pause),
                ended => return ended,
            }
        }
    }
}

/// Waits until a condition holds. After [`PATIENCE`], it panics and names the file and line of the condition.
#[track_caller]
pub fn until(mut holds: impl FnMut() -> bool) -> impl Future<Output = ()> {
    let place = Location::caller();
    async move {
        let waited =
            Polling::every_ms(1).until(move || std::future::ready(holds().then_some(()).ok_or(()))).await;
        assert!(waited.is_ok(), "the condition at {place} does not hold after {PATIENCE:?}");
    }
}
