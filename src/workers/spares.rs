//! Buffers that threads pass on to later work.

use std::sync::{Mutex, PoisonError};

/// Buffers that are not in use. There are never more than were in use at the same time.
///
/// The system clears each page of a new buffer at its first use, which takes several times as long as filling it.
#[derive(Debug)]
pub(crate) struct Spares<B>(Mutex<Vec<B>>);

impl<B> Spares<B> {
    pub(crate) fn new() -> Self {
        Self(Mutex::default())
    }

    pub(crate) fn take(&self) -> Option<B> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }

    pub(crate) fn put(&self, buffer: B) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(buffer);
    }
}
