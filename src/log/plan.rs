//! The plan of a rollout: its rings in their order, their waits, and the checks that judge them.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::str::FromStr;
use std::time::Duration;

use super::ring::{EVERYONE, NAME, Place, is_name, parse_ring, ring_label};
use crate::error::{Error, ErrorKind, Result};

/// The maximum number of rings in a plan, and of its checks. It keeps log entries small.
const LIMIT: usize = 16;

/// The way of a version through the fleet, such as `canary:10m,10%:20m,100%`.
///
/// ```
/// use hollowcast::rollout::Plan;
///
/// let plan = "canary:10m,10%:20m,100%".parse::<Plan>()?.with_checks(["reports", "error-rate"])?;
/// assert_eq!(plan.stages()[1].wait.as_secs(), 20 * 60);
/// # Ok::<(), hollowcast::Error>(())
/// ```
///
/// Without [`Plan::with_checks`], a plan gets the checks of the dataset's policy, or else the check `reports`.
#[derive(Clone, Debug)]
pub struct Plan {
    stages: Vec<Stage>,
    checks: Vec<String>,
    /// Whether the checks were stated. This is not stored, and comparisons ignore it.
    has_own_checks: bool,
}

impl PartialEq for Plan {
    fn eq(&self, other: &Self) -> bool {
        (&self.stages, &self.checks) == (&other.stages, &other.checks)
    }
}

impl Eq for Plan {}

impl Hash for Plan {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.stages, &self.checks).hash(state);
    }
}

/// A ring of a [`Plan`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Stage {
    /// A name, a share such as `10%`, or "" for everyone.
    pub ring: String,
    /// How long the version is judged in this ring before the next ring follows.
    pub wait: Duration,
}

/// How a version reaches the consumers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum Staging {
    /// By the policy of the dataset. Without a policy, all consumers get it at once.
    #[default]
    ByPolicy,
    /// By this plan. A version that has to wait for a rollout goes by the policy instead, or else by the plan of that rollout.
    Plan(Plan),
    /// At once, whatever the policy. This ends a rollout, but no pin, abort or review.
    Now,
}

impl Plan {
    /// The name of the default check, which reads the reports of the consumers.
    pub const REPORTS: &str = "reports";

    /// The rings in their order. The last ring is "".
    #[must_use]
    pub fn stages(&self) -> &[Stage] {
        &self.stages
    }

    /// The names of the checks.
    #[must_use]
    pub fn checks(&self) -> &[String] {
        &self.checks
    }

    /// Replaces the checks. Without any, only the waits count.
    ///
    /// # Errors
    /// `Invalid` if a name is invalid or repeated.
    pub fn with_checks(self, names: impl IntoIterator<Item = impl Into<String>>) -> Result<Self> {
        let checks: Vec<String> = names.into_iter().map(Into::into).collect();
        let is_valid = |(at, name): (usize, &String)| is_name(name) && !checks[..at].contains(name);
        if checks.len() > LIMIT || !checks.iter().enumerate().all(is_valid) {
            let message = format!(
                "the rollout gates {checks:?} are invalid: expected at most {LIMIT} different gates, each {NAME}"
            );
            return Err(Error::new(ErrorKind::Invalid, message));
        }
        Ok(Self { checks, has_own_checks: true, ..self })
    }

    /// Takes the checks of the plan that this one replaces, unless it has its own.
    pub(super) fn inheriting(self, replaced: Option<&Self>) -> Self {
        let inherited = replaced.filter(|_| !self.has_own_checks).map(|replaced| replaced.checks.clone());
        Self { stages: self.stages, checks: inherited.unwrap_or(self.checks), has_own_checks: true }
    }
}

impl FromStr for Plan {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let stages = parse_stages(text).map_err(|fault| {
            let message =
                format!("the plan {text:?} is invalid: {fault}; a plan looks like canary:10m,10%:20m,100%");
            Error::new(ErrorKind::Invalid, message)
        })?;
        Ok(Self { stages, checks: vec![Self::REPORTS.to_owned()], has_own_checks: false })
    }
}

fn parse_stages(text: &str) -> Result<Vec<Stage>, String> {
    let mut stages: Vec<Stage> = Vec::new();
    for stage in text.split(',').map(parse_stage) {
        let stage = stage?;
        if let Some(earlier) = stages.iter().find(|earlier| earlier.contains(&stage.ring)) {
            let (ring, earlier) = (ring_label(&stage.ring), ring_label(&earlier.ring));
            return Err(format!("{ring} comes after {earlier}, which contains it"));
        }
        if stages.len() == LIMIT {
            return Err(format!("it has more than {LIMIT} rings"));
        }
        stages.push(stage);
    }
    match stages.last() {
        Some(last) if last.ring == EVERYONE => Ok(stages),
        _ => Err("it must end with 100%".to_owned()),
    }
}

fn parse_stage(text: &str) -> Result<Stage, String> {
    let (ring, wait) = text.split_once(':').unwrap_or((text, "0s"));
    let ring = ring.trim();
    if ring.is_empty() {
        return Err("a ring has no name".to_owned());
    }
    if ring.parse::<f64>().is_ok_and(f64::is_finite) {
        return Err(format!("the share {ring} has no % sign"));
    }
    // For `humantime`, M is a month.
    let duration = humantime::parse_duration(wait.trim()).ok().filter(|_| !wait.contains('M'));
    Ok(Stage {
        ring: parse_ring(ring).map_err(|error| error.to_string())?,
        wait: duration
            .ok_or_else(|| format!("{wait:?} is no wait: expected a number with ms, s, m, h or d"))?,
    })
}

impl Stage {
    /// Whether each consumer that follows `ring` is in the ring of this stage.
    pub(crate) fn contains(&self, ring: &str) -> bool {
        let shares = Place::end_of(&self.ring).zip(Place::end_of(ring));
        self.ring == ring || self.ring == EVERYONE || shares.is_some_and(|(own, other)| own > other)
    }
}

impl fmt::Display for Plan {
    /// Writes rings and waits, without the checks.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.stages.iter().map(Stage::to_string).collect::<Vec<_>>().join(","))
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(ring_label(&self.ring))?;
        if !self.wait.is_zero() {
            write!(out, ":{}", humantime::format_duration(self.wait).to_string().replace(' ', ""))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_is_read_and_printed() {
        let plan: Plan = "canary:90s, 0.50%:500ms ,eu,100%:2d".parse().unwrap();
        let stages: Vec<_> =
            plan.stages().iter().map(|stage| (&*stage.ring, stage.wait.as_millis())).collect();
        assert_eq!(stages, [("canary", 90_000), ("0.5%", 500), ("eu", 0), ("", 172_800_000)]);
        assert_eq!(plan.checks(), ["reports"]);
        assert_eq!(plan.to_string(), "canary:1m30s,0.5%:500ms,eu,100%:2days");
        assert_eq!(plan.to_string().parse::<Plan>().unwrap(), plan);
    }

    #[test]
    fn invalid_plans_are_refused_with_the_reason() {
        let long: String = (1..=16).map(|share| format!("{share}%,")).collect();
        for (text, reason) in [
            ("", "a ring has no name"),
            ("canary:1m,", "a ring has no name"),
            ("canary:1m", "must end with 100%"),
            ("10:1m,100%", "10 has no % sign"),
            ("canary:10,100%", "\"10\" is no wait"),
            ("canary:10M,100%", "\"10M\" is no wait"),
            ("200%", "\"200%\" is no ring"),
            ("10%,1%,100%", "1% comes after 10%"),
            ("canary,canary,100%", "canary comes after canary"),
            ("100%,canary", "canary comes after 100%"),
            (&format!("{long}100%"), "more than 16 rings"),
        ] {
            let error = text.parse::<Plan>().expect_err(text).to_string();
            assert!(error.contains(reason), "{error}");
        }
        for checks in [["a", "a"], ["a", "http://b"]] {
            assert!("100%".parse::<Plan>().unwrap().with_checks(checks).is_err());
        }
    }
}
