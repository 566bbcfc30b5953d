//! Refreshes as server-sent events.

use std::convert::Infallible;
use std::time::SystemTime;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Sse;
use axum::response::sse::{Event, KeepAlive};
use futures::{Stream, StreamExt, stream};
use tokio::sync::broadcast::error::RecvError;
use tokio_util::sync::CancellationToken;

use super::error::{ApiError, Errors};
use super::extract::Path;
use crate::read::answers::Refreshed;
use crate::read::{Datasets, Followed};

/// Each refresh of a dataset
///
/// An event called `refreshed` follows when readers see another version. A client that reads slowly misses older events, never the newest.
/// Its id is the `ETag` without quotes. If `Last-Event-ID` is not that of the current version, the first event comes at once.
#[utoipa::path(
    get, path = "/{dataset}/events", tag = "datasets",
    params(("dataset" = String, Path, description = "The name of the dataset", example = "airports")),
    responses((status = 200, description = "An event for each refresh.", body = Refreshed, content_type = "text/event-stream"), Errors),
)]
pub(super) async fn events(
    State(datasets): State<Datasets>,
    State(shutdown): State<CancellationToken>,
    Path(dataset): Path<String>,
    headers: HeaderMap,
) -> Result<Sse<impl Stream<Item = Result<Event, Infallible>>>, ApiError> {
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
    // The shutdown waits for all answers.
    let events = missed.chain(events).take_until(shutdown.cancelled_owned());
    Ok(Sse::new(events.map(move |refreshed| Ok(event(&followed, &refreshed))))
        .keep_alive(KeepAlive::default()))
}

/// Returns the refreshes since the last event of a client that reconnects, as a single one.
fn missed(followed: &Followed, headers: &HeaderMap) -> Option<Refreshed> {
    let (last, current) = (headers.get("last-event-id")?.to_str().ok()?, followed.current().ok()?);
    let from = last.split('-').next()?.parse().ok()?;
    let (dataset, version) = (followed.name().to_owned(), current.version());
    (last != current.revision()).then(|| Refreshed { dataset, from, version, at: SystemTime::now().into() })
}

fn event(followed: &Followed, refreshed: &Refreshed) -> Event {
    let event = Event::default().event("refreshed").id(followed.revision(refreshed.version));
    event.json_data(refreshed).expect("a refresh is valid JSON")
}
