//! Addresses for monitoring.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::get;
use hollowcast::internal::tasks;
use prometheus::TEXT_FORMAT;
use serde::Deserialize;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::Server;
use crate::configuration::ConfigurationError;
use crate::metrics::Metrics;

/// The table `[http]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MonitoringConfiguration {
    /// Address and port; port 0 is any free one.
    pub listen: SocketAddr,
}

/// Returns `/metrics`, `/healthz` and `/readyz`, which need no token.
///
/// `/healthz` answers 503 while a background task keeps panicking. So does `/readyz`, and also with the reasons that `obstacles` returns
/// for the headers of the request.
pub fn operations(
    metrics: Metrics,
    obstacles: impl Fn(&HeaderMap) -> Vec<String> + Send + Sync + 'static,
) -> Router {
    let obstacles = Arc::new(obstacles);
    Router::new()
        .route("/metrics", get(async move || ([(CONTENT_TYPE, TEXT_FORMAT)], metrics.text())))
        .route("/healthz", get(async || verdict("alive", &tasks::failures())))
        .route(
            "/readyz",
            get(async move |headers: HeaderMap| {
                verdict("ready", &[tasks::failures(), obstacles(&headers)].concat())
            }),
        )
}

fn verdict(success: &str, failures: &[String]) -> (StatusCode, String) {
    match failures {
        [] => (StatusCode::OK, format!("{success}\n")),
        _ => (StatusCode::SERVICE_UNAVAILABLE, failures.join("\n") + "\n"),
    }
}

/// Answers only [`operations`], until the handle is dropped.
pub async fn monitor(
    address: SocketAddr,
    metrics: &Metrics,
    obstacles: impl Fn() -> Vec<String> + Send + Sync + 'static,
) -> Result<AbortOnDropHandle<()>, ConfigurationError> {
    let (server, router) = (Server::bind(address).await?, operations(metrics.clone(), move |_| obstacles()));
    // A panic closes the port, which fails the health check.
    let serving = tasks::catch("monitoring", server.serve(router, CancellationToken::new(), Duration::ZERO));
    Ok(AbortOnDropHandle::new(tokio::spawn(async { drop(serving.await) })))
}
