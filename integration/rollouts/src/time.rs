//! Runs on simulated time.

use std::time::Duration;

use anyhow::{Context, Result};
use fastrand::Rng;
use tokio::runtime::Builder;
use tokio::time::{Instant, sleep};

pub(crate) const SECOND: Duration = Duration::from_secs(1);
pub(crate) const MINUTE: Duration = Duration::from_secs(60);
/// The number of versions in one run. Longer trials consist of several runs, so that they use all processors.
const VERSIONS_OF_RUN: u32 = 20;

/// Runs on a clock that jumps to the next moment that a task waits for.
pub(crate) fn simulate<T: Send>(run: impl AsyncFnOnce() -> Result<T> + Send) -> Result<T> {
    hollowcast::internal::workers::on_one_thread(|| {
        Builder::new_current_thread().enable_time().start_paused(true).build()?.block_on(run())
    })
}

/// Simulates `count` runs with the seeds from `first` on, on all processors.
pub(crate) fn simulate_seeds<T: Send>(
    first: u32,
    count: u32,
    run: impl AsyncFn(u64) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    let threads = std::thread::available_parallelism()?.get();
    let one = |seed| simulate(async || run(seed).await).with_context(|| format!("seed {seed}"));
    std::thread::scope(|scope| {
        let seeds = |thread| (u64::from(first)..).take(count as usize).skip(thread).step_by(threads);
        let start = |thread| scope.spawn(move || seeds(thread).map(one).collect::<Vec<_>>());
        let started: Vec<_> = (0..threads).map(start).collect();
        started.into_iter().flat_map(|thread| thread.join().expect("no run panics")).collect()
    })
}

/// Divides `versions` among runs. Each gets a seed and its number of versions.
pub(crate) fn simulate_versions<T: Send>(
    first: u32,
    versions: u32,
    run: impl AsyncFn(u64, u32) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    simulate_seeds(first, versions.div_ceil(VERSIONS_OF_RUN), async |seed| {
        let earlier = (seed - u64::from(first)) as u32 * VERSIONS_OF_RUN;
        run(seed, VERSIONS_OF_RUN.min(versions - earlier)).await
    })
}

/// Waits until `condition` holds. Returns `false` if it does not within `limit`.
pub(crate) async fn within(limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let begun = Instant::now();
    while !condition() && begun.elapsed() < limit {
        sleep(SECOND / 4).await;
    }
    condition()
}

/// Returns the time between two independent events that are `mean` apart on average.
pub(crate) fn about(mean: Duration, random: &mut Rng) -> Duration {
    mean.mul_f64((1.0 - random.f64()).ln().abs())
}
