//! Sentences about events.

use maud::{Html, html};

use super::words::{Units, duration};
use super::{counts, holds, refusal, rollout};
use crate::read::answers::{Event, EventKind, VersionSummary};

/// Tells an event in one line.
pub(super) fn told(event: &Event) -> Html {
    match &event.what {
        EventKind::Published(version) => html! {
            "Version " (version.version) @if let Some(reason) = reason(version) { ": " bdi { (reason) } }
            (counts::in_line(counts::of_version(version)))
        },
        EventKind::Held { hold, until } => {
            let lasted = until.and_then(|until| until.0.duration_since(event.at.0).ok());
            html! {
                span.held {
                    (holds::headline(hold))
                    @if let Some(lasted) = lasted { " for " (duration(lasted, Units::Short)) }
                    @if !hold.why.is_empty() { ":" }
                }
                " " bdi { (hold.why) }
            }
        }
        EventKind::Released { ring, version, .. } => html! {
            span.held { "Unpinned" } @if !ring.is_empty() { " ring " bdi { (ring) } } ", on to version " (version)
        },
        EventKind::Rollout(step) => html! {
            span.(rollout::colour(step)) { (rollout::headline(step)) @if !step.why.is_empty() { ":" } }
            " " bdi { (step.why) }
        },
        EventKind::Refused(refused) => refusal::event(refused),
    }
}

/// Returns who caused an event; empty if that is not known.
pub(super) fn author(event: &Event) -> &str {
    match &event.what {
        EventKind::Published(version) => &version.writer,
        EventKind::Held { hold, .. } => &hold.by,
        EventKind::Released { by, .. } => by,
        EventKind::Rollout(step) => &step.by,
        EventKind::Refused(refusal) => &refusal.writer,
    }
}

/// Returns why a version was published.
pub(super) fn reason(version: &VersionSummary) -> Option<String> {
    match (version.restores, &*version.message) {
        (Some(restored), "") => Some(format!("Back to version {restored}")),
        (_, "") => None,
        (_, message) => Some(sentence(message)),
    }
}

/// Begins a message with a capital letter, since those of the command line do not.
pub(super) fn sentence(message: &str) -> String {
    // The name of a file keeps its case.
    if message.split(' ').next().is_some_and(|word| word.contains('.')) {
        return message.to_owned();
    }
    let mut characters = message.chars();
    characters.next().map_or_default(|first| first.to_uppercase().chain(characters).collect())
}
