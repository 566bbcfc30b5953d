//! The pages of the read service, for people.
//!
//! Each view is a function from [`answers`](crate::read::answers) to HTML, in a file of its own: `datasets`, `timeline`, `records`, `record`, `difference`,
//! `schema`, `fleet` and `failure`. Everything that a visitor chose is part of the address. Records are hostile text: `maud` escapes them, and the browser runs no
//! script and loads no file from elsewhere.

mod address;
mod assets;
mod change;
mod chart;
mod counts;
mod datasets;
mod difference;
mod download;
mod events;
mod examples;
mod failure;
mod field_readers;
mod findings;
mod fleet;
mod former;
mod frame;
mod holds;
mod json;
mod links;
mod live;
mod part;
mod record;
mod records;
mod refusal;
mod rollout;
mod rules;
mod schema;
mod served;
mod subject;
mod table;
mod text;
mod timeline;
mod undo;
mod visit;
mod words;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::Query;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderValue, StatusCode, Uri};
use axum::middleware::{from_fn, map_response};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use maud::{Html, html};

use self::difference::Comparison;
use self::failure::Failure;
use self::records::Search;
use self::visit::{Format, Parameters, Visit};
use self::words::Clock;
use crate::api::numbered;
use crate::read::answers::{RecordHistory, RecordPage};
use crate::read::{Charge, Datasets, Guarded, ReadError, RecordQuery, View, Visible, charge_answers};

/// Only files of this server, and nothing inline.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; img-src data:; connect-src 'self'; \
    form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
/// Versions on a page.
const VERSIONS: usize = 50;
/// Later versions in which a comparison looks for an undo.
const LATER_VERSIONS: u64 = 20;
/// The longest time for which a page searches. The visitor can let the search go on.
const PATIENCE: Duration = Duration::from_millis(150);
/// The same if the visitor asked for all of it.
const LONG_PATIENCE: Duration = Duration::from_secs(8);

type Answer = Result<Html, Failure>;

/// Returns the pages of all datasets.
pub fn router(datasets: Datasets) -> Router {
    Router::new()
        .route("/", get(front))
        .route("/{dataset}", get(versions))
        .route("/{dataset}/schema", get(schema))
        .route("/{dataset}/fleet", get(fleet))
        .route("/{dataset}/diff", get(choose_difference))
        .route("/{dataset}/diff/{from}/{to}", get(difference))
        .route("/{dataset}/{type}", get(records))
        .route("/{dataset}/{type}/{key}", get(record))
        .fallback(elsewhere)
        .with_state(Guarded::new(datasets))
        .layer(from_fn(charge_answers::<Failure>))
        .merge(assets::router())
        .layer(map_response(protect))
}

async fn protect(mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.entry(CACHE_CONTROL).or_insert(HeaderValue::from_static("no-cache"));
    response
}

/// Leads from an address that ends in a slash to its page.
async fn elsewhere(address: Uri) -> Result<Redirect, Failure> {
    let path = address.path().trim_end_matches('/');
    // Browsers take an address that begins with two slashes or backslashes for that of another host.
    let is_page = !path.is_empty() && !["//", "/\\", "/api/"].iter().any(|start| path.starts_with(start));
    if path == address.path() || !is_page {
        return Err(Failure::plain(
            StatusCode::NOT_FOUND,
            "Not found",
            html! { "There is no page at this address." },
        ));
    }
    Ok(Redirect::to(&address.query().map_or_else(|| path.to_owned(), |query| format!("{path}?{query}"))))
}

async fn front(datasets: Visible, Query(parameters): Query<Parameters>) -> Html {
    let clock = Clock::now();
    let statuses = datasets.statuses();
    match parameters.live {
        Some(seen) => live::all_parts(&statuses, seen, clock),
        None => {
            let home = |name: &str| visit::home(&datasets, name);
            datasets::page(
                &statuses,
                &datasets.parts(),
                &datasets.events(12),
                &datasets.sources(),
                &home,
                clock,
            )
        }
    }
}

async fn versions(mut visit: Visit) -> Answer {
    if let Some(opened) = visit.parameters.live {
        return Ok(live::dataset_parts(
            &visit.subject.dataset,
            opened,
            visit.parameters.seen,
            visit.subject.clock,
        ));
    }
    if visit.parameters.version.is_some() {
        visit.view().await?;
    }
    let Visit { subject, parameters, .. } = &visit;
    let followed = visit.with_history()?;
    // Without a version, the page is an error that must not wait for the store.
    let found =
        async { if subject.dataset.current.is_some() { followed.diagnosis().await } else { Arc::default() } };
    let taken_back = followed.taken_back(parameters.before, VERSIONS);
    let (timeline, found, taken_back) =
        tokio::join!(followed.timeline(parameters.before, VERSIONS), found, taken_back);
    let timeline = timeline.map_err(|error| visit.failure(&error))?;
    let (signers, rules) = (followed.signers(), followed.rules());
    let marks = timeline::Marks { taken_back };
    Ok(timeline::page(subject, &timeline, &found, &signers, &rules, &marks, parameters.before))
}

async fn schema(mut visit: Visit) -> Result<Response, Failure> {
    let view = visit.view().await?;
    view.measure().await;
    let schema = view.counted_schema().map_err(|error| visit.failure(&error))?;
    // Only visitors who may see the fleet learn its programs.
    let readers = match visit.dataset.with_history() {
        Ok(followed) => Some(field_readers::section(&followed.field_readers(&view).await)),
        Err(_) => None,
    };
    Ok(numbered(&view, schema::page(&visit.subject, &schema, readers)))
}

async fn fleet(visit: Visit) -> Answer {
    let fleet = visit.with_history()?.readers(fleet::LIMIT).await.map_err(|error| visit.failure(&error))?;
    Ok(fleet::page(&visit.subject, &fleet))
}

/// The form of a comparison cannot put its fields into a path.
async fn choose_difference(visit: Visit) -> Result<Redirect, Failure> {
    visit.with_history()?;
    let Visit { subject, parameters, .. } = &visit;
    let chosen =
        tokio::try_join!(visit.number(parameters.from.as_deref()), visit.number(parameters.to.as_deref()));
    let (from, to) = match chosen {
        Ok((None, None)) => subject.usual_comparison(),
        Ok((from, to)) => {
            let to = to.unwrap_or(subject.dataset.newest);
            (from.unwrap_or(to.saturating_sub(1)), to)
        }
        Err(error @ (ReadError::Invalid(_) | ReadError::NoVersionAtTime(_))) => {
            return Err(Failure::mistake(difference::mistake(subject, parameters, &error)));
        }
        Err(error) => return Err(visit.failure(&error)),
    };
    Ok(Redirect::to(subject.comparison(from, to).as_ref()))
}

async fn difference(mut visit: Visit) -> Answer {
    let (Visit { subject, parameters, names, .. }, followed) = (&visit, visit.with_history()?);
    let excerpt = difference::excerpt(parameters);
    let difference = followed.excerpt(names.from, names.to, excerpt.clone()).await;
    let difference = difference.map_err(|error| match error {
        ReadError::OnlyPart(_) => {
            Failure::with_help(subject, &error, part::comparisons(subject, names.from, names.to))
        }
        ReadError::UnknownVersion { .. } => {
            let form = difference::choice(subject, &names.from.to_string(), &names.to.to_string());
            Failure::with_help(subject, &error, form)
        }
        error => visit.failure(&error),
    })?;
    let timeline = followed.timeline(Some(names.to + LATER_VERSIONS), LATER_VERSIONS as usize).await;
    let timeline = timeline.map_err(|error| visit.failure(&error))?;
    let skipped = parameters.after.as_ref().and_then(|after| after.parse().ok()).unwrap_or(0);
    // The tabs count and open the records of the second version, which is in memory now.
    visit.parameters.version = Some(difference.to);
    visit.view().await?;
    Ok(Comparison { subject: &visit.subject, difference: &difference, excerpt: &excerpt, skipped }
        .page(&timeline))
}

async fn records(mut visit: Visit) -> Result<Response, Failure> {
    let view = visit.view().await?;
    let Visit { subject, parameters, names, .. } = &visit;
    if parameters.format == Some(Format::Csv) {
        return download::csv(&visit, &view).await;
    }
    if subject.is_partial(&names.type_name) {
        return Ok(match parameters.q.trim() {
            "" => numbered(&view, part::lookup(subject, &names.type_name)),
            key => Redirect::to(subject.record_in(subject.other_version(), &names.type_name, key).as_ref())
                .into_response(),
        });
    }
    let query = RecordQuery {
        sort: parameters.sort.clone(),
        after: parameters.after.clone(),
        containing: parameters.containing.clone(),
        ..RecordQuery::new(parameters.q.trim(), records::LIMIT, Instant::now() + PATIENCE)
    };
    let found = match view.records(&names.type_name, query.clone()).await {
        Ok(found) => Ok(found),
        Err(ReadError::Filter(mistake)) => Err(mistake),
        Err(error) => return Err(visit.failure(&error)),
    };
    let examples_of = |page: &RecordPage| Some(examples::filters(page.records.first()?, &page.key));
    let mut examples = found.as_ref().ok().and_then(examples_of);
    if examples.is_none() {
        let any = view.records(&names.type_name, RecordQuery::new("", 1, Instant::now() + PATIENCE)).await;
        examples = any.as_ref().ok().and_then(examples_of);
    }
    let search = Search {
        subject,
        type_name: &names.type_name,
        query: &query,
        containing: parameters.containing.as_deref(),
        takes_addresses: view.takes_addresses(&names.type_name),
        examples: examples.unwrap_or_default(),
        sort_names: view.sort_names(&names.type_name),
        former: match &found {
            Ok(found) => former::notice(&visit, &view, found).await,
            Err(_) => html! {},
        },
    };
    let found = found.map_err(|mistake| Failure::mistake(search.mistake(&mistake)))?;
    Ok(numbered(&view, search.page(&found)))
}

async fn record(mut visit: Visit) -> Result<Response, Failure> {
    let view = visit.view().await?;
    let Visit { subject, parameters, names, .. } = &visit;
    let content = view.record(&names.type_name, &names.key).map_err(|error| visit.failure(&error))?;
    let _memory = Charge::indivisible(content.as_ref().map_or(0, |content| content.get().len()))?;
    let unread = || RecordHistory { oldest: view.version(), ..RecordHistory::default() };
    let patience = if parameters.history.is_some() { LONG_PATIENCE } else { PATIENCE };
    let history = match (subject.has_history_of(&names.type_name), content.is_some()) {
        (true, _) => {
            visit.with_history()?.history(&names.type_name, &names.key, Instant::now() + patience).await
        }
        (false, true) => Ok(RecordHistory { is_complete: true, ..unread() }),
        // A record that was removed must look like one that never existed.
        (false, false) => {
            Err(ReadError::UnknownKey { type_name: names.type_name.clone(), key: names.key.clone() })
        }
    };
    let (history, history_error) = match history {
        Err(ReadError::UnknownKey { .. }) => {
            let near = keys_near(&view, &names.type_name, &names.key).await;
            return Err(Failure::unknown_key(subject, &names.type_name, &names.key, &near));
        }
        // The values are in memory, whatever the store answers.
        Err(error) if content.is_some() => (unread(), Some(error)),
        history => (history.map_err(|error| visit.failure(&error))?, None),
    };
    let links = view.links(&names.type_name, &names.key).map_err(|error| visit.failure(&error))?;
    let record = record::Record {
        type_name: &names.type_name,
        key: &names.key,
        version: view.version(),
        content: content.as_deref(),
        links: &links,
        history: &history,
        history_error: history_error.as_ref(),
    };
    let (entry, consumers) = if subject.has_history {
        let followed = visit.with_history()?;
        (followed.entry(), followed.consumers().await)
    } else {
        (None, None)
    };
    let notice = served::notice(subject, &record, entry.as_deref(), consumers.as_deref());
    Ok(numbered(&view, record.page(subject, notice)))
}

/// Returns some keys that differ from an unknown one only in their end.
async fn keys_near(view: &View, type_name: &str, key: &str) -> Vec<String> {
    let mut start = key.to_owned();
    start.pop();
    if start.trim().len() < 2 {
        return Vec::new();
    }
    let query = RecordQuery::new(&start, records::LIMIT, Instant::now() + PATIENCE);
    let found = view.records(type_name, query).await.map_or_default(|found| found.keys);
    found.into_iter().filter(|key| key.starts_with(&start)).take(8).collect()
}
