//! Token, limits and metrics of all requests.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::{DefaultBodyLimit, MatchedPath, Request, State};
use axum::http::header::{RETRY_AFTER, WWW_AUTHENTICATE, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use prometheus::{Histogram, HistogramVec, IntCounter, IntCounterVec};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::{ErrorAnswer, HttpConfiguration, Token};
use crate::metrics::Metrics;

/// Applies the token and the limits of a configuration to requests, and counts them.
#[derive(Clone)]
pub(crate) struct Guard {
    token: Token,
    /// A request that finds no place is refused at once, since waiting ones would only make an overload worse.
    places: Arc<Semaphore>,
    limit: usize,
    max_bytes: usize,
    timeout: Duration,
    requests: IntCounterVec,
    durations: HistogramVec,
}

/// Counts the answers of one route with one status.
pub(crate) struct RequestCounter {
    requests: IntCounter,
    durations: Histogram,
}

impl Guard {
    /// Registers the metrics of requests.
    pub(crate) fn new(configuration: &HttpConfiguration, metrics: &Metrics, token: Token) -> Self {
        let limit = configuration.max_concurrent_requests.get() as usize;
        Self {
            token,
            places: Arc::new(Semaphore::new(limit)),
            limit,
            max_bytes: configuration.max_request_bytes.get() as usize,
            timeout: configuration.request_timeout,
            requests: metrics.counter(
                "hollowcast_http_requests_total",
                &["route", "status"],
                "Answered requests. Many with a status of 500 or more mean that clients do not get their data.",
            ),
            durations: metrics.lookup_histogram(
                "hollowcast_http_request_duration_seconds",
                &["route"],
                "Time from the head of a request to the head of its answer.",
            ),
        }
    }

    /// Returns the token, for answers that do not go through [`Guard::protect`].
    #[must_use]
    pub(crate) fn token(&self) -> Token {
        self.token.clone()
    }

    /// Returns the places of concurrent requests, for answers that do not go through [`Guard::protect`].
    pub(crate) fn places(&self) -> Arc<Semaphore> {
        Arc::clone(&self.places)
    }

    /// Returns the counter of `route` and `status`.
    #[must_use]
    pub(crate) fn counter(&self, route: &str, status: StatusCode) -> RequestCounter {
        let requests = self.requests.with_label_values(&[route, status.as_str()]);
        RequestCounter { requests, durations: self.durations.with_label_values(&[route]) }
    }

    /// Guards all routes of `router`.
    pub(crate) fn protect(self, router: Router) -> Router {
        let body_limit = DefaultBodyLimit::max(self.max_bytes);
        router.layer(body_limit).layer(from_fn_with_state(Arc::new(self), answer))
    }

    async fn admit(&self, mut request: Request, next: Next) -> Response {
        let is_api = request.uri().path().split('/').nth(1) == Some("api");
        let refuse = |status, error: String| match is_api {
            true => ErrorAnswer::response(status, error),
            false => (status, error).into_response(),
        };
        let Some(grant) = self.token.grant(request.headers()) else {
            let error = "this service needs its token: send it as `Authorization: Bearer TOKEN`, or log in with any user name and the token as the password";
            let mut response = refuse(StatusCode::UNAUTHORIZED, error.to_owned());
            let login = HeaderValue::from_static("Basic realm=\"hollowcast\", charset=\"UTF-8\"");
            response.headers_mut().insert(WWW_AUTHENTICATE, login);
            return response;
        };
        if self.token.is_needed() {
            request.extensions_mut().insert(grant);
            // A stream asks again while it lasts.
            request.extensions_mut().insert(self.token());
        }
        let Ok(_place) = self.places.try_acquire() else {
            let error = format!("{} requests are being answered, which is the limit: try again", self.limit);
            let mut response = refuse(StatusCode::SERVICE_UNAVAILABLE, error);
            response.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
            return response;
        };
        timeout(self.timeout, next.run(request)).await.unwrap_or_else(|_| {
            let limit = humantime::format_duration(self.timeout);
            refuse(StatusCode::GATEWAY_TIMEOUT, format!("the answer takes longer than {limit}"))
        })
    }
}

impl RequestCounter {
    /// Counts an answer to a request that began at `begun`.
    pub(crate) fn count(&self, begun: Instant) {
        self.requests.inc();
        self.durations.observe(begun.elapsed().as_secs_f64());
    }
}

async fn answer(State(guard): State<Arc<Guard>>, request: Request, next: Next) -> Response {
    let begun = Instant::now();
    let route = request.extensions().get::<MatchedPath>().cloned();
    let mut response = guard.admit(request, next).await;
    // Otherwise a browser could take the text of a record for a page.
    response.headers_mut().insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    guard.token.keep_private(response.headers_mut());
    // A label for each unknown path would let clients fill the memory.
    let route = route.as_ref().map_or("unknown", MatchedPath::as_str);
    guard.counter(route, response.status()).count(begun);
    response
}
