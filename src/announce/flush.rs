//! Waits for announcements before a process ends.

use std::time::Duration;

use super::Bus;

/// The longest wait for a queued announcement. It leaves a client time to give up on a frozen server and to try another one.
pub const FLUSH_TIMEOUT: Duration = Duration::from_secs(15);

/// Waits for the queued announcements of a command that has done its work. A failure is only logged.
pub async fn flush(bus: &dyn Bus) {
    let mut flushed = bus.flush();
    // Either nothing was queued, or the refusal has been logged already.
    if tokio::time::timeout(Duration::from_millis(100), &mut flushed).await.is_ok() {
        return;
    }
    match tokio::time::timeout(FLUSH_TIMEOUT, flushed).await {
        Ok(Ok(())) => tracing::warn!("the announcement was delivered after a delay"),
        Ok(Err(error)) => tracing::warn!(%error, "the announcement was not delivered"),
        Err(_) => tracing::warn!(
            "the announcement was not delivered in {FLUSH_TIMEOUT:?}; consumers find the change when they poll the store"
        ),
    }
}
