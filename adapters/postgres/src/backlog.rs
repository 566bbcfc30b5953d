//! Measures for how long the stream has not read WAL that the server has. A stream that hangs cannot tell.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use anyhow::Result;
use serde::Deserialize;

use crate::connection::Connection;

/// With this many samples, each second one is dropped.
const MAX_SAMPLES: usize = 1024;
/// The server also flushes full pages that end within a record, which no stream can read yet.
const PAGE_BYTES: u64 = 8192;

pub(crate) struct Backlog {
    /// The LSN that the stream has reached.
    read: Arc<AtomicU64>,
    /// Ends of the WAL beyond that, with the times at which they were first seen.
    samples: VecDeque<(u64, Instant)>,
}

impl Backlog {
    pub(crate) fn new(read: Arc<AtomicU64>) -> Self {
        Self { read, samples: VecDeque::new() }
    }

    /// Takes a sample, and returns the time of the oldest one that is unread.
    pub(crate) async fn measure(&mut self, connection: &Connection) -> Result<Option<Instant>> {
        #[derive(Deserialize)]
        struct End {
            lsn: u64,
        }

        let sql = "SELECT pg_current_wal_flush_lsn() - '0/0' AS lsn WHERE NOT pg_is_in_recovery()";
        let end = connection.rows(sql).await?.pop().map_or(0, |End { lsn }| lsn);
        if !end.is_multiple_of(PAGE_BYTES) && self.samples.back().is_none_or(|(last, _)| *last != end) {
            self.samples.push_back((end, Instant::now()));
        }
        if self.samples.len() >= MAX_SAMPLES {
            self.samples = self.samples.iter().copied().step_by(2).collect();
        }
        // A restore takes the end back.
        let read = self.read.load(Ordering::Relaxed);
        self.samples.retain(|(lsn, _)| read < *lsn && *lsn <= end);
        Ok(self.samples.front().map(|(_, seen_at)| *seen_at))
    }
}
