//! Waits for conditions.

use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast_processes::Polling;

/// Much longer than any recovery takes, also on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// Repeats an attempt until it succeeds. After a minute, its last error is returned.
pub async fn eventually<T>(mut attempt: impl AsyncFnMut() -> Result<T>) -> Result<T> {
    let limited = async || tokio::time::timeout(PATIENCE, attempt()).await?;
    let ended = Polling::every_ms(20).for_at_most(PATIENCE).until(limited).await;
    ended.with_context(|| format!("no success within {PATIENCE:?}"))
}
