//! The rules that a dataset stores for its writers.

use maud::{Html, html};

use super::words::Clock;
use crate::read::KnownRules;

/// Shows the rules, or why they cannot be read. A dataset without rules has no such section.
pub(super) fn section(rules: &KnownRules, clock: Clock) -> Html {
    match rules {
        Ok(Some(revision)) if !revision.rules.is_empty() => html! {
            section {
                h2 { "Validation rules" }
                @for rule in &revision.rules { p { code { bdi { (rule) } } } }
                small.soft {
                    "Set " (clock.date_in_sentence(revision.at.into())) " by " bdi { (revision.writer) }
                    @if !revision.message.is_empty() { ": “" bdi { (revision.message) } "”" }
                }
            }
        },
        Ok(_) => html! {},
        Err(problem) => {
            html! { div.notice.alert { p { "Writers cannot publish: " (super::text::message(problem)) } } }
        }
    }
}
