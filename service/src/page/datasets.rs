//! The front page: is anything old, held or refused, and what happened?

use hollowcast_records::internal::shell::quoted;
use maud::{Html, html};

use super::address::Address;
use super::events;
use super::frame::Frame;
use super::words::{Clock, Units, bytes, number};
use super::{counts, holds, live, rollout, text};
use crate::read::HeldPart;
use crate::read::answers::{DatasetStatus, Event, HoldReason};

/// Returns the first page of the dataset with a name.
type Home<'a> = &'a dyn Fn(&str) -> Address;

/// Shows all datasets and the newest events. `sources` are the URLs that the service follows, if the visitor may know them.
pub(super) fn page(
    datasets: &[DatasetStatus],
    parts: &[HeldPart],
    events: &[(String, Event)],
    sources: &[String],
    home: Home<'_>,
    clock: Clock,
) -> Html {
    let live = live::of_all(datasets, clock);
    Frame { trail: Vec::new(), live, json: Some(Address::front()) }.around(html! {
        div {
            h1 { "Datasets" }
            @if !datasets.is_empty() { p.answer { (answer(datasets, home)) } }
        }
        @if datasets.is_empty() { (nothing(sources)) } @else { (table(datasets, home, clock)) }
        @for held in parts {
            p.soft { "Records and memory of " (held.dataset) " include only partition " (held.part) " of " (held.types.join(", ")) "." }
        }
        @if !events.is_empty() { (happened(events, clock)) }
    })
}

/// Names the datasets that need a look, and says so if none does.
fn answer(datasets: &[DatasetStatus], home: Home<'_>) -> Html {
    let sentences: Vec<_> = datasets
        .iter()
        .filter_map(|dataset| {
            let link = html! { a href=(home(&dataset.name)) { (dataset.name) } };
            let current = dataset.current.as_ref().map(|current| current.version);
            Some(match (&dataset.problem, &dataset.hold, &dataset.refusal) {
                (Some(problem), ..) if problem.is_damaged => html! { (link) " is damaged in the store." },
                (Some(_), ..) => html! { (link) " cannot be refreshed." },
                (None, ..) if current.is_none() => html! { (link) " has no version yet." },
                (_, Some(hold), _) => match hold.reason {
                    HoldReason::RollingOut => html! { "A version of " (link) " is rolling out." },
                    HoldReason::Halted => html! { "A rollout of " (link) " is halted." },
                    HoldReason::TakenBack => html! { "A rollout of " (link) " was aborted." },
                    HoldReason::Pinned | HoldReason::HeldBack => {
                        html! { (link) " is " (hold.reason.text()) " at version " (hold.version) "." }
                    }
                },
                _ if !dataset.other_holds.is_empty() => {
                    html! { "Not all rings of " (link) " follow the newest version." }
                }
                (_, _, Some(_)) => html! { "The last publish of " (link) " was refused." },
                _ => return None,
            })
        })
        .collect();
    html! {
        @if sentences.is_empty() { "Consumers follow the newest version of " (all(datasets.len())) "." }
        @for sentence in &sentences { (sentence) " " }
    }
}

fn all(datasets: usize) -> String {
    match datasets {
        1 => "the dataset".to_owned(),
        2 => "both datasets".to_owned(),
        _ => format!("all {datasets} datasets"),
    }
}

fn table(datasets: &[DatasetStatus], home: Home<'_>, clock: Clock) -> Html {
    html! {
        div.scroll tabindex="0" role="region" aria-label="Datasets" {
            table.fold.datasets {
                thead {
                    tr {
                        th scope="col" { "Dataset" }
                        @for name in ["Version", "Age", "Added", "Removed", "Changed", "Records", "Memory"] {
                            th.n scope="col" { (name) }
                        }
                        th scope="col" { "Serving" }
                    }
                }
                tbody { @for dataset in datasets { (row(dataset, home, clock)) } }
            }
        }
    }
}

fn row(dataset: &DatasetStatus, home: Home<'_>, clock: Clock) -> Html {
    let current = dataset.current.as_ref();
    html! {
        tr {
            th scope="row" { a href=(home(&dataset.name)) { (dataset.name) } }
            td.n { @if let Some(current) = current { (current.version) } }
            td.n { @if let Some(time) = current.and_then(|current| current.created_at) { (clock.age(time, Units::Short)) } }
            (counts::cells(current.and_then(counts::of_version)))
            td.n.extra { @if let Some(current) = current { (number(counts::records(current))) } }
            td.n.extra { @if current.is_some() { (bytes(dataset.memory_bytes)) } }
            td.last { (readers_get(dataset, clock)) }
        }
    }
}

fn readers_get(dataset: &DatasetStatus, clock: Clock) -> Html {
    let Some(current) = &dataset.current else {
        return match &dataset.problem {
            Some(problem) => {
                html! { span.tag.alert { "Nothing" } small.soft { (text::message(&problem.message)) } }
            }
            None => html! { "Nothing yet" },
        };
    };
    html! {
        @if let Some(problem) = &dataset.problem {
            span.tag.(if problem.is_damaged { "removed" } else { "alert" }) {
                "Version " (current.version) ", not refreshed"
            }
            small.soft { "since " (clock.date_in_sentence(problem.since)) }
        } @else if let Some(holding) = rollout::holding(dataset) {
            span.tag.(rollout::colour(holding)) { (rollout::headline(holding)) }
        } @else if let Some(hold) = &dataset.hold {
            span.tag.held {
                (events::sentence(hold.reason.text())) @if dataset.newest > hold.version { ", version " (dataset.newest) " is waiting" }
            }
            @if !hold.why.is_empty() { small.soft { "“" bdi { (hold.why) } "”" } }
        } @else if let Some(refusal) = &dataset.refusal {
            span.tag.alert { "Newest, last publish refused" }
            small { (clock.age(refusal.at, Units::Short)) " ago, " bdi { (refusal.writer) } }
        } @else if dataset.newest > current.version {
            "Version " (dataset.newest) " is pending"
        } @else {
            "Newest"
        }
        @for hold in &dataset.other_holds {
            small { span.tag.held { bdi { (holds::headline(hold)) } } @if !hold.why.is_empty() { " “" bdi { (hold.why) } "”" } }
        }
    }
}

fn happened(events: &[(String, Event)], clock: Clock) -> Html {
    html! {
        section {
            h2 { "Recent activity " small.soft { "UTC" } }
            table.tight.fold.feed {
                thead.unseen {
                    tr { @for name in ["Time (UTC)", "Dataset", "Event", "Author"] { th scope="col" { (name) } } }
                }
                tbody {
                    @for (dataset, event) in events {
                        tr {
                            td { (clock.date(event.at)) }
                            td { a href=(Address::new(&[dataset])) { (dataset) } }
                            td { (events::told(event)) }
                            td.soft { bdi { (events::author(event)) } }
                        }
                    }
                }
            }
        }
    }
}

fn nothing(sources: &[String]) -> Html {
    let Some(place) = sources.first().map(|source| source.trim_end_matches("/*")) else {
        return html! { div.blank data-again="5" { p { strong { "There are no datasets that you can access." } } } };
    };
    html! {
        div.blank data-again="5" {
            p { strong { "Nothing has been published under " bdi { (place) } " yet." } }
            p.soft { "A dataset appears here as soon as it has a version. To publish your first dataset:" }
            pre tabindex="0" { "hollowcast publish " (quoted(place)) "/airports airports.csv --type Airport --key icao" }
        }
    }
}
