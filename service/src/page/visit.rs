//! A request for a page of a dataset.

use axum::extract::{FromRequestParts, Path, Query};
use axum::http::StatusCode;
use axum::http::request::Parts;
use maud::{Markup, html};
use serde::Deserialize;

use super::address::Address;
use super::failure::Failure;
use super::subject::Subject;
use super::words::Clock;
use crate::read::{Followed, Guarded, Permitted, ReadError, VersionParameter, View, Visible};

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
    /// Asks only for the header of a page that shows this, see [`super::live`].
    pub(super) live: Option<u64>,
    /// The key of a record, instead of that in the path.
    key: Option<String>,
    /// A key, or filters and words.
    pub(super) q: String,
    /// Fields, and a value that they contain.
    pub(super) containing: Option<String>,
    /// The fields by which records are sorted.
    pub(super) sort: String,
    /// The place in a list where the page before ended.
    pub(super) after: Option<String>,
    pub(super) limit: Option<usize>,
    #[serde(rename = "type")]
    pub(super) only: Option<String>,
    #[serde(skip)]
    pub(super) from: Option<u64>,
    #[serde(skip)]
    pub(super) to: Option<u64>,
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
    version: Option<VersionParameter>,
    before: Option<VersionParameter>,
    from: Option<VersionParameter>,
    to: Option<VersionParameter>,
}

impl Visit {
    /// Finds the numbers of the versions, so that the links of a page stay in the version that it shows.
    async fn resolve(&mut self, path: NamedVersions, query: NamedVersions) -> Result<(), ReadError> {
        let Self { dataset, subject, names, parameters } = self;
        names.from = dataset.resolve_optional(path.from).await?.unwrap_or(0);
        names.to = dataset.resolve_optional(path.to).await?.unwrap_or(0);
        parameters.from = dataset.resolve_optional(query.from).await?;
        parameters.to = dataset.resolve_optional(query.to).await?;
        parameters.before = dataset.resolve_optional(query.before).await?;
        subject.version = dataset.resolve_optional(query.version).await?;
        Ok(())
    }

    /// Returns the version that the address names.
    pub(super) async fn view(&self) -> Result<View, Failure> {
        self.dataset.at(self.subject.version).await.map_err(|error| self.failure(&error))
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
        let Query(mut parameters): Query<Parameters> =
            Query::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        let Path(in_path): Path<NamedVersions> =
            Path::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        let Query(in_query): Query<NamedVersions> =
            Query::from_request_parts(parts, &()).await.map_err(|error| unreadable(error.body_text()))?;
        names.key = parameters.key.take().unwrap_or(names.key);
        let Some(dataset) = datasets.get(&names.dataset) else {
            return Err(Failure::plain(
                StatusCode::NOT_FOUND,
                "No such dataset",
                others(&names.dataset, &datasets.names()),
            ));
        };
        let subject = Subject {
            dataset: dataset.status(),
            part: dataset.part(),
            has_history: dataset.has_history(),
            version: None,
            clock: Clock::now(),
        };
        let mut visit = Self { dataset, subject, names, parameters };
        visit.resolve(in_path, in_query).await.map_err(|error| visit.failure(&error))?;
        Ok(visit)
    }
}

fn others(name: &str, known: &[String]) -> Markup {
    html! {
        "There is no dataset " bdi { (name) } ". This service has"
        @if known.is_empty() { " no datasets that you can access" }
        @for (index, name) in known.iter().enumerate() {
            @if index > 0 { "," } " " a href=(Address::new(&[name])) { (name) }
        }
        "."
    }
}
