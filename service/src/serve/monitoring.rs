//! Monitoring on the port of a service with named tokens, where it must not name the datasets of others.

use axum::Router;
use axum::http::HeaderMap;
use axum::http::header::CONTENT_TYPE;
use axum::routing::{get, get_service};
use prometheus::TEXT_FORMAT;

use super::ready::Readiness;
use crate::http::operations;
use crate::metrics::Metrics;
use crate::read::{Datasets, Guarded, Visible};

/// Returns `/healthz` and `/readyz`, which need no token and therefore give no reasons.
pub(super) fn health(readiness: Readiness) -> Router {
    const HINT: &str = "not ready: /api has the problems of your datasets";
    let obstacles =
        move |_: &HeaderMap| readiness.obstacles(None).iter().take(1).map(|_| HINT.to_owned()).collect();
    let answer = get_service(operations(Metrics::default(), obstacles));
    Router::new().route("/healthz", answer.clone()).route("/readyz", answer)
}

/// Returns `/metrics` with the samples of the datasets that a request may see. It belongs behind the guard.
pub(super) fn metrics(metrics: Metrics, datasets: Datasets) -> Router {
    let answer = async move |visible: Visible| {
        ([(CONTENT_TYPE, TEXT_FORMAT)], only(&visible.names(), &metrics.text()))
    };
    Router::new().route("/metrics", get(answer)).with_state(Guarded::new(datasets))
}

/// Removes the samples of all datasets but those in `names`.
fn only(names: &[String], text: &str) -> String {
    let escaped = |name: &String| name.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n");
    let labels: Vec<_> = names.iter().map(|name| format!("dataset=\"{}\"", escaped(name))).collect();
    let is_shown =
        |line: &&str| !line.contains("dataset=\"") || labels.iter().any(|label| line.contains(label));
    text.split_inclusive('\n').filter(is_shown).collect()
}
