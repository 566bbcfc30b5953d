//! Text and JSON for consumers that are held at a version.

use super::authors::author_text;
use hollowcast::internal::log::{Hold, HoldReason, LogEntry, Target};
use serde_json::{Value, json};

/// The ring of all consumers that follow no other one.
pub const DEFAULT_RING: &str = "";

/// Returns the name of a reason in JSON.
fn reason_name(reason: HoldReason) -> &'static str {
    match reason {
        HoldReason::Pinned => "pinned",
        HoldReason::HeldBack => "held back",
        HoldReason::RollingOut => "rolling out",
        HoldReason::Halted => "halted",
        HoldReason::TakenBack => "taken back",
    }
}

/// Returns the words for a reason that people read.
pub fn reason_text(reason: HoldReason) -> &'static str {
    if reason == HoldReason::TakenBack { "aborted" } else { reason_name(reason) }
}

/// Describes the author of a hold and the reason.
pub fn author_of(hold: &Hold) -> String {
    author_text(&hold.by, &hold.why)
}

/// Returns a hold as JSON.
pub fn hold_json(hold: &Hold) -> Value {
    json!({"reason": reason_name(hold.reason), "by": hold.by, "why": hold.why})
}

/// Lists the rings that are held at another version than the newest.
pub fn held_elsewhere(entry: &LogEntry) -> impl Iterator<Item = (&Target, &Hold)> {
    let elsewhere = entry.targets.iter().filter(|target| target.version() != entry.latest_version());
    elsewhere.filter_map(|target| Some((target, target.hold.as_ref()?)))
}

/// Lists the same rings as JSON.
pub fn held_elsewhere_json(entry: &LogEntry) -> Vec<Value> {
    let held = held_elsewhere(entry).map(|(target, hold)| {
        let mut json = hold_json(hold);
        json["ring"] = target.ring.as_str().into();
        json["version"] = target.version().0.into();
        json
    });
    held.collect()
}

/// Lists all rings as JSON.
pub fn rings_json(entry: &LogEntry) -> Vec<Value> {
    let ring = |target: &Target| json!({"ring": target.ring, "version": target.version().0, "hold": target.hold.as_ref().map(hold_json)});
    entry.targets.iter().map(ring).collect()
}

/// Describes a ring that a person holds.
pub fn held_text(target: &Target, hold: &Hold) -> String {
    let who = match target.ring.as_str() {
        DEFAULT_RING => "consumers stay".to_owned(),
        ring => format!("ring {ring} stays"),
    };
    format!("{who} at version {}, {} {}", target.version(), reason_text(hold.reason), author_of(hold))
}
