//! Operators and controllers set the policy, start a rollout, and decide on it.

use super::{Operation, check_kept, tail_of};
use crate::identifiers::{DatasetId, Nonce, Sequence};
use crate::log::entry::{EntryKind, HoldReason, LogEntry, Rollout, RolloutState};
use crate::log::error::{LogError, RolloutError};
use crate::log::plan::Plan;
use crate::log::ring::EVERYONE;

/// The maximum length of an explanation, in characters. Each ring of a halted rollout repeats it.
const WHY_LENGTH: usize = 500;

/// Sets the plan that every commit follows, or removes it.
///
/// Removing it also forgets a rollout that holds no ring, so that later entries have format 1 again. One that was
/// taken back stays as long as everyone is held, so that it is still known as aborted.
#[derive(Clone, Debug)]
pub struct SetPolicy {
    /// The dataset.
    pub dataset: DatasetId,
    /// The new policy.
    pub plan: Option<Plan>,
}

impl Operation for SetPolicy {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        let is_taken_back = tail.rollout.as_ref().is_some_and(|last| last.state == RolloutState::TakenBack);
        let is_needed = self.plan.is_some()
            || tail.common_hold().is_some_and(|hold| hold.is_of_rollout() || is_taken_back);
        let rollout = tail.rollout.clone().filter(|_| is_needed);
        let policy = self.plan.clone().map(|plan| plan.inheriting(tail.policy.as_ref()));
        let next = LogEntry { policy, rollout, ..tail.clone() };
        Ok((next != *tail).then_some(LogEntry { kind: EntryKind::Policy, ..next }))
    }
}

/// Begins a rollout of the newest version, which was held back or waits behind a version that was taken back.
#[derive(Clone, Debug)]
pub struct StartRollout {
    /// The dataset.
    pub dataset: DatasetId,
    /// The plan. `None` stands for the policy, or else the plan of the latest rollout.
    pub plan: Option<Plan>,
}

impl Operation for StartRollout {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        if let Some(rollout) = tail.active_rollout() {
            return Err(RolloutError::Active(rollout.to_string()).into());
        }
        match tail.common_hold() {
            None => return Err(RolloutError::NothingWaits(tail.latest_version()).into()),
            Some(HoldReason::Pinned) => {
                return Err(RolloutError::Pinned(tail.target(EVERYONE).version()).into());
            }
            Some(_) => {}
        }
        let plan = self.plan.clone().or_else(|| tail.next_plan()).ok_or(RolloutError::NoPlan)?;
        let mut next = LogEntry { kind: EntryKind::Begin, ..tail.clone() };
        next.begin(Some(plan));
        Ok(Some(next))
    }
}

/// The next step of a rollout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Decision {
    /// The next ring gets the version. After the last ring, the rollout is done.
    Advance,
    /// All rings stay.
    Halt,
    /// All rings return to the version before.
    Back,
}

/// Carries out a decision, unless the rollout has moved on since it was made (keeps R11).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Decide {
    /// The dataset.
    pub dataset: DatasetId,
    /// The number of the rollout that was judged.
    pub rollout: Sequence,
    /// The stage that it had reached.
    pub reached: usize,
    /// The state that it had.
    pub state: RolloutState,
    /// The decision.
    pub decision: Decision,
    /// Whether a person has decided. Only a person then releases the versions after one that is taken back.
    pub is_by_person: bool,
    /// The author. For information only.
    pub by: String,
    /// The author's explanation.
    pub why: String,
}

impl Decide {
    /// Decides on the rollout of `seen`, as a controller. Fails if there is none.
    pub fn on(seen: &LogEntry, decision: Decision, by: &str, why: &str) -> Result<Self, LogError> {
        let Rollout { number, reached, state, .. } = *seen.rollout.as_ref().ok_or(RolloutError::None)?;
        let (by, why) = (by.to_owned(), why.chars().take(WHY_LENGTH).collect());
        Ok(Self {
            dataset: seen.dataset,
            rollout: number,
            reached,
            state,
            decision,
            is_by_person: false,
            by,
            why,
        })
    }

    /// Whether the decision still counts. A version that is bad in one ring is bad in later ones too.
    fn counts_for(&self, rollout: &Rollout) -> bool {
        let is_there = (rollout.reached, rollout.state) == (self.reached, self.state);
        rollout.number == self.rollout && (is_there || self.decision == Decision::Back)
    }
}

impl Operation for Decide {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        use RolloutState::{Done, Halted, Running, TakenBack};
        let tail = tail_of(self.dataset, tail)?;
        let rollout = tail.rollout.as_ref().ok_or(RolloutError::None)?;
        if !self.counts_for(rollout) {
            return Err(RolloutError::MovedOn(rollout.to_string()).into());
        }
        let everyone = tail.target(EVERYONE);
        let is_served = everyone.manifest == Some(rollout.version) && !everyone.is_pinned();
        let holds_back = rollout.holds_back
            || tail.common_hold() == Some(HoldReason::HeldBack)
            || (self.is_by_person && self.decision == Decision::Back);
        let decided = Rollout { by: self.by.clone(), why: self.why.clone(), holds_back, ..rollout.clone() };
        let mut next = LogEntry { kind: self.decision.into(), ..tail.clone() };
        match (self.decision, rollout.state) {
            (Decision::Advance, Running | Halted) => next.advance(decided),
            (Decision::Halt, Running) => next.halt(decided),
            (Decision::Back, Running | Halted) => next.take_back(decided),
            (Decision::Back, Done) if is_served => {
                check_kept(rollout.before.version, tail)?;
                next.take_back(decided);
            }
            (Decision::Halt, Halted) => return Ok(None),
            (Decision::Back, TakenBack) if tail.common_hold() == Some(HoldReason::TakenBack) => {
                if holds_back == rollout.holds_back {
                    return Ok(None);
                }
                // A person confirms the abort of a controller.
                next.rollout = Some(Rollout { holds_back, ..rollout.clone() });
            }
            _ => return Err(RolloutError::Over(rollout.to_string()).into()),
        }
        Ok(Some(next))
    }
}

impl From<Decision> for EntryKind {
    fn from(decision: Decision) -> Self {
        match decision {
            Decision::Advance => Self::Advance,
            Decision::Halt => Self::Halt,
            Decision::Back => Self::Back,
        }
    }
}
