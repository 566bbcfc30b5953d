//! A container whose blobs are deleted with Delete Blob.
//!
//! `object_store` uses Blob Batch even for one blob, and some endpoints, such as that of Microsoft Fabric, refuse that.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use object_store::azure::{AzureAuthorizer, AzureCredentialProvider, MicrosoftAzure};
use object_store::client::{HttpClient, HttpRequest, HttpRequestBody};
use object_store::path::Path;
use object_store::{
    CopyOptions, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use url::Url;

use crate::store::REQUESTS;
use crate::store::answer::Answer;
use crate::store::cloud::short_answer;

/// Leaves all requests but deletions to `object_store`.
#[derive(Debug)]
pub(super) struct Container {
    pub(super) inner: MicrosoftAzure,
    pub(super) deleter: Arc<Deleter>,
}

/// Sends Delete Blob.
pub(super) struct Deleter {
    pub(super) client: HttpClient,
    /// The URL of the container.
    pub(super) url: Url,
    pub(super) account: String,
    /// `None` if requests are not signed.
    pub(super) credentials: Option<AzureCredentialProvider>,
}

impl Deleter {
    async fn delete(self: Arc<Self>, path: Path) -> Result<Path> {
        let mut url = self.url.clone();
        url.path_segments_mut().expect("an HTTP URL has a path").extend(path.parts());
        let mut request = HttpRequest::new(HttpRequestBody::empty());
        *request.method_mut() = reqwest::Method::DELETE;
        *request.uri_mut() = url.as_str().parse().map_err(failed)?;
        if let Some(credentials) = &self.credentials {
            let credential = credentials.get_credential().await?;
            AzureAuthorizer::new(&credential, &self.account).try_authorize(&mut request)?;
        }
        let response = self.client.execute(request).await.map_err(failed)?;
        let status = response.status();
        let body = short_answer::read(response.into_body()).await.map_err(failed)?;
        if status.is_success() {
            return Ok(path);
        }
        let answer = Answer::new(status.as_u16(), &String::from_utf8_lossy(&body));
        Err(match answer.status {
            404 => object_store::Error::NotFound { path: path.to_string(), source: Box::new(answer) },
            _ => failed(answer),
        })
    }
}

pub(super) fn failed(error: impl std::error::Error + Send + Sync + 'static) -> object_store::Error {
    object_store::Error::Generic { store: "MicrosoftAzure", source: Box::new(error) }
}

impl fmt::Debug for Deleter {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Deleter")
    }
}

impl fmt::Display for Container {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.inner, out)
    }
}

#[async_trait]
impl ObjectStore for Container {
    fn delete_stream(&self, paths: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let deleter = Arc::clone(&self.deleter);
        paths.map_ok(move |path| Arc::clone(&deleter).delete(path)).try_buffered(REQUESTS).boxed()
    }

    async fn put_opts(&self, path: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        self.inner.put_opts(path, payload, options).await
    }

    async fn put_multipart_opts(
        &self,
        path: &Path,
        options: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        self.inner.put_multipart_opts(path, options).await
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        self.inner.get_opts(path, options).await
    }

    fn list(&self, folder: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.inner.list(folder)
    }

    fn list_with_offset(
        &self,
        folder: Option<&Path>,
        after: &Path,
    ) -> BoxStream<'static, Result<ObjectMeta>> {
        self.inner.list_with_offset(folder, after)
    }

    async fn list_with_delimiter(&self, folder: Option<&Path>) -> Result<ListResult> {
        self.inner.list_with_delimiter(folder).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.inner.copy_opts(from, to, options).await
    }
}
