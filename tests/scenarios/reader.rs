//! A thread that reads a consumer while a test changes the dataset.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use hollowcast::{Consumer, State, Version};

use crate::waiting::until;

/// A consumer, and a thread that checks its current state again and again.
pub(crate) struct Reader {
    pub(crate) consumer: Arc<Consumer>,
    passes: Arc<AtomicU64>,
    /// Dropping it ends the thread.
    stop: Sender<()>,
    thread: JoinHandle<()>,
}

impl Reader {
    pub(crate) fn start(consumer: Consumer, check: impl Fn(&State) + Send + 'static) -> Self {
        let (consumer, passes, (stop, stopped)) =
            (Arc::new(consumer), Arc::<AtomicU64>::default(), channel());
        let (read, counted) = (Arc::clone(&consumer), Arc::clone(&passes));
        let thread = std::thread::spawn(move || {
            while stopped.recv_timeout(Duration::from_micros(200)) == Err(RecvTimeoutError::Timeout) {
                check(&read.read());
                counted.fetch_add(1, Ordering::SeqCst);
            }
        });
        Self { consumer, passes, stop, thread }
    }

    /// Waits until the consumer is at `version`, without a refresh, and the thread has checked that state.
    pub(crate) async fn reaches(&self, version: Version) {
        until(|| self.consumer.read().version() == version).await;
        // The pass that is under way may have begun with the state before.
        let enough = self.passes.load(Ordering::SeqCst) + 2;
        until(|| self.passes.load(Ordering::SeqCst) >= enough || self.thread.is_finished()).await;
        assert!(!self.thread.is_finished(), "a check has failed");
    }

    pub(crate) fn stop(self) {
        drop(self.stop);
        self.thread.join().expect("all checks pass");
    }
}
