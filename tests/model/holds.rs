//! The target of each ring: the newest version, unless the ring is held by a pin or by a version that was held back.

use hollowcast::operator::HoldReason;
use hollowcast::producer::CycleKind;
use hollowcast::rollout::Staging;
use hollowcast::{Operator, Version};

use super::chain::Chain;
use super::tally::Tally;

/// A ring besides the default one.
pub(crate) const CANARY: &str = "canary";

/// The targets that the log should have.
#[derive(Debug, Default)]
pub(crate) struct Targets {
    pub(crate) everyone: Target,
    /// The target of [`CANARY`], once the ring has one of its own.
    canary: Option<Target>,
    /// Whether the newest version is a rollback that the next producer can read.
    pub(crate) is_after_rollback: bool,
}

impl Targets {
    /// The target of a ring.
    pub(crate) fn of(&self, ring: &str) -> &Target {
        self.canary.as_ref().filter(|_| ring == CANARY).unwrap_or(&self.everyone)
    }

    fn set(&mut self, ring: &str, target: Target) {
        if ring == CANARY {
            self.canary = Some(target);
        } else {
            self.everyone = target;
            self.canary.take_if(|canary| canary.hold != Some(HoldReason::Pinned));
        }
    }

    fn all(&self) -> impl Iterator<Item = &Target> {
        std::iter::once(&self.everyone).chain(&self.canary)
    }

    /// Moves all targets that are not held to the version that was published at `newest`.
    pub(crate) fn follow(&mut self, newest: usize, kind: CycleKind, is_held_back: bool, tally: &mut Tally) {
        let is_rollback = matches!(kind, CycleKind::Rollback(_));
        let is_suspect =
            std::mem::replace(&mut self.is_after_rollback, is_rollback) && kind == CycleKind::Full;
        if is_rollback && !is_held_back && self.everyone.is_held_by_rollback {
            self.set("", Target::default());
        }
        for target in std::iter::once(&mut self.everyone).chain(&mut self.canary) {
            if is_suspect && !is_held_back && target.hold.is_none() {
                (target.hold, target.is_held_by_rollback) = (Some(HoldReason::HeldBack), true);
                tally.count("held after a rollback");
            }
            target.follow(newest, is_held_back, tally);
        }
    }

    /// Whether a ring is held at `place`.
    pub(crate) fn hold_at(&self, place: usize) -> bool {
        self.all().any(|target| target.hold.is_some() && target.place == Some(place))
    }

    /// The lowest place of all targets; `None` while a ring has no version to go to.
    pub(crate) fn lowest(&self) -> Option<usize> {
        self.all().map(|target| target.place).min().expect("there is always a default target")
    }
}

/// The target of one ring.
#[derive(Debug, Default)]
pub(crate) struct Target {
    /// Place of its version; `None` before the first.
    pub(crate) place: Option<usize>,
    hold: Option<HoldReason>,
    is_held_by_rollback: bool,
}

impl Target {
    /// Moves to the version that was published at `newest`, unless held.
    fn follow(&mut self, newest: usize, is_held_back: bool, tally: &mut Tally) {
        match (self.hold, is_held_back) {
            (None, false) => self.place = Some(newest),
            (None, true) => {
                self.hold = Some(HoldReason::HeldBack);
                tally.count("held back");
            }
            (Some(_), false) => (),
            (Some(_), true) => tally.count("held back under a hold"),
        }
    }
}

impl Chain {
    /// The reason for holding a version back, at random. The version after a damaged one is not held back, because consumers could not reach the one before.
    pub(crate) fn hold_back(&mut self) -> Option<String> {
        let is_lost = self.versions.last().is_some_and(|newest| !newest.is_readable);
        (self.choices.chance(14) && !is_lost).then(|| "not yet".to_owned())
    }

    /// Releases the rings that are held at the damaged version at `place`, as they are if it is a rollback.
    pub(crate) async fn release_from_damaged(&mut self, place: usize) {
        for ring in ["", CANARY] {
            if self.targets.of(ring).place == Some(place) {
                assert!(self.targets.of(ring).is_held_by_rollback);
                self.check_holds().await;
                self.release(ring).await;
            }
        }
    }

    /// Declares the newest version good, and releases a ring that is held.
    async fn release(&mut self, ring: &str) {
        let mut operator = Operator::new(&self.dataset, "operator");
        let released = operator.unpin_at(ring, Version(self.newest()), Staging::ByPolicy).await;
        assert!(released.expect("the ring is unpinned").is_new);
        self.targets.set(ring, Target { place: Some(self.versions.len() - 1), ..Target::default() });
        self.check_holds().await;
    }

    /// Pins a ring, or unpins it.
    pub(crate) async fn operate(&mut self) {
        let Some(place) = self.any_kept() else { return };
        let ring = if self.choices.chance(25) { CANARY } else { "" };
        let mut operator = Operator::new(&self.dataset, "operator");
        let has_own = ring.is_empty() || self.targets.canary.is_some();
        let (at, hold) = (self.targets.of(ring).place, self.targets.of(ring).hold.filter(|_| has_own));
        let is_held_back = hold == Some(HoldReason::HeldBack);
        if hold.is_some() && self.choices.chance(if is_held_back { 85 } else { 75 }) {
            let left_alone = operator.unpin_if_held(ring, "another reason").await;
            assert!(!left_alone.expect("the operator answers").is_new);
            self.release(ring).await;
            return self.tally.count(if is_held_back { "released a version held back" } else { "released" });
        }
        let version = Version(self.versions[place].number);
        let decided = operator.pin(ring, version, "because").await.expect("the ring is pinned");
        // Even a repeated pin of everyone takes along a ring that has no pin of its own.
        let is_loose = |canary: &Target| canary.hold != Some(HoldReason::Pinned);
        let gathers = ring.is_empty() && self.targets.canary.as_ref().is_some_and(is_loose);
        assert_eq!(decided.is_new, gathers || at != Some(place) || hold != Some(HoldReason::Pinned));
        if decided.is_new {
            self.targets.set(
                ring,
                Target { place: Some(place), hold: Some(HoldReason::Pinned), ..Target::default() },
            );
        }
        self.check_holds().await;
        self.tally.count(if ring.is_empty() { "pinned" } else { "pinned a ring" });
    }

    /// Compares the targets in the log with the expected ones.
    pub(crate) async fn check_holds(&self) {
        let entry = self.entry().await;
        assert_eq!(entry.targets.len(), self.targets.all().count());
        for ring in ["", CANARY] {
            let (found, expected) = (entry.target(ring), self.targets.of(ring));
            let version = expected.place.map_or(Version::NONE, |place| Version(self.versions[place].number));
            let hold = found.hold.as_ref().map(|hold| hold.reason);
            assert_eq!((found.version(), hold), (version, expected.hold), "ring {ring:?}");
        }
    }
}
