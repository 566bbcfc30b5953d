//! Parameters of requests, whose errors are JSON.

use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::StatusCode;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use utoipa::IntoParams;

use super::error::ApiError;
use crate::read::VersionParameter;

/// The parameters in the path.
#[derive(FromRequestParts)]
#[from_request(via(axum::extract::Path), rejection(ApiError))]
pub(super) struct Path<T>(pub(super) T);

/// The parameters after the question mark.
#[derive(FromRequestParts)]
#[from_request(via(axum::extract::Query), rejection(ApiError))]
pub(super) struct Query<T>(pub(super) T);

/// A body in JSON, whatever the header `Content-Type` says: `curl -d` announces a form.
pub(super) struct Json<T>(pub(super) T);

impl<S: Send + Sync, T: DeserializeOwned> FromRequest<S> for Json<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &S) -> Result<Self, ApiError> {
        let body = Bytes::from_request(request, state).await?;
        let axum::Json(value) = axum::Json::from_bytes(&body)?;
        Ok(Self(value))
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
