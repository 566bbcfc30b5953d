//! Sentences about a rollout.

use hollowcast_records::internal::shell::quoted;
use maud::{Html, html};

use crate::read::answers::{DatasetStatus, Rollout, RolloutState};

/// Returns the rollout if it decides the version of this service.
pub(super) fn holding(dataset: &DatasetStatus) -> Option<&Rollout> {
    dataset.hold.as_ref().filter(|hold| hold.reason.is_of_rollout()).and(dataset.rollout.as_ref())
}

/// Says where a rollout stands, such as "Version 5 on trial in canary".
pub(super) fn headline(Rollout { version, ring, state, .. }: &Rollout) -> String {
    match state {
        RolloutState::Running => format!("Version {version} rolling out to {ring}"),
        RolloutState::Halted => format!("Version {version} halted in {ring}"),
        RolloutState::TakenBack => format!("Version {version} aborted in {ring}"),
        RolloutState::Done => format!("Version {version} reached everyone"),
        RolloutState::Cancelled => format!("Rollout of version {version} cancelled"),
    }
}

/// Returns the class that colours a rollout.
pub(super) fn colour(rollout: &Rollout) -> &'static str {
    if matches!(rollout.state, RolloutState::Halted | RolloutState::TakenBack) { "alert" } else { "held" }
}

/// Shows the rollout while it is under way, or holds the readers after it was taken back.
pub(super) fn notice(dataset: &DatasetStatus) -> Html {
    let Some(rollout) = &dataset.rollout else { return html! {} };
    let command = |verb| html! { code { "hollowcast rollout " (verb) " " (quoted(&dataset.url)) } };
    let advice = match rollout.state {
        RolloutState::Running => html! { "To see what it is waiting for: " (command("status")) },
        RolloutState::Halted => {
            html! { "To resume: " (command("promote")) br; "To abort: " (command("back")) }
        }
        RolloutState::TakenBack if holding(dataset).is_some() => {
            html! { "To see what happens next: " (command("status")) }
        }
        _ => return html! {},
    };
    html! {
        div.notice.(colour(rollout)) {
            p { (headline(rollout)) @if !rollout.why.is_empty() { ": “" bdi { (rollout.why) } "”" } }
            p { "The plan is " code { (rollout.plan) } ", and the previous version is " (rollout.before) "." }
            p { (advice) }
            @if !rollout.by.is_empty() { small { bdi { (rollout.by) } } }
        }
    }
}
