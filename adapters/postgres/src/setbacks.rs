//! Tells an error that the slot would send for ever from one that passes.
//!
//! No list of error codes can do that: a row filter may raise any of them.

use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Error;
use hollowcast_runtime::feed::CopyAgain;

/// After this many streams have failed on the same changes, a copy gets past them.
const ATTEMPTS: u32 = 2;

/// The LSN after which the last streams began, and how many of them have failed. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Setbacks(Arc<Mutex<(u64, u32)>>);

impl Setbacks {
    /// Converts the error of a stream that began after `lsn`. It `is_suspect` if the server still answers, and if the stream has not read all WAL
    /// that was there when it began.
    pub(crate) fn judge(&self, error: Error, lsn: u64, is_suspect: bool) -> Error {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = if last.0 == lsn { last.1 } else { 0 };
        *last = (lsn, if is_suspect { before + 1 } else { 0 });
        if last.1 < ATTEMPTS || error.is::<CopyAgain>() {
            return error;
        }
        CopyAgain(format!("the stream fails again at the same change, so a copy takes its place: {error}"))
            .into()
    }
}
