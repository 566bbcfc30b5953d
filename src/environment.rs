//! Clocks and random numbers, which tests replace to be reproducible, and the pauses between attempts.

mod backoff;

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::future::BoxFuture;

pub use backoff::{Backoff, backoff};

/// The clock and the source of random numbers of a producer or consumer.
#[derive(Clone)]
pub struct Environment {
    /// Clock and timer.
    pub clock: Arc<dyn Clock>,
    /// Source of random numbers.
    pub random: Arc<dyn Random>,
}

impl Environment {
    /// Returns the clock and the random numbers of the operating system.
    #[must_use]
    pub fn system() -> Self {
        Self { clock: Arc::new(SystemClock::default()), random: Arc::new(SystemRandom) }
    }

    /// Varies `duration` at random by up to a fifth, so that many processes do not act at the same time.
    #[must_use]
    pub fn jitter(&self, duration: Duration) -> Duration {
        let share = self.random.next_u64() as f64 / u64::MAX as f64;
        Duration::try_from_secs_f64(duration.as_secs_f64() * (0.8 + 0.4 * share)).unwrap_or(Duration::MAX)
    }
}

impl Default for Environment {
    fn default() -> Self {
        Self::system()
    }
}

impl fmt::Debug for Environment {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Environment")
    }
}

/// Returns the milliseconds since 1970-01-01 UTC; 0 for an earlier time.
pub(crate) fn milliseconds(time: SystemTime) -> u64 {
    let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Returns the time that is so many milliseconds after 1970-01-01 UTC; `None` if the system cannot represent it.
pub(crate) fn time_of(milliseconds: u64) -> Option<SystemTime> {
    SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(milliseconds))
}

/// A clock with a timer.
///
/// A wrong clock may delay producers and consumers, but never damages a dataset.
pub trait Clock: Send + Sync {
    /// Returns the wall-clock time.
    fn now(&self) -> SystemTime;
    /// Returns the time since a fixed moment. It never decreases.
    fn monotonic(&self) -> Duration;
    /// Waits for `duration`.
    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()>;
}

/// A source of random numbers.
pub trait Random: Send + Sync {
    /// Returns 64 random bits.
    fn next_u64(&self) -> u64;

    /// Whether another source may return the same numbers, as those of tests do.
    #[doc(hidden)]
    fn is_reproducible(&self) -> bool {
        true
    }

    /// Returns 16 random bytes.
    fn next_bytes(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&self.next_u64().to_le_bytes());
        bytes[8..].copy_from_slice(&self.next_u64().to_le_bytes());
        bytes
    }
}

/// The clock of the operating system with the timer of Tokio.
#[derive(Debug)]
pub struct SystemClock {
    started: std::time::Instant,
}

impl Default for SystemClock {
    fn default() -> Self {
        Self { started: std::time::Instant::now() }
    }
}

impl Clock for SystemClock {
    fn now(&self) -> SystemTime {
        SystemTime::now()
    }

    fn monotonic(&self) -> Duration {
        self.started.elapsed()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        Box::pin(tokio::time::sleep(duration))
    }
}

/// A clock for tests that follows Tokio's. While that is paused, time jumps to the next moment that a task waits for.
#[derive(Debug)]
pub struct PausableClock {
    start: SystemTime,
    started: tokio::time::Instant,
}

impl PausableClock {
    /// Creates a clock that shows `start` now.
    #[must_use]
    pub fn starting_at(start: SystemTime) -> Self {
        Self { start, started: tokio::time::Instant::now() }
    }
}

impl Default for PausableClock {
    /// Starts at 2026-01-01.
    fn default() -> Self {
        Self::starting_at(SystemTime::UNIX_EPOCH + Duration::from_secs(1_767_225_600))
    }
}

impl Clock for PausableClock {
    fn now(&self) -> SystemTime {
        self.start + self.monotonic()
    }

    fn monotonic(&self) -> Duration {
        self.started.elapsed()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        Box::pin(tokio::time::sleep(duration))
    }
}

/// The random numbers of the operating system.
#[derive(Debug)]
pub struct SystemRandom;

impl Random for SystemRandom {
    fn is_reproducible(&self) -> bool {
        false
    }

    fn next_u64(&self) -> u64 {
        let mut bytes = [0; 8];
        getrandom::fill(&mut bytes).expect("the operating system provides random numbers");
        u64::from_le_bytes(bytes)
    }
}

/// Reproducible random numbers for tests, from the generator splitmix64.
#[derive(Debug)]
pub struct SeededRandom(std::sync::atomic::AtomicU64);

impl SeededRandom {
    /// Creates a generator from a seed.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self(seed.into())
    }
}

impl Random for SeededRandom {
    fn next_u64(&self) -> u64 {
        const STEP: u64 = 0x9E37_79B9_7F4A_7C15;
        let state = self.0.fetch_add(STEP, std::sync::atomic::Ordering::Relaxed).wrapping_add(STEP);
        let mixed = (state ^ (state >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeded_stream_is_splitmix64() {
        // First outputs for seed 1234567, from the reference implementation by Sebastiano Vigna.
        let stream = SeededRandom::new(1_234_567);
        assert_eq!(stream.next_u64(), 6_457_827_717_110_365_317);
        assert_eq!(stream.next_u64(), 3_203_168_211_198_807_973);
    }

    #[test]
    fn pauses_double_up_to_the_longest_and_never_end() {
        let pauses = || backoff(Duration::from_secs(2), Duration::from_secs(25)).map(|pause| pause.as_secs());
        assert_eq!(pauses().take(6).collect::<Vec<_>>(), [2, 4, 8, 16, 25, 25]);
        assert_eq!(pauses().nth(1000), Some(25));
        assert_eq!(backoff(Duration::MAX, Duration::MAX).nth(9), Some(Duration::MAX));
    }

    #[test]
    fn jitter_stays_within_a_fifth() {
        let environment =
            Environment { clock: Arc::new(SystemClock::default()), random: Arc::new(SeededRandom::new(1)) };
        for _ in 0..1000 {
            let waited = environment.jitter(Duration::from_secs(10));
            assert!((8.0..=12.0).contains(&waited.as_secs_f64()));
            assert!(
                environment.jitter(Duration::MAX) > Duration::MAX / 2,
                "a long duration does not overflow"
            );
        }
    }
}
