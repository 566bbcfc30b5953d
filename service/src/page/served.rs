//! Says on the page of a record when consumers serve another value of it.

use std::collections::BTreeMap;

use hollowcast::internal::log::LogEntry;
use hollowcast_records::internal::describe::holds::{DEFAULT_RING, author_of, reason_text};
use hollowcast_runtime::status::Consumers;
use maud::{Html, html};
use serde_json::value::RawValue;

use super::record::Record;
use super::subject::Subject;
use crate::read::answers::{Change, RecordHistory};

/// Compares the record with the newest version, and with the versions of the rings and of delayed consumers.
pub(super) fn notice(
    subject: &Subject,
    record: &Record<'_>,
    entry: Option<&LogEntry>,
    consumers: Option<&Consumers>,
) -> Html {
    let shown = record.version;
    let newest =
        record.history.changes.first().map_or(0, |change| change.version).max(subject.dataset.newest);
    let other_than = |base: u64, version: u64| match subject.has_history_of(record.type_name) {
        _ if version == base || version == 0 => Some(false),
        true => differs(record.history, base, version),
        false => None,
    };
    let compared = |version| match other_than(shown, version) {
        Some(true) => "another value",
        Some(false) => "the value below",
        None => "possibly another value",
    };
    let is_outdated = |version| other_than(newest, version) != Some(false);
    let waits = subject.other_version().is_none() && is_outdated(shown);
    let mut rings = entry.map_or(&[][..], |entry| &entry.targets);
    if !rings.iter().any(|ring| is_outdated(ring.version().0)) {
        rings = &[];
    }
    let delayed = consumers.iter().flat_map(|consumers| &consumers.delayed);
    let delayed: Vec<_> = delayed.filter(|each| is_outdated(each.version.0)).collect();
    let hold = subject.dataset.hold.as_ref().filter(|hold| entry.is_none() && hold.reason.is_of_rollout());
    html! {
        @if waits || !rings.is_empty() || !delayed.is_empty() {
            div.notice.held id="served" {
                @if waits {
                    p { "Version " (newest) " is not served here yet. It has " (compared(newest)) "." }
                } @else {
                    p { "Not all consumers have the newest version." }
                }
                @if let Some(hold) = hold {
                    p { "This instance stays at version " (hold.version) ": " (hold.reason.text()) "." }
                }
                @for ring in rings {
                    p {
                        @if ring.ring == DEFAULT_RING { "The default ring" } @else { "Ring " (ring.ring) }
                        " serves " (compared(ring.version().0)) ", from version " (ring.version())
                        @if let Some(hold) = &ring.hold { " (" (reason_text(hold.reason)) " " bdi { (author_of(hold)) } ")" }
                        "."
                    }
                }
                @if let Some(first) = delayed.first() {
                    p { "A consumer serves " (compared(first.version.0)) ": " bdi { (first.text) } "." }
                    @if delayed.len() > 1 { p { (delayed.len()) " consumers are delayed in total." } }
                }
                @if subject.has_history { p { a href=(subject.home()) { "See what to do" } } }
            }
        }
        @if subject.has_history && consumers.is_none() {
            div.unchecked { small { "Not checked: individual consumers (their reports could not be read)" } }
        }
    }
}

/// Tells whether a record differs between two versions; `None` if its known history cannot tell.
fn differs(history: &RecordHistory, one: u64, other: u64) -> Option<bool> {
    let (older, newer) = (one.min(other), one.max(other));
    let reaches = history.changes.last().is_some_and(|oldest| oldest.version <= older);
    if !(reaches || history.is_complete && history.oldest <= older) {
        return None;
    }
    // The first and the last value of each field, so that a change that was undone does not count. `None` is the whole record.
    let mut values = BTreeMap::new();
    for change in history.changes.iter().rev().filter(|each| older < each.version && each.version <= newer) {
        let steps = match &change.change {
            Change::Oldest { .. } => return None,
            Change::Added { record } => vec![(None, None, Some(&**record))],
            Change::Removed { record } => vec![(None, Some(&**record), None)],
            Change::Changed { fields } => fields
                .iter()
                .map(|each| (Some(&each.field), each.from.as_deref(), each.to.as_deref()))
                .collect(),
        };
        for (field, from, to) in steps {
            values.entry(field).or_insert((from.map(RawValue::get), None)).1 = to.map(RawValue::get);
        }
    }
    match values.get(&None) {
        Some((None, None)) => Some(false),
        Some((Some(_), Some(_))) if values.len() > 1 => None,
        _ => Some(values.values().any(|(from, to)| from != to)),
    }
}
