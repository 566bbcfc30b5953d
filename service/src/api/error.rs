//! Errors of the API.

use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection, QueryRejection};
use axum::http::header::RETRY_AFTER;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use utoipa::{IntoResponses, ToSchema};

use super::VERSION;
use crate::http::ErrorAnswer;
use crate::read::ReadError;

/// The header with the part that has a foreign key.
const PART: HeaderName = HeaderName::from_static("hollowcast-part");

/// Names the partitions that have the keys of a request.
#[derive(Serialize, ToSchema)]
pub(super) struct ForeignKeyAnswer {
    /// The reason, and what to do about it.
    error: String,
    /// The version. Another version can have a new seed, which moves keys between the partitions.
    version: u64,
    /// The partition of the first key that this service does not hold, as in the header `Hollowcast-Part`.
    #[schema(example = "5/16")]
    part: String,
    /// The partition of each key, in the order of the request.
    parts: Vec<String>,
}

/// An error that is answered as JSON.
pub(super) struct ApiError(Response);

impl ApiError {
    pub(super) fn new(status: StatusCode, error: impl Into<String>) -> Self {
        Self(ErrorAnswer::response(status, error))
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        self.0
    }
}

impl From<ReadError> for ApiError {
    fn from(error: ReadError) -> Self {
        if error.status() == StatusCode::INTERNAL_SERVER_ERROR {
            tracing::error!("{error}");
        }
        if let ReadError::ForeignKey { version, part, parts, .. } = &error {
            let (version, part) = (*version, part.to_string());
            let headers = [(VERSION, version.to_string()), (PART, part.clone())];
            let parts = parts.iter().map(ToString::to_string).collect();
            let body = ForeignKeyAnswer { error: error.to_string(), version, part, parts };
            return Self((error.status(), headers, Json(body)).into_response());
        }
        let mut answer = Self::new(error.status(), error.to_string());
        if let Some(time) = error.retry_after() {
            answer.0.headers_mut().insert(RETRY_AFTER, HeaderValue::from(time.as_secs()));
        }
        answer
    }
}

impl From<PathRejection> for ApiError {
    fn from(rejection: PathRejection) -> Self {
        Self::new(rejection.status(), rejection.body_text())
    }
}

impl From<QueryRejection> for ApiError {
    fn from(rejection: QueryRejection) -> Self {
        Self::new(rejection.status(), rejection.body_text())
    }
}

impl From<JsonRejection> for ApiError {
    fn from(rejection: JsonRejection) -> Self {
        Self::new(rejection.status(), rejection.body_text())
    }
}

/// The errors of all addresses, for the description.
#[derive(IntoResponses)]
#[allow(dead_code, reason = "only describes the responses")]
pub(super) enum Errors {
    /// A parameter has a wrong form.
    #[response(status = 400)]
    Invalid(ErrorAnswer),
    /// The token is missing or wrong.
    #[response(status = 401)]
    WithoutToken(ErrorAnswer),
    /// The request needs the permission `history`, and the token has only `read`.
    #[response(status = 403)]
    OnlyCurrent(ErrorAnswer),
    /// There is no such dataset, version, type or key, or the token has no access to the dataset.
    #[response(status = 404)]
    Unknown(ErrorAnswer),
    /// The request needs all records of a type of which this service holds only one partition.
    #[response(status = 501)]
    OnlyPart(ErrorAnswer),
    /// The dataset is still being loaded, the store does not answer, or the service has too much to do. `Retry-After` tells when to try again.
    #[response(status = 503)]
    Unavailable(ErrorAnswer),
    /// The answer took too long, or the write of `at_least` has not arrived.
    #[response(status = 504)]
    TooLate(ErrorAnswer),
}
