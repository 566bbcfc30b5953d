//! Pins and rollouts.
//!
//! A version is mostly held because it is bad, so no proposed command releases it.

use std::time::{Duration, SystemTime};

use hollowcast::internal::log::{HoldReason, LogEntry, Lookback};
use hollowcast::internal::prelude::*;
use hollowcast::rollout::{Rollout, RolloutState, Status, Verdict};
use hollowcast::{Dataset, Result};
use hollowcast_records::internal::describe::holds::{DEFAULT_RING, held_elsewhere, held_text};
use hollowcast_records::internal::describe::rollouts::{holding_rollout, situation};
use hollowcast_records::internal::shell::quoted;

use super::Severity::{Delay, Problem};
use super::{Diagnosis, time_text};

/// The time in which a controller judges a new ring: its pause of 5 s, and 10 s for its checks.
pub const CONTROLLER_NOTICE: Duration = Duration::from_secs(15);
/// A stage that takes this much longer than its wait needs a person. The alert `HollowcastRolloutWaiting` has the same limit.
const OVERDUE: Duration = Duration::from_mins(15);

impl Diagnosis {
    pub(super) fn check_holds(&mut self, entry: &LogEntry) {
        let newest = entry.latest_version();
        for (target, hold) in held_elsewhere(entry).filter(|(_, hold)| !hold.reason.is_of_rollout()) {
            let unpin = match target.ring.as_str() {
                DEFAULT_RING => format!("unpin URL {newest}"),
                // A version is held back from all rings together, and released to them together.
                _ if !target.is_pinned() && entry.target(DEFAULT_RING).hold.is_some() => continue,
                ring => format!("unpin URL {newest} --ring {}", quoted(ring)),
            };
            let kind = if hold.reason == HoldReason::Pinned { "pinned" } else { "held_back" };
            let held = held_text(target, hold);
            let text = format!("version {newest} waits: {held}; if version {newest} is good, run `{unpin}`");
            let next = match target.version() {
                version if version.is_none() => self.command("versions"),
                version => format!("{} {version} {newest}", self.command("diff")),
            };
            self.add_hold(kind, &text, next);
        }
        if entry.is_held_by_rollback() && !entry.withholds_newest() {
            let text = format!(
                "a rollback holds consumers at version {newest}; fix the source, publish it, and release that version \
                 with `unpin URL VERSION`"
            );
            self.add_hold("held_back", &text, self.command("versions"));
        }
        let Some(rollout) = holding_rollout(entry) else { return };
        let (text, status) = (rollout_text(entry, rollout), self.command("rollout status"));
        if rollout.holds_back && rollout.is_active() {
            self.add_hold("held_back", &format!("version {newest} is held back"), status.clone());
        }
        match rollout.state {
            RolloutState::Running => self.add("rolling_out", Delay, text, status),
            RolloutState::Halted => {
                let text = format!("{text}; promote the rollout, or abort it with `rollout back`");
                self.add_hold("halted", &text, status);
            }
            _ => {
                let text = format!("{text}; if version {newest} is good, run `unpin URL {newest}`");
                let next = format!("{} {} {newest}", self.command("diff"), rollout.before.version);
                self.add_hold("taken_back", &text, next);
            }
        }
    }

    fn add_hold(&mut self, kind: &'static str, text: &str, next: String) {
        if self.mirror.is_some() {
            let text = format!("{text}; this can be changed only at the mirror's source");
            self.add(kind, Problem, text, self.command("rollout status"));
        } else {
            self.add(kind, Problem, text, next);
        }
    }

    /// Replaces the finding of a running rollout by one that says what it waits for.
    pub(super) async fn check_controller(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let running = holding_rollout(entry).filter(|rollout| rollout.state == RolloutState::Running);
        let Some(rollout) = running else { return Ok(()) };
        let status = Status::read(dataset).await?;
        if status.entry.rollout != entry.rollout {
            return Ok(());
        }
        let (kind, severity, detail, verb) = if let Some(assessment) = status.assessment {
            let objection = assessment.verdicts.iter().find_map(|(check, verdict)| match verdict {
                Verdict::Proceed => None,
                Verdict::Wait(why) | Verdict::Halt(why) | Verdict::Back(why) => {
                    Some(format!("gate {check}: {why}"))
                }
            });
            let is_overdue = assessment.watched > rollout.stage().wait.saturating_add(OVERDUE)
                && assessment.remaining.is_none_or(|rest| rest.is_zero());
            let rest = assessment.remaining.map(|rest| format!("the wait ends in {}", time_text(rest)));
            let detail =
                objection.or(rest).unwrap_or_else(|| "no consumer of the ring has it yet".to_owned());
            let (kind, severity) =
                if is_overdue { ("rollout_stuck", Problem) } else { ("rolling_out", Delay) };
            (kind, severity, detail, "rollout status")
        } else {
            // Later versions add entries while the stage lasts.
            let stage = |rollout: &Rollout| (rollout.number, rollout.reached, rollout.state);
            let is_earlier = |earlier: &LogEntry| earlier.rollout.as_ref().map(stage) != Some(stage(rollout));
            let since = SystemTime::now() - CONTROLLER_NOTICE;
            match Lookback::new(dataset).any_since(entry, since, is_earlier).await? != Some(false) {
                true => ("rolling_out", Delay, "no controller has seen it yet".to_owned(), "rollout run"),
                false => {
                    ("no_controller", Problem, "no controller runs to advance it".to_owned(), "rollout run")
                }
            }
        };
        self.findings.retain(|finding| finding.kind != "rolling_out");
        self.add(kind, severity, format!("{}; {detail}", rollout_text(entry, rollout)), self.command(verb));
        Ok(())
    }
}

fn rollout_text(entry: &LogEntry, rollout: &Rollout) -> String {
    match entry.latest_version() {
        newest if newest == rollout.version.version => situation(entry),
        newest if !rollout.is_active() => format!("version {newest} waits: {}", situation(entry)),
        newest => format!("version {newest} waits for an earlier rollout: {}", situation(entry)),
    }
}
