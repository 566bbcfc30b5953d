//! Announcements wake consumers when a dataset has a new version.
//!
//! A producer announces each new log entry through every [`Bus`] it has, and through the object `hints/announced` in the store. A consumer waits for
//! an [`AnnouncementWatcher`] and then reads the log, which alone decides about versions (rule R10). A duplicate, late, lost or forged announcement
//! therefore costs a request or some time, but never causes an error.
//!
//! [`InProcessBus`] connects producers and consumers of one process. The crates `hollowcast-nats` and `hollowcast-kafka` connect those of a fleet.
//! [`conformance`] tests other implementations.

mod announcement;
pub(crate) mod beside_bus;
pub mod conformance;
mod debounced;
mod error;
pub(crate) mod flush;
mod hint_writer;
mod in_process;
mod store;

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;

pub use announcement::Announcement;
pub(crate) use beside_bus::BusStatus;
pub(crate) use beside_bus::{SharedStatus, watch};
pub use error::AnnounceError;
pub(crate) use flush::FLUSH_TIMEOUT;
pub(crate) use hint_writer::HintWriter;
pub use in_process::InProcessBus;
pub(crate) use store::announce_in_store;
pub use store::{PollOptions, StoreWatcher};

use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// The longest time that a producer waits for an announcement, or for a note about a refusal. Both are only information.
/// The version is released already, and consumers also poll.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);

/// Carries announcements from producers to consumers.
#[async_trait]
pub trait Bus: Send + Sync {
    /// Announces a log entry.
    ///
    /// Entries are announced after they are confirmed (rule R4). If this fails, the producer continues, and consumers find the entry when they poll
    /// the store. The producer waits for the result, so a bus gives up after a few seconds.
    async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError>;

    /// Watches the announcements of `dataset` from now on. Also succeeds while the bus is down.
    fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher>;

    /// Waits until the announcements that are still queued have been delivered. Call it with a timeout before the process exits.
    ///
    /// An announcement may stay queued after [`Bus::announce`] has given up, for example while the client tries another server.
    ///
    /// # Errors
    /// As soon as waiting is useless, for example because the login was refused.
    async fn flush(&self) -> Result<(), AnnounceError> {
        Ok(())
    }
}

#[async_trait]
impl Bus for Arc<dyn Bus> {
    async fn announce(&self, announcement: &Announcement) -> Result<(), AnnounceError> {
        (**self).announce(announcement).await
    }

    fn watcher(&self, dataset: &Dataset) -> Box<dyn AnnouncementWatcher> {
        (**self).watcher(dataset)
    }

    async fn flush(&self) -> Result<(), AnnounceError> {
        (**self).flush().await
    }
}

/// Waits for announcements of a dataset.
#[async_trait]
pub trait AnnouncementWatcher: Send {
    /// Waits for the next announcement. Returns the newest one if there were several, and `None` if the watcher woke for another reason.
    ///
    /// - Each announcement since the creation of the watcher wakes it, but several may wake it together.
    /// - The watcher may wake without an announcement. It ignores the sequence: a lower one wakes it as well.
    /// - It never fails. If the bus is down, the watcher waits until the bus is back and wakes then, because it may have missed announcements.
    /// - If the future is dropped, no announcement is lost.
    async fn next(&mut self) -> Option<Announcement>;

    /// Whether announcements arrive at the moment. While they do not, the store is polled more often. A watcher also wakes when this changes.
    fn is_connected(&self) -> bool {
        true
    }

    /// Why announcements do not arrive, such as a refused login. `None` while they do, and during the first attempt to connect.
    ///
    /// A watcher also wakes when a problem begins. The text contains no secret.
    fn problem(&self) -> Option<String> {
        None
    }
}

/// Waits until `announcement` was `sent`, or gives up. A failure is only logged, because consumers also poll the log (rule R10).
pub(crate) async fn within_limit(
    dataset: &Dataset,
    announcement: &Announcement,
    sent: impl Future<Output = Result<(), AnnounceError>>,
) {
    let sequence = announcement.sequence;
    tokio::select! {
        biased;
        sent = sent => if let Err(error) = sent {
            tracing::warn!(%error, "log entry {sequence} could not be announced");
        },
        () = dataset.environment().clock.sleep(PATIENCE) => {
            tracing::warn!("log entry {sequence} could not be announced in {PATIENCE:?}");
        }
    }
}
