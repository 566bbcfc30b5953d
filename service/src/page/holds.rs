//! Says who is kept at a version, and why.

use maud::{Html, html};

use super::rollout;
use super::subject::Subject;
use crate::read::answers::{DatasetStatus, Hold};

/// Lists the pins and held-back versions of all rings that the visitor may know, that of this service first.
pub(super) fn of(dataset: &DatasetStatus) -> impl Iterator<Item = &Hold> {
    dataset.hold.iter().filter(|hold| !hold.reason.is_of_rollout()).chain(&dataset.other_holds)
}

/// Says who is kept where, such as "Pinned at version 13".
pub(super) fn headline(hold: &Hold) -> String {
    match (&*hold.ring, hold.is_held_back) {
        ("", false) => format!("Pinned at version {}", hold.version),
        ("", true) => format!("Held back, consumers stay at version {}", hold.version),
        (ring, _) => format!("Ring {ring} {} at version {}", hold.reason.text(), hold.version),
    }
}

/// Names the version of a page, and all that keeps consumers from the newest one.
pub(super) fn standing(subject: &Subject) -> Html {
    let (dataset, Some(shown), Some(current)) = (&subject.dataset, &subject.shown, &subject.dataset.current)
    else {
        return html! {};
    };
    let (version, newest) = (shown.version, dataset.newest);
    html! {
        div.standing id="version" {
            @if version == current.version {
                p.soft { "Version " (version) " is served here." @if newest > version { " The newest is version " (newest) "." } }
            } @else {
                div.notice {
                    p { "You are viewing version " (version) ". The current version is " (current.version) "." }
                    p { a href=(subject.home()) { "See version " (current.version) } }
                }
            }
            @if let Some(holding) = rollout::holding(dataset) {
                p { span.tag.(rollout::colour(holding)) { (rollout::headline(holding)) } }
            }
            @for hold in of(dataset) {
                p {
                    span.tag.held { bdi { (headline(hold)) } }
                    @if !hold.why.is_empty() { " “" bdi { (hold.why) } "”" }
                    " " small { bdi { (hold.by) } }
                    @if subject.has_history && newest > hold.version {
                        " " a href=(subject.comparison(hold.version, newest)) { "See what it holds back" }
                    }
                }
            }
        }
    }
}
