//! Reading and writing the objects of a dataset.

use std::ops::Range;
use std::sync::Arc;
use std::time::SystemTime;

use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryFutureExt};
use object_store::path::Path;
use object_store::{
    Attributes, GetOptions, GetRange, GetResult, ObjectMeta, ObjectStore, ObjectStoreExt, PutMode,
    PutOptions, PutPayload,
};

use super::Dataset;
use super::body;
use super::error::StoreError;
use super::failure::is_beyond_end;
use super::local::NoHardLinks;
use super::name::{ObjectKind, ObjectName};
use super::throttle::Running;
use crate::store::dataset::DatasetInternals;

/// The result of a create.
#[derive(Debug)]
pub enum CreateOutcome {
    /// The object was created.
    Created,
    /// The store reported an error. The object may exist, may appear later, or may never exist.
    Unknown(object_store::Error),
}

/// An object found by a LIST.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListedObject {
    /// The name.
    pub name: ObjectName,
    /// The length in bytes.
    pub bytes: u64,
    /// The time of the last write, by the store's clock.
    pub modified: SystemTime,
}

impl Dataset {
    fn client(&self) -> &Arc<dyn ObjectStore> {
        self.store().client()
    }

    /// Sends one request that creates the object at `path` if it does not exist.
    pub(super) async fn send_create(
        &self,
        path: &Path,
        payload: PutPayload,
        attributes: Attributes,
    ) -> object_store::Result<()> {
        let options = PutOptions { mode: PutMode::Create, attributes, ..PutOptions::default() };
        match self.client().put_opts(path, payload, options).await {
            Err(error) if self.store().is_local => Err(NoHardLinks::mark(error)),
            answer => answer.map(drop),
        }
    }

    pub(super) async fn get_at(&self, path: &Path, limit: u64) -> Result<Bytes, StoreError> {
        let read = async |path: &Path| {
            let found = self.traffic.watch(self.client().get(path).await?);
            Ok(if found.meta.size > limit { Err(found.meta.size) } else { Ok(body::read(found).await?) })
        };
        let bytes = self.retry(path, || read(path)).await?;
        bytes.map_err(|found| StoreError::TooLarge { object: self.store().describe(path), limit, found })
    }

    /// The path of an object or a folder that has no [`ObjectName`], such as `mirror/tail`.
    pub(crate) fn path_of(&self, name: &str) -> Path {
        self.root().parts().chain(name.split('/').map(Into::into)).collect()
    }

    /// As [`Dataset::find`], by the path of the object.
    pub(crate) async fn find_at(&self, path: &Path, limit: u64) -> Result<Option<Bytes>, StoreError> {
        match self.get_at(path, limit).await {
            Err(error) if error.is_not_found() => Ok(None),
            found => found.map(Some),
        }
    }

    /// Like [`Dataset::find`], but an object beyond the `limit` counts as missing. For objects whose readers ignore damaged ones, such as hints.
    pub(crate) async fn find_unless_too_large(
        &self,
        name: &ObjectName,
        limit: u64,
    ) -> Result<Option<Bytes>, StoreError> {
        match self.find(name, limit).await {
            Err(StoreError::TooLarge { .. }) => Ok(None),
            found => found,
        }
    }

    /// Reads the bytes of `range` piece by piece, as they arrive. Sends one request and never repeats it. A shorter object has fewer bytes.
    pub(crate) fn pieces(
        &self,
        name: &ObjectName,
        range: Range<u64>,
    ) -> BoxStream<'static, object_store::Result<Bytes>> {
        let (dataset, name) = (self.clone(), *name);
        let answer = async move {
            let (found, running) = dataset.request_range(&name, range).await?;
            // The request counts as running until the stream is dropped.
            Ok::<_, object_store::Error>(body::pieces(found).inspect(move |_| {
                let _ = &running;
            }))
        };
        answer.try_flatten_stream().boxed()
    }

    /// Reads the bytes of `range`, or returns the length of a shorter object.
    async fn read_range(
        &self,
        name: &ObjectName,
        range: Range<u64>,
    ) -> object_store::Result<Result<Bytes, u64>> {
        match self.get_bounded(name, range.clone()).await {
            Ok(bytes) if bytes.len() as u64 == range.end - range.start => Ok(Ok(bytes)),
            Ok(bytes) => Ok(Err(range.start + bytes.len() as u64)),
            // Not every store says how long the object is.
            Err(error) if is_beyond_end(&error) => match self.client().head(&self.path(name)).await {
                Ok(object) if object.size < range.end => Ok(Err(object.size)),
                _ => Err(error),
            },
            Err(error) => Err(error),
        }
    }

    pub(super) async fn get_bounded(
        &self,
        name: &ObjectName,
        range: Range<u64>,
    ) -> object_store::Result<Bytes> {
        let (found, _running) = self.request_range(name, range).await?;
        body::read(found).await
    }

    /// Sends one request, as soon as the throttle of the store allows it.
    async fn request_range(
        &self,
        name: &ObjectName,
        range: Range<u64>,
    ) -> object_store::Result<(GetResult, Running)> {
        let running = self.store().throttle.admit(name).await;
        let options = GetOptions { range: Some(GetRange::Bounded(range)), ..GetOptions::default() };
        let answer = self.client().get_opts(&self.path(name), options).await;
        running.note(&answer);
        Ok((self.traffic.watch(answer?), running))
    }

    /// Returns when the object at `path` was last written, by the store's clock.
    pub(crate) async fn written_at(&self, path: &Path) -> Result<SystemTime, StoreError> {
        Ok(self.retry(path, || self.client().head(path)).await?.last_modified.into())
    }

    pub(crate) async fn delete_at(&self, path: &Path) -> Result<(), StoreError> {
        match self.retry(path, || self.client().delete(path)).await {
            Err(error) if error.is_not_found() => Ok(()),
            other => other,
        }
    }

    /// Describes an object of a listing, if it belongs to this dataset and is of this kind.
    pub(super) fn listed(&self, kind: ObjectKind, object: &ObjectMeta) -> Option<ListedObject> {
        let name = self.name_of(&object.location).filter(|name| name.kind() == kind)?;
        Some(ListedObject { name, bytes: object.size, modified: object.last_modified.into() })
    }

    /// The name of the object at `path`, if it belongs to this dataset.
    pub(super) fn name_of(&self, path: &Path) -> Option<ObjectName> {
        let parts: Vec<_> = path.prefix_match(self.root())?.collect();
        let parts: Vec<_> = parts.iter().map(AsRef::as_ref).collect();
        ObjectName::parse(&parts.join("/"))
    }

    pub(super) fn folder(&self, kind: ObjectKind) -> Path {
        self.root().clone().join(kind.folder())
    }
}

/// Access to the objects of a [`Dataset`]. Transient errors are retried.
pub trait DatasetObjects {
    /// The path of an object in the store's client.
    #[must_use]
    fn path(&self, name: &ObjectName) -> Path;

    /// The place of an object, for messages.
    #[must_use]
    fn place(&self, name: &ObjectName) -> String;

    /// Writes an object and replaces an older one.
    async fn put(&self, name: &ObjectName, payload: impl Into<PutPayload>) -> Result<(), StoreError>;

    /// Creates an object if it does not exist. Sends one request and never repeats it: the caller has to resolve an unclear reply (rule R2).
    async fn create(&self, name: &ObjectName, payload: impl Into<PutPayload>) -> CreateOutcome;

    /// Reads an object. One of more than `limit` bytes is refused before it is read.
    async fn get(&self, name: &ObjectName, limit: u64) -> Result<Bytes, StoreError>;

    /// Reads an object, or returns `None` if it does not exist.
    async fn find(&self, name: &ObjectName, limit: u64) -> Result<Option<Bytes>, StoreError>;

    /// Reads exactly the bytes of `range`. A shorter object is [`StoreError::Truncated`].
    async fn get_range(&self, name: &ObjectName, range: Range<u64>) -> Result<Bytes, StoreError>;

    /// Returns the length of an object in bytes.
    async fn length(&self, name: &ObjectName) -> Result<u64, StoreError>;

    /// Deletes an object. Succeeds if it does not exist.
    async fn delete(&self, name: &ObjectName) -> Result<(), StoreError>;

    /// Lists the objects of a kind, or those whose names sort after `after`, in no particular order. Costs one request for each 1,000 objects.
    async fn list(
        &self,
        kind: ObjectKind,
        after: Option<&ObjectName>,
    ) -> Result<Vec<ListedObject>, StoreError>;

    /// Folds the objects of [`Dataset::list`] in constant memory. A LIST that fails half-way may start again from `start`.
    ///
    /// # Panics
    ///
    /// If `after` is of another kind.
    async fn fold_list<T>(
        &self,
        kind: ObjectKind,
        after: Option<&ObjectName>,
        start: impl Fn() -> T,
        step: impl Fn(T, ListedObject) -> T,
    ) -> Result<T, StoreError>;
}

impl DatasetObjects for Dataset {
    fn path(&self, name: &ObjectName) -> Path {
        self.folder(name.kind()).join(name.file())
    }

    fn place(&self, name: &ObjectName) -> String {
        self.store().describe(&self.path(name))
    }

    async fn put(&self, name: &ObjectName, payload: impl Into<PutPayload>) -> Result<(), StoreError> {
        let (path, payload) = (self.path(name), payload.into());
        self.retry(&path, || self.client().put(&path, payload.clone())).await?;
        Ok(())
    }

    async fn create(&self, name: &ObjectName, payload: impl Into<PutPayload>) -> CreateOutcome {
        match self.send_create(&self.path(name), payload.into(), Attributes::new()).await {
            Ok(()) => CreateOutcome::Created,
            Err(error) => CreateOutcome::Unknown(error),
        }
    }

    async fn get(&self, name: &ObjectName, limit: u64) -> Result<Bytes, StoreError> {
        if let Some(bytes) = self.read_ahead.object(name, limit).await {
            return Ok(bytes);
        }
        self.get_at(&self.path(name), limit).await
    }

    async fn find(&self, name: &ObjectName, limit: u64) -> Result<Option<Bytes>, StoreError> {
        match self.get(name, limit).await {
            Err(error) if error.is_not_found() => Ok(None),
            other => other.map(Some),
        }
    }

    async fn get_range(&self, name: &ObjectName, range: Range<u64>) -> Result<Bytes, StoreError> {
        let path = self.path(name);
        if range.is_empty() {
            return Ok(Bytes::new());
        }
        let bytes = self.retry(&path, || self.read_range(name, range.clone())).await?;
        bytes.map_err(|found| StoreError::Truncated {
            object: self.store().describe(&path),
            expected: range.end,
            found,
        })
    }

    async fn length(&self, name: &ObjectName) -> Result<u64, StoreError> {
        let path = self.path(name);
        Ok(self.retry(&path, || self.client().head(&path)).await?.size)
    }

    async fn delete(&self, name: &ObjectName) -> Result<(), StoreError> {
        self.delete_at(&self.path(name)).await
    }

    async fn list(
        &self,
        kind: ObjectKind,
        after: Option<&ObjectName>,
    ) -> Result<Vec<ListedObject>, StoreError> {
        let found = |mut all: Vec<ListedObject>, one| {
            all.push(one);
            all
        };
        self.fold_list(kind, after, Vec::new, found).await
    }

    async fn fold_list<T>(
        &self,
        kind: ObjectKind,
        after: Option<&ObjectName>,
        start: impl Fn() -> T,
        step: impl Fn(T, ListedObject) -> T,
    ) -> Result<T, StoreError> {
        assert!(after.is_none_or(|after| after.kind() == kind), "a LIST starts within its own kind");
        let (folder, after) = (self.folder(kind), after.map(|name| self.path(name)));
        let fold = |folded, object: ObjectMeta| match self.listed(kind, &object) {
            Some(listed) => step(folded, listed),
            None => folded,
        };
        self.fold_objects(&folder, after.as_ref(), start, fold).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::identifiers::{Attempt, Sequence, Version};
    use crate::store::dataset::DatasetInternals;
    use crate::store::faulty::{Faults, FaultyStore, environment};

    const NAME: ObjectName = ObjectName::Snapshot { version: Version(3), attempt: Attempt(7) };
    const PATH: &str = "sets/movies/snapshots/00000000000000000003-0000000000000007";

    fn dataset(faults: Faults) -> (Arc<FaultyStore>, Dataset) {
        let store = Arc::new(FaultyStore::new(5, faults));
        let dataset = crate::store::faulty::dataset(&store, "sets/movies", environment(5));
        (store, dataset)
    }

    #[tokio::test(start_paused = true)]
    async fn objects_lie_below_the_dataset() {
        let (store, dataset) = dataset(Faults::none());
        dataset.put(&NAME, Bytes::from_static(b"0123456789")).await.expect("puts");
        assert_eq!(store.requests(), [format!("PUT {PATH}")]);
        assert_eq!(dataset.name(), "movies");
        assert_eq!(dataset.length(&NAME).await.expect("there"), 10);
        assert_eq!(dataset.get(&NAME, 10).await.expect("there"), "0123456789");
        assert_eq!(dataset.get_range(&NAME, 3..5).await.expect("there"), "34");
        assert_eq!(dataset.get_range(&NAME, 77..77).await.expect("nothing asked"), "");
        dataset.delete(&NAME).await.expect("deletes");
        dataset.delete(&NAME).await.expect("deleted already");
        assert_eq!(dataset.find(&NAME, 10).await.expect("answers"), None);
    }

    #[tokio::test(start_paused = true)]
    async fn an_object_longer_or_shorter_than_it_may_be_is_corrupt_and_named() {
        let (_, dataset) = dataset(Faults::none());
        dataset.put(&NAME, Bytes::from_static(b"0123456789")).await.expect("puts");
        for error in [
            dataset.get(&NAME, 9).await.expect_err("too large"),
            dataset.get_range(&NAME, 5..11).await.expect_err("ends within"),
            dataset.get_range(&NAME, 10..11).await.expect_err("ends before"),
        ] {
            assert_eq!(error.kind(), ErrorKind::Corrupt, "{error}");
            assert!(error.to_string().contains(PATH) && error.to_string().contains("10"), "{error}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_absent_object_is_not_asked_for_twice() {
        let (store, dataset) = dataset(Faults::none());
        let error = dataset.get(&NAME, 10).await.expect_err("absent");
        assert_eq!(error.kind(), ErrorKind::NotFound);
        assert!(error.to_string().contains(PATH), "{error}");
        assert_eq!(store.requests().len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn failures_are_retried_with_growing_delays_and_in_the_end_reported_semantics_20() {
        let (store, dataset) = dataset(Faults { request_fails: 100, ..Faults::none() });
        let clock = Arc::clone(&dataset.environment().clock);
        let begun = clock.monotonic();
        let error = dataset.get(&NAME, 10).await.expect_err("never answers");
        assert_eq!(error.kind(), ErrorKind::Unavailable);
        let tries = store.requests().len();
        assert!(error.to_string().contains(&format!("{tries} tries")), "{error}");
        // Six delays grow to 2 s, each further one lasts 2 s, and a random part up to doubles them.
        assert!((5 + 30 / 4..=7 + 30 / 2).contains(&tries), "{tries} tries");
        let waited = clock.monotonic().saturating_sub(begun).as_secs();
        assert!((26..=30).contains(&waited), "waited {waited} s");
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_that_is_busy_in_a_third_of_all_cases_serves_every_request() {
        let (_, dataset) = dataset(Faults { request_fails: 30, ..Faults::none() });
        for _ in 0..1000 {
            dataset.put(&NAME, Bytes::from_static(b"0123456789")).await.expect("puts");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_range_beyond_the_end_costs_a_second_request() {
        let (store, dataset) = dataset(Faults::none());
        dataset.put(&NAME, Bytes::from_static(b"0123456789")).await.expect("puts");
        store.forget_requests();
        dataset.get_range(&NAME, 10..11).await.expect_err("begins at the end");
        assert_eq!(store.requests(), [format!("GET {PATH}"), format!("HEAD {PATH}")]);
        store.forget_requests();
        store.set(Faults { request_fails: 100, ..Faults::none() });
        dataset.get_range(&NAME, 0..1).await.expect_err("never answers");
        assert!(store.requests().iter().all(|request| request.starts_with("GET")), "{:?}", store.requests());
    }

    #[tokio::test(start_paused = true)]
    async fn a_create_is_sent_once_whatever_comes_back_r2() {
        let (store, dataset) = dataset(Faults { create_fails_before: 100, ..Faults::none() });
        let entry = ObjectName::LogEntry(Sequence(1));
        assert!(matches!(dataset.create(&entry, Bytes::new()).await, CreateOutcome::Unknown(_)));
        assert_eq!(store.requests().len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_list_is_complete_despite_failures_and_passes_strangers_over() {
        let (store, dataset) = dataset(Faults { request_fails: 30, detours: 2, ..Faults::none() });
        let name = |number| ObjectName::LogEntry(Sequence(number));
        for number in 1..=40 {
            dataset.put(&name(number), Bytes::from_static(b"x")).await.expect("puts");
        }
        for stranger in ["log/readme", "log/deep/00000000000000000099", "logs/00000000000000000099"] {
            let path = Path::parse(format!("sets/movies/{stranger}")).expect("a path");
            while store.put(&path, "x".into()).await.is_err() {}
        }
        for (after, expected) in [(0, 40), (30, 10), (40, 0), (u64::MAX, 0)] {
            let mut found = dataset.list(ObjectKind::Log, Some(&name(after))).await.expect("lists");
            found.sort_by_key(|listed| listed.name);
            let found: Vec<_> = found.iter().map(|listed| (listed.name, listed.bytes)).collect();
            let expected: Vec<_> = (41 - expected..=40).map(|number| (name(number), 1)).collect();
            assert_eq!(found, expected, "after {after}");
        }
        assert_eq!(dataset.list(ObjectKind::Log, None).await.expect("lists").len(), 40);
        assert!(dataset.list(ObjectKind::Deltas, None).await.expect("lists").is_empty());
    }
}
