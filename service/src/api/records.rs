//! Records by key, and searches.

use std::time::{Duration, Instant};

use axum::Json;
use axum::body::Body;
use axum::http::header::{CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use utoipa::IntoParams;

use super::batch_answer::print_batch;
use super::error::{ApiError, Errors, ForeignKeyAnswer};
use super::extract::{AtVersion, Path, Query, Upload, limit};
use super::revision::{KnownVersions, numbered, tagged};
use crate::read::answers::{RecordHistory, RecordPage};
use crate::read::{ReadError, RecordQuery, VersionParameter, View, Visible, charged};

/// The longest time of a search. It ends with the records found so far.
const SEARCH_TIME: Duration = Duration::from_secs(2);
/// The longest search for changes of a record, which reads all kept versions.
const HISTORY_TIME: Duration = Duration::from_secs(5);

/// The place of a record.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub(super) struct RecordPlace {
    /// The name of the dataset.
    #[param(example = "airports")]
    dataset: String,
    /// The record type.
    #[serde(rename = "type")]
    #[param(example = "Airport")]
    type_name: String,
    /// The key, percent-encoded; a key of several fields is a CSV row.
    #[param(example = "EDDF")]
    key: String,
}

/// The place of all records of a type.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub(super) struct TypePlace {
    /// The name of the dataset.
    #[param(example = "airports")]
    dataset: String,
    /// The record type.
    #[serde(rename = "type")]
    #[param(example = "Airport")]
    type_name: String,
}

/// A record by its key
///
/// The answer comes from memory, and is the record as `hollowcast get` prints it.
#[utoipa::path(
    get, path = "/{dataset}/{type}/{key}", tag = "records", params(RecordPlace, AtVersion),
    responses(
        (status = 200, description = "The record.", body = Object, example = json!({"icao": "EDDF", "name": "Frankfurt Airport", "elevation_ft": 364})),
        (status = 304, description = "The client has the record of this version already."),
        (status = 421, description = "The key belongs to a partition that this service does not hold.", body = ForeignKeyAnswer, headers(("Hollowcast-Part" = String, description = "The partition to ask, such as 5/16."))),
        (status = 409, description = "A pin or a stopped rollout keeps the write of `at_least` from this service."),
        Errors,
    ),
)]
pub(super) async fn record(
    datasets: Visible,
    Path(RecordPlace { dataset, type_name, key }): Path<RecordPlace>,
    Query(at): Query<AtVersion>,
    known: KnownVersions,
) -> Result<Response, ApiError> {
    let view = view(&datasets, &dataset, at.version, at.at_least.as_deref()).await?;
    if let Some(unchanged) = known.unchanged(&view) {
        // The client may know the version from the service of another part.
        if view.is_partial(&type_name) {
            view.record(&type_name, &key)?;
        }
        return Ok(unchanged);
    }
    let mut text = Vec::new();
    if !view.print_record(&type_name, &key, &mut text)? {
        let error = format!("version {} of {dataset} has no {type_name} with the key {key}", view.version());
        return Ok(numbered(&view, ApiError::new(StatusCode::NOT_FOUND, error)));
    }
    Ok(charged(tagged(&view, json(text)), 0)?)
}

/// Selects records of a type.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct Search {
    /// A key, or filters and words, separated by spaces. A record matches if all filters hold and its texts contain all words.
    ///
    /// A filter is a field, one of `=` `!=` `<` `<=` `>` `>=` `^=` (text begins with) `~=` (text in any letter case), and a value or `null`: `city="New York"`. Dots lead to nested
    /// fields, and any element of a list can match. An IP address alone finds the networks or ranges of addresses that contain it.
    #[serde(default)]
    #[param(example = "country=IS elevation>1000")]
    q: String,
    /// Only records that contain a value, the innermost first: `first,last=192.0.2.1` for a range between two fields, or `field=VALUE` for a network
    /// or a prefix. A null end is open, `from,until:exclusive=VALUE` excludes the end, `over:exclusive,upto=VALUE` the start, and `field~=VALUE`
    /// ignores the letter case of a prefix.
    containing: Option<String>,
    /// Fields to sort by, separated by commas. `-` before a field sorts downwards; null is always last.
    #[serde(default)]
    #[param(example = "-elevation")]
    sort: String,
    /// Fields to return, separated by commas; all by default.
    #[serde(default)]
    #[param(example = "icao,name")]
    select: String,
    /// `next` of the page before, whose other parameters must be repeated. A number up to 10000 skips that many records instead.
    after: Option<String>,
    /// The largest number of records, at most 1000; 100 by default, and 1 with `containing`.
    limit: Option<usize>,
    /// Read this version instead of the current one: a number, `latest` or a time.
    #[param(inline)]
    version: Option<VersionParameter>,
    /// Wait for a version with this write, for at most 5 seconds: an LSN of PostgreSQL, or a token of the key-value store.
    #[param(example = "0/16B3748")]
    at_least: Option<String>,
}

/// The records of a type
///
/// All, or those that match a search, page by page. After two seconds, a search answers with the matches so far, and `next` continues it. A page also ends
/// early if its records are large. Following `next` returns each record once, on any instance, and also across versions if the record stays unchanged.
#[utoipa::path(
    get, path = "/{dataset}/{type}", tag = "records", params(TypePlace, Search),
    responses(
        (status = 200, description = "A page of records.", body = RecordPage),
        (status = 304, description = "The client has the answer of this version already."),
        (status = 409, description = "A pin or a stopped rollout keeps the write of `at_least` from this service."),
        Errors,
    ),
)]
pub(super) async fn search(
    datasets: Visible,
    Path(TypePlace { dataset, type_name }): Path<TypePlace>,
    Query(search): Query<Search>,
    known: KnownVersions,
) -> Result<Response, ApiError> {
    let view = view(&datasets, &dataset, search.version, search.at_least.as_deref()).await?;
    if let Some(unchanged) = known.unchanged(&view).filter(|_| !view.is_partial(&type_name)) {
        return Ok(unchanged);
    }
    let limit = limit(search.limit.or(search.containing.as_ref().map(|_| 1)))?;
    let deadline = Instant::now() + SEARCH_TIME;
    let Search { q, containing, sort, select, after, .. } = search;
    let query = RecordQuery { q, containing, sort, select, after, limit, deadline };
    let page = view.records(&type_name, query).await?;
    let answer = json(serde_json::to_vec(&page).expect("a page has only valid JSON"));
    Ok(if page.is_repeatable { tagged(&view, answer) } else { numbered(&view, answer) })
}

/// Records by a list of keys
///
/// The answer has the records in the order of the keys, and null for keys without a record. All come from the same version.
#[utoipa::path(
    post, path = "/{dataset}/{type}", tag = "records", params(TypePlace, AtVersion),
    request_body(content = Vec<String>, description = "The keys as in addresses; numbers are accepted too.", example = json!(["EDDF", "KJFK", "none"])),
    responses(
        (status = 200, description = "The records.", body = Vec<Option<Object>>, example = json!([{"icao": "EDDF"}, {"icao": "KJFK"}, null])),
        (status = 413, description = "The list or the answer is too large."),
        (status = 421, description = "Some keys belong to partitions that this service does not hold.", body = ForeignKeyAnswer, headers(("Hollowcast-Part" = String, description = "The partition to ask, such as 5/16."))),
        (status = 409, description = "A pin or a stopped rollout keeps the write of `at_least` from this service."),
        Errors,
    ),
)]
pub(super) async fn batch(
    datasets: Visible,
    Path(TypePlace { dataset, type_name }): Path<TypePlace>,
    Query(at): Query<AtVersion>,
    keys: Upload,
) -> Result<Response, ApiError> {
    let view = view(&datasets, &dataset, at.version, at.at_least.as_deref()).await?;
    let text = print_batch(view.clone(), type_name, keys).await?;
    Ok(tagged(&view, json(text)))
}

/// The past of a record
///
/// All changes in the kept versions, newest first.
#[utoipa::path(
    get, path = "/{dataset}/{type}/{key}/history", tag = "records", params(RecordPlace),
    responses((status = 200, description = "The changes.", body = RecordHistory), Errors),
)]
pub(super) async fn history(
    datasets: Visible,
    Path(RecordPlace { dataset, type_name, key }): Path<RecordPlace>,
) -> Result<impl IntoResponse, ApiError> {
    let deadline = Instant::now() + HISTORY_TIME;
    let history = datasets.find(&dataset)?.with_history()?.history(&type_name, &key, deadline).await?;
    Ok(Json(history))
}

/// Returns a version of a dataset, the current one without waiting.
async fn view(
    datasets: &Visible,
    dataset: &str,
    version: Option<VersionParameter>,
    at_least: Option<&str>,
) -> Result<View, ReadError> {
    let dataset = datasets.find(dataset)?;
    match (version, at_least) {
        (None, None) => dataset.current(),
        (None, Some(position)) => Box::pin(dataset.at_least(position)).await,
        (version, None) => dataset.at(dataset.resolve_optional(version).await?).await,
        (Some(_), Some(_)) => Err(ReadError::Invalid("pass either version or at_least, not both".to_owned())),
    }
}

/// Returns an answer with this JSON.
pub(super) fn json(text: impl Into<Body>) -> impl IntoResponse {
    const JSON: HeaderValue = HeaderValue::from_static("application/json");
    const NOSNIFF: HeaderValue = HeaderValue::from_static("nosniff");
    ([(CONTENT_TYPE, JSON), (X_CONTENT_TYPE_OPTIONS, NOSNIFF)], text.into())
}
