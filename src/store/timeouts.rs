//! Timeouts that grow while a server is slow.

use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;

/// How often a timeout doubles. A longer one would delay the recovery from an outage in which requests were lost.
pub(super) const DOUBLINGS: usize = 3;
/// Timeouts are short again when no request was slow for this time.
const RECOVERY: Duration = Duration::from_secs(60);

/// The factor for the timeouts of all requests to one server. It doubles after each timeout.
#[derive(Debug)]
pub(super) struct Timeouts {
    /// A request that takes this long is slow.
    slow: Duration,
    /// The factor, and the end of the last slow request.
    raised: Mutex<Option<(u32, Instant)>>,
}

/// One try of a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Try {
    /// The factor for its timeouts: a power of two.
    pub(super) factor: u32,
    begun: Instant,
}

impl Timeouts {
    pub(super) fn new(slow: Duration) -> Self {
        Self { slow, raised: Mutex::default() }
    }

    pub(super) fn begin(&self) -> Try {
        let raised = self.raised.lock().expect("not poisoned").filter(|(_, at)| at.elapsed() < RECOVERY);
        Try { factor: raised.map_or(1, |(factor, _)| factor), begun: Instant::now() }
    }

    /// Notes the end of a try. Parallel tries that time out double the factor only once.
    pub(super) fn end(&self, ended: Try, has_timed_out: bool) {
        if ended.begun.elapsed() >= self.slow {
            let factor =
                (ended.factor << u32::from(has_timed_out)).clamp(self.begin().factor, 1 << DOUBLINGS);
            *self.raised.lock().expect("not poisoned") = Some((factor, Instant::now()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends two parallel requests that take `seconds`, until they succeed or five tries have failed. Returns the timeouts.
    async fn tries(timeouts: &Timeouts, seconds: u32) -> Vec<u32> {
        let mut limits = Vec::new();
        while limits.len() < 5 && limits.last().is_none_or(|limit| *limit < seconds) {
            let (one, other) = (timeouts.begin(), timeouts.begin());
            let limit = 4 * one.factor;
            tokio::time::sleep(Duration::from_secs(seconds.min(limit).into())).await;
            timeouts.end(one, limit < seconds);
            timeouts.end(other, limit < seconds);
            limits.push(limit);
        }
        limits
    }

    #[tokio::test(start_paused = true)]
    async fn timeouts_double_and_stay_long_while_some_answers_are_slow() {
        let timeouts = Timeouts::new(Duration::from_secs(4));
        assert_eq!(tries(&timeouts, 10).await, [4, 8, 16]);
        for seconds in [[1, 10].repeat(20), vec![3; 20]].concat() {
            assert_eq!(tries(&timeouts, seconds).await, [16]);
        }
        assert_eq!(tries(&timeouts, 1000).await, [4, 8, 16, 32, 32]);
    }
}
