//! The latest rollout, as the log records it.

use std::fmt;

use super::{Hold, HoldReason, LogEntry, ManifestReference, Target};
use crate::identifiers::Sequence;
use crate::log::plan::{Plan, Stage};
use crate::log::ring::{Place, ring_label};

/// A version on its way through the rings of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Rollout {
    /// The number of the log entry that began it.
    pub number: Sequence,
    /// The version on trial.
    pub version: ManifestReference,
    /// The version that the fleet had before.
    pub before: ManifestReference,
    /// Rings, waits and checks.
    pub plan: Plan,
    /// The index of the last stage whose ring got the version.
    pub reached: usize,
    /// Whether it goes on, or how it ended.
    pub state: RolloutState,
    /// The author of the last [decision](crate::rollout::Decision); empty before the first. For information only.
    pub by: String,
    /// The author's explanation.
    pub why: String,
    /// The number of rollouts in a row that were taken back, up to and including this one.
    pub taken_back: u32,
    /// Whether a person has taken it back, or a newer version was held back, so that no rollout follows by itself.
    pub holds_back: bool,
}

/// The state of a [`Rollout`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RolloutState {
    /// Controllers judge the version and advance it.
    Running,
    /// All rings stay until a person promotes the version, or until it is taken back.
    Halted,
    /// All rings returned to the version before.
    TakenBack,
    /// The version reached everyone and passed.
    Done,
    /// A pin, a rollback or a release to everyone ended it.
    Cancelled,
}

impl Rollout {
    /// After so many rollouts in a row were taken back, only a person begins the next one.
    /// A broken source must not harm the first ring again and again.
    pub const TRIES: u32 = 3;

    /// The last stage whose ring got the version.
    #[must_use]
    pub fn stage(&self) -> &Stage {
        &self.plan.stages()[self.reached]
    }

    /// Whether it is running or halted.
    #[must_use]
    pub fn is_active(&self) -> bool {
        matches!(self.state, RolloutState::Running | RolloutState::Halted)
    }

    /// Returns the hold that the rollout puts on all rings that are not pinned.
    pub(in crate::log) fn hold(&self, reason: HoldReason) -> Hold {
        let (by, why) = match reason {
            HoldReason::Halted | HoldReason::TakenBack => (self.by.clone(), self.why.clone()),
            _ => (format!("rollout {}", self.number), String::new()),
        };
        Hold { reason, by, why }
    }
}

impl fmt::Display for Rollout {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "the rollout of version {} is {}", self.version.version, self.state.text())?;
        if self.is_active() {
            write!(out, " in ring {}", ring_label(&self.stage().ring))?;
        }
        Ok(())
    }
}

/// Methods of [`RolloutState`] that only Hollowcast's own crates use.
pub trait RolloutStateText {
    /// Returns the word for people.
    #[must_use]
    fn text(self) -> &'static str;
}

impl RolloutStateText for RolloutState {
    fn text(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Halted => "halted",
            Self::TakenBack => "aborted",
            Self::Done => "done",
            Self::Cancelled => "cancelled",
        }
    }
}

/// Writes the name in JSON, which programs compare.
impl fmt::Display for RolloutState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(if *self == Self::TakenBack { "taken back" } else { self.text() })
    }
}

/// Methods of [`LogEntry`] that only Hollowcast's own crates use.
pub trait EntryHolds {
    /// Whether an abort or a rollback keeps the newest version from everyone. Unlike a pin or a review, nobody has
    /// chosen such a hold.
    #[must_use]
    fn withholds_newest(&self) -> bool;

    /// Whether everyone has the hold with which a rollback ends, even if no version waits yet.
    #[must_use]
    fn is_held_by_rollback(&self) -> bool;
}

impl EntryHolds for LogEntry {
    fn withholds_newest(&self) -> bool {
        let Target { manifest, hold, .. } = self.target("");
        let is_aborted = hold.as_ref().is_some_and(|hold| hold.reason == HoldReason::TakenBack);
        *manifest != self.latest && (is_aborted || self.is_held_by_rollback())
    }

    fn is_held_by_rollback(&self) -> bool {
        self.target("").hold.as_ref().is_some_and(Hold::follows_rollback)
    }
}

impl LogEntry {
    /// The rollout, if it is running or halted.
    #[must_use]
    pub fn active_rollout(&self) -> Option<&Rollout> {
        self.rollout.as_ref().filter(|rollout| rollout.is_active())
    }

    /// Whether the target of a consumer is the version of an active rollout.
    #[must_use]
    pub fn is_on_trial(&self, ring: &str, place: Place) -> bool {
        self.active_rollout()
            .is_some_and(|rollout| self.target_of(ring, place).manifest == Some(rollout.version))
    }
}
