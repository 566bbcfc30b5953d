//! Notices that packed rows make a snapshot larger than compressed plain rows would.
//!
//! Packing compresses each text on its own, while zstd also finds what it shares with its neighbours.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use super::super::header::SectionEntry;

/// A smaller ratio may be an error of the sample, and is a fair price for a faster start.
const LEAST_RATIO: f64 = 1.5;
/// Fewer additional bytes do not slow a download.
const LEAST_GROWTH_BYTES: u64 = 64 << 10;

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

    /// Logs a warning if packing has clearly enlarged the blob with these sections.
    pub(super) fn warn_if_high(self, entries: &[SectionEntry]) {
        let estimate = self.plain_bytes.into_inner();
        if estimate == 0 {
            return;
        }
        let packed: u64 = entries.iter().map(|entry| entry.stored_length).sum();
        let others = entries.iter().filter(|entry| entry.unpacked_length.is_none());
        let plain = estimate + others.map(|entry| entry.stored_length).sum::<u64>();
        let ratio = packed as f64 / plain as f64;
        if ratio >= LEAST_RATIO && packed >= plain + LEAST_GROWTH_BYTES {
            tracing::warn!(
                "packing makes the snapshot about {ratio:.1} times as large, judged by a sample; if the download \
                 of a new host matters, turn packed snapshots off, and let hosts pack the rows themselves with \
                 HOLLOWCAST_PACKED=true"
            );
        }
    }
}
