//! Short pauses in long background work.
//!
//! A low priority limits the share of a thread, but does not always make it give way at once. Linux may let it finish
//! its time slice, and notices the end only at the next tick. A lookup that wakes up on the same core then waits for up
//! to 4 ms. A sleep ends that wait. Unlike a yield, it does not reduce the thread's share of a busy core.

use std::cell::Cell;
use std::thread;
use std::time::{Duration, Instant};

use super::is_in_background;

/// The time that the background thread works between two pauses.
const WORK: Duration = Duration::from_millis(1);
/// The system rounds this up, on Linux to about 50 µs.
const PAUSE: Duration = Duration::from_micros(1);
/// The number of calls between two looks at the clock.
const CALLS: u32 = 32;

thread_local! {
    static CALLS_LEFT: Cell<u32> = const { Cell::new(0) };
    static LAST_PAUSE: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Lets waiting threads run, if this is the background thread and it has not paused for a while.
///
/// Long loops call this for each row.
#[inline]
pub(crate) fn give_way() {
    if is_in_background() {
        pause_if_due();
    }
}

#[cold]
fn pause_if_due() {
    if let Some(left) = CALLS_LEFT.get().checked_sub(1) {
        return CALLS_LEFT.set(left);
    }
    CALLS_LEFT.set(CALLS - 1);
    if LAST_PAUSE.get().is_none_or(|last| last.elapsed() >= WORK) {
        thread::sleep(PAUSE);
        LAST_PAUSE.set(Some(Instant::now()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workers::{run, run_in_background};

    #[tokio::test]
    async fn only_the_background_thread_pauses() {
        let pauses = || {
            let has_paused = |_: &u32| {
                let before = LAST_PAUSE.get();
                thread::sleep(WORK);
                (0..CALLS).for_each(|_| give_way());
                LAST_PAUSE.get() != before
            };
            (0..3).filter(has_paused).count()
        };
        assert_eq!((run_in_background(pauses).await, run(pauses).await), (3, 0));
    }
}
