//! Ends streams that their clients do not read. gRPC does not poll such a stream, so a task has to.

use std::time::Duration;

use async_stream::stream;
use futures::StreamExt;
use hollowcast_kv_client::Error;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use super::Messages;

/// A client that takes no message for this long is idle.
const IDLE_AFTER: Duration = Duration::from_secs(60);
/// An idle scan may keep replaced tables of this size on the disk.
const MAX_RETAINED_BYTES: u64 = 64 << 20;

pub(super) fn limit_watch<T: Send + 'static>(messages: Messages<T>) -> Messages<T> {
    end_when_idle(messages, || {
        Some(format!("the watch was not read for {IDLE_AFTER:?}; continue it after its last position"))
    })
}

pub(super) fn limit_scan<T: Send + 'static>(
    pages: Messages<T>,
    retained_bytes: impl Fn() -> u64 + Send + 'static,
) -> Messages<T> {
    end_when_idle(pages, move || {
        let bytes = retained_bytes();
        (bytes > MAX_RETAINED_BYTES).then(|| {
            format!(
                "the scan was not read for {IDLE_AFTER:?}, and kept {} MiB of old data on the disk",
                bytes >> 20
            )
        })
    })
}

/// Drops `messages` as soon as the client is idle and there is a `reason`, which the client then gets as an error.
fn end_when_idle<T: Send + 'static>(
    mut messages: Messages<T>,
    reason: impl Fn() -> Option<String> + Send + 'static,
) -> Messages<T> {
    let (sender, mut receiver) = mpsc::channel(1);
    let forwarding = AbortOnDropHandle::new(tokio::spawn(async move {
        loop {
            if let Ok(room) = timeout(IDLE_AFTER, sender.reserve()).await {
                room.ok()?.send(messages.next().await?);
            } else if let Some(reason) = reason() {
                tracing::warn!("ended a stream: {reason}");
                return Some(reason);
            }
        }
    }));
    Box::pin(stream! {
        while let Some(message) = receiver.recv().await {
            yield message;
        }
        // After a panic, the stream must not look complete.
        if let Some(reason) = forwarding.await.unwrap_or_else(|panic| Some(panic.to_string())) {
            yield Err(Error::unavailable(reason).into());
        }
    })
}

#[cfg(test)]
mod tests {
    use hollowcast_kv_client::ErrorKind;

    use super::*;

    fn numbers() -> Messages<u8> {
        futures::stream::iter([1, 2, 3].map(Ok)).boxed()
    }

    async fn read_with_pauses(messages: Messages<u8>, seconds: u64) -> Vec<Result<u8, ErrorKind>> {
        let read = messages.then(|message| async move {
            tokio::time::sleep(Duration::from_secs(seconds)).await;
            message.map_err(|status| Error::from(status).kind())
        });
        read.collect().await
    }

    #[tokio::test(start_paused = true)]
    async fn a_scan_ends_only_if_it_is_idle_and_retains_much() {
        assert_eq!(read_with_pauses(limit_scan(numbers(), || 1 << 40), 59).await, [Ok(1), Ok(2), Ok(3)]);
        assert_eq!(read_with_pauses(limit_scan(numbers(), || 1 << 20), 3600).await, [Ok(1), Ok(2), Ok(3)]);
        let ended = read_with_pauses(limit_scan(numbers(), || 1 << 40), 61).await;
        assert_eq!(ended, [Ok(1), Ok(2), Err(ErrorKind::Unavailable)]);
    }

    #[tokio::test(start_paused = true)]
    async fn an_unread_watch_ends_without_a_gap() {
        assert_eq!(
            read_with_pauses(limit_watch(numbers()), 61).await,
            [Ok(1), Ok(2), Err(ErrorKind::Unavailable)]
        );
    }
}
