//! How fresh a page is, and what has happened since it was opened.
//!
//! The script asks for [`parts`] again while the page is visible, so that a page that stays open tells the truth without being moved.

use std::hash::{DefaultHasher, Hash, Hasher};

use maud::{Markup, html};

use super::address::Address;
use super::words::{Clock, Units};
use crate::read::answers::DatasetStatus;

/// A part of the header that the script keeps up to date.
pub(super) fn of_dataset(dataset: &DatasetStatus, seen: Option<u64>, clock: Clock) -> Markup {
    let address = Address::new(&[&dataset.name]).with("live", Some(seen.unwrap_or(0)));
    let events = Address::new(&[&dataset.name, "events"]).json();
    html! { div.live data-live=(address) data-events=(events) { (dataset_parts(dataset, 0, clock)) } }
}

/// The same for the front page.
pub(super) fn of_all(datasets: &[DatasetStatus], clock: Clock) -> Markup {
    let address = Address::front().with("live", Some(digest(datasets)));
    html! { div.live data-live=(address) { (all_parts(datasets, digest(datasets), clock)) } }
}

/// Returns the state of a dataset, and a notice if its version differs from `seen`, unless that is 0.
pub(super) fn dataset_parts(dataset: &DatasetStatus, seen: u64, clock: Clock) -> Markup {
    let version = dataset.current.as_ref().map_or(0, |current| current.version);
    let news = (seen != 0 && version != seen).then(|| {
        html! {
            p { "The current version is now " (version) ". You are still viewing version " (seen) "." }
            // An empty address is that of the page itself.
            p { a href="" { "See version " (version) } }
        }
    });
    parts(freshness(std::slice::from_ref(dataset), clock), news)
}

/// Returns the state of all datasets, and a notice if something has happened since `seen`.
pub(super) fn all_parts(datasets: &[DatasetStatus], seen: u64, clock: Clock) -> Markup {
    let news = (seen != digest(datasets)).then(|| {
        html! {
            p { "There have been changes since you opened this page." }
            p { a href="" { "Reload" } }
        }
    });
    parts(freshness(datasets, clock), news)
}

fn parts(freshness: Markup, news: Option<Markup>) -> Markup {
    html! {
        small id="freshness" { (freshness) }
        div id="news" role="status" { @if let Some(news) = news { div.notice { (news) } } }
    }
}

fn freshness(datasets: &[DatasetStatus], clock: Clock) -> Markup {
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

/// Returns a number that differs if the front page has to say something else.
fn digest(datasets: &[DatasetStatus]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for dataset in datasets {
        let version = dataset.current.as_ref().map(|current| current.version);
        let refused_at = dataset.refusal.as_ref().map(|refusal| refusal.at.0);
        let is_held = dataset.hold.as_ref().map(|hold| hold.version);
        (
            &dataset.name,
            version,
            dataset.newest,
            refused_at,
            is_held,
            &dataset.rollout,
            dataset.problem.is_some(),
        )
            .hash(&mut hasher);
    }
    // Zero stands for a page that shows no version.
    hasher.finish().max(1)
}
