//! Prints the result of a cycle.

use std::time::Duration;

use anyhow::Result;
use hollowcast::log::LogEntry;
use hollowcast::producer::{CycleOutcome, DryRun};
use hollowcast::rollout::Staging;
use hollowcast::tools::Difference;
use serde_json::json;

use crate::cmd::diff::{summary_json, summary_text};
use crate::describe::holds::{DEFAULT_RING, held_elsewhere_json, report_held_elsewhere};
use crate::describe::rollouts::{holding_rollout, next_plan, rollout_json};
use crate::exit;
use crate::output::{bytes, message, print, print_json};

/// Prints the result of a cycle, and the rings that `entry` holds at another version.
pub(in crate::cmd) fn report(
    outcome: &CycleOutcome,
    entry: &LogEntry,
    elapsed: Duration,
    as_json: bool,
) -> Result<()> {
    report_held_elsewhere(entry);
    match (outcome, as_json) {
        (CycleOutcome::Unchanged(version), false) => {
            print(format!("unchanged, version {version}\n").as_bytes())
        }
        (CycleOutcome::Unchanged(version), true) => print_json(&json!({
            "outcome": "unchanged",
            "version": version.0,
            "held": held_elsewhere_json(entry),
            "rollout": holding_rollout(entry).map(rollout_json),
            "elapsed_ms": elapsed.as_millis() as u64,
        })),
        (CycleOutcome::Published(publication), false) => {
            let mut text = format!("published version {}", publication.version);
            for (name, records, counts) in &publication.types {
                text.push_str(&format!(
                    ", {name}: {records} records ({} added, {} removed, {} changed)",
                    counts.added, counts.removed, counts.changed
                ));
            }
            for name in &publication.dropped_types {
                text.push_str(&format!(", {name}: dropped"));
            }
            let sizes = [("snapshot", publication.bytes.snapshot), ("delta", publication.bytes.delta)];
            for (what, length) in sizes {
                if let Some(length) = length {
                    text.push_str(&format!(", {what} {}", bytes(length)));
                }
            }
            text.push_str(&format!(", {:.2} s\n", elapsed.as_secs_f64()));
            print(text.as_bytes())
        }
        (CycleOutcome::Published(publication), true) => {
            let records: serde_json::Map<_, _> = publication
                .types
                .iter()
                .map(|(name, records, _)| (name.clone(), (*records).into()))
                .collect();
            print_json(&json!({
                "outcome": "published",
                "version": publication.version.0,
                "records": records,
                "dropped": publication.dropped_types,
                "bytes": {
                    "snapshot": publication.bytes.snapshot,
                    "delta": publication.bytes.delta,
                    "reverse": publication.bytes.reverse,
                },
                "held": held_elsewhere_json(entry),
                "rollout": holding_rollout(entry).map(rollout_json),
                "elapsed_ms": elapsed.as_millis() as u64,
            }))
        }
    }
}

/// Warns if a change of some records was built on a version that was taken back.
pub(super) fn report_inherited(before: &LogEntry, after: &LogEntry) {
    if let Some(failed) =
        holding_rollout(before).filter(|rollout| !rollout.is_active() && before.latest != after.latest)
    {
        let (new, bad, good) = (after.latest_version(), failed.version.version, failed.before.version);
        message(format_args!(
            "warning: version {new} builds on version {bad}, which was taken back; check it with `hollowcast diff URL {good} {new}`, \
             or return with `hollowcast rollback URL {good}`"
        ));
    }
}

/// Tells why --plan or --now had no effect on a cycle, if so.
pub(super) fn report_unused(staging: &Staging, before: &LogEntry, after: &LogEntry) {
    let is_held = after.target(DEFAULT_RING).hold.is_some();
    message(match (staging, after.active_rollout()) {
        (Staging::Now, _) if is_held => {
            "--now has no effect: release the consumers with `hollowcast unpin --now`"
        }
        (Staging::Now | Staging::ByPolicy, _) => return,
        _ if before.latest == after.latest => "--plan has no effect without a new version",
        _ if before.latest.is_none() => {
            "--plan has no effect: the first version goes to all consumers at once"
        }
        (Staging::Plan(plan), Some(rollout))
            if Some(rollout.version) == after.latest || next_plan(after, rollout) == plan =>
        {
            return;
        }
        _ if is_held => "--plan has no effect on a version that has to wait",
        _ => return,
    });
}

/// Prints the result of a dry run. Returns the exit status that the publication would have.
pub(super) fn report_dry_run(dry_run: &DryRun, as_json: bool) -> Result<u8> {
    let DryRun { before, after, findings, .. } = dry_run;
    let (differences, version) = (Difference::between(before, after)?, after.version());
    let (outcome, code) = match findings.is_empty() {
        false => ("refused", exit::INVALID),
        true if version == before.version() => ("unchanged", exit::DONE),
        true => ("published", exit::DONE),
    };
    if as_json {
        print_json(&json!({
            "dry_run": true,
            "outcome": outcome,
            "version": version.0,
            "changes": summary_json(&differences),
            "findings": findings,
        }))?;
    } else {
        let summary = summary_text(&differences);
        let findings: String = findings.iter().map(|finding| format!("  {finding}\n")).collect();
        print(format!("{summary}dry run: version {version} would be {outcome}\n{findings}").as_bytes())?;
    }
    Ok(code)
}
