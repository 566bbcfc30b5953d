//! Remembers damaged blobs, so that they are not fetched again for a while.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::environment::{Backoff, Environment, backoff};

/// The pause after a blob was damaged for the first time. Each further time doubles it.
const FIRST_PAUSE: Duration = Duration::from_secs(5);
/// The longest pause. The blob may be repaired, and its route may be the shortest.
const LONGEST_PAUSE: Duration = Duration::from_mins(5);
/// The maximum number of remembered blobs. If there are more, the one whose pause ends first is forgotten.
const REMEMBERED: usize = 1024;

/// The names of damaged blobs.
pub(super) struct RefusedBlobs {
    environment: Environment,
    blobs: Mutex<HashMap<String, Refusal>>,
}

struct Refusal {
    until: Duration,
    pauses: Backoff,
}

impl RefusedBlobs {
    pub(super) fn new(environment: Environment) -> Self {
        Self { environment, blobs: Mutex::default() }
    }

    /// Adds a damaged blob.
    pub(super) fn add(&self, name: &str) {
        let now = self.environment.clock.monotonic();
        let mut blobs = self.blobs.lock().unwrap_or_else(PoisonError::into_inner);
        let mut pauses =
            blobs.remove(name).map_or_else(|| backoff(FIRST_PAUSE, LONGEST_PAUSE), |old| old.pauses);
        if blobs.len() >= REMEMBERED {
            let first = blobs.iter().min_by_key(|(_, refusal)| refusal.until).map(|(name, _)| name.clone());
            first.map(|name| blobs.remove(&name));
        }
        blobs
            .insert(name.to_owned(), Refusal { until: now + pauses.next().unwrap_or(LONGEST_PAUSE), pauses });
    }

    /// Whether the pause of a blob has not ended yet.
    pub(super) fn contains(&self, name: &str) -> bool {
        let now = self.environment.clock.monotonic();
        let blobs = self.blobs.lock().unwrap_or_else(PoisonError::into_inner);
        blobs.get(name).is_some_and(|refusal| now < refusal.until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::faulty::environment;

    fn blob(number: usize) -> String {
        format!("deltas/{number}")
    }

    /// Waits until the pause of `blob` ends, and returns its length in seconds.
    async fn pause_of(refused_blobs: &RefusedBlobs, blob: &str) -> u64 {
        let begun = tokio::time::Instant::now();
        while refused_blobs.contains(blob) {
            assert!(begun.elapsed().as_secs() < 86_400, "the pause of {blob} does not end");
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        begun.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn the_pause_doubles_up_to_five_minutes_semantics_19() {
        let refused_blobs = RefusedBlobs::new(environment(1));
        let (bad, other) = (blob(1), blob(2));
        let mut pauses = Vec::new();
        for _ in 0..9 {
            assert!(!refused_blobs.contains(&bad) && !refused_blobs.contains(&other));
            refused_blobs.add(&bad);
            pauses.push(pause_of(&refused_blobs, &bad).await);
        }
        assert_eq!(pauses, [5, 10, 20, 40, 80, 160, 300, 300, 300]);
        refused_blobs.add(&other);
        assert_eq!(pause_of(&refused_blobs, &other).await, 5, "each blob has its own pause");
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_limited_number_of_blobs_is_remembered_semantics_19() {
        let refused_blobs = RefusedBlobs::new(environment(1));
        let remembered = || refused_blobs.blobs.lock().unwrap().len();
        refused_blobs.add(&blob(0));
        for number in 0..1024 {
            refused_blobs.add(&blob(number));
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        assert_eq!(remembered(), 1024);
        refused_blobs.add(&blob(1023));
        assert!((0..1024).all(|number| refused_blobs.contains(&blob(number))), "the limit is not exceeded");

        refused_blobs.add(&blob(1024));
        let forgotten: Vec<_> = (0..=1024).filter(|number| !refused_blobs.contains(&blob(*number))).collect();
        assert_eq!(
            (forgotten, remembered()),
            (vec![1], 1024),
            "the pause of the first one, added twice, is longer"
        );
        refused_blobs.add(&blob(1));
        assert!(!refused_blobs.contains(&blob(2)));
        assert_eq!(pause_of(&refused_blobs, &blob(1)).await, 5, "a forgotten blob starts again");
    }
}
