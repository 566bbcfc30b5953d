//! Uploads blobs.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::FuturesUnordered;
use futures::{StreamExt, TryFutureExt};
use object_store::{MultipartUpload, ObjectStoreExt, PutPayload};

use super::TransferOptions;
use super::error::TransferError;
use super::plan::{part_length, ranges};
use crate::format::{BlobReference, FinishedBlob};
use crate::progress::Progress;
use crate::store::dataset::DatasetInternals;
use crate::store::error::NewStoreError;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, Failure, ObjectName, StoreError, aborts};
use crate::workers;

mod join;

/// Stores `blob` as the object `name`. Returns the reference for the manifest. `progress` advances by the number of stored bytes.
///
/// A blob of at most [`TransferOptions::range_length`] bytes costs one request. A larger one is stored in concurrent parts, and appears after the
/// last one. After an error, or if the future is dropped, the parts are deleted. If the process is killed, they stay until the store deletes
/// incomplete uploads.
///
/// # Errors
/// `Unavailable` if retries do not help; `Invalid` if the store refuses the object.
pub(crate) async fn upload(
    dataset: &Dataset,
    name: &ObjectName,
    blob: &FinishedBlob,
    options: &TransferOptions,
    progress: &Arc<dyn Progress>,
) -> Result<BlobReference, TransferError> {
    if !blob.staged().is_empty() && blob.length() <= options.range_length {
        return join::in_one_request(Upload { dataset, name, blob, options }, &**progress).await;
    }
    blob.vouch(dataset.digests());
    let upload = Upload { dataset, name, blob, options };
    if blob.length() <= options.range_length {
        let read = upload.read(0, |blob| {
            let mut bytes = vec![0; blob.length() as usize];
            blob.read_at(0, &mut bytes).and_then(|()| blob.ensure_intact()).map(|()| Bytes::from(bytes))
        });
        dataset.put(name, read.await?).await?;
        progress.advance(blob.length());
    } else {
        upload.in_parts_with_retries(&**progress).await?;
        // Nothing names the object yet, so a damaged one is only garbage.
        upload.read(0, FinishedBlob::ensure_intact).await?;
    }
    Ok(blob.reference(name.to_string()))
}

struct Upload<'a> {
    dataset: &'a Dataset,
    name: &'a ObjectName,
    blob: &'a FinishedBlob,
    options: &'a TransferOptions,
}

pub(super) enum PartsError {
    Read(TransferError),
    Store(object_store::Error),
}

impl Upload<'_> {
    fn object(&self) -> String {
        self.dataset.path(self.name).to_string()
    }

    /// Runs `read`, which reads the blob from `offset` on, in the pool.
    async fn read<T: Send + 'static>(
        &self,
        offset: u64,
        read: impl FnOnce(&FinishedBlob) -> io::Result<T> + Send + 'static,
    ) -> Result<T, TransferError> {
        let blob = self.blob.clone();
        let read = workers::run(move || read(&blob));
        read.await.map_err(|source| TransferError::Temporary { object: self.object(), offset, source })
    }

    /// Stores the blob in parts. After a transient error, all parts are sent again, because a single part cannot be repeated.
    async fn in_parts_with_retries(&self, progress: &dyn Progress) -> Result<(), TransferError> {
        let environment = self.dataset.environment();
        let begun = environment.clock.monotonic();
        let mut delays = self.dataset.retries().delays(environment);
        let (mut tries, mut reported) = (0, 0);
        loop {
            tries += 1;
            let source = match self.in_parts(progress, &mut reported).await {
                Ok(()) => return Ok(()),
                Err(PartsError::Read(error)) => return Err(error),
                Err(PartsError::Store(source)) => source,
            };
            let failure = Failure::of(&source);
            // `Absent` means that the store has deleted the incomplete upload.
            let is_transient = failure == Failure::Absent || self.dataset.is_transient(failure);
            let delay = if is_transient { delays.next() } else { None };
            let Some(delay) = delay else {
                let object = self.dataset.place(self.name);
                return Err(match failure {
                    Failure::Absent => StoreError::Unavailable { object, tries, source: source.into() },
                    _ => StoreError::new(object, tries, source),
                }
                .into());
            };
            tracing::debug!(object = self.object(), tries, ?delay, error = %source, "the parts are stored again");
            self.dataset.report_failure(begun, &source);
            environment.clock.sleep(delay).await;
        }
    }

    async fn in_parts(&self, progress: &dyn Progress, reported: &mut u64) -> Result<(), PartsError> {
        let path = self.dataset.path(self.name);
        let upload = self.dataset.store().client().put_multipart(&path).await.map_err(PartsError::Store)?;
        let mut upload = AbortOnDrop(Some(upload));
        let sent = match self.blob.staged() {
            [] => self.send_parts(&mut upload, progress, reported).await,
            _ => self.send_joined(&mut upload, progress, reported).await,
        };
        if sent.is_err() {
            aborts::abort(upload.get()).await;
        }
        upload.0 = None;
        sent
    }

    /// Sends the parts concurrently and completes the object. `reported` is the progress of earlier tries, which is not reported again.
    async fn send_parts(
        &self,
        upload: &mut AbortOnDrop,
        progress: &dyn Progress,
        reported: &mut u64,
    ) -> Result<(), PartsError> {
        let length = part_length(self.blob.length(), self.options.range_length);
        let mut sent = 0;
        let mut advance = |part: object_store::Result<u64>| {
            sent += part.map_err(PartsError::Store)?;
            progress.advance(sent.saturating_sub(*reported));
            *reported = sent.max(*reported);
            Ok(())
        };
        let mut requests = FuturesUnordered::new();
        for range in ranges(0..self.blob.length(), length) {
            if requests.len() >= self.options.requests.max(1) {
                advance(requests.next().await.expect("there is a request"))?;
            }
            let part = range.end - range.start;
            let chunks = self.read(range.start, |blob| blob.chunks(range)).await.map_err(PartsError::Read)?;
            requests.push(upload.get().put_part(PutPayload::from_iter(chunks)).map_ok(move |()| part));
        }
        while let Some(part) = requests.next().await {
            advance(part)?;
        }
        upload.get().complete().await.map_err(PartsError::Store)?;
        Ok(())
    }
}

/// Aborts an upload in parts when it is dropped.
pub(super) struct AbortOnDrop(pub(super) Option<Box<dyn MultipartUpload>>);

impl AbortOnDrop {
    pub(super) fn get(&mut self) -> &mut dyn MultipartUpload {
        &mut **self.0.as_mut().expect("the upload has not ended")
    }
}

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        if let Some(upload) = self.0.take() {
            aborts::spawn(upload);
        }
    }
}
