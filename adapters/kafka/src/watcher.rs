//! Wakes consumers.

use std::mem::{discriminant, replace};
use std::sync::Arc;

use async_trait::async_trait;
use futures::FutureExt;
use hollowcast::Dataset;
use hollowcast::announce::{Announcement, AnnouncementWatcher, Bus, InProcessBus};
use rdkafka::Message;
use tokio::sync::watch;

/// Whether announcements arrive.
pub(crate) enum Connection {
    Starting,
    Working,
    /// Holds the cause.
    Broken(String),
}

/// The watchers of a process.
pub(crate) struct Watchers {
    /// Distributes the announcements within the process.
    bus: InProcessBus,
    connection: watch::Sender<Connection>,
}

impl Watchers {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self { bus: InProcessBus::new(), connection: watch::channel(Connection::Starting).0 })
    }

    /// Watches `dataset`.
    pub(crate) fn watch(self: &Arc<Self>, dataset: &Dataset) -> Watcher {
        let announced = self.bus.watcher(dataset);
        Watcher { announced, connection: self.connection.subscribe(), _watchers: Arc::clone(self) }
    }

    /// Wakes the watchers of the dataset that `message` announces.
    pub(crate) fn wake(&self, message: &impl Message) {
        let Some(payload) = message.payload() else { return };
        match Announcement::decode(payload) {
            // It never waits.
            Ok(announcement) => drop(self.bus.announce(&announcement).now_or_never()),
            Err(error) => {
                tracing::warn!(%error, "record {} of {} is ignored", message.offset(), message.topic());
            }
        }
    }

    /// Notes whether announcements arrive. A change wakes all watchers, unless only the cause has changed.
    pub(crate) fn set_connection(&self, new: Connection) {
        self.connection.send_if_modified(|state| discriminant(&new) != discriminant(&replace(state, new)));
    }
}

/// Watches a dataset.
pub(crate) struct Watcher {
    announced: Box<dyn AnnouncementWatcher>,
    connection: watch::Receiver<Connection>,
    /// Keeps the senders.
    _watchers: Arc<Watchers>,
}

#[async_trait]
impl AnnouncementWatcher for Watcher {
    async fn next(&mut self) -> Option<Announcement> {
        tokio::select! {
            biased;
            announcement = self.announced.next() => announcement,
            _ = self.connection.changed() => None,
        }
    }

    fn is_connected(&self) -> bool {
        matches!(*self.connection.borrow(), Connection::Working)
    }

    fn problem(&self) -> Option<String> {
        match &*self.connection.borrow() {
            Connection::Broken(cause) => Some(cause.clone()),
            Connection::Starting | Connection::Working => None,
        }
    }
}
