//! Text and JSON for plans and rollouts.

use hollowcast::internal::log::LogEntry;
use hollowcast::rollout::{Plan, Rollout, RolloutState, ring_label};
use serde_json::{Value, json};

use super::authors::author_text;
use super::holds::{DEFAULT_RING, held_text};

/// Returns the rollout if it holds the consumers: it is running, halted, or taken back and not yet replaced.
pub fn holding_rollout(entry: &LogEntry) -> Option<&Rollout> {
    let hold = entry.target(DEFAULT_RING).hold.as_ref()?;
    entry.rollout.as_ref().filter(|_| hold.reason.is_of_rollout())
}

/// Says in one line which consumers get which version.
pub fn situation(entry: &LogEntry) -> String {
    let Some(rollout) = holding_rollout(entry) else {
        let everyone = entry.target(DEFAULT_RING);
        return match &everyone.hold {
            Some(hold) => held_text(everyone, hold),
            None if everyone.version().is_none() => "there is no version yet".to_owned(),
            None => format!("version {} is released to 100%", everyone.version()),
        };
    };
    let (version, before) = (rollout.version.version, rollout.before.version);
    let author = author_text(&rollout.by, &rollout.why);
    let reached = rollout.plan.stages()[..=rollout.reached].iter().map(|stage| ring_label(&stage.ring));
    let rings = match rollout.stage().ring.as_str() {
        DEFAULT_RING => "all rings".to_owned(),
        _ => format!("{}; other rings stay at version {before}", reached.collect::<Vec<_>>().join(", ")),
    };
    match rollout.state {
        RolloutState::Running => format!("version {version} is rolling out to {rings}"),
        RolloutState::Halted => format!("version {version} stays in {rings}; halted {author}"),
        _ => format!("consumers return to version {before}; version {version} was aborted {author}"),
    }
}

/// Says what follows the rollout, and what it needs from people.
pub fn outlook(entry: &LogEntry) -> Vec<String> {
    let Some(rollout) = holding_rollout(entry) else { return Vec::new() };
    if !rollout.is_active() {
        return after_taking_back(entry, rollout);
    }
    let mut lines = Vec::new();
    if rollout.state == RolloutState::Halted {
        lines.push(
            "run `hollowcast rollout promote` to skip this ring's wait and resume, or `hollowcast rollout back` to abort".to_owned(),
        );
    }
    let newest = entry.latest_version();
    if rollout.holds_back {
        lines.push(format!(
            "version {newest} is held back; after this rollout, `hollowcast rollout start` releases it"
        ));
    } else if newest != rollout.version.version {
        let plan = plan_text(next_plan(entry, rollout));
        lines.push(format!(
            "version {newest} waits: if this rollout passes, the newest version follows with the plan {plan}"
        ));
        lines.push("most consumers are up to two plans behind while versions wait".to_owned());
    }
    lines
}

fn after_taking_back(entry: &LogEntry, rollout: &Rollout) -> Vec<String> {
    let (newest, before) = (entry.latest_version(), rollout.before.version);
    let next = match rollout.taken_back {
        _ if rollout.holds_back => "later versions wait until a person releases one".to_owned(),
        count @ Rollout::TRIES.. => {
            format!(
                "{count} versions in a row were aborted, so later versions wait until a person releases one"
            )
        }
        _ => format!(
            "the next version begins a new rollout; `hollowcast rollout start` tries version {newest}"
        ),
    };
    vec![next, format!("incremental changes build on version {newest}, not on version {before}")]
}

/// Names the commands that end the hold after an abort. They name the dataset `url`.
pub fn release_advice(entry: &LogEntry, url: &str) -> Option<String> {
    let before = holding_rollout(entry).filter(|rollout| !rollout.is_active())?.before.version;
    Some(format!(
        "correct the source, check the new version with `hollowcast diff {url} {before} latest`, and release it with \
         `hollowcast unpin {url} VERSION`"
    ))
}

/// Returns the plan of the version that waits behind `rollout`.
pub(super) fn next_plan<'e>(entry: &'e LogEntry, rollout: &'e Rollout) -> &'e Plan {
    entry.policy.as_ref().unwrap_or(&rollout.plan)
}

pub fn plan_text(plan: &Plan) -> String {
    match plan.checks() {
        [] => format!("{plan} (no gates)"),
        checks => format!("{plan} (gates: {})", checks.join(", ")),
    }
}

pub fn plan_json(plan: &Plan) -> Value {
    json!({"plan": plan.to_string(), "checks": plan.checks()})
}

pub fn rollout_json(rollout: &Rollout) -> Value {
    json!({
        "number": rollout.number.0,
        "state": rollout.state.to_string(),
        "version": rollout.version.version.0,
        "before": rollout.before.version.0,
        "plan": rollout.plan.to_string(),
        "checks": rollout.plan.checks(),
        "ring": ring_label(&rollout.stage().ring),
        "by": rollout.by,
        "why": rollout.why,
        "taken_back": rollout.taken_back,
    })
}
