//! The target of each ring: the newest version, unless the ring is held by a pin, a review or a rollback.

use hollowcast::operator::HoldReason;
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
    pub(crate) fn follow(&mut self, newest: usize, is_held_back: bool, tally: &mut Tally) {
        if self.everyone.is_held_by_rollback {
            tally.count("held after a rollback");
        }
        for target in std::iter::once(&mut self.everyone).chain(&mut self.canary) {
            target.follow(newest, is_held_back, tally);
        }
    }

    /// Holds everyone after a rollback to the version at `restored`, whose records are at `newest` too.
    pub(crate) fn roll_back(&mut self, restored: usize, newest: usize, is_held_back: bool) {
        let Target { place, hold, is_held_by_rollback, .. } = self.everyone;
        let stays = hold.is_some() && !is_held_by_rollback && (is_held_back || place != Some(restored));
        let target = if stays {
            Target { place, hold, is_held_by_rollback: false, has_remark: true }
        } else {
            let place = if is_held_back { place } else { Some(newest) };
            Target { place, hold: Some(HoldReason::HeldBack), is_held_by_rollback: true, has_remark: false }
        };
        self.set("", target);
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
    /// Whether a rollback has added to the explanation of the hold.
    has_remark: bool,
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

    /// Declares the newest version good, and releases a ring that is held.
    async fn release(&mut self, ring: &str) {
        let mut operator = Operator::new(&self.dataset, "operator");
        let released = operator.unpin_at(ring, Version(self.newest()), Staging::ByPolicy).await;
        assert!(released.expect("the ring is unpinned").is_new);
        if ring == CANARY && self.targets.everyone.is_held_by_rollback {
            self.targets.canary = None;
        } else {
            self.targets.set(ring, Target { place: Some(self.versions.len() - 1), ..Target::default() });
        }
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
            self.release(ring).await;
            return self.tally.count(if is_held_back { "released a version held back" } else { "released" });
        }
        let version = Version(self.versions[place].number);
        let decided = operator.pin(ring, version, "because").await.expect("the ring is pinned");
        // Even a repeated pin of everyone takes along a ring that has no pin of its own.
        let is_loose = |canary: &Target| canary.hold != Some(HoldReason::Pinned);
        let gathers = ring.is_empty() && self.targets.canary.as_ref().is_some_and(is_loose);
        let is_reworded = self.targets.of(ring).has_remark;
        assert_eq!(
            decided.is_new,
            gathers || is_reworded || at != Some(place) || hold != Some(HoldReason::Pinned)
        );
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
