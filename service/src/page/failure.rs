//! Pages that have no answer: each says what is, what still works, and what to do.

use std::time::Duration;

use axum::http::{StatusCode, header::RETRY_AFTER};
use axum::response::{IntoResponse, Response};
use hollowcast_records::internal::shell::quoted;
use maud::{Html, html};

use super::address::Address;
use super::frame::Frame;
use super::subject::{Page, Subject, Tab};
use super::table::link;
use super::text::{self, message};
use crate::read::ReadError;

const NO_MEMORY: &str = "Not enough memory for this page";

/// A page that tells an error, with its status.
pub(super) struct Failure {
    status: StatusCode,
    retry_after: Option<Duration>,
    page: Html,
}

/// The texts of a page about an error.
struct Told {
    heading: Html,
    answer: Html,
    help: Html,
}

impl Failure {
    /// An error about a dataset of the service.
    pub(super) fn of(subject: &Subject, error: &ReadError) -> Self {
        Self::told(subject, error, tell(subject, error))
    }

    /// A key that no kept version has. `near` are keys that begin alike.
    pub(super) fn unknown_key(subject: &Subject, type_name: &str, key: &str, near: &[String]) -> Self {
        let error = ReadError::UnknownKey { type_name: type_name.to_owned(), key: key.to_owned() };
        let help = html! {
            @if subject.is_partial(type_name) {
                p { a href=(subject.address(&[type_name])) { "Look up another key" } }
            } @else if near.is_empty() {
                p { a href=(subject.address(&[type_name]).with("q", Some(key))) { "Find records that contain it" } }
            } @else {
                p.near { span.soft { "Nearby keys:" } @for key in near { " " (link(&subject.record(type_name, key), key)) } }
            }
        };
        let heading = html! { span.key { bdi { (text::cut(key, 200)) } } };
        let answer = match (subject.has_history_of(type_name), subject.other_version()) {
            (true, _) => "Not in any retained version.",
            (false, Some(_)) => "Not in this version.",
            (false, None) => "Not in the current version.",
        };
        Self::told(subject, &error, Told { heading, answer: html! { (answer) }, help })
    }

    /// As [`Failure::of`], with other things that the visitor can do.
    pub(super) fn with_help(subject: &Subject, error: &ReadError, help: Html) -> Self {
        Self::told(subject, error, Told { help, ..tell(subject, error) })
    }

    /// A page that lets the visitor correct a form.
    pub(super) fn mistake(page: Html) -> Self {
        Self { status: StatusCode::BAD_REQUEST, retry_after: None, page }
    }

    /// An address that leads nowhere, or with parameters that cannot be read.
    pub(super) fn plain(status: StatusCode, heading: &str, answer: Html) -> Self {
        let content = html! {
            div { h1 { (heading) } p.answer { (answer) } }
            p { a href=(Address::front()) { "All datasets" } }
        };
        let frame = Frame { trail: vec![(heading.to_owned(), Address::front())], live: html! {}, json: None };
        Self { status, retry_after: None, page: frame.around(content) }
    }

    fn told(subject: &Subject, error: &ReadError, told: Told) -> Self {
        let page = subject.render(Page {
            tab: Tab::None,
            trail: Vec::new(),
            heading: told.heading,
            answer: told.answer,
            notice: html! {},
            content: told.help,
            has_search: false,
            json: None,
        });
        Self { status: error.status(), retry_after: error.retry_after(), page }
    }
}

/// For a finished page that the budget of answers has no room for.
impl From<ReadError> for Failure {
    fn from(error: ReadError) -> Self {
        Self { retry_after: error.retry_after(), ..Self::plain(error.status(), NO_MEMORY, html! { (error) }) }
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let retry_after = self.retry_after.map(|time| [(RETRY_AFTER, time.as_secs().to_string())]);
        (self.status, retry_after, self.page).into_response()
    }
}

fn tell(subject: &Subject, error: &ReadError) -> Told {
    let current = subject.dataset.current.as_ref().map(|current| current.version);
    let still = html! { @if let Some(version) = current { " Version " (version) " is still being served." } };
    let told = |heading: &str, answer, help| Told { heading: html! { (heading) }, answer, help };
    let none = html! {};
    match error {
        ReadError::NotLoaded { .. } => first_start(subject),
        ReadError::UnknownVersion { version, oldest, newest, .. } => {
            let versions = subject.home();
            let answer = match version < oldest {
                true => {
                    html! { "Retention has deleted it. Versions " (oldest) " to " (newest) " are available." }
                }
                false => html! { "The newest is version " (newest) "." },
            };
            told(
                &format!("No version {version}"),
                answer,
                html! { p { a href=(versions) { "All versions" } } },
            )
        }
        ReadError::NoVersionAtTime(reason) => {
            told("No version at that time", message(&super::events::sentence(reason)), none)
        }
        ReadError::TooManyVersions => {
            let answer =
                html! { "This version can be opened in a few seconds, once they have been closed." (still) };
            told("Two older versions are already open", answer, again(5))
        }
        ReadError::Unavailable(reason) => {
            let answer = html! { "This page needs data that only the store has." (still) };
            told(
                "The store is not responding",
                answer,
                html! { pre tabindex="0" { (message(reason)) } (again(10)) },
            )
        }
        ReadError::Damaged(reason) => {
            let help = html! {
                pre tabindex="0" { (message(reason)) }
                p { "To see what is missing: " code { "hollowcast verify " (quoted(&subject.dataset.url)) } }
            };
            told("Damaged data", html! { "This page cannot be shown." (still) }, help)
        }
        ReadError::UnknownType { name, known, .. } => {
            told(&format!("No type {name}"), html! { "This dataset has " (known) "." }, none)
        }
        ReadError::OnlyCurrent { dataset } => {
            let help = html! { p.soft { "Other versions, comparisons and the fleet require the permission " code { "history" } "." } };
            told(
                dataset,
                html! { "Your token can only read the records and the schema of the current version." },
                help,
            )
        }
        ReadError::ForeignKey { part, .. } => told(
            "This key is in another partition",
            html! { "Ask an instance that serves partition " (part) "." },
            none,
        ),
        ReadError::OnlyPart(reason) => {
            told("This instance serves only one partition", message(&super::events::sentence(reason)), none)
        }
        ReadError::TooSlow { .. } => told("The search timed out", html! { (error) }, none),
        ReadError::TooLarge { .. } | ReadError::NoMemory => told(NO_MEMORY, html! { (error) }, none),
        error => told("Invalid request", message(&error.to_string()), none),
    }
}

/// Lets the page try again. Without the script, the visitor does.
fn again(seconds: u64) -> Html {
    html! { p.soft data-again=(seconds) { "This page retries every " (seconds) " seconds. " a href="" { "Try now" } } }
}

fn first_start(subject: &Subject) -> Told {
    let dataset = &subject.dataset;
    let (answer, help) = match &dataset.problem {
        Some(problem) => (
            html! { "The first version cannot be loaded." },
            html! { pre tabindex="0" { (message(&problem.message)) } },
        ),
        None if dataset.newest > 0 => (
            html! { "Version " (dataset.newest) " is being fetched. Until then, lookups return status 503." },
            html! {},
        ),
        None => (
            html! { "Nothing has been published here yet." },
            html! {
                p { "To publish the first version:" }
                pre tabindex="0" { "hollowcast publish " (quoted(&dataset.url)) " records.csv --type Record --key id" }
            },
        ),
    };
    Told { heading: html! { (dataset.name) }, answer, help: html! { (help) (again(2)) } }
}
