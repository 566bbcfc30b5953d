//! Refreshes as server-sent events.

use std::convert::Infallible;
use std::future::ready;
use std::time::{Duration, SystemTime};

use axum::Extension;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::http::header::CONNECTION;
use axum::response::sse::{Event, KeepAlive};
use axum::response::{IntoResponse, Sse};
use futures::{StreamExt, stream};
use tokio::sync::broadcast::error::RecvError;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::error::{ApiError, Errors};
use super::extract::Path;
use crate::http::Token;
use crate::read::answers::Refreshed;
use crate::read::{Permitted, Visible};

/// Time between two checks whether the token of a quiet stream is still valid.
const RECHECK: Duration = Duration::from_millis(500);

/// Each refresh of a dataset
///
/// An event called `refreshed` follows when readers see another version. A client that reads slowly misses older events, never the newest.
/// Its id is the `ETag` without quotes. If `Last-Event-ID` is not that of the current version, the first event comes at once.
/// The stream ends when its token loses access to the dataset.
#[utoipa::path(
    get, path = "/{dataset}/events", tag = "datasets",
    params(("dataset" = String, Path, description = "The name of the dataset", example = "airports")),
    responses((status = 200, description = "An event for each refresh.", body = Refreshed, content_type = "text/event-stream"), Errors),
)]
pub(super) async fn events(
    datasets: Visible,
    State(shutdown): State<CancellationToken>,
    Path(dataset): Path<String>,
    token: Option<Extension<Token>>,
    headers: HeaderMap,
) -> Result<impl IntoResponse, ApiError> {
    let followed = datasets.find(&dataset)?;
    let refreshes = followed.refreshes();
    let missed = stream::iter(missed(&followed, &headers));
    let events = stream::unfold(refreshes, async |mut refreshes| {
        loop {
            match refreshes.recv().await {
                Ok(refreshed) => return Some((refreshed, refreshes)),
                Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => return None,
            }
        }
    });
    let is_allowed = move || {
        let right = |token: &Extension<Token>| token.grant(&headers)?.right_to(&dataset);
        token.as_ref().is_none_or(|token| right(token).is_some())
    };
    let revoked = revoked(is_allowed.clone());
    let events = missed.chain(events).take_while(move |_| ready(is_allowed())).take_until(revoked);
    // The shutdown waits for all answers.
    let events = events.take_until(shutdown.cancelled_owned()).take_until(followed.retired());
    let events = events.map(|refreshed| Ok::<_, Infallible>(event(&refreshed)));
    // At a shutdown, it is too late to tell this client.
    Ok(([(CONNECTION, "close")], Sse::new(events).keep_alive(KeepAlive::default())))
}

async fn revoked(is_allowed: impl Fn() -> bool) {
    while is_allowed() {
        sleep(RECHECK).await;
    }
}

/// Returns the refreshes since the last event of a client that reconnects, as a single one.
fn missed(followed: &Permitted, headers: &HeaderMap) -> Option<Refreshed> {
    let (last, current) = (headers.get("last-event-id")?.to_str().ok()?, followed.current().ok()?);
    let from = last.split('-').next()?.parse().ok()?;
    let (dataset, version) = (followed.name().to_owned(), current.version());
    let revision = current.revision().to_owned();
    (last != revision).then(|| Refreshed { dataset, from, version, at: SystemTime::now().into(), revision })
}

fn event(refreshed: &Refreshed) -> Event {
    let event = Event::default().event("refreshed").id(&refreshed.revision);
    event.json_data(refreshed).expect("a refresh is valid JSON")
}
