//! Datasets, versions and schemas.

use std::collections::BTreeMap;

use axum::Json;
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::error::{ApiError, Errors};
use super::extract::{AtVersion, Path, Query, limit};
use super::revision::numbered;
use crate::read::answers::{DatasetStatus, Difference, Event, Readers, SchemaAnswer, Timeline};
use crate::read::{HeldPart, VersionParameter, Visible};

/// The number of events in the list of datasets.
const RECENT_EVENTS: usize = 20;

/// All datasets of a service.
#[derive(Serialize, ToSchema)]
pub(super) struct Overview {
    /// The datasets by name.
    datasets: Vec<DatasetStatus>,
    /// Their recent events, newest first.
    events: Vec<DatasetEvent>,
    /// The datasets of which this service holds only one partition; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    parts: Option<Vec<HeldPart>>,
    /// By dataset, the fields of indexes that the current version does not fill; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    unfilled_fields: Option<BTreeMap<String, Vec<String>>>,
}

/// The versions of a dataset, and what this service holds of it.
#[derive(Serialize, ToSchema)]
pub(super) struct HeldTimeline {
    #[serde(flatten)]
    timeline: Timeline,
    /// The fields of indexes that the current version does not fill, such as `Item.price`; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    unfilled_fields: Option<Vec<String>>,
    /// Absent if all types are whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    part: Option<HeldPart>,
}

/// The schema of a version, and what this service holds of it.
#[derive(Serialize, ToSchema)]
struct HeldSchema {
    #[serde(flatten)]
    schema: SchemaAnswer,
    /// Absent if all types are whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    part: Option<HeldPart>,
}

/// An event and its dataset.
#[derive(Serialize, ToSchema)]
struct DatasetEvent {
    /// The name of the dataset.
    dataset: String,
    /// The event.
    event: Event,
}

/// All datasets
///
/// With their versions and problems, and what happened recently.
#[utoipa::path(get, path = "/", tag = "datasets", responses((status = 200, description = "The datasets.", body = Overview), Errors))]
pub(super) async fn datasets(datasets: Visible) -> Json<Overview> {
    let events = datasets.events(RECENT_EVENTS).into_iter();
    Json(Overview {
        datasets: datasets.statuses(),
        events: events.map(|(dataset, event)| DatasetEvent { dataset, event }).collect(),
        parts: Some(datasets.parts()).filter(|parts| !parts.is_empty()),
        unfilled_fields: Some(datasets.unfilled_fields()).filter(|fields| !fields.is_empty()),
    })
}

/// Selects versions.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct Versions {
    /// Return only versions before this one: a number, `latest` or a time.
    #[param(inline)]
    before: Option<VersionParameter>,
    /// The largest number of versions, at most 1000; 100 by default. An answer has at most 256; `before` leads to older ones.
    limit: Option<usize>,
}

/// The versions of a dataset
///
/// Newest first, with what happened between them.
#[utoipa::path(
    get, path = "/{dataset}", tag = "datasets",
    params(("dataset" = String, Path, description = "The name of the dataset", example = "airports"), Versions),
    responses((status = 200, description = "The versions.", body = HeldTimeline), Errors),
)]
pub(super) async fn timeline(
    datasets: Visible,
    Path(dataset): Path<String>,
    Query(versions): Query<Versions>,
) -> Result<Json<HeldTimeline>, ApiError> {
    let dataset = datasets.find(&dataset)?;
    let before = dataset.resolve_optional(versions.before).await?;
    let timeline = dataset.with_history()?.timeline(before, limit(versions.limit)?).await?;
    let unfilled_fields = Some(dataset.unfilled_fields()).filter(|fields| !fields.is_empty());
    Ok(Json(HeldTimeline { timeline, unfilled_fields, part: dataset.part() }))
}

/// The schema of a dataset
///
/// With the size of each type and field, once it is measured.
#[utoipa::path(
    // Generators of clients reserve the name `schema`.
    get, path = "/{dataset}/schema", tag = "datasets", operation_id = "dataset_schema",
    params(
        ("dataset" = String, Path, description = "The name of the dataset", example = "airports"),
        ("version" = inline(Option<VersionParameter>), Query, description = "Read this version instead of the current one: a number, `latest` or a time."),
    ),
    responses((status = 200, description = "The schema.", body = HeldSchema), Errors),
)]
pub(super) async fn schema(
    datasets: Visible,
    Path(dataset): Path<String>,
    Query(at): Query<AtVersion>,
) -> Result<Response, ApiError> {
    let dataset = datasets.find(&dataset)?;
    let view = dataset.at(dataset.resolve_optional(at.version).await?).await?;
    view.measure().await;
    Ok(numbered(&view, Json(HeldSchema { schema: view.counted_schema()?, part: dataset.part() })))
}

/// Selects a part of the fleet.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct Members {
    /// The largest number of consumers, at most 1000; 100 by default.
    limit: Option<usize>,
}

/// The fleet of a dataset
///
/// Its named consumers by their last reports, the stuck ones first.
#[utoipa::path(
    get, path = "/{dataset}/fleet", tag = "datasets",
    params(("dataset" = String, Path, description = "The name of the dataset", example = "airports")),
    responses((status = 200, description = "The fleet.", body = Readers), Errors),
)]
pub(super) async fn fleet(
    datasets: Visible,
    Path(dataset): Path<String>,
    Query(members): Query<Members>,
) -> Result<Json<Readers>, ApiError> {
    Ok(Json(datasets.find(&dataset)?.with_history()?.readers(limit(members.limit)?).await?))
}

/// Selects a part of the changes.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct Changes {
    /// Return only the changes of this type.
    #[serde(rename = "type")]
    type_name: Option<String>,
    /// The largest number of new, removed and changed records of each type, at most 1000; 100 by default.
    limit: Option<usize>,
}

/// The difference between two versions
#[utoipa::path(
    get, path = "/{dataset}/diff/{from}/{to}", tag = "datasets",
    params(
        ("dataset" = String, Path, description = "The name of the dataset", example = "airports"),
        ("from" = inline(VersionParameter), Path, description = "The version before: a number, `latest` or a time", example = 1),
        ("to" = inline(VersionParameter), Path, description = "The version after: a number, `latest` or a time", example = 2),
    ),
    responses(
        (status = 200, description = "The difference.", body = Difference),
        (status = 413, description = "The answer is too large, and needs a lower `limit`."),
        Errors,
    ),
)]
pub(super) async fn difference(
    datasets: Visible,
    Path((dataset, from, to)): Path<(String, VersionParameter, VersionParameter)>,
    Query(changes): Query<Changes>,
) -> Result<impl IntoResponse, ApiError> {
    let dataset = datasets.find(&dataset)?;
    let limit = limit(changes.limit)?;
    let (from, to) = (dataset.resolve(from).await?, dataset.resolve(to).await?);
    Ok(Json(dataset.with_history()?.difference(from, to, limit, changes.type_name.as_deref()).await?))
}
