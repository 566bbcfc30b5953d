//! Consumers that lack the version of their ring.

use std::collections::BTreeMap;
use std::time::Duration;

use hollowcast::fleet::{Fleet, Standing, Stuck};
use hollowcast::internal::fleet::some_names;
use hollowcast::internal::log::{EntryKind, LogEntry};
use hollowcast::internal::prelude::*;
use hollowcast::{Result, Version};

use super::{Diagnosis, Severity, age, time_text};

/// What the named consumers have reported.
#[derive(Debug, Default)]
pub struct Consumers {
    /// The number of consumers at each version, without the silent ones.
    pub versions: BTreeMap<Version, usize>,
    /// The number of consumers that have stopped reporting.
    pub silent: usize,
    /// Those of them that a deployment has replaced, each as its program and host.
    pub replaced: Vec<String>,
    pub delayed: Vec<Delayed>,
    /// The number of consumers that may have reached their target since their last report.
    pub unconfirmed: usize,
}

/// A consumer that is stuck, or waits for its pace.
#[derive(Debug)]
pub struct Delayed {
    pub version: Version,
    kind: &'static str,
    /// Names the consumer and the cause.
    pub text: String,
}

impl Consumers {
    /// Compares the reports with `entry`, the tail of the log.
    pub async fn read(fleet: &mut Fleet, entry: &LogEntry) -> Result<Self> {
        let mut consumers = Self::default();
        for surveyed in fleet.survey_by_own_clock(entry).await? {
            let standing @ Standing { report, target, stuck, .. } = &surveyed.standing;
            match stuck {
                Some(Stuck::Silent) => consumers.silent += 1,
                _ => *consumers.versions.entry(report.version).or_default() += 1,
            }
            if surveyed.is_replaced {
                consumers.replaced.push(format!("{} on {}", report.name, report.host));
            } else if let Some((kind, cause)) = cause(standing, surveyed.pace(), entry) {
                let text = format!(
                    "{} on {} is at version {} and {cause}",
                    report.name, report.host, report.version
                );
                consumers.delayed.push(Delayed { version: report.version, kind, text });
            } else if report.version != *target || predates_pin(standing, entry) {
                consumers.unconfirmed += 1;
            }
        }
        Ok(consumers)
    }
}

/// Tells whether a report is older than the pin that `entry` sets for its consumer, and so cannot confirm it.
pub fn predates_pin(Standing { report, age: report_age, .. }: &Standing, entry: &LogEntry) -> bool {
    // Stores round their times to seconds.
    entry.kind == EntryKind::Pin
        && entry.target_of(&report.ring, report.place).is_pinned()
        && *report_age > age(entry.at) + Duration::from_secs(1)
}

fn cause(standing: &Standing, pace: Duration, entry: &LogEntry) -> Option<(&'static str, String)> {
    let (Standing { report, target, .. }, error) = (standing, standing.last_error().unwrap_or_default());
    let is_pinned = entry.target_of(&report.ring, report.place).is_pinned();
    Some(match standing.stuck {
        Some(Stuck::Trouble) => ("consumer_trouble", error),
        Some(Stuck::Failing) => ("consumer_failing", format!("fails to refresh: {error}")),
        Some(Stuck::Silent) if report.version != *target => (
            "consumer_silent",
            format!("has been silent for {}: it hangs, is cut off or was killed", time_text(standing.age)),
        ),
        Some(Stuck::Behind) if report.last_error.is_some() => ("consumer_behind", error),
        Some(Stuck::Behind) => (
            "consumer_behind",
            format!(
                "stays behind version {target}: it may read a stale mirror, or its program pins or blocks it"
            ),
        ),
        None if report.version < *target && !is_pinned && age(entry.at) < pace => (
            "paced",
            format!("has a minimum refresh interval (--pace) of {}, which a pin overrides", time_text(pace)),
        ),
        _ => return None,
    })
}

impl Diagnosis {
    pub(super) async fn check_consumers(&mut self, fleet: &mut Fleet, entry: &LogEntry) -> Result<()> {
        if fleet.home().is_web() {
            self.skip(
                "consumers",
                "a web server has no reports; set HOLLOWCAST_FLEET to the store that has them",
            );
            return Ok(());
        }
        let consumers = Consumers::read(fleet, entry).await?;
        // The reports are sorted by the way in which they are stuck.
        for alike in consumers.delayed.chunk_by(|left, right| left.kind == right.kind) {
            let Delayed { kind, text, .. } = &alike[0];
            let text = match alike.len() {
                1 => format!("consumer {text}"),
                count => format!("{count} consumers; for example, {text}"),
            };
            match *kind {
                "paced" => self.add(kind, Severity::Delay, text, self.command("fleet")),
                _ => self.add(kind, Severity::Problem, text, self.command("fleet --stuck")),
            }
        }
        if !consumers.replaced.is_empty() {
            let text = format!(
                "newer consumers have replaced these silent ones: {}",
                some_names(&consumers.replaced)
            );
            self.note("consumer_replaced", text, self.command("fleet"));
        }
        if consumers.versions.is_empty() && consumers.silent == 0 {
            self.skip("consumers", "none has reported here; they need a name, and the same HOLLOWCAST_FLEET");
        } else if consumers.unconfirmed > 0 {
            let count = consumers.unconfirmed;
            self.skip(
                "some consumers",
                format!("{count} did not report their ring's version yet; reports can be 6 minutes late"),
            );
        }
        self.consumers = Some(consumers);
        Ok(())
    }
}
