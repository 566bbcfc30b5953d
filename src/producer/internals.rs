//! The internal methods of [`Producer`].

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Producer;

/// Methods of [`Producer`] that only Hollowcast's own crates use.
pub trait ProducerNotices {
    /// Tells whether the stored rules have changed since the last cycle, so that a refused version is worth another try. Costs a request.
    fn has_new_rules(&mut self) -> BoxFuture<'_, bool>;

    /// Tells once that [`Producer::restore`] has found a new pin of everyone, so that a refused version is worth
    /// another try.
    fn notices_new_pin(&mut self) -> bool;
}

impl ProducerNotices for Producer {
    fn has_new_rules(&mut self) -> BoxFuture<'_, bool> {
        let Self { settings, log, newest, .. } = self;
        settings.rules.have_changed(log.tail(), newest).map(|changed| changed.unwrap_or(false)).boxed()
    }

    fn notices_new_pin(&mut self) -> bool {
        let pinned = self.entry.fallback_version();
        std::mem::replace(&mut self.known_pin, pinned) != pinned && pinned.is_some()
    }
}
