//! Puts the HTTP server together: routes, tokens, TLS, hosts, the access log and monitoring.

use std::time::Duration;

use axum::Router;
use humantime_serde::Serde;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::access_log::AccessLog;
use super::ready::Readiness;
use super::{ServeSettings, monitoring};
use crate::configuration::ConfigurationError;
use crate::http::{Guard, Reloader, Server, Token, compression, operations};
use crate::metrics::Metrics;
use crate::read::Datasets;
use crate::{api, page};

/// The longest wait for the last lines of the access log.
const LAST_LINES: Duration = Duration::from_secs(2);

/// Answers requests until `shutdown` is cancelled. An option that is not set adds nothing to the way of a request.
pub(super) async fn answer(
    mut server: Server,
    datasets: &Datasets,
    settings: &ServeSettings,
    metrics: &Metrics,
    shutdown: &CancellationToken,
) -> Result<(), ConfigurationError> {
    let access = &settings.http.access;
    let (reloader, dropped) = (Reloader::new(metrics), AccessLog::dropped(metrics));
    let token = Token::open(&settings.http.server, access.tokens_file.clone(), &reloader)?;
    access.require_choice(server.address(), token.is_needed())?;
    let guard = Guard::new(&settings.http.server, metrics, token.clone());
    let mut shortcut = api::shortcut(datasets.clone(), &guard);
    let (mut router, mut monitored) = routers(datasets, settings, metrics, &guard, shutdown);
    let (hosts, has_list) = (access.admitted_hosts()?, !access.hosts.is_empty());
    // Probes and Prometheus use names that nobody has listed.
    if has_list {
        monitored = hosts.protect(monitored, &guard);
    }
    // A token keeps other web sites out.
    if has_list || !token.is_needed() {
        (shortcut, router) = (hosts.protect_shortcut(shortcut), hosts.protect(router, &guard));
    }
    let mut log_ended = None;
    if let Some(path) = &access.access_log {
        let (log, ended) = AccessLog::open(path, dropped, token, datasets.clone())?;
        (shortcut, router) = (log.watch_shortcut(shortcut), log.watch(router));
        (server, log_ended) = (server.with_peers(), Some(ended));
    }
    if let Some(handshake) = access.tls.handshake(&reloader)? {
        server = server.with_handshake(handshake);
    }
    let monitor = match access.operations_listen {
        Some(address) => Some(Server::bind_for_monitoring(address).await?),
        None => None,
    };
    let grace = settings.shutdown_timeout;
    let monitor = async {
        if let Some(monitor) = monitor {
            monitor.serve(monitored, shutdown.clone(), grace).await;
        }
    };
    tokio::join!(server.with_shortcut(shortcut).serve(router, shutdown.clone(), grace), monitor);
    if let Some(ended) = log_ended {
        let _ = timeout(LAST_LINES, ended).await;
    }
    Ok(())
}

/// Returns the routes of the main port, and those of `http.operations_listen`.
fn routers(
    datasets: &Datasets,
    settings: &ServeSettings,
    metrics: &Metrics,
    guard: &Guard,
    shutdown: &CancellationToken,
) -> (Router, Router) {
    let pages = page::router(datasets.clone()).layer(compression());
    let data = api::router(datasets.clone(), shutdown.clone()).merge(pages);
    let max_unconfirmed = settings.ready.max_unconfirmed.map(Serde::into_inner);
    let readiness =
        Readiness::new(datasets.clone(), max_unconfirmed, settings.ready.all_datasets, shutdown.clone());
    let (access, guard) = (&settings.http.access, guard.clone());
    if access.tokens_file.is_some() && access.operations_listen.is_none() {
        let guarded = guard.protect(data.merge(monitoring::metrics(metrics.clone(), datasets.clone())));
        return (guarded.merge(monitoring::health(readiness)), Router::new());
    }
    let (token, has_own_port) = (guard.token(), access.operations_listen.is_some());
    let operations = operations(metrics.clone(), move |headers| {
        // The port for monitoring can be open to more clients than the records are.
        let grant = token.grant(headers).filter(|_| token.is_needed() || !has_own_port);
        readiness.obstacles(grant.as_ref())
    });
    match access.operations_listen {
        Some(_) => (guard.protect(data), operations),
        None => (guard.protect(data).merge(operations), Router::new()),
    }
}
