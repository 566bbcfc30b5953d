//! What the pages show of types that the service holds only in part.

use maud::{Html, html};

use super::address::Address;
use super::subject::{Page, Subject, Tab};
use crate::read::HeldPart;

/// Says what the counts of a page cover.
pub(super) fn notice(held: &HeldPart) -> Html {
    html! {
        div.notice {
            p { "This instance serves only partition " (held.part) " of " (held.types.join(", ")) "." }
            p.soft { "Record counts cover only this partition. Changes and the list of versions cover all partitions." }
        }
    }
}

/// Asks for a key, in place of the list of records.
pub(super) fn lookup(subject: &Subject, type_name: &str) -> Html {
    subject.render(Page {
        tab: Tab::Type(type_name),
        trail: vec![(type_name.to_owned(), subject.address(&[type_name]))],
        heading: html! { (type_name) },
        answer: html! { "You cannot list or search a partition, but you can look up its records by key." },
        notice: html! {},
        content: html! {
            form.search role="search" action=(Address::new(&[&subject.dataset.name, type_name])) {
                div.line {
                    @if let Some(version) = subject.other_version() { input type="hidden" name="version" value=(version); }
                    input type="search" name="q" aria-label={ "Key of " (type_name) } autocapitalize="off" autocomplete="off" spellcheck="false";
                    button { "Look up" }
                }
            }
        },
        has_search: true,
        json: None,
    })
}

/// Links to the comparisons of the types that are whole.
pub(super) fn comparisons(subject: &Subject, from: u64, to: u64) -> Html {
    let types = subject.dataset.current.iter().flat_map(|current| &current.types);
    html! {
        @for summary in types.filter(|summary| !subject.is_partial(&summary.name)) {
            p { a href=(subject.comparison(from, to).with("type", Some(&summary.name))) { "Compare " (summary.name) } }
        }
    }
}
