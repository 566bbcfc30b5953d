//! The findings of `hollowcast status`.

use hollowcast_runtime::status::{Diagnosis, Severity};
use maud::{Html, html};

use super::events::sentence;
use super::{json, refusal, text};
use crate::read::answers::Refusal;

pub(super) fn notices(found: &Diagnosis, last_refusal: Option<&Refusal>) -> Html {
    let colour = |severity| match severity {
        Severity::Damage => "removed",
        Severity::Problem => "alert",
        Severity::Delay => "held",
    };
    html! {
        @for finding in &found.findings {
            div.notice.(colour(finding.severity)) data-finding=(finding.kind) {
                @match last_refusal.filter(|_| finding.kind == "refused") {
                    Some(refused) => { (refusal::notice(refused)) }
                    None => { p { (text::message(&sentence(&json::start(&finding.message, 1000)))) } }
                }
                p { "Next: " code { (finding.next) } }
            }
        }
        @for note in &found.notes {
            div.notice.held data-note=(note.kind) {
                p { "Note: " (text::message(&json::start(&note.message, 1000))) }
                p { "Next: " code { (note.next) } }
            }
        }
        @if !found.unchecked.is_empty() {
            div.unchecked {
                @for each in &found.unchecked {
                    small.alert[each.failed] { "Not checked: " (text::message(each.what)) " (" (text::message(&each.reason)) ")" }
                }
            }
        }
    }
}
