//! The fleet of a dataset: is a reader stuck, and how far has a version come?

use std::time::Duration;

use hollowcast_records::internal::shell::quoted;
use maud::{Html, html};

use super::address::Address;
use super::events::sentence;
use super::rollout;
use super::subject::{Page, Subject, Tab};
use super::words::{Units, count, duration, number};
use crate::read::answers::{Reader, Readers};

/// Readers on the page.
pub(super) const LIMIT: usize = 200;
/// Versions whose readers are counted above the table.
const VERSIONS: usize = 8;

pub(super) fn address(subject: &Subject) -> Address {
    Address::new(&[&subject.dataset.name, "fleet"])
}

pub(super) fn page(subject: &Subject, fleet: &Readers) -> Html {
    let readers = count(fleet.total as u64, "consumer");
    subject.render(Page {
        tab: Tab::Fleet,
        trail: vec![("Fleet".to_owned(), address(subject))],
        heading: html! { (subject.dataset.name) },
        answer: match (fleet.total, fleet.stuck) {
            (0, _) => html! { "No consumer has reported." },
            (_, 0) => html! { "The fleet has " (readers) ", and none is stuck." },
            (_, 1) => html! { "1 of " (readers) " is stuck." },
            (_, stuck) => html! { (number(stuck as u64)) " of " (readers) " are stuck." },
        },
        notice: rollout::notice(&subject.dataset),
        content: if fleet.total == 0 { nobody(subject) } else { table(subject, fleet) },
        has_search: false,
        json: Some(address(subject)),
    })
}

fn table(subject: &Subject, fleet: &Readers) -> Html {
    html! {
        ul.facets {
            @for (version, readers) in fleet.versions.iter().rev().take(VERSIONS) {
                li {
                    @if *version == 0 { "No version" } @else { "Version " (version) }
                    ": " span.soft { (count(*readers as u64, "consumer")) }
                }
            }
            @if fleet.versions.len() > VERSIONS {
                li { a href=(address(subject).json()) { (count((fleet.versions.len() - VERSIONS) as u64, "older version")) } }
            }
        }
        div.scroll tabindex="0" role="region" aria-label="Consumers" {
            table.fold.fleet {
                thead {
                    tr {
                        @for name in ["Consumer and host", "Ring"] { th scope="col" { (name) } }
                        @for name in ["Place", "Version", "Reported"] { th.n scope="col" { (name) } }
                        th scope="col" { "Status and last error" }
                    }
                }
                tbody { @for member in &fleet.consumers { (row(member, fleet.is_signed)) } }
            }
        }
        @if fleet.total > fleet.consumers.len() {
            p.soft { "These are the first " (fleet.consumers.len()) ". To see all: " code { "hollowcast fleet " (quoted(&subject.dataset.url)) } }
        }
        @if fleet.is_by_own_clock { small { "Ages are based on this instance's clock, because it lacks permission to write reports." } }
    }
}

fn row(member: &Reader, is_signed: bool) -> Html {
    html! {
        tr {
            th scope="row" { bdi { (member.name) } " " bdi.soft { (member.host) } }
            td { @if !member.ring.is_empty() { bdi { (member.ring) } } }
            td.n.soft.extra { (format!("{:.2}%", member.place)) }
            td.n { @if member.version > 0 { (member.version) } }
            td.n { (duration(Duration::from_secs(member.age_seconds), Units::Short)) " ago" }
            td {
                @if let Some(stuck) = member.stuck { span.tag.alert { (sentence(stuck)) } " " }
                @if member.version != member.target { "Target is version " (member.target) }
                @if let Some(error) = &member.last_error { small { (super::text::message(error)) } }
                @match member.checks_signatures {
                    Some(true) => { small { "Checks signatures" } }
                    Some(false) if is_signed => { small { strong { "Does not check signatures" } } }
                    None if is_signed => { small { "Unknown whether it checks signatures" } }
                    _ => {}
                }
            }
        }
    }
}

fn nobody(subject: &Subject) -> Html {
    html! {
        div.blank {
            p.soft { "A consumer appears here if it has a name and permission to write to " code { "fleet/" } " in the dataset. To start a named consumer:" }
            pre tabindex="0" { "hollowcast watch " (quoted(&subject.dataset.url)) " --name probe" }
        }
    }
}
