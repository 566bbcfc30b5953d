//! Sends the matches of a search as a file.

use std::time::{Duration, Instant};

use axum::http::StatusCode;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::Response;

use super::failure::Failure;
use super::visit::Visit;
use crate::api::numbered;
use crate::read::{ReadError, RecordQuery, View};

/// The time of a search. It cannot end early, so it gets overtime, and must still end within the time of a request.
const PATIENCE: Duration = Duration::from_secs(4);

pub(super) async fn csv(visit: &Visit, view: &View) -> Result<Response, Failure> {
    let Visit { subject, parameters, names, .. } = visit;
    let query = RecordQuery::new(parameters.q.trim(), 0, Instant::now() + PATIENCE);
    let query =
        RecordQuery { sort: parameters.sort.clone(), containing: parameters.containing.clone(), ..query };
    let download = view.csv(&names.type_name, query).await.map_err(|error| match error {
        ReadError::Invalid(reason) => Failure::plain(
            StatusCode::BAD_REQUEST,
            "Download unavailable",
            super::text::message(&super::events::sentence(&reason)),
        ),
        error => visit.failure(&error),
    })?;
    let name = format!("{}-{}-v{}", subject.dataset.name, names.type_name, view.version());
    let name = name.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-', "_");
    let headers = [
        (CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
        (CONTENT_DISPOSITION, format!("attachment; filename=\"{name}.csv\"")),
    ];
    Ok(numbered(view, (headers, download)))
}
