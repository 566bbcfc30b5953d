//! A limit for the memory of answers that clients have not read yet.

use std::sync::atomic::{AtomicUsize, Ordering};

use axum::http::StatusCode;

use super::error::ApiError;

/// The bytes of an answer that are not counted, so that small answers are never refused because of large ones.
const FREE_BYTES: usize = 64 << 10;

/// The memory that large answers share.
pub(super) struct Budget {
    limit: usize,
    used: AtomicUsize,
}

impl Budget {
    pub(super) const fn new(limit: usize) -> Self {
        Self { limit, used: AtomicUsize::new(0) }
    }
}

/// An answer that counts against a budget until it has been sent.
pub(super) struct LargeAnswer {
    pub(super) text: Vec<u8>,
    budget: &'static Budget,
    charged: usize,
}

impl LargeAnswer {
    pub(super) fn new(budget: &'static Budget) -> Self {
        Self { text: Vec::new(), budget, charged: 0 }
    }

    /// Counts the text that was appended since the last call.
    pub(super) fn charge(&mut self) -> Result<(), ApiError> {
        let Budget { limit, used } = self.budget;
        let new = self.text.len().saturating_sub(FREE_BYTES + self.charged);
        self.charged += new;
        if new == 0 || used.fetch_add(new, Ordering::Relaxed) + new <= *limit {
            return Ok(());
        }
        let (status, reason) = match self.charged > *limit {
            true => (StatusCode::PAYLOAD_TOO_LARGE, "the answer has"),
            false => (StatusCode::SERVICE_UNAVAILABLE, "this answer and others that are being sent have"),
        };
        Err(ApiError::new(
            status,
            format!("{reason} more than {} MiB: ask for fewer records at a time", limit >> 20),
        ))
    }
}

impl AsRef<[u8]> for LargeAnswer {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

impl Drop for LargeAnswer {
    fn drop(&mut self) {
        self.budget.used.fetch_sub(self.charged, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use axum::response::IntoResponse;

    use super::*;

    #[test]
    fn an_unread_answer_holds_up_only_other_large_ones() {
        static BUDGET: Budget = Budget::new(1_000_000);
        let answer = |bytes| {
            let mut answer = LargeAnswer::new(&BUDGET);
            answer.text.resize(bytes, b' ');
            answer.charge().map(|()| answer).map_err(|error| error.into_response().status().as_u16())
        };
        let unread = answer(1_060_000).unwrap();
        assert_eq!(
            [50_000, 500_000, 2_000_000].map(|bytes| answer(bytes).err()),
            [None, Some(503), Some(413)]
        );
        drop(unread);
        assert!(answer(500_000).is_ok());
    }
}
