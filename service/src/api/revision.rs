//! Answers that change only with the version.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::header::{ETAG, IF_NONE_MATCH};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};

use crate::read::View;

/// The header with the number of the version. Unlike the `ETag`, it has no hash, and proxies leave it as it is.
pub(crate) const VERSION: HeaderName = HeaderName::from_static("hollowcast-version");

/// The header `If-None-Match`: versions whose answer the client has already.
pub(super) struct KnownVersions(Option<HeaderValue>);

impl<S: Sync> FromRequestParts<S> for KnownVersions {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self(parts.headers.get(IF_NONE_MATCH).cloned()))
    }
}

impl KnownVersions {
    /// Returns 304 if the client has the answer of `view`.
    pub(super) fn unchanged(&self, view: &View) -> Option<Response> {
        let known = self.0.as_ref()?.to_str().ok()?;
        // A proxy that compresses an answer marks its tag as weak.
        let mut tags = known.split(',').map(|known| known.trim().trim_start_matches("W/"));
        tags.any(|known| known.as_bytes() == view.etag().as_bytes())
            .then(|| tagged(view, StatusCode::NOT_MODIFIED))
    }
}

/// Returns an answer that is the same as long as `view` is current.
pub(super) fn tagged(view: &View, answer: impl IntoResponse) -> Response {
    let mut answer = numbered(view, answer);
    answer.headers_mut().insert(ETAG, view.etag().clone());
    answer
}

/// Returns an answer that comes from `view`.
pub(crate) fn numbered(view: &View, answer: impl IntoResponse) -> Response {
    let mut answer = answer.into_response();
    answer.headers_mut().insert(VERSION, view.number_header().clone());
    answer
}
