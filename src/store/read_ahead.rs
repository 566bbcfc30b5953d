//! Requests that are sent before anybody needs their answer.
//!
//! An announcement names the objects that a refresh will probably read after the log. They are requested while the log is listed, and
//! [`Dataset::get`] and [`Dataset::take_head`] then find the answer here. Whatever is missing here is requested as usual, so a wrong announcement costs requests that
//! nobody needed, and nothing else.
//!
//! Only objects with a unique name are read ahead: manifests and blobs, whose hash the log or a manifest confirms.

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use tokio_util::task::AbortOnDropHandle;

use super::{Dataset, ObjectName};

/// The requests of the last announcement. Clones of a dataset share them.
#[derive(Debug, Default)]
pub(super) struct ReadAhead {
    heads: Mutex<Vec<Head>>,
    /// The tail object that has woken a consumer over HTTP. A second request might reach a cache with an older one.
    polled: Mutex<Option<Bytes>>,
}

/// The first bytes of an object.
#[derive(Debug)]
struct Head {
    name: ObjectName,
    /// The number of requested bytes. If there are fewer, the object ends there.
    length: u64,
    bytes: AbortOnDropHandle<Option<Bytes>>,
}

impl ReadAhead {
    /// Removes the request for `name` and waits for its answer. Returns the bytes, and whether they are the complete object.
    async fn take(&self, name: &ObjectName) -> Option<(Bytes, bool)> {
        let head = {
            let mut heads = self.heads.lock().unwrap_or_else(PoisonError::into_inner);
            let at = heads.iter().position(|head| head.name == *name)?;
            heads.swap_remove(at)
        };
        let bytes = head.bytes.await.ok()??;
        let is_complete = (bytes.len() as u64) < head.length;
        Some((bytes, is_complete))
    }

    /// Returns the complete object if it was read ahead and has at most `limit` bytes.
    pub(super) async fn object(&self, name: &ObjectName, limit: u64) -> Option<Bytes> {
        let (bytes, is_complete) = self.take(name).await?;
        (is_complete && bytes.len() as u64 <= limit).then_some(bytes)
    }
}

impl Dataset {
    /// The same dataset, with requests of its own that are read ahead. Clones share theirs.
    #[must_use]
    pub(crate) fn reading_ahead_alone(mut self) -> Self {
        self.read_ahead = Arc::default();
        self
    }

    /// Leaves the tail object that a poll has read for the next search of the tail.
    pub(crate) fn keep_polled(&self, bytes: Option<Bytes>) {
        *self.read_ahead.polled.lock().unwrap_or_else(PoisonError::into_inner) = bytes;
    }

    /// Removes the object of [`Dataset::keep_polled`].
    pub(crate) fn take_polled(&self) -> Option<Bytes> {
        self.read_ahead.polled.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Returns the first bytes of an object, if at least `least` of them were read ahead.
    pub(crate) async fn take_head(&self, name: &ObjectName, least: u64) -> Option<Bytes> {
        let (bytes, _) = self.read_ahead.take(name).await?;
        (bytes.len() as u64 >= least).then_some(bytes)
    }

    /// Requests the first bytes of objects that will probably be read soon: their names and the number of bytes. Forgets the earlier requests.
    pub(crate) fn read_ahead(&self, objects: impl IntoIterator<Item = (ObjectName, u64)>) {
        let request = |(name, length)| {
            // The request must not keep itself alive.
            let dataset = self.clone().reading_ahead_alone();
            let read = async move { dataset.get_bounded(&name, 0..length).await.ok() };
            Head { name, length, bytes: AbortOnDropHandle::new(tokio::spawn(read)) }
        };
        let heads = objects.into_iter().map(request).collect();
        *self.read_ahead.heads.lock().unwrap_or_else(PoisonError::into_inner) = heads;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identifiers::{Attempt, Version};
    use crate::store::faulty::{Faults, FaultyStore, environment};
    use crate::store::objects::DatasetObjects;

    const NAME: ObjectName = ObjectName::Manifest { version: Version(3), attempt: Attempt(7) };

    async fn dataset() -> (Arc<FaultyStore>, Dataset) {
        let store = Arc::new(FaultyStore::new(5, Faults::none()));
        let dataset = crate::store::faulty::dataset(&store, "movies", environment(5));
        dataset.put(&NAME, Bytes::from_static(b"0123456789")).await.expect("puts");
        store.forget_requests();
        (store, dataset)
    }

    #[tokio::test(start_paused = true)]
    async fn an_object_that_was_read_ahead_is_not_requested_again() {
        let (store, dataset) = dataset().await;
        dataset.read_ahead([(NAME, 11)]);
        assert_eq!(dataset.get(&NAME, 10).await.expect("there"), "0123456789");
        assert_eq!(store.requests().len(), 1);
        dataset.read_ahead([(NAME, 4)]);
        assert_eq!(dataset.take_head(&NAME, 3).await.expect("there"), "0123");
        assert_eq!(store.requests().len(), 2);
        assert_eq!(dataset.take_head(&NAME, 3).await, None, "an answer is used once");
    }

    #[tokio::test(start_paused = true)]
    async fn bytes_that_were_not_read_ahead_are_requested() {
        let (store, dataset) = dataset().await;
        for length in [4, 10] {
            dataset.read_ahead([(NAME, length)]);
            assert_eq!(dataset.get(&NAME, 10).await.expect("there"), "0123456789", "it may be longer");
        }
        dataset.read_ahead([(NAME, 4)]);
        assert_eq!(dataset.take_head(&NAME, 5).await, None);
        assert_eq!(store.requests().len(), 5);
        dataset.read_ahead([(NAME, 11)]);
        assert!(dataset.get(&NAME, 9).await.is_err(), "the limit is kept");
    }

    /// An object can appear a moment after it was announced.
    #[tokio::test(start_paused = true)]
    async fn an_object_that_was_absent_is_requested_again() {
        let (_, dataset) = dataset().await;
        let later = ObjectName::Manifest { version: Version(4), attempt: Attempt(8) };
        dataset.read_ahead([(later, 100)]);
        tokio::task::yield_now().await;
        dataset.put(&later, Bytes::from_static(b"there")).await.expect("puts");
        assert_eq!(dataset.get(&later, 100).await.expect("there"), "there");
    }
}
