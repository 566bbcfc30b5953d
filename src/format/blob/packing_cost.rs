//! Notices that packed rows make a snapshot larger than compressed plain rows would.
//!
//! Packing compresses each text on its own, while zstd also finds what it shares with its neighbours.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use tracing::Level;

use super::super::header::SectionEntry;

/// A smaller ratio may be an error of the sample, and is a fair price for a faster start.
const LEAST_RATIO: f64 = 1.5;
/// Fewer additional bytes do not slow a download. Small types often grow by their tables.
const LEAST_GROWTH_BYTES: u64 = 64 << 10;
/// Fewer additional bytes delay a new host by a fraction of a second, which is no reason to leave the default.
const WARNED_GROWTH_BYTES: u64 = 16 << 20;

/// The estimated length that the packed sections of a blob would have as compressed plain rows.
#[derive(Debug, Default)]
pub(super) struct PackingCost {
    plain_bytes: AtomicU64,
}

impl PackingCost {
    /// Adds the estimate for one section.
    pub(super) fn add(&self, plain_bytes: u64) {
        self.plain_bytes.fetch_add(plain_bytes, Relaxed);
    }

    /// Logs it if packing has clearly enlarged the blob with these sections.
    pub(super) fn log_if_high(self, entries: &[SectionEntry]) {
        let estimate = self.plain_bytes.into_inner();
        if estimate == 0 {
            return;
        }
        let packed: u64 = entries.iter().map(|entry| entry.stored_length).sum();
        let others = entries.iter().filter(|entry| entry.unpacked_length.is_none());
        let plain = estimate + others.map(|entry| entry.stored_length).sum::<u64>();
        let Some(level) = level_of_growth(plain, packed) else { return };
        let message = format!(
            "packing makes the snapshot about {:.1} times as large, judged by a sample; if the download of a new \
             host matters, turn packed snapshots off, and let hosts pack the rows themselves with \
             HOLLOWCAST_PACKED=true",
            packed as f64 / plain as f64
        );
        if level == Level::WARN {
            tracing::warn!("{message}");
        } else {
            tracing::info!("{message}");
        }
    }
}

/// Returns the level at which to log that a blob has `packed` bytes instead of `plain` ones.
fn level_of_growth(plain: u64, packed: u64) -> Option<Level> {
    let growth = packed.saturating_sub(plain);
    let is_high = packed as f64 >= LEAST_RATIO * plain as f64 && growth >= LEAST_GROWTH_BYTES;
    is_high.then_some(if growth >= WARNED_GROWTH_BYTES { Level::WARN } else { Level::INFO })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_growth_that_delays_a_new_host_is_a_warning() {
        const MIB: u64 = 1 << 20;
        for (plain, packed, expected) in [
            (300, 3000, None),
            (100 * MIB, 50 * MIB, None),
            (100 * MIB, 149 * MIB, None),
            (MIB, 3 * MIB, Some(Level::INFO)),
            (10 * MIB, 25 * MIB, Some(Level::INFO)),
            (10 * MIB, 26 * MIB, Some(Level::WARN)),
            (100 * MIB, 150 * MIB, Some(Level::WARN)),
        ] {
            assert_eq!(level_of_growth(plain, packed), expected, "from {plain} to {packed} bytes");
        }
    }
}
