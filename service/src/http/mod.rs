//! The HTTP server of both services.
//!
//! [`Server`] accepts connections and ends them. `Guard` puts a router behind a token and limits. [`operations`] is for monitoring, which must
//! work under load and needs no token.

mod grant;
mod guard;
mod hosts;
mod reload;
#[cfg(feature = "https")]
pub(crate) mod tls;
mod token;
mod tokens_file;

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use tower_http::CompressionLevel;
use tower_http::compression::CompressionLayer;
use tower_http::compression::predicate::SizeAbove;
use utoipa::ToSchema;

use crate::configuration::{ConfigurationError, Secret, TOKEN_VARIABLE, optional, time_limit};
pub(crate) use grant::{Grant, Right};
pub(crate) use guard::Guard;
pub use hollowcast_runtime::http::{Server, Shortcut, monitor, operations};
pub(crate) use hosts::Hosts;
pub(crate) use reload::Reloader;
pub use token::Token;
pub(crate) use tokens_file::TokensFile;

/// The table `[http]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
pub struct HttpConfiguration {
    /// Address and port; port 0 is any free one.
    pub listen: SocketAddr,
    /// The file with the token. `HOLLOWCAST_HTTP_TOKEN` has the token itself.
    #[serde(deserialize_with = "optional")]
    pub token_file: Option<PathBuf>,
    /// The longest time until an answer begins.
    #[serde(deserialize_with = "time_limit")]
    pub request_timeout: Duration,
    /// The largest body of a request.
    pub max_request_bytes: NonZeroU32,
    /// The largest number of requests that are answered at the same time.
    pub max_concurrent_requests: NonZeroU32,
}

impl HttpConfiguration {
    /// Reads the token; `None` if requests need none.
    ///
    /// # Errors
    /// Its file cannot be read, or the token is empty.
    pub fn token(&self) -> Result<Option<Secret>, ConfigurationError> {
        Secret::load(TOKEN_VARIABLE, self.token_file.as_deref())
    }
}

/// An error as JSON.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ErrorAnswer {
    /// The reason, and what to do about it.
    #[schema(example = "version 17 has no type Airprot; it has Airport, Country")]
    pub error: String,
}

impl ErrorAnswer {
    /// Returns the response with this error.
    pub(crate) fn response(status: StatusCode, error: impl Into<String>) -> Response {
        (status, Json(Self { error: error.into() })).into_response()
    }
}

/// Compresses answers that do not fit into one packet.
#[must_use]
pub(crate) fn compression() -> CompressionLayer<SizeAbove> {
    CompressionLayer::new().quality(CompressionLevel::Fastest).compress_when(SizeAbove::new(1400))
}
