//! Parameters of requests, whose errors are JSON.

use std::time::Instant;

use axum::RequestExt;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::StatusCode;
use futures::TryStreamExt;
use http_body_util::LengthLimitError;
use serde::Deserialize;
use utoipa::IntoParams;

use super::error::ApiError;
use crate::read::{Charge, VersionParameter};

/// The parameters in the path.
#[derive(FromRequestParts)]
#[from_request(via(axum::extract::Path), rejection(ApiError))]
pub(super) struct Path<T>(pub(super) T);

/// The parameters after the question mark.
#[derive(FromRequestParts)]
#[from_request(via(axum::extract::Query), rejection(ApiError))]
pub(super) struct Query<T>(pub(super) T);

/// The body of a request, whatever the header `Content-Type` says: `curl -d` announces a form.
pub(super) struct Upload {
    pub(super) bytes: Vec<u8>,
    memory: Charge,
}

impl<S: Sync> FromRequest<S> for Upload {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &S) -> Result<Self, ApiError> {
        let (mut pieces, begun) = (request.into_limited_body().into_data_stream(), Instant::now());
        let mut upload = Ok(Self { bytes: Vec::new(), memory: Charge::for_body() });
        // A body that is refused is still read to its end, or else many clients would not see the answer.
        while let Some(piece) = pieces.try_next().await.map_err(unreadable)? {
            upload = upload.and_then(|mut upload| {
                upload.memory.add(piece.len())?;
                upload.memory.wait_for_client(Some(begun));
                upload.bytes.extend_from_slice(&piece);
                Ok(upload)
            });
        }
        upload.inspect(|upload| upload.memory.wait_for_client(None))
    }
}

fn unreadable(error: axum::Error) -> ApiError {
    match error.into_inner() {
        error if error.is::<LengthLimitError>() => ApiError::new(
            StatusCode::PAYLOAD_TOO_LARGE,
            "the body is larger than `http.max_request_bytes`: ask for fewer records at a time",
        ),
        error => ApiError::new(StatusCode::BAD_REQUEST, format!("the body cannot be read: {error}")),
    }
}

/// Selects a version.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct AtVersion {
    /// Read this version instead of the current one: a number, `latest` or a time.
    #[param(inline)]
    pub(super) version: Option<VersionParameter>,
    /// Wait for a version with this write, for at most 5 seconds: an LSN of PostgreSQL, or a token of the key-value store.
    #[param(example = "0/16B3748")]
    pub(super) at_least: Option<String>,
}

/// The largest number of elements in an answer.
const MAX_LIMIT: usize = 1000;

/// Returns the number of elements that a request wants, 100 by default.
pub(super) fn limit(wanted: Option<usize>) -> Result<usize, ApiError> {
    match wanted.unwrap_or(100) {
        limit @ 1..=MAX_LIMIT => Ok(limit),
        other => Err(ApiError::new(
            StatusCode::BAD_REQUEST,
            format!("limit is {other}: expected 1 to {MAX_LIMIT}"),
        )),
    }
}
