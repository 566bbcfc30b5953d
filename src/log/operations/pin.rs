//! An operator pins or unpins a ring.

use super::{Operation, check_kept, tail_of};
use crate::identifiers::{DatasetId, Nonce};
use crate::log::entry::{EntryKind, Hold, HoldReason, LogEntry, ManifestReference, Target};
use crate::log::error::{LogError, RolloutError};
use crate::log::plan::Staging;
use crate::log::ring::EVERYONE;

/// Pins a ring to a version until it is unpinned (rule R8). A ring without a target of its own gets one.
///
/// A pin of ring "" holds every ring that has no pin of its own, and ends a rollout.
#[derive(Clone, Debug)]
pub struct Pin {
    /// The dataset that contains the version.
    pub dataset: DatasetId,
    /// The ring; "" contains all consumers whose ring has no target of its own.
    pub ring: String,
    /// The version.
    pub manifest: ManifestReference,
    /// The author of the pin. For information only.
    pub by: String,
    /// The author's explanation.
    pub why: String,
    /// Leaves a ring alone that a person holds with another explanation.
    pub yields: bool,
}

impl Operation for Pin {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        check_kept(self.manifest.version, tail)?;
        let mut next = LogEntry { kind: EntryKind::Pin, ..tail.clone() };
        if let Some(kept) = tail.targets.iter().find(|target| target.ring == self.ring && self.keeps(target))
        {
            // A repeated pin of everyone brings back the rings that were released in the meantime.
            if self.ring == EVERYONE && !self.yields {
                next.gather(kept.manifest, kept.hold.clone());
            }
            return Ok((next.targets != tail.targets).then_some(next));
        }
        let hold = Some(Hold { reason: HoldReason::Pinned, by: self.by.clone(), why: self.why.clone() });
        match self.ring.as_str() {
            EVERYONE => next.gather(Some(self.manifest), hold),
            ring => next.set_target(Target { ring: ring.to_owned(), manifest: Some(self.manifest), hold }),
        }
        Ok(Some(next))
    }
}

impl Pin {
    /// Whether the ring keeps its target.
    fn keeps(&self, target: &Target) -> bool {
        let Some(hold) = target.hold.as_ref().filter(|hold| hold.is_chosen()) else { return false };
        let is_pinned_there = hold.reason == HoldReason::Pinned && target.manifest == Some(self.manifest);
        let is_other = hold.why != self.why;
        (is_pinned_there && (self.why.is_empty() || !is_other)) || (self.yields && is_other)
    }
}

/// Removes the hold of a ring, which then follows the newest version again (rule R8). Ring "" takes all rings along that are not pinned.
///
/// With a plan, ring "" begins a rollout instead. With a plan, during a rollout or after a rollback, any other ring
/// joins the rest of the fleet.
///
/// It does not ask what the ring gets. Operators append a [`Release`](super::Release), which does.
#[derive(Clone, Debug)]
pub struct Unpin {
    /// The dataset.
    pub dataset: DatasetId,
    /// The ring; "" contains all consumers whose ring has no target of its own.
    pub ring: String,
    /// How the newest version reaches the ring.
    pub staging: Staging,
}

impl Operation for Unpin {
    fn apply(&self, tail: Option<&LogEntry>, _nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let tail = tail_of(self.dataset, tail)?;
        let Some(place) = tail.targets.iter().position(|target| target.ring == self.ring) else {
            return Err(LogError::NoRing { ring: self.ring.clone(), sequence: tail.sequence });
        };
        let Some(hold) = &tail.targets[place].hold else { return Ok(None) };
        let is_forced = self.ring == EVERYONE && self.staging == Staging::Now;
        if let Some(rollout) = tail.active_rollout().filter(|_| hold.reason.is_of_rollout() && !is_forced) {
            return Err(RolloutError::Active(rollout.to_string()).into());
        }
        let mut next = LogEntry { kind: EntryKind::Unpin, ..tail.clone() };
        next.targets[place].hold = None;
        self.release(&mut next, place);
        Ok(Some(next))
    }
}

impl Unpin {
    fn release(&self, next: &mut LogEntry, place: usize) {
        let plan = match &self.staging {
            Staging::ByPolicy => next.policy.clone(),
            Staging::Plan(plan) => Some(plan.clone()),
            Staging::Now => None,
        };
        if self.ring == EVERYONE {
            next.begin(plan);
        } else if plan.is_some() || next.target(EVERYONE).hold.as_ref().is_some_and(|hold| !hold.is_chosen())
        {
            next.targets.remove(place);
            if let Some(rollout) = next.active_rollout().cloned() {
                next.arrange(rollout);
            }
        } else {
            next.targets[place].manifest = next.latest;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::log::entry::tests::{entry, manifest, nonce};

    fn pin(ring: &str, version: u64) -> Pin {
        Pin {
            dataset: entry().dataset,
            ring: ring.to_owned(),
            manifest: manifest(version),
            by: "ops".to_owned(),
            why: "prices".to_owned(),
            yields: false,
        }
    }

    fn unpin(ring: &str) -> Unpin {
        Unpin { dataset: entry().dataset, ring: ring.to_owned(), staging: Staging::ByPolicy }
    }

    fn applied(operation: &dyn Operation, tail: &LogEntry) -> Option<LogEntry> {
        operation.apply(Some(tail), nonce(5)).unwrap()
    }

    fn changed(operation: &dyn Operation, tail: &LogEntry) -> LogEntry {
        applied(operation, tail).expect("a change")
    }

    fn refusal(operation: &dyn Operation, tail: Option<&LogEntry>) -> LogError {
        operation.apply(tail, nonce(5)).unwrap_err()
    }

    #[test]
    fn a_pin_changes_only_its_ring_r1_r3_r8() {
        let tail = entry();
        let next = changed(&pin("", 6), &tail);
        let hold = Hold { reason: HoldReason::Pinned, by: "ops".to_owned(), why: "prices".to_owned() };
        let mut expected = LogEntry { kind: EntryKind::Pin, ..tail.clone() };
        expected.targets[0] =
            Target { ring: String::new(), manifest: Some(manifest(6)), hold: Some(hold.clone()) };
        // Ring "late" is only held back, so it follows the pin.
        expected.targets.remove(2);
        assert_eq!(next, expected);
        let next = changed(&pin("beta", 9), &tail);
        let rings: Vec<&str> = next.targets.iter().map(|target| target.ring.as_str()).collect();
        assert_eq!(rings, ["", "beta", "canary", "late"]);
        assert_eq!((next.targets[1].manifest, &next.targets[1].hold), (Some(manifest(9)), &Some(hold)));
    }

    /// Ring "canary" is pinned to version 8 because of "bad prices", ring "late" is held back at version 7.
    #[test]
    fn a_pin_replaces_any_other_pin_r8() {
        let tail = entry();
        for why in ["bad prices", ""] {
            assert_eq!(applied(&Pin { why: why.to_owned(), ..pin("canary", 8) }, &tail), None);
        }
        let other = changed(&pin("canary", 8), &tail);
        assert_eq!(other.targets[1].hold.as_ref().map(|hold| &*hold.why), Some("prices"));
        assert_eq!(changed(&pin("canary", 7), &tail).targets[1].manifest, Some(manifest(7)));
        let held_back = changed(&pin("late", 7), &tail);
        assert_eq!(held_back.targets[2].hold.as_ref().map(|hold| hold.reason), Some(HoldReason::Pinned));
    }

    #[test]
    fn holds_with_another_explanation_can_be_left_alone_r8() {
        let tail = entry();
        let yielding = |ring, why: &str| Pin { why: why.to_owned(), yields: true, ..pin(ring, 6) };
        assert_eq!(applied(&yielding("canary", "rollback"), &tail), None);
        assert_eq!(changed(&yielding("canary", "bad prices"), &tail).targets[1].manifest, Some(manifest(6)));
        assert_eq!(changed(&yielding("", "rollback"), &tail).targets[0].manifest, Some(manifest(6)));
    }

    /// The example has versions 5 to 9.
    #[test]
    fn a_pin_to_a_version_that_is_not_kept_is_refused_r6_r8() {
        let tail = entry();
        for version in [0, 4, 10] {
            let error = refusal(&pin("", version), Some(&tail));
            assert_eq!(error.kind(), ErrorKind::NotFound, "{error}");
        }
        assert!(applied(&pin("", 5), &tail).is_some());
    }

    #[test]
    fn another_dataset_of_the_same_name_is_refused() {
        let mut tail = entry();
        assert!(matches!(refusal(&pin("", 6), None), LogError::NoDataset));
        assert!(matches!(refusal(&unpin(""), None), LogError::NoDataset));
        tail.dataset = DatasetId([1; 16]);
        for error in [refusal(&pin("", 6), Some(&tail)), refusal(&unpin("canary"), Some(&tail))] {
            assert_eq!(error.kind(), ErrorKind::Conflict, "{error}");
        }
    }

    #[test]
    fn an_unpinned_ring_follows_the_newest_version_r8() {
        let tail = entry();
        for (ring, place) in [("canary", 1), ("late", 2)] {
            let mut expected = LogEntry { kind: EntryKind::Unpin, ..tail.clone() };
            expected.targets[place] =
                Target { ring: ring.to_owned(), manifest: Some(manifest(9)), hold: None };
            assert_eq!(changed(&unpin(ring), &tail), expected);
        }
        assert_eq!(applied(&unpin(""), &tail), None);
        let unknown = refusal(&unpin("nobody"), Some(&tail));
        assert_eq!(unknown.kind(), ErrorKind::NotFound, "{unknown}");
    }
}
