//! `rollout status` tells how far a rollout is, and what it waits for.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::advice::escaped;
use hollowcast::fleet::Fleet;
use hollowcast::internal::fleet::missing_parts;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::{Assessment, Status, Verdict, ring_label};
use hollowcast_records::internal::shell::quoted;
use hollowcast_runtime::status::CONTROLLER_NOTICE;
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::holds::{DEFAULT_RING, author_of, rings_json};
use crate::describe::mirrors::warn_if_stopped;
use crate::describe::rollouts::{outlook, plan_json, plan_text, rollout_json, situation};
use crate::exit;
use crate::output::{counted, print, print_json, time};

/// Show the version of each ring, and what the rollout is waiting for
///
/// With --json, "controller" is null unless a controller is evaluating an active rollout.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast rollout status ./data/airports
  hollowcast rollout status ./data/airports --json")]
pub(super) struct ShowStatus {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
}

impl ShowStatus {
    pub(super) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let Status { entry, assessment } = Status::read(&dataset).await?;
        warn_if_stopped(&dataset).await;
        if common.json {
            print_json(&status_json(&entry, assessment.as_ref()))?;
            return Ok(exit::DONE);
        }
        let mut lines = vec![situation(&entry)];
        lines.extend(facts(&entry).iter().map(|(name, value)| format!("  {name:<13} {value}")));
        match &assessment {
            Some(assessment) => lines.extend(assessment_lines(assessment)),
            None if entry.active_rollout().is_some() => {
                let age = entry.at.elapsed().unwrap_or_default();
                let url = quoted(&self.dataset.to_string());
                lines.push(format!("{} `hollowcast rollout run {url}`", unjudged_text(age)));
            }
            None => {}
        }
        // The status needs no right to read the reports.
        if entry.active_rollout().is_some()
            && let Ok(mut fleet) = Fleet::open(&dataset)
            && let Ok(members) = fleet.members().await
        {
            lines.extend(missing_parts(members.iter().map(|member| &member.report), &entry));
        }
        lines.extend(outlook(&entry));
        print((lines.join("\n") + "\n").as_bytes())?;
        Ok(exit::DONE)
    }
}

/// Explains a ring without an assessment, `age` after the last entry of the log. The command of a controller follows.
fn unjudged_text(age: Duration) -> &'static str {
    match age < CONTROLLER_NOTICE {
        true => "controllers take a few seconds to notice a new ring; if you have none, run",
        false => "no controller has looked at this ring lately, and nothing advances without one: run",
    }
}

fn facts(entry: &LogEntry) -> Vec<(String, String)> {
    let mut facts = vec![("policy".to_owned(), entry.policy.as_ref().map_or("none".to_owned(), plan_text))];
    facts.extend(entry.rollout.iter().map(|rollout| {
        let (before, version) = (rollout.before.version, rollout.version.version);
        let text = format!(
            "{}, version {before} to {version}, plan {}",
            rollout.state.text(),
            plan_text(&rollout.plan)
        );
        (format!("rollout {}", rollout.number), text)
    }));
    let stages = entry.rollout.as_ref().map_or(&[][..], |rollout| rollout.plan.stages());
    let mut targets: Vec<_> = entry.targets.iter().collect();
    targets.sort_by_key(|target| {
        (target.ring == DEFAULT_RING, stages.iter().position(|stage| stage.ring == target.ring))
    });
    for target in targets {
        let pin = target.hold.iter().filter(|_| target.is_pinned());
        let pin: String = pin.map(|hold| format!(", pinned {}", author_of(hold))).collect();
        facts.push((
            format!("ring {}", ring_label(&target.ring)),
            format!("version {}{pin}", target.version()),
        ));
    }
    if let held @ 1.. = entry.held_versions() {
        facts.push(("kept by holds".to_owned(), counted(held, "version", "versions")));
    }
    facts
}

fn assessment_lines(assessment: &Assessment) -> Vec<String> {
    let heading = format!("{} at {}: {}", assessment.controller, time(assessment.at), wait_text(assessment));
    let verdicts =
        assessment.verdicts.iter().map(|(check, verdict)| format!("  {}", verdict_text(check, verdict)));
    [heading].into_iter().chain(verdicts).collect()
}

pub(super) fn wait_text(assessment: &Assessment) -> String {
    match assessment.remaining {
        None => "the wait has not begun".to_owned(),
        Some(Duration::ZERO) => "the wait is over".to_owned(),
        Some(rest) => {
            let rounded = Duration::from_secs(rest.as_secs_f64().ceil() as u64);
            format!("the wait ends in {}", humantime::format_duration(rounded))
        }
    }
}

pub(super) fn verdict_text(check: &str, verdict: &Verdict) -> String {
    match name_and_reason(verdict) {
        (name, None) => format!("gate {check} says {name}"),
        (name, Some(reason)) => format!("gate {check} says {name}: {}", escaped(reason)),
    }
}

fn name_and_reason(verdict: &Verdict) -> (&'static str, Option<&str>) {
    match verdict {
        Verdict::Proceed => ("proceed", None),
        Verdict::Wait(reason) => ("wait", Some(reason)),
        Verdict::Halt(reason) => ("halt", Some(reason)),
        Verdict::Back(reason) => ("back", Some(reason)),
    }
}

pub(super) fn entry_json(entry: &LogEntry) -> Value {
    json!({
        "entry": entry.sequence.0,
        "newest": entry.latest_version().0,
        "policy": entry.policy.as_ref().map(plan_json),
        "rollout": entry.rollout.as_ref().map(rollout_json),
        "rings": rings_json(entry),
        "held_versions": entry.held_versions(),
    })
}

pub(super) fn status_json(entry: &LogEntry, assessment: Option<&Assessment>) -> Value {
    let mut json = entry_json(entry);
    json["controller"] = assessment.map(assessment_json).into();
    json
}

fn assessment_json(assessment: &Assessment) -> Value {
    let verdicts = assessment.verdicts.iter().map(|(check, verdict)| {
        let (verdict, reason) = name_and_reason(verdict);
        json!({"check": check, "verdict": verdict, "reason": reason})
    });
    json!({
        "name": assessment.controller,
        "time": time(assessment.at),
        "remaining_ms": assessment.remaining.map(|remaining| remaining.as_millis() as u64),
        "verdicts": verdicts.collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_controller_is_missed_only_when_it_has_had_time_to_notice() {
        let is_missed = |seconds| unjudged_text(Duration::from_secs(seconds)).starts_with("no controller");
        assert_eq!([0, 6, 16, 3600].map(is_missed), [false, false, true, true]);
    }
}
