//! A store in memory that counts what it is asked for, and whose listings cost only what they return.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};

/// Clones share their objects and their count.
#[derive(Clone, Debug, Default)]
pub(crate) struct CountingStore {
    objects: Arc<InMemory>,
    /// `InMemory` passes all objects of a folder in each listing.
    index: Arc<Mutex<BTreeMap<Path, ObjectMeta>>>,
    cost: Arc<AtomicU64>,
}

impl CountingStore {
    /// Returns the number of requests and listed objects since the last call.
    pub(crate) fn take_cost(&self) -> u64 {
        self.cost.swap(0, Ordering::SeqCst)
    }

    fn count(&self, cost: usize) {
        self.cost.fetch_add(cost as u64, Ordering::SeqCst);
    }
}

impl fmt::Display for CountingStore {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("CountingStore")
    }
}

#[async_trait]
impl ObjectStore for CountingStore {
    async fn put_opts(&self, path: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        self.count(1);
        let result = self.objects.put_opts(path, payload, options).await?;
        let object = self.objects.head(path).await?;
        self.index.lock().unwrap().insert(path.clone(), object);
        Ok(result)
    }

    async fn put_multipart_opts(
        &self,
        path: &Path,
        _: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        panic!("{path} is too large for this store")
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        self.count(1);
        self.objects.get_opts(path, options).await
    }

    fn delete_stream(&self, paths: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let store = self.clone();
        let forget = move |path: &Path| {
            store.count(1);
            store.index.lock().unwrap().remove(path);
        };
        self.objects.delete_stream(paths).inspect_ok(forget).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.list_with_offset(prefix, &prefix.cloned().unwrap_or_default())
    }

    fn list_with_offset(
        &self,
        prefix: Option<&Path>,
        offset: &Path,
    ) -> BoxStream<'static, Result<ObjectMeta>> {
        let (index, prefix) = (self.index.lock().unwrap(), prefix.cloned().unwrap_or_default());
        let after = index.range((Bound::Excluded(offset), Bound::Unbounded)).map(|(_, object)| object);
        let listed: Vec<_> =
            after.take_while(|object| object.location.prefix_matches(&prefix)).cloned().collect();
        self.count(1 + listed.len());
        stream::iter(listed).map(Ok).boxed()
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.count(1);
        self.objects.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, _: &Path, _: CopyOptions) -> Result<()> {
        panic!("{from} is copied, which the library never does")
    }
}
