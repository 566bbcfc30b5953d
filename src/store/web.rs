//! Stores at `https://` and `http://`: the files of a mirror behind a web server or a CDN.
//!
//! Such a store answers only GET, and any answer may be an old copy from a cache.

#[cfg(feature = "web")]
mod client;
#[cfg(feature = "web")]
mod response;

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, future};
use object_store::path::Path;
use object_store::{
    CopyOptions, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};

use super::failure::refusal;
use super::{Dataset, Store, StoreError, join};
use crate::error::{Error, ErrorKind};
use crate::store::error::NewStoreError;

/// More than any tail object has. A longer answer is a page of the server.
const TAIL_BYTES: u64 = 1 << 20;

const NO_LIST: &str = "this needs a list of files, which a web server does not give; use the URL of the bucket or folder \
                       behind the server";
const NO_WRITE: &str =
    "a store at an https:// or http:// URL is read-only; use the URL of the dataset that the mirror copies";

/// Answers the requests of a store over HTTP. An absent or forbidden file is `NotFound`.
#[async_trait]
pub trait WebServer: fmt::Debug + Send + Sync + 'static {
    /// Sends one GET, and never repeats it.
    async fn get(&self, path: &Path, options: GetOptions) -> Result<GetResult>;
}

impl Store {
    /// The store below `prefix` on the server at `origin`.
    pub(super) fn on_web(origin: &str, prefix: Path, options: &[(&str, &str)]) -> Result<Self, StoreError> {
        let store = Self::web(join(origin, &prefix), connect(origin, options)?);
        Ok(Self { prefix, throttle: super::Throttle::of(origin), ..store })
    }
}

/// Methods of [`Store`] that only Hollowcast's own crates use.
pub trait WebStore {
    /// The read-only store that `server` serves at `url`.
    #[must_use]
    fn web(url: impl Into<String>, server: Arc<dyn WebServer>) -> Self;

    /// Tells whether the store is read over HTTP, so that it can be neither listed nor written.
    #[must_use]
    fn is_web(&self) -> bool;
}

impl WebStore for Store {
    fn web(url: impl Into<String>, server: Arc<dyn WebServer>) -> Self {
        Self { is_web: true, ..Self::new(url, Arc::new(ReadOnly(server))) }
    }

    fn is_web(&self) -> bool {
        self.is_web
    }
}

#[cfg(feature = "web")]
fn connect(origin: &str, options: &[(&str, &str)]) -> Result<Arc<dyn WebServer>, StoreError> {
    Ok(Arc::new(client::Client::new(origin, options)?))
}

#[cfg(not(feature = "web"))]
fn connect(origin: &str, _: &[(&str, &str)]) -> Result<Arc<dyn WebServer>, StoreError> {
    Err(StoreError::NotBuilt { url: origin.to_owned(), feature: "web" })
}

impl Dataset {
    /// Reads the stored bytes of the tail object of a mirror.
    pub(crate) async fn find_mirror_tail(&self) -> Result<Option<Bytes>, StoreError> {
        self.find_at(&self.path_of("mirror/tail"), TAIL_BYTES).await
    }

    /// The error for a dataset over HTTP whose tail is absent.
    pub(crate) fn no_mirror(&self) -> Error {
        let advice = "check the URL and the token, and that `hollowcast mirror` has copied a dataset there; a plain copy cannot \
                      be read over HTTP";
        Error::new(
            ErrorKind::NotFound,
            format!("the server has no mirror at {self}, or denies access: {advice}"),
        )
    }
}

/// Methods of [`Dataset`] that only Hollowcast's own crates use.
pub trait WebDataset {
    /// Tells whether the dataset is read over HTTP.
    #[must_use]
    fn is_web(&self) -> bool;

    /// Refuses a writer before it reads anything, also one that would find nothing to change.
    fn ensure_not_web(&self) -> Result<(), StoreError>;
}

impl WebDataset for Dataset {
    fn is_web(&self) -> bool {
        self.store().is_web
    }

    fn ensure_not_web(&self) -> Result<(), StoreError> {
        if self.is_web() { Err(StoreError::new(self.to_string(), 1, refusal(NO_WRITE))) } else { Ok(()) }
    }
}

/// Refuses all requests but GET.
#[derive(Debug)]
struct ReadOnly(Arc<dyn WebServer>);

impl fmt::Display for ReadOnly {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("a web server")
    }
}

#[async_trait]
impl ObjectStore for ReadOnly {
    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        self.0.get(path, options).await
    }

    fn list(&self, _: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        stream::once(future::err(refusal(NO_LIST))).boxed()
    }

    async fn list_with_delimiter(&self, _: Option<&Path>) -> Result<ListResult> {
        Err(refusal(NO_LIST))
    }

    async fn put_opts(&self, _: &Path, _: PutPayload, _: PutOptions) -> Result<PutResult> {
        Err(refusal(NO_WRITE))
    }

    async fn put_multipart_opts(&self, _: &Path, _: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        Err(refusal(NO_WRITE))
    }

    fn delete_stream(&self, paths: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        paths.map(|_| Err(refusal(NO_WRITE))).boxed()
    }

    async fn copy_opts(&self, _: &Path, _: &Path, _: CopyOptions) -> Result<()> {
        Err(refusal(NO_WRITE))
    }
}
