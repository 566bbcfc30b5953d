//! The end of a service on SIGTERM and Ctrl-C.

use std::io;

use hollowcast::internal::tasks;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// Returns a token that is cancelled when the process is told to end. A second signal ends it at once.
///
/// # Errors
/// The system refuses to report signals.
pub fn on_signal() -> io::Result<CancellationToken> {
    let signals = [signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?];
    let shutdown = CancellationToken::new();
    tokio::spawn(tasks::supervise("signals", (signals, shutdown.clone()), |(signals, requested)| {
        Box::pin(async move {
            if !requested.is_cancelled() {
                next(signals).await;
                // A panic must not lose the signal.
                let _ = tasks::catch_blocking("shutdown", || {
                    hollowcast::internal::fleet::expect_end();
                    tracing::info!("shutting down");
                });
                requested.cancel();
            }
            next(signals).await;
            std::process::exit(1);
        })
    }));
    Ok(shutdown)
}

async fn next([terminate, interrupt]: &mut [Signal; 2]) {
    tokio::select! {
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
}
