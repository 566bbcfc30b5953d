//! Prints the result of a cycle.

use std::time::Duration;

use anyhow::Result;
use hollowcast::advice::command_line;
use hollowcast::advice::escaped;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOutcome, DryRun, ProducerError};
use hollowcast::tools::Difference;
use serde_json::json;

use crate::cmd::diff::summary_json;
use crate::describe::differences::summary_text;
use crate::describe::holds::held_elsewhere_json;
use crate::describe::notes;
use crate::describe::rollouts::{holding_rollout, rollout_json};
use crate::exit;
use crate::output::{bytes, message, print, print_json, redacted};

/// The codes of refusals. Programs compare them, so they never change.
const FAILED_CHECKS: &str = "failed-checks";
const LOST_FIELDS: &str = "lost-fields";

const LOST_FIELDS_CHECK: &str = "lost fields";

/// Prints the result of a cycle, and the rings that `entry` holds at another version.
pub(in crate::cmd) fn report(
    outcome: &CycleOutcome,
    entry: &LogEntry,
    elapsed: Duration,
    as_json: bool,
) -> Result<()> {
    notes::of_holds(entry).into_iter().for_each(message);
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

/// Prints the findings as JSON if checks have refused the version, unless [`report_lost_fields`] does that.
pub(super) fn report_refusal(error: &hollowcast::Error) -> Result<()> {
    let finding = |check: &str, message: String| json!({"check": check, "message": message});
    let findings: Vec<_> = match error.downcast_ref() {
        _ if error.lost_fields().is_some() => return Ok(()),
        Some(ProducerError::Refused(verdicts)) => verdicts
            .iter()
            .flat_map(|verdict| verdict.findings.iter().map(|it| finding(&verdict.validator, it.to_string())))
            .collect(),
        Some(empty @ (ProducerError::Emptied { .. } | ProducerError::NothingStated)) => {
            vec![finding("empty", empty.to_string())]
        }
        _ => return Ok(()),
    };
    print_json(&json!({"outcome": "refused", "code": FAILED_CHECKS, "findings": findings}))
}

/// Prints a refusal to lose fields as JSON.
pub(super) fn report_lost_fields(error: &anyhow::Error) -> Result<()> {
    let refusal = error.downcast_ref::<hollowcast::Error>().filter(|error| error.lost_fields().is_some());
    let Some(refusal) = refusal else { return Ok(()) };
    let text = refusal.message().worded(command_line).redacted(redacted);
    let finding = |(check, message): (&str, &str)| json!({"check": check, "message": message});
    let findings: Vec<_> = match refusal.downcast_ref() {
        // Unlike the verdicts, the text names the readers of the fields. After its heading, it has a line for each finding.
        Some(ProducerError::Refused(_)) => {
            let lines = text.split("\n  ").skip(1);
            lines.map(|line| finding(line.split_once(": ").unwrap_or((LOST_FIELDS_CHECK, line)))).collect()
        }
        _ => vec![finding((LOST_FIELDS_CHECK, text.as_str()))],
    };
    print_json(&json!({"outcome": "refused", "code": LOST_FIELDS, "findings": findings}))
}

/// Prints the result of a dry run. Returns the exit status of a refusal if the publication would be refused.
pub(in crate::cmd) fn report_dry_run(dry_run: &DryRun, as_json: bool) -> Result<u8> {
    let DryRun { before, after, findings, .. } = dry_run;
    let (differences, version) = (Difference::between(before, after)?, after.version());
    let (outcome, code) = match findings.is_empty() {
        false => ("refused", exit::INVALID),
        true if version == before.version() => ("unchanged", exit::DONE),
        true => ("published", exit::DONE),
    };
    if as_json {
        let mut report = json!({
            "dry_run": true,
            "outcome": outcome,
            "version": version.0,
            "changes": summary_json(&differences),
            "findings": findings,
        });
        if !findings.is_empty() {
            report["code"] = FAILED_CHECKS.into();
        }
        print_json(&report)?;
    } else {
        let summary = summary_text(&differences);
        let findings: String = findings.iter().map(|finding| format!("  {}\n", escaped(finding))).collect();
        print(format!("{summary}dry run: version {version} would be {outcome}\n{findings}").as_bytes())?;
    }
    Ok(code)
}
