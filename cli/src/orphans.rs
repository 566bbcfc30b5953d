//! Collects ended processes that a service has not started itself.
//!
//! In a container, the service is process 1 and inherits each process whose parent has ended. They would stay as zombies.
//!
//! Linux makes them children of the main thread, and the services start their commands on other threads. So waiting only for the children of the
//! main thread takes no exit status away from Tokio.

use rustix::process::{WaitOptions, wait};
use tokio::signal::unix::{SignalKind, signal};

/// `__WNOTHREAD` of wait(2): ignores the children of other threads.
const OF_THIS_THREAD: WaitOptions = WaitOptions::from_bits_retain(0x2000_0000);

/// Runs `service`, and collects orphans meanwhile. Must run on the main thread.
pub(crate) async fn collected_during<T>(service: impl Future<Output = T>) -> T {
    tokio::select! {
        result = service => result,
        never = collect() => match never {},
    }
}

async fn collect() -> std::convert::Infallible {
    // A service that cannot receive signals reports that itself.
    if let Ok(mut ended) = signal(SignalKind::child()) {
        loop {
            // One signal can stand for many processes.
            while let Ok(Some(_)) = wait(WaitOptions::NOHANG | OF_THIS_THREAD) {}
            if ended.recv().await.is_none() {
                break;
            }
        }
    }
    std::future::pending().await
}
