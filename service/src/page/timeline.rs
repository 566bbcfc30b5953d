//! The versions of a dataset: how old is the data, is a bad version out, and who holds the readers?

use std::collections::BTreeSet;

use hollowcast::Version;
use hollowcast::internal::rules::{TAG, is_unchecked};
use hollowcast_runtime::status::Diagnosis;
use maud::{Html, html};

use super::chart;
use super::counts;
use super::events;
use super::findings;
use super::rules;
use super::subject::{Page, Subject, Tab};
use super::undo::{Served, Undo};
use super::words::{Units, bytes, duration, number};
use crate::read::answers::{Event, EventKind, HoldReason, RolloutState, Timeline, VersionSummary};
use crate::read::{KnownRules, Signers};

/// What the log tells about the versions of a page.
#[derive(Default)]
pub(super) struct Marks {
    /// `None` if the store has not answered. The events then tell what they know.
    pub(super) taken_back: Option<BTreeSet<Version>>,
}

/// Shows versions and events. `before` is the version that the address names as the end of the page.
pub(super) fn page(
    subject: &Subject,
    timeline: &Timeline,
    found: &Diagnosis,
    signers: &Signers,
    rules: &KnownRules,
    marks: &Marks,
    before: Option<u64>,
) -> Html {
    let address = subject.address(&[]).with("before", before);
    subject.render(Page {
        tab: Tab::Versions,
        trail: Vec::new(),
        heading: html! { (subject.dataset.name) },
        answer: answer(subject, found),
        notice: findings::notices(found, subject.dataset.refusal.as_ref()),
        content: html! {
            div.overview { (chart::of(subject, &timeline.versions)) (facts(subject, timeline, signers)) }
            (rules::section(rules, subject.clock))
            (versions(subject, timeline, signers, rules, marks))
            (pages(subject, timeline, before))
        },
        has_search: false,
        json: Some(address),
    })
}

fn answer(subject: &Subject, found: &Diagnosis) -> Html {
    let dataset = &subject.dataset;
    let Some(current) = &subject.shown else { return html! { "No version is loaded yet." } };
    let age = html! {
        "Version " (current.version)
        @if let Some(time) = current.created_at { " is " (subject.clock.age(time, Units::Long)) " old" }
    };
    match (&dataset.hold, &dataset.problem, dataset.confirmed_at) {
        _ if subject.other_version().is_some() => html! { (age) "." },
        (Some(hold), ..) if hold.reason == HoldReason::TakenBack => {
            html! { (age) ". The rollout of a newer version was aborted." }
        }
        (Some(hold), ..) if hold.reason.is_of_rollout() => {
            html! { (age) ". Other rings may be serving a different version." }
        }
        (Some(hold), ..) if dataset.newest > current.version => html! {
            (age) ". Consumers are " (hold.reason.text()) " at this version, and version " (dataset.newest) " is waiting."
        },
        (Some(hold), ..) => html! { (age) ". Consumers are " (hold.reason.text()) " at this version." },
        (None, Some(_), Some(time)) => html! {
            (age) ", and was the newest " (subject.clock.age(time, Units::Long)) " ago."
        },
        _ if dataset.newest > current.version => {
            html! { (age) ". Version " (dataset.newest) " is on its way." }
        }
        _ if !dataset.other_holds.is_empty() => html! { (age) ". Not all rings follow the newest version." },
        _ if found.findings.iter().any(|finding| finding.kind != "refused") => html! { (age) "." },
        _ => html! {
            (age) ". Consumers follow the newest version." @if dataset.refusal.is_some() { " The last publish was refused." }
        },
    }
}

fn facts(subject: &Subject, timeline: &Timeline, signers: &Signers) -> Html {
    let dataset = &subject.dataset;
    let Some(shown) = &subject.shown else { return html! {} };
    let updates = match &dataset.hold {
        Some(hold) => html! { span.held { (events::sentence(hold.reason.text())) " by " bdi { (hold.by) } } },
        None => html! { "Automatic" },
    };
    let mut facts = vec![
        ("Updates", updates),
        ("Records", html! { (number(counts::records(shown))) }),
        ("In memory", html! { (bytes(subject.memory_bytes)) }),
    ];
    if let Some(size) = sent_to_a_new_reader(&timeline.versions, shown.version) {
        facts.push(("Initial download", html! { (bytes(size)) }));
    }
    facts.push(("Retained versions", html! { (timeline.oldest) " to " (dataset.newest) }));
    if let Some(signed) = &signers.newest {
        let key = signed.key_name.as_deref().unwrap_or("A removed key");
        let age = subject.clock.age(signed.at.into(), Units::Short);
        facts.push(("Signed by", html! { bdi { (key) } ", " (age) " ago" }));
    } else if signers.is_signed {
        facts.push(("Signature", html! { "Not checked" }));
    }
    html! { dl.facts { @for (name, value) in facts { div { dt { (name) } dd { (value) } } } } }
}

/// Returns the bytes of the newest snapshot up to `current`, and of the deltas since then, if all are on this page.
fn sent_to_a_new_reader(versions: &[VersionSummary], current: u64) -> Option<u64> {
    versions.first().filter(|newest| newest.version >= current)?;
    let mut deltas = 0;
    for version in versions.iter().skip_while(|version| version.version > current) {
        if let Some(snapshot) = version.snapshot_bytes {
            return Some(snapshot + deltas);
        }
        deltas += version.delta_bytes?;
    }
    None
}

/// A row of the table.
enum Row<'a> {
    Version(&'a VersionSummary),
    Event(&'a Event),
}

/// Puts events between the versions where they happened, newest first.
fn rows(timeline: &Timeline) -> Vec<Row<'_>> {
    let mut events = timeline.events.iter().filter(|event| !ends_a_hold(event, &timeline.events)).peekable();
    let mut rows = Vec::new();
    for version in &timeline.versions {
        while let Some(event) =
            events.next_if(|event| version.created_at.is_some_and(|time| event.at >= time))
        {
            rows.push(Row::Event(event));
        }
        rows.push(Row::Version(version));
    }
    rows.extend(events.map(Row::Event));
    rows
}

/// Returns whether the row of the hold tells this event already.
fn ends_a_hold(event: &Event, events: &[Event]) -> bool {
    let is_end =
        |other: &Event| matches!(other.what, EventKind::Held { until: Some(end), .. } if end == event.at);
    matches!(event.what, EventKind::Released { .. }) && events.iter().any(is_end)
}

fn versions(
    subject: &Subject,
    timeline: &Timeline,
    signers: &Signers,
    rules: &KnownRules,
    marks: &Marks,
) -> Html {
    html! {
        div.scroll tabindex="0" role="region" aria-label="Versions" {
            table.fold.versions {
                thead {
                    tr {
                        th.n scope="col" { "Version" }
                        th scope="col" { "Message" }
                        @for name in ["Added", "Removed", "Changed", "Sent", "Records", "Time (UTC)"] {
                            th.n scope="col" { (name) }
                        }
                    }
                }
                tbody {
                    @for row in rows(timeline) {
                        @match row {
                            Row::Version(version) => { (version_row(subject, timeline, version, signers.of_versions.get(&version.version), rules, marks)) }
                            Row::Event(event) => { (event_row(subject, event)) }
                        }
                    }
                }
            }
        }
    }
}

fn version_row(
    subject: &Subject,
    timeline: &Timeline,
    version: &VersionSummary,
    key: Option<&String>,
    rules: &KnownRules,
    marks: &Marks,
) -> Html {
    let revisions = rules.as_ref().map_or_default(Option::as_slice);
    let is_comparable = version.version > timeline.oldest;
    let changes = subject.changes_of(version.version).filter(|_| is_comparable);
    html! {
        tr {
            th.n scope="row" {
                @match changes {
                    Some(address) => { a href=(address) title={ "What version " (version.version) " changed" } { (version.version) } }
                    None => { (version.version) }
                }
            }
            td {
                @if let Some(reason) = events::reason(version) { bdi { (reason) } }
                (tags(subject, timeline, version, marks))
                @if is_unchecked(revisions, Version(version.version), &version.tags) { " " span.tag.alert { "Not checked by the rules" } }
                small {
                    @if let Some(first) = version.types.first() {
                        a href=(subject.address_in(Some(version.version), &[&first.name])) aria-label={ "Records of version " (version.version) } { "Records" }
                        @if !version.writer.is_empty() { " · " }
                    }
                    bdi { (version.writer) } @if let Some(key) = key { ", signed by " bdi { (key) } }
                }
            }
            (counts::cells(counts::of_version(version)))
            td.n.soft.extra { @if let Some(size) = version.delta_bytes.or(version.snapshot_bytes) { (bytes(size)) } }
            td.n.soft.extra { (number(counts::records(version))) }
            td.n { @if let Some(time) = version.created_at { (subject.clock.date(time)) } }
        }
    }
}

fn tags(subject: &Subject, timeline: &Timeline, version: &VersionSummary, marks: &Marks) -> Html {
    let current = subject.dataset.current.as_ref().map_or(0, |current| current.version);
    let state = rollout_state(timeline, version.version);
    let is_taken_back = match &marks.taken_back {
        Some(versions) => versions.contains(&Version(version.version)),
        None => state == Some(RolloutState::TakenBack),
    };
    html! {
        @if version.version == current { " " span.tag { "Current" } }
        @if is_taken_back { " " span.tag.alert { "Aborted" } }
        @match state {
            Some(RolloutState::Running | RolloutState::Halted) => { " " span.tag.held { "In rollout" } }
            _ => { @if version.version > current && !is_taken_back { " " span.tag { "Waiting" } } }
        }
        @if version.is_break { " " span.tag { "Breaking change" } }
        @for (name, value) in version.tags.iter().filter(|(name, _)| *name != TAG) { " " span.tag { bdi { (name) @if !value.is_empty() { ": " (value) } } } }
        @if let Some(undo) = Undo::of(version, timeline) {
            " " span.tag.removed {
                "Undone"
                @match undo.served {
                    Served::Never => { ", never served" }
                    Served::For(time) => { " after " (duration(time, Units::Short)) }
                    Served::Unknown => {}
                }
            }
        }
    }
}

/// Returns the state of the latest rollout if it is that of `version`, or else whether an earlier one took the version back.
fn rollout_state(timeline: &Timeline, version: u64) -> Option<RolloutState> {
    let earlier = timeline.events.iter().find_map(|event| match &event.what {
        EventKind::Rollout(step) if step.version == version => Some(step.state),
        _ => None,
    });
    let latest = timeline.dataset.rollout.as_ref().filter(|latest| latest.version == version);
    latest.map(|latest| latest.state).or(earlier.filter(|state| *state == RolloutState::TakenBack))
}

fn event_row(subject: &Subject, event: &Event) -> Html {
    html! {
        tr.event {
            td {}
            td colspan="6" {
                (events::told(event))
                small { bdi { (events::author(event)) } }
            }
            td.n { (subject.clock.date(event.at)) }
        }
    }
}

fn pages(subject: &Subject, timeline: &Timeline, before: Option<u64>) -> Html {
    let last = timeline.versions.last().map(|version| version.version);
    let older = last.filter(|last| *last > timeline.oldest);
    html! {
        @if before.is_some() || older.is_some() {
            nav.line aria-label="Pages" {
                @if let Some(last) = older { a href=(subject.address(&[]).with("before", Some(last))) { "Older versions" } }
                @if before.is_some() { a href=(subject.address(&[])) { "Newest versions" } }
            }
        }
    }
}
