//! Files that other programs wrote to a store, as input for a producer.
//!
//! Files are read by code that blocks, also within a cycle. So these functions block too, and their requests run on a runtime of their own.

use std::fs::File;
use std::io::Write;
use std::sync::{OnceLock, mpsc};

use futures::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use object_store::{GetOptions, GetRange, ObjectMeta, ObjectStore};
use tokio::runtime::Runtime;

use super::{Dataset, Store, StoreError, body};
use crate::error::{Error, ErrorKind, Result};
use crate::workers;

/// The number of files that are downloaded at a time.
const DOWNLOADS: usize = 4;

/// The number of bytes that one request asks for.
const PART_BYTES: u64 = 8 << 20;

static RUNTIME: OnceLock<Runtime> = OnceLock::new();

/// The files of a bucket. It wraps a dataset for its retries.
#[derive(Clone, Debug)]
pub struct ForeignFiles(Dataset);

/// A file as it was listed. It differs from each other content of the same path.
#[derive(Clone, Debug, PartialEq)]
pub struct ForeignFile(ObjectMeta);

impl ForeignFile {
    /// The length in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.0.size
    }

    /// The time of the last write, in milliseconds since 1970.
    #[must_use]
    pub fn modified_ms(&self) -> i64 {
        self.0.last_modified.timestamp_millis()
    }
}

impl ForeignFiles {
    /// The files in the bucket `url`, which has no path. See [`Store::open`].
    pub fn open(url: &str, options: &[(&str, &str)]) -> Result<Self> {
        let store = Store::open(url, options)?;
        if store.is_web {
            return Err(
                StoreError::url(url, "files are not read from web servers; download them first").into()
            );
        }
        Ok(Self(Dataset::new(store, Path::default())))
    }

    /// Returns the paths of the files at any depth below `path`, or else of the file at `path`.
    ///
    /// The folders directly below `path` come without a file, because in some stores they can be empty.
    pub fn list(&self, path: &str) -> Result<Vec<(String, Option<ForeignFile>)>> {
        let invalid = |_| StoreError::url(path, "a path in a bucket cannot have . or .. as a part");
        let (bucket, path) = (self.0.clone(), Path::parse(path).map_err(invalid)?);
        wait_for(async move {
            let top = bucket.list_children(&path).await?;
            let mut files = top.objects;
            if !top.folders.is_empty() {
                files = bucket.list_objects(&path).await?;
            } else if files.is_empty() && path.filename().is_some() {
                let options = GetOptions { head: true, ..as_stored(&bucket) };
                match bucket.retry(&path, || bucket.store().client().get_opts(&path, options.clone())).await {
                    Err(error) if error.is_not_found() => {}
                    file => files.push(file?.meta),
                }
            }
            let folders = top.folders.into_iter().map(|folder| (folder.to_string(), None));
            let files = files.into_iter().map(|file| (file.location.to_string(), Some(ForeignFile(file))));
            Ok(folders.chain(files).collect())
        })
    }

    /// Copies files to unnamed temporary ones, in their order. A file that has changed since it was listed has no copy.
    pub fn download(&self, files: Vec<ForeignFile>) -> Result<Vec<Option<File>>> {
        let bucket = self.0.clone();
        let downloads = stream::iter(files).map(move |file| download(bucket.clone(), file.0));
        wait_for(downloads.buffered(DOWNLOADS).try_collect::<Vec<_>>())
    }
}

/// Marks a request that accepts gzip.
#[derive(Clone, Copy)]
pub(super) struct AcceptsGzip;

/// The options that get the bytes of a file as they are stored.
///
/// Google unpacks a file with `Content-Encoding: gzip` unless the request accepts gzip, and then sends neither
/// its length nor a range. Other servers might take the header as leave to compress.
fn as_stored(bucket: &Dataset) -> GetOptions {
    let mut options = GetOptions::default();
    if bucket.store().url().starts_with("gs://") {
        options.extensions.insert(AcceptsGzip);
    }
    options
}

async fn download(bucket: Dataset, file: ObjectMeta) -> Result<Option<File>> {
    let unwritten = |error: std::io::Error| {
        let (file, folder) = (bucket.store().describe(&file.location), std::env::temp_dir());
        let advice = format!("free space in {} or set TMPDIR", folder.display());
        Error::new(ErrorKind::Unavailable, format!("{file} cannot be downloaded: {error}; {advice}"))
    };
    let (mut copy, mut start) = (tempfile::tempfile().map_err(unwritten)?, 0);
    while start < file.size {
        let end = file.size.min(start + PART_BYTES);
        let options = GetOptions {
            range: Some(GetRange::Bounded(start..end)),
            if_match: file.e_tag.clone().filter(|tag| !tag.is_empty()),
            ..as_stored(&bucket)
        };
        let read = || read_part(&bucket, &file.location, options.clone());
        match bucket.retry(&file.location, read).await? {
            Some(part) if part.len() as u64 == end - start => copy.write_all(&part).map_err(unwritten)?,
            _ => return Ok(None),
        }
        start = end;
    }
    Ok(Some(copy))
}

async fn read_part(
    bucket: &Dataset,
    path: &Path,
    options: GetOptions,
) -> object_store::Result<Option<bytes::Bytes>> {
    match bucket.store().client().get_opts(path, options).await {
        Err(object_store::Error::Precondition { .. } | object_store::Error::NotFound { .. }) => Ok(None),
        found => body::read(found?).await.map(Some),
    }
}

fn wait_for<T: Send + 'static>(requests: impl Future<Output = Result<T>> + Send + 'static) -> Result<T> {
    let (sender, receiver) = mpsc::sync_channel(1);
    if RUNTIME.get().is_none()
        && let Err(second) = RUNTIME.set(workers::build_runtime(1)?)
    {
        second.shutdown_background();
    }
    RUNTIME.wait().spawn(async move { _ = sender.send(requests.await) });
    receiver.recv().expect("requests do not panic")
}
