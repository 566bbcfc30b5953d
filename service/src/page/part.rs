//! What the pages show of types that the service holds only in part.

use maud::{Markup, html};

use super::address::Address;
use super::subject::{Page, Subject, Tab};
use crate::read::HeldPart;

/// Says what the counts of a page cover.
pub(super) fn notice(held: &HeldPart) -> Markup {
    html! {
        div.notice {
            p { "This service holds only part " (held.part) " of " (held.types.join(", ")) "." }
            p.soft { "Records are counted in this part. Changes and the list of versions count all parts." }
        }
    }
}

/// Asks for a key, in place of the list of records.
pub(super) fn lookup(subject: &Subject, type_name: &str) -> Markup {
    subject.render(Page {
        tab: Tab::Type(type_name),
        trail: vec![(type_name.to_owned(), subject.address(&[type_name]))],
        heading: html! { (type_name) },
        answer: html! { "A part has no list and no search, but its records can be looked up by key." },
        notice: html! {},
        content: html! {
            form.search role="search" action=(Address::new(&[&subject.dataset.name, type_name])) {
                div.line {
                    @if let Some(version) = subject.version { input type="hidden" name="version" value=(version); }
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
pub(super) fn comparisons(subject: &Subject, from: u64, to: u64) -> Markup {
    let types = subject.dataset.current.iter().flat_map(|current| &current.types);
    html! {
        @for summary in types.filter(|summary| !subject.is_partial(&summary.name)) {
            p { a href=(subject.comparison(from, to).with("type", Some(&summary.name))) { "Compare " (summary.name) } }
        }
    }
}
