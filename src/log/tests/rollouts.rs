//! The targets of the rings through rollouts, told as stories: each line is an action and the targets after it.

use bytes::Bytes;

use super::*;
use crate::identifiers::Sequence;
use crate::log::entry::tests::{entry, manifest, nonce};

const PLAN: &str = "canary:1m,10%:1m,100%";

/// The tail of a log.
struct Story(LogEntry);

impl Story {
    /// Tells a story that begins with everyone at version 1.
    fn tell(lines: &[(&str, &str)]) -> Self {
        let mut story = Self(TakeOver.apply(None, nonce(1)).unwrap().unwrap());
        for (action, expected) in [("commit", "100%=1")].iter().chain(lines) {
            match story.act(action) {
                Ok(()) => assert_eq!(story.targets(), *expected, "after {action}"),
                Err(error) => assert!(error.to_string().contains(expected), "{action}: {error}"),
            }
        }
        story
    }

    fn act(&mut self, action: &str) -> Result<(), LogError> {
        let dataset = self.0.dataset;
        let plan = |text: &str| text.replace("plan", PLAN).parse::<Plan>().unwrap();
        let staging = |words: &[&str]| match words {
            [] => Staging::ByPolicy,
            ["now"] => Staging::Now,
            [text, ..] => Staging::Plan(plan(text)),
        };
        let commit = Commit {
            manifest: manifest(self.0.latest_version().0 + 1),
            ..commit_on(&self.0, self.0.latest, 0)
        };
        let (by, why) = (String::new(), String::new());
        match &action.split(' ').collect::<Vec<_>>()[..] {
            ["commit", rest @ ..] => self.append(&Commit { staging: staging(rest), ..commit }),
            ["rollback", restored, rest @ ..] => {
                let restored = Version(restored.parse().unwrap());
                let (hold, is_held_back) = (Hold::after_rollback(by, restored), rest == ["held-back"]);
                let rollback =
                    RollbackHold { dataset, manifest: commit.manifest, restored, hold, is_held_back };
                match rest {
                    ["unchanged"] => {
                        self.append(&RollbackHold { manifest: self.0.latest.unwrap(), ..rollback })
                    }
                    _ => self.append(&Commit { rollback: Some(rollback), ..commit }),
                }
            }
            ["abort"] => self.append(&Decide { is_by_person: true, ..self.decide(Decision::Back)? }),
            ["hold-back"] => self.append(&Commit {
                hold_back: Some(Hold { reason: HoldReason::HeldBack, by, why }),
                ..commit
            }),
            ["policy", rest @ ..] => {
                self.append(&SetPolicy { dataset, plan: rest.first().copied().map(plan) })
            }
            ["start", rest @ ..] => {
                self.append(&StartRollout { dataset, plan: rest.first().copied().map(plan) })
            }
            ["pin", ring, version] => {
                let (ring, manifest) = (parse_ring(ring).unwrap(), manifest(version.parse().unwrap()));
                self.append(&Pin { dataset, ring, manifest, by, why: "review".to_owned(), yields: true })
            }
            ["unpin", ring, rest @ ..] => {
                self.append(&Unpin { dataset, ring: parse_ring(ring).unwrap(), staging: staging(rest) })
            }
            ["advance"] => self.append(&self.decide(Decision::Advance)?),
            ["halt"] => self.append(&self.decide(Decision::Halt)?),
            ["back"] => self.append(&self.decide(Decision::Back)?),
            _ => unreachable!("{action}"),
        }
    }

    fn decide(&self, decision: Decision) -> Result<Decide, LogError> {
        Decide::on(&self.0, decision, "ops", "errors")
    }

    /// Each entry is encoded and decoded, which checks it.
    fn append(&mut self, operation: &dyn Operation) -> Result<(), LogError> {
        let Some(next) = operation.apply(Some(&self.0), nonce(2))? else { return Ok(()) };
        let (sequence, recent) = (Sequence(next.sequence.0 + 1), next.recent_of_next());
        self.0 = LogEntry { sequence, recent, previous: Some(ContentHash([0; 16])), ..next };
        assert_eq!(LogEntry::decode(self.0.clone().encode()?.bytes, sequence)?.entry, self.0);
        Ok(())
    }

    /// The version of each ring, and the hold of everyone.
    fn targets(&self) -> String {
        let rings = self
            .0
            .targets
            .iter()
            .rev()
            .map(|target| format!("{}={}", ring_label(&target.ring), target.version()));
        let hold = self.0.target("").hold.as_ref().map(|hold| format!("{:?}", hold.reason));
        rings.chain(hold).collect::<Vec<_>>().join(" ")
    }

    fn format_version(&self) -> u8 {
        self.0.clone().encode().unwrap().bytes[16]
    }
}

const BEGUN: (&str, &str) = ("commit plan", "canary=2 10%=1 100%=1 RollingOut");

#[test]
fn a_version_goes_ring_by_ring_and_the_newest_that_waited_is_next_r8() {
    Story::tell(&[
        BEGUN,
        ("commit", "canary=2 10%=1 100%=1 RollingOut"),
        ("advance", "canary=2 10%=2 100%=1 RollingOut"),
        ("commit 50%,100%", "canary=2 10%=2 100%=1 RollingOut"),
        ("advance", "canary=4 10%=2 100%=2 RollingOut"),
        ("halt", "canary=4 10%=2 100%=2 Halted"),
        ("advance", "canary=4 10%=4 100%=2 RollingOut"),
        ("advance", "100%=4"),
        ("advance", "is done already"),
        ("commit", "100%=5"),
        ("back", "is done already"),
    ]);
}

#[test]
fn every_commit_follows_the_policy_r8() {
    Story::tell(&[
        ("policy 1%,100%", "100%=1"),
        ("commit", "1%=2 100%=1 RollingOut"),
        ("commit now", "100%=3"),
        ("commit 100%", "100%=4"),
        ("commit eu,100%", "eu=5 100%=4 RollingOut"),
        ("commit", "eu=5 100%=4 RollingOut"),
        ("advance", "1%=6 100%=5 RollingOut"),
    ]);
    let mut first = Story(TakeOver.apply(None, nonce(1)).unwrap().unwrap());
    first.act("commit plan").unwrap();
    assert_eq!(first.targets(), "100%=1");
}

#[test]
fn only_a_person_begins_again_after_three_were_taken_back_r8() {
    Story::tell(&[
        BEGUN,
        ("commit", "canary=2 10%=1 100%=1 RollingOut"),
        ("back", "100%=1 TakenBack"),
        ("commit", "canary=4 10%=1 100%=1 RollingOut"),
        ("back", "100%=1 TakenBack"),
        ("commit eu,100%", "eu=5 100%=1 RollingOut"),
        ("back", "100%=1 TakenBack"),
        ("commit", "100%=1 TakenBack"),
        ("commit plan", "100%=1 TakenBack"),
        ("start", "eu=7 100%=1 RollingOut"),
        ("advance", "100%=7"),
        ("back", "100%=1 TakenBack"),
        ("commit", "eu=8 100%=1 RollingOut"),
    ]);
}

#[test]
fn a_version_that_is_held_back_waits_for_a_person_r8() {
    Story::tell(&[
        ("start plan", "everyone has version 1"),
        ("hold-back", "100%=1 HeldBack"),
        ("start", "no policy"),
        ("start eu,100%", "eu=2 100%=1 RollingOut"),
        ("hold-back", "eu=2 100%=1 RollingOut"),
        ("start", "is running in ring eu"),
        ("advance", "100%=2 HeldBack"),
        ("back", "100%=1 TakenBack"),
        ("commit", "100%=1 TakenBack"),
        ("start", "eu=4 100%=1 RollingOut"),
    ]);
}

#[test]
fn no_commit_ends_the_hold_of_a_person_semantics_21() {
    let stays = |targets| ["commit", "commit plan", "commit now"].map(|action| (action, targets));
    let (aborted, held) = ("100%=1 TakenBack", "100%=1 HeldBack");
    let rollback = [("rollback 1", "100%=6 HeldBack"), ("commit now", "100%=6 HeldBack")];
    Story::tell(&[&[BEGUN, ("abort", aborted)][..], &stays(aborted), &rollback].concat());
    Story::tell(&[&[BEGUN, ("back", aborted), ("abort", aborted)][..], &stays(aborted)].concat());
    Story::tell(&[&[("hold-back", held)][..], &stays(held), &rollback].concat());
    Story::tell(&[BEGUN, ("back", aborted), ("commit now", aborted)]);
    Story::tell(&[BEGUN, ("hold-back", BEGUN.1), ("commit now", BEGUN.1)]);
}

#[test]
fn a_rollback_ends_held_semantics_21() {
    let (second, third) = (("commit", "100%=2"), "100%=3 HeldBack");
    Story::tell(&[BEGUN, ("rollback 1", third), ("commit plan", third), ("unpin 100%", "100%=4")]);
    Story::tell(&[BEGUN, ("rollback 1 held-back", "100%=1 HeldBack"), ("commit", "100%=1 HeldBack")]);
    Story::tell(&[BEGUN, ("rollback 2 unchanged", "100%=2 HeldBack"), ("commit", "100%=2 HeldBack")]);
    Story::tell(&[second, ("pin 100% 1", "100%=1 Pinned"), ("rollback 1", third)]);
    Story::tell(&[second, ("pin 100% 2", "100%=2 Pinned"), ("rollback 1", "100%=2 Pinned")]);
    Story::tell(&[
        second,
        ("pin lab 2", "lab=2 100%=2"),
        ("rollback 1", "lab=2 100%=3 HeldBack"),
        ("unpin lab", third),
        ("commit", third),
        ("start eu,100%", "eu=4 100%=3 RollingOut"),
    ]);
}

#[test]
fn a_plan_keeps_the_gates_of_the_policy_unless_it_states_its_own() {
    let mut story = Story::tell(&[]);
    let gated = |gate: &str| Some(PLAN.parse::<Plan>().unwrap().with_checks([gate]).unwrap());
    story.append(&SetPolicy { dataset: story.0.dataset, plan: gated("errors") }).unwrap();
    for action in ["policy eu,100%", "commit us,100%"] {
        story.act(action).unwrap();
    }
    let checks = |story: &Story| story.0.rollout.as_ref().unwrap().plan.checks().to_vec();
    assert_eq!(checks(&story), ["errors"]);
    story.act("back").unwrap();
    story.append(&StartRollout { dataset: story.0.dataset, plan: gated("reports") }).unwrap();
    assert_eq!(checks(&story), ["reports"]);
}

#[test]
fn a_pin_of_everyone_ends_the_rollout_r8() {
    Story::tell(&[
        BEGUN,
        ("unpin 100%", "is running in ring canary"),
        ("pin 100% 1", "100%=1 Pinned"),
        ("advance", "is cancelled already"),
        ("policy eu,100%", "100%=1 Pinned"),
        ("commit plan", "100%=1 Pinned"),
        ("commit now", "100%=1 Pinned"),
        ("start", "pinned to version 1"),
        ("unpin 100%", "eu=4 100%=1 RollingOut"),
        ("unpin 100% now", "100%=4"),
    ]);
}

#[test]
fn a_pinned_ring_is_left_alone_and_joins_the_rollout_when_it_is_unpinned_r8() {
    Story::tell(&[
        ("pin canary 1", "canary=1 100%=1"),
        ("commit plan", "canary=1 10%=1 100%=1 RollingOut"),
        ("pin lab 2", "lab=2 canary=1 10%=1 100%=1 RollingOut"),
        ("unpin canary", "lab=2 canary=2 10%=1 100%=1 RollingOut"),
        ("back", "lab=2 100%=1 TakenBack"),
        ("unpin lab", "100%=1 TakenBack"),
    ]);
}

#[test]
fn only_back_counts_after_the_rollout_has_moved_on_r11() {
    let mut story = Story::tell(&[BEGUN]);
    let [advance, halt, back] =
        [Decision::Advance, Decision::Halt, Decision::Back].map(|it| story.decide(it).unwrap());
    let is_late = |story: &mut Story, late: &Decide| {
        matches!(story.append(late), Err(LogError::Rollout(RolloutError::MovedOn(_))))
    };
    story.act("halt").unwrap();
    assert!(is_late(&mut story, &advance));
    story.act("advance").unwrap();
    assert!(is_late(&mut story, &advance) && is_late(&mut story, &halt));
    story.append(&back).unwrap();
    assert_eq!(story.targets(), "100%=1 TakenBack");
    story.act("start").unwrap();
    assert!([advance, halt, back].iter().all(|late| is_late(&mut story, late)));
}

#[test]
fn the_version_before_is_kept_while_everyone_is_judged_r6() {
    let mut story = Story::tell(&[("commit", "100%=2"), ("commit 100%:1h", "100%=3 RollingOut")]);
    story.0.snapshots =
        [1, 2, 3].map(|it| SnapshotReference { version: Version(it), ..entry().snapshots[0] }).into();
    let raise = RaiseFloor { dataset: story.0.dataset, keep_from: Version(3) };
    assert_eq!((raise.allowed(&story.0), story.0.held_versions()), (Version(2), 1));
    story.act("advance").unwrap();
    story.append(&raise).unwrap();
    assert!(matches!(story.act("back"), Err(LogError::NoVersion { .. })));
}

#[test]
fn a_consumer_follows_its_named_ring_or_else_the_smallest_share_that_contains_it() {
    let story = Story::tell(&[("commit eu,2%,10%,100%", "eu=2 2%=1 10%=1 100%=1 RollingOut")]);
    for (ring, place, followed) in
        [("eu", 0, "eu"), ("us", 199, "2%"), ("", 200, "10%"), ("", 999, "10%"), ("us", 1000, "")]
    {
        assert_eq!(story.0.target_of(ring, Place(place)).ring, followed);
    }
}

#[test]
fn entries_have_format_1_again_after_the_policy_was_removed() {
    let mut story = Story::tell(&[]);
    for (action, format) in
        [("commit", 1), ("commit eu,100%", 2), ("policy", 2), ("advance", 2), ("policy", 2), ("commit", 1)]
    {
        story.act(action).unwrap();
        assert_eq!(story.format_version(), format, "after {action}");
    }
}

/// `staged.bin` was made from text by `capnp encode schemas/log.capnp StagedEntry`.
#[test]
fn a_staged_entry_of_the_reference_tool_is_decoded() {
    let rollout = Rollout {
        number: Sequence(3),
        version: manifest(9),
        before: manifest(8),
        plan: "eu:1m,100%".parse().unwrap(),
        reached: 1,
        state: RolloutState::Cancelled,
        by: "ops".to_owned(),
        why: "errors".to_owned(),
        taken_back: 2,
        holds_back: true,
    };
    let policy = PLAN.parse::<Plan>().unwrap().with_checks(["errors", "hook"]).unwrap();
    let golden = Bytes::from_static(include_bytes!("../entry/golden/staged.bin"));
    let expected = LogEntry { policy: Some(policy), rollout: Some(rollout), ..entry() };
    assert_eq!(LogEntry::decode(golden, Sequence(4)).unwrap().entry, expected);
}
