//! Errors of the API.

use axum::extract::rejection::{BytesRejection, JsonRejection, PathRejection, QueryRejection};
use axum::http::header::RETRY_AFTER;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use utoipa::IntoResponses;

use crate::http::ErrorAnswer;
use crate::read::ReadError;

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

impl From<BytesRejection> for ApiError {
    fn from(rejection: BytesRejection) -> Self {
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
    /// The request needs the right `history`, and the token has only `read`.
    #[response(status = 403)]
    OnlyCurrent(ErrorAnswer),
    /// There is no such dataset, version, type or key, or the token has no right to the dataset.
    #[response(status = 404)]
    Unknown(ErrorAnswer),
    /// The dataset is still being loaded, the store does not answer, or the service has too much to do. `Retry-After` tells when to try again.
    #[response(status = 503)]
    Unavailable(ErrorAnswer),
    /// The answer took too long, or the write of `at_least` has not arrived.
    #[response(status = 504)]
    TooLate(ErrorAnswer),
}
