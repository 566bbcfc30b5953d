//! A request for a page of a dataset.

use axum::extract::{FromRequestParts, Path, Query};
use axum::http::StatusCode;
use axum::http::request::Parts;
use maud::{Html, html};
use serde::Deserialize;

use super::address::Address;
use super::failure::Failure;
use super::subject::Subject;
use super::words::Clock;
use crate::read::{ChangeKind, Followed, Guarded, Permitted, ReadError, VersionParameter, View, Visible};

/// A request for a page of a dataset.
pub(super) struct Visit {
    pub(super) dataset: Permitted,
    pub(super) subject: Subject,
    pub(super) names: Names,
    pub(super) parameters: Parameters,
}

/// The parts of the path. Those that a page does not have are empty.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Names {
    dataset: String,
    #[serde(rename = "type")]
    pub(super) type_name: String,
    pub(super) key: String,
    #[serde(skip)]
    pub(super) from: u64,
    #[serde(skip)]
    pub(super) to: u64,
}

/// The parameters of all pages.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Parameters {
    /// Shows older versions than this one.
    #[serde(skip)]
    pub(super) before: Option<u64>,
    /// The version to show instead of the current one.
    #[serde(skip)]
    pub(super) version: Option<u64>,
    /// Asks only for the header of a page that was opened in this state, see [`super::live`].
    pub(super) live: Option<u64>,
    /// The version of that page, if it was the current one.
    pub(super) seen: Option<u64>,
    /// The key of a record, instead of that in the path.
    pub(super) key: Option<String>,
    /// A key, or filters and words.
    pub(super) q: String,
    /// Fields, and a value that they contain.
    pub(super) containing: Option<String>,
    /// The fields by which records are sorted.
    pub(super) sort: String,
    /// The place in a list where the page before ended.
    pub(super) after: Option<String>,
    /// Lists only such records of a comparison.
    pub(super) kind: Option<ChangeKind>,
    #[serde(rename = "type")]
    pub(super) only: Option<String>,
    /// The fields of the form of a comparison, as they were typed.
    pub(super) from: Option<String>,
    pub(super) to: Option<String>,
    /// Searches the whole history of a record, even if it takes seconds.
    pub(super) history: Option<String>,
    /// Asks for the matches of a search as a file.
    pub(super) format: Option<Format>,
}

/// The format of a download.
#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Format {
    Csv,
}

/// The versions in a path or a query. [`Names`] and [`Parameters`] get their numbers.
#[derive(Deserialize)]
struct NamedVersions {
    version: Option<String>,
    before: Option<String>,
    from: Option<String>,
    to: Option<String>,
}

impl Visit {
    /// Finds the numbers of the versions, so that the links of a page stay in the version that it shows.
    async fn resolve(&mut self, path: NamedVersions, query: NamedVersions) -> Result<(), ReadError> {
        self.names.from = self.number(path.from.as_deref()).await?.unwrap_or(0);
        self.names.to = self.number(path.to.as_deref()).await?.unwrap_or(0);
        self.parameters.before = self.number(query.before.as_deref()).await?;
        self.parameters.version = self.number(query.version.as_deref()).await?;
        Ok(())
    }

    /// Returns the number of the version that a visitor has named.
    pub(super) async fn number(&self, name: Option<&str>) -> Result<Option<u64>, ReadError> {
        let parse = |name: &str| {
            VersionParameter::try_from(name.trim().to_owned())
                .map_err(|expected| ReadError::Invalid(format!("“{name}” is not a version: {expected}")))
        };
        self.dataset.resolve_optional(name.map(parse).transpose()?).await
    }

    /// Returns the version that the address names, and makes it that of the whole page.
    pub(super) async fn view(&mut self) -> Result<View, Failure> {
        let view = self.dataset.at(self.parameters.version).await.map_err(|error| self.failure(&error))?;
        let (shown, memory_bytes) = self.dataset.figures(&view);
        // A refresh may have come since the status was taken.
        if self.parameters.version.is_none() {
            self.subject.dataset.current = Some(shown.clone());
        }
        (self.subject.shown, self.subject.memory_bytes) = (Some(shown), memory_bytes);
        Ok(view)
    }

    /// Returns the dataset for a page that shows more than its current version.
    pub(super) fn with_history(&self) -> Result<&Followed, Failure> {
        self.dataset.with_history().map_err(|error| self.failure(&error))
    }

    pub(super) fn failure(&self, error: &ReadError) -> Failure {
        Failure::of(&self.subject, error)
    }
}

impl FromRequestParts<Guarded> for Visit {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, state: &Guarded) -> Result<Self, Failure> {
        let Ok(datasets) = Visible::from_request_parts(parts, state).await;
        let unreadable =
            |reason: String| Failure::plain(StatusCode::BAD_REQUEST, "Invalid request", html! { (reason) });
        let Path(mut names): Path<Names> =
            Path::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        let Query(parameters): Query<Parameters> =
            Query::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        let Path(in_path): Path<NamedVersions> =
            Path::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        let Query(in_query): Query<NamedVersions> =
            Query::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        names.key = parameters.key.clone().unwrap_or(names.key);
        let Some(dataset) = datasets.get(&names.dataset) else {
            return Err(Failure::plain(
                StatusCode::NOT_FOUND,
                "No such dataset",
                others(&names.dataset, &datasets),
            ));
        };
        let subject = Subject::new(dataset.status(), dataset.part(), dataset.has_history(), Clock::now());
        let mut visit = Self { dataset, subject, names, parameters };
        visit.resolve(in_path, in_query).await.map_err(|error| visit.failure(&error))?;
        Ok(visit)
    }
}

/// Returns the first page of a dataset that this visitor may open.
pub(super) fn home(datasets: &Visible, name: &str) -> Address {
    datasets
        .get(name)
        .map_or_else(Address::front, |dataset| Address::home(&dataset.status(), dataset.has_history()))
}

fn others(name: &str, datasets: &Visible) -> Html {
    let known = datasets.names();
    html! {
        "There is no dataset " bdi { (name) } ". This service has"
        @if known.is_empty() { " no datasets that you can access" }
        @for (index, name) in known.iter().enumerate() {
            @if index > 0 { "," } " " a href=(home(datasets, name)) { (name) }
        }
        "."
    }
}
