//! The HTTP API: records and their versions as JSON.
//!
//! The router and its description at `/api/openapi.json` are made from the same handlers.

mod batch_answer;
mod datasets;
mod error;
mod events;
mod extract;
mod key_list;
mod records;
mod revision;
mod shortcut;

use axum::Router;
use axum::extract::FromRef;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::middleware::from_fn;
use axum::routing::get;
use tokio_util::sync::CancellationToken;
use utoipa::OpenApi;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

pub(crate) use revision::{VERSION, numbered};
pub(crate) use shortcut::LOOKUP;
pub(crate) use shortcut::shortcut;

use crate::http::{ErrorAnswer, compression};
use crate::read::{Datasets, Guarded, charge_answers};

/// The general part of the description.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Hollowcast",
        description = "Reads records of datasets by key, from memory, in the current or an older version.\n\nAnswers about one version have its number in `Hollowcast-Version`, and an `ETag`; a request with `If-None-Match` is answered with 304 until the version changes. If the service has a token, send it as `Authorization: Bearer TOKEN`.",
    ),
    components(schemas(ErrorAnswer))
)]
struct Description;

/// The state of all handlers.
#[derive(Clone, FromRef)]
struct Api {
    datasets: Guarded,
    shutdown: CancellationToken,
}

/// Returns all addresses below `/api`. Streams of events end when `shutdown` is cancelled.
pub fn router(datasets: Datasets, shutdown: CancellationToken) -> Router {
    let routes = OpenApiRouter::with_openapi(Description::openapi()).nest("/api", routes());
    let (router, description) =
        routes.with_state(Api { datasets: Guarded::new(datasets), shutdown }).split_for_parts();
    let description = description.to_json().expect("the description contains only text");
    let answer = async move || ([(CONTENT_TYPE, "application/json")], description);
    router.route("/api/openapi.json", get(answer)).method_not_allowed_fallback(async || {
        ErrorAnswer::response(StatusCode::METHOD_NOT_ALLOWED, "this address does not support this method")
    })
}

fn routes() -> OpenApiRouter<Api> {
    // Compression would cost more than a lookup, and would hold events back.
    let direct = OpenApiRouter::new().routes(routes!(records::record)).routes(routes!(events::events));
    let compressed = OpenApiRouter::new()
        .routes(routes!(datasets::datasets))
        .routes(routes!(datasets::timeline))
        .routes(routes!(datasets::schema))
        .routes(routes!(datasets::fleet))
        .routes(routes!(datasets::difference))
        .routes(routes!(records::search, records::batch))
        .routes(routes!(records::history))
        .layer(from_fn(charge_answers::<error::ApiError>))
        .layer(compression());
    direct.merge(compressed).fallback(async || {
        ErrorAnswer::response(StatusCode::NOT_FOUND, "no such address: /api/openapi.json describes all")
    })
}
