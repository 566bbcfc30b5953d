//! How fresh a page is, and what has happened since it was opened.
//!
//! The script asks for [`parts`] again while the page is visible, so that a page that stays open tells the truth without being moved.

use std::hash::{DefaultHasher, Hash, Hasher};

use maud::{Html, html};

use super::address::Address;
use super::holds;
use super::words::{Clock, Units};
use crate::read::answers::DatasetStatus;

/// A part of the header that the script keeps up to date.
pub(super) fn of_dataset(dataset: &DatasetStatus, seen: Option<u64>, clock: Clock) -> Html {
    let address = Address::new(&[&dataset.name]).with("live", Some(standing(dataset))).with("seen", seen);
    let events = Address::new(&[&dataset.name, "events"]).json();
    html! { div.live data-live=(address) data-events=(events) { (parts(freshness(std::slice::from_ref(dataset), clock), None)) } }
}

/// The same for the front page.
pub(super) fn of_all(datasets: &[DatasetStatus], clock: Clock) -> Html {
    let address = Address::front().with("live", Some(digest(datasets)));
    html! { div.live data-live=(address) { (all_parts(datasets, digest(datasets), clock)) } }
}

/// Returns the state of a dataset, and a notice if its version is not `seen`, or if its [`standing`] is not `opened`.
pub(super) fn dataset_parts(dataset: &DatasetStatus, opened: u64, seen: Option<u64>, clock: Clock) -> Html {
    let version = dataset.current.as_ref().map_or(0, |current| current.version);
    let news = match seen.filter(|seen| *seen != version) {
        Some(seen) => Some(html! {
            p { "The current version is now " (version) ". You are still viewing version " (seen) "." }
            // An empty address is that of the page itself. The script takes its version away.
            p { a href="" data-current { "See version " (version) } }
        }),
        None => (opened != standing(dataset)).then(|| changes(holds::of(dataset).map(holds::headline))),
    };
    parts(freshness(std::slice::from_ref(dataset), clock), news)
}

/// Returns the state of all datasets, and a notice if something has happened since `seen`.
pub(super) fn all_parts(datasets: &[DatasetStatus], seen: u64, clock: Clock) -> Html {
    parts(freshness(datasets, clock), (seen != digest(datasets)).then(|| changes(std::iter::empty())))
}

fn changes(details: impl Iterator<Item = String>) -> Html {
    html! {
        p { "There have been changes since you opened this page." }
        @for detail in details { p { bdi { (detail) } "." } }
        p { a href="" { "Reload" } }
    }
}

fn parts(freshness: Html, news: Option<Html>) -> Html {
    html! {
        small id="freshness" { (freshness) }
        div id="news" role="status" { @if let Some(news) = news { div.notice { (news) } } }
    }
}

fn freshness(datasets: &[DatasetStatus], clock: Clock) -> Html {
    let problems: Vec<_> = datasets.iter().filter_map(|dataset| dataset.problem.as_ref()).collect();
    let confirmed = datasets.iter().map(|dataset| dataset.confirmed_at).min().flatten();
    html! {
        @match (&problems[..], confirmed) {
            ([problem], _) if datasets.len() == 1 => {
                span.alert { "No refresh since " (clock.date(problem.since)) }
            }
            ([_, ..], _) => { span.alert { (problems.len()) " of " (datasets.len()) " datasets cannot be refreshed" } }
            ([], Some(confirmed)) => { "Confirmed with the store " (clock.age(confirmed, Units::Short)) " ago" }
            ([], None) => {}
        }
    }
}

/// Returns a number that differs if a page has to say something else about holds, rollouts or refusals.
fn standing(dataset: &DatasetStatus) -> u64 {
    let mut hasher = DefaultHasher::new();
    for hold in dataset.hold.iter().chain(&dataset.other_holds) {
        (&hold.ring, hold.version, &hold.why).hash(&mut hasher);
    }
    // Without a hold, the newest version becomes the current one, which has its own notice.
    let waiting = dataset.hold.as_ref().map(|_| dataset.newest);
    (waiting, &dataset.rollout, dataset.refusal.as_ref().map(|refusal| refusal.at.0)).hash(&mut hasher);
    hasher.finish()
}

/// Returns a number that differs if the front page has to say something else.
fn digest(datasets: &[DatasetStatus]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for dataset in datasets {
        let version = dataset.current.as_ref().map(|current| current.version);
        (&dataset.name, version, dataset.newest, standing(dataset), dataset.problem.is_some())
            .hash(&mut hasher);
    }
    hasher.finish()
}
