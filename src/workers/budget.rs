//! Limits parallel work by its memory, so that memory does not grow with the number of cores.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use rayon::prelude::*;

/// The memory for all shards or patches that are worked on at the same time. With more cores than it suffices for, some stay idle.
const MEMORY_BYTES: u64 = 1 << 30;

/// Returns the number of threads that may each take `bytes` of memory.
pub(crate) fn threads_for(bytes: u64) -> usize {
    (MEMORY_BYTES / bytes.max(1)).clamp(1, rayon::current_num_threads() as u64) as usize
}

/// Maps `items` on at most `threads` threads. Begins no further item after an error.
pub(crate) fn map_few_at_once<I: Sync, T: Send + Sync, E: Send>(
    items: &[I],
    threads: usize,
    map: impl Fn(&I) -> Result<T, E> + Sync,
) -> Result<Vec<T>, E> {
    let (next, results) = (AtomicUsize::new(0), items.iter().map(|_| OnceLock::new()).collect::<Vec<_>>());
    (0..threads.min(items.len())).into_par_iter().with_max_len(1).try_for_each(|_| {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(item) = items.get(at) else { return Ok(()) };
            let result = map(item).inspect_err(|_| next.store(items.len(), Ordering::Relaxed))?;
            results[at].get_or_init(|| result);
        }
    })?;
    Ok(results.into_iter().map(|result| result.into_inner().expect("each item was mapped")).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_cores_share_the_memory() {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(16).build().unwrap();
        let threads = [0, 256 << 20, 2 << 30].map(|bytes| pool.install(|| threads_for(bytes)));
        assert_eq!(threads, [16, 4, 1]);

        let (running, most) = (AtomicUsize::new(0), AtomicUsize::new(0));
        let double = |item: &u32| {
            most.fetch_max(running.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
            std::thread::sleep(std::time::Duration::from_millis(1));
            running.fetch_sub(1, Ordering::SeqCst);
            Ok::<_, ()>(2 * item)
        };
        let items: Vec<u32> = (0..100).collect();
        assert_eq!(pool.install(|| map_few_at_once(&items, 4, double)), Ok((0..200).step_by(2).collect()));
        assert!(most.into_inner() <= 4);
    }
}
