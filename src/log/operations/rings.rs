//! Moves the targets of an entry through a rollout (keeps R8). Rings that a person pinned are left alone.

use crate::identifiers::Sequence;
use crate::log::entry::{Hold, HoldReason, LogEntry, ManifestReference, Rollout, RolloutState, Target};
use crate::log::plan::{Plan, Stage};
use crate::log::ring::EVERYONE;

impl LogEntry {
    /// The reason why everyone does not simply follow the newest version.
    pub(super) fn common_hold(&self) -> Option<HoldReason> {
        self.target(EVERYONE).hold.as_ref().map(|hold| hold.reason)
    }

    /// The plan of a rollout that follows another one: the policy, or else the same plan.
    pub(super) fn next_plan(&self) -> Option<Plan> {
        self.policy.as_ref().or(self.rollout.as_ref().map(|rollout| &rollout.plan)).cloned()
    }

    /// Begins a rollout of the newest version. Without a plan, or without a version to go back to, everyone gets it at once.
    pub(super) fn begin(&mut self, plan: Option<Plan>) {
        let before = self.target(EVERYONE).manifest.filter(|before| Some(*before) != self.latest);
        let (Some(plan), Some(version), Some(before)) = (plan, self.latest, before) else {
            return self.gather(self.latest, None);
        };
        let failed = self.rollout.as_ref().filter(|_| self.common_hold() == Some(HoldReason::TakenBack));
        let rollout = Rollout {
            number: Sequence(self.sequence.0 + 1),
            version,
            before,
            plan: plan.inheriting(self.policy.as_ref().or(failed.map(|failed| &failed.plan))),
            reached: 0,
            state: RolloutState::Running,
            by: String::new(),
            why: String::new(),
            taken_back: failed.map_or(0, |failed| failed.taken_back),
            holds_back: false,
        };
        // A ring that keeps a target of its own would not be part of the shares.
        self.targets.retain(|target| stays_apart(target) || target.manifest != Some(before));
        self.run(rollout);
    }

    /// Gives the version to the next ring, or ends the rollout after the last one.
    pub(super) fn advance(&mut self, rollout: Rollout) {
        if rollout.stage().ring == EVERYONE {
            self.finish(rollout);
        } else {
            self.run(Rollout { reached: rollout.reached + 1, state: RolloutState::Running, ..rollout });
        }
    }

    /// Keeps all rings where they are.
    pub(super) fn halt(&mut self, rollout: Rollout) {
        self.arrange(Rollout { state: RolloutState::Halted, ..rollout });
    }

    /// Returns all rings to the version before.
    pub(super) fn take_back(&mut self, rollout: Rollout) {
        self.gather(Some(rollout.before), Some(rollout.hold(HoldReason::TakenBack)));
        let taken_back = rollout.taken_back.saturating_add(1);
        self.rollout = Some(Rollout { state: RolloutState::TakenBack, taken_back, ..rollout });
    }

    /// Gives all rings one target, which ends an active rollout.
    pub(super) fn gather(&mut self, manifest: Option<ManifestReference>, hold: Option<Hold>) {
        self.targets.retain(stays_apart);
        self.set_target(Target { ring: EVERYONE.to_owned(), manifest, hold });
        if let Some(rollout) = self.rollout.as_mut().filter(|rollout| rollout.is_active()) {
            (rollout.state, rollout.by, rollout.why) =
                (RolloutState::Cancelled, String::new(), String::new());
        }
    }

    /// Gives each ring the target that it has in an active rollout.
    pub(super) fn arrange(&mut self, rollout: Rollout) {
        for Stage { ring, .. } in rollout.plan.stages() {
            if self.target(ring).ring != *ring {
                self.set_target(Target { ring: ring.clone(), manifest: Some(rollout.before), hold: None });
            }
        }
        let is_halted = rollout.state == RolloutState::Halted;
        let hold = rollout.hold(if is_halted { HoldReason::Halted } else { HoldReason::RollingOut });
        let reached = &rollout.plan.stages()[..=rollout.reached];
        for target in self.targets.iter_mut().filter(|target| !target.is_pinned()) {
            target.hold = Some(hold.clone());
            if reached.iter().any(|stage| stage.contains(&target.ring)) {
                target.manifest = Some(rollout.version);
            }
        }
        self.rollout = Some(rollout);
    }

    /// Replaces the target of a ring, or adds it.
    pub(super) fn set_target(&mut self, target: Target) {
        match self.targets.binary_search_by(|other| other.ring.cmp(&target.ring)) {
            Ok(at) => self.targets[at] = target,
            Err(at) => self.targets.insert(at, target),
        }
    }

    /// Puts the version on trial in the ring that it has reached. Everyone is judged only if the plan has a wait for it.
    fn run(&mut self, rollout: Rollout) {
        let Stage { ring, wait } = rollout.stage();
        if ring == EVERYONE && wait.is_zero() { self.finish(rollout) } else { self.arrange(rollout) }
    }

    /// Ends a rollout that has passed, and begins that of the newest version if one has waited.
    fn finish(&mut self, rollout: Rollout) {
        let hold = rollout.holds_back.then(|| rollout.hold(HoldReason::HeldBack));
        self.gather(Some(rollout.version), hold);
        self.rollout = Some(Rollout { state: RolloutState::Done, taken_back: 0, ..rollout });
        if self.common_hold().is_none() {
            self.begin(self.next_plan());
        }
    }
}

/// Whether a ring keeps its own target when the others share one.
fn stays_apart(target: &Target) -> bool {
    target.ring == EVERYONE || target.is_pinned()
}
