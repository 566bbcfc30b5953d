//! A model of two controllers, a producer, an operator and a consumer in each ring, over an atomic log with the real operations.
//!
//! A controller judges in one step and appends in a later one, so anything can happen in between: that covers pauses, kills and races.

use std::collections::BTreeSet;

use hollowcast::Version;
use hollowcast::identifiers::{Attempt, ContentHash, DatasetId, Nonce, Sequence};
use hollowcast::internal::log::{
    Claim, Commit, Decide, Decision, HoldHistory, LogEntry, ManifestReference, Operation, Pin, Place,
    Release, RolloutState, SetPolicy, Staging, StartRollout, Unpin,
};
use stateright::{Checker, HasDiscoveries, Model, Property};

const DATASET: DatasetId = DatasetId([1; 16]);
const NONCE: Nonce = Nonce([2; 16]);
const PLAN: &str = "canary:1m,10%:1m,100%";
/// The consumer of each stage.
const CONSUMERS: [(&str, Place); 3] = [("canary", Place(9000)), ("", Place(500)), ("", Place(5000))];
/// This version does harm in the second ring. All others are good.
const BAD: Version = Version(2);
const LAST: Version = Version(4);
/// The number of times that the operator acts.
const INTERVENTIONS: u8 = 2;

const IN_ORDER: &str = "a consumer shows only versions that passed all rings before its own";
const NO_FALSE_ALARM: &str = "no controller takes a good version back";
const PEOPLE_FIRST: &str = "no ring moves forward while a person has stopped the rollout";
const STAYS_AWAY: &str =
    "a consumer that has followed a withdrawal gets no later version until a person releases one";

#[derive(Clone, Debug, PartialEq, Hash)]
struct World {
    tail: LogEntry,
    /// The decision that each controller has made and not yet appended.
    decided: [Option<Decide>; 2],
    shown: [Version; 3],
    interventions: u8,
    /// The versions and stages that a controller or the operator has approved.
    passed: BTreeSet<(Version, usize)>,
    /// The targets of the consumers when the operator pinned or halted.
    stopped_at: Option<[Version; 3]>,
    /// The version that was the newest when everyone got the present target.
    target_since: Version,
    withdrawal: Option<Withdrawal>,
}

/// The operator has sent the consumers back, and has not named a good version since.
#[derive(Clone, Copy, Debug, PartialEq, Hash)]
struct Withdrawal {
    back_to: Version,
    is_followed: [bool; 3],
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Event {
    Commit,
    /// A commit with its own plan, or to everyone at once.
    EagerCommit {
        is_urgent: bool,
    },
    Refresh(usize),
    Judge(usize),
    Append(usize),
    Operator(Command),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Command {
    Pin,
    /// With the version that it declares good.
    Unpin(Option<Version>),
    Start,
    Decide(Decision),
}

impl World {
    /// Everyone has version 1, and there is a policy.
    fn new() -> Option<Self> {
        let mut world = Self {
            tail: Claim { new_dataset: DATASET, fences: None }.apply(None, NONCE).ok()??,
            decided: [None, None],
            shown: [Version(1); 3],
            interventions: 0,
            passed: [(Version(1), 0), (Version(1), 1)].into(),
            stopped_at: None,
            target_since: Version::NONE,
            withdrawal: None,
        };
        world.append(&SetPolicy { dataset: DATASET, plan: PLAN.parse().ok() })?;
        world.commit(Staging::ByPolicy)?;
        Some(world)
    }

    /// Returns `None` if the operation is refused or changes nothing.
    fn append(&mut self, operation: &dyn Operation) -> Option<()> {
        let next = operation.apply(Some(&self.tail), NONCE).ok()??;
        if next.target("") != self.tail.target("") {
            self.target_since = next.latest_version();
        }
        self.tail = LogEntry { sequence: Sequence(next.sequence.0 + 1), ..next };
        if self.state() == Some(RolloutState::TakenBack) && !self.tail.target("").is_pinned() {
            self.stopped_at = None;
        }
        Some(())
    }

    fn commit(&mut self, staging: Staging) -> Option<()> {
        let version = Some(self.tail.latest_version().next()).filter(|version| *version <= LAST)?;
        let LogEntry { epoch, holder, latest: parent, .. } = self.tail;
        let (manifest, snapshot, hold_back) = (manifest(version), None, None);
        self.append(&Commit { epoch, holder, parent, manifest, snapshot, hold_back, staging, rollback: None })
    }

    fn judge(&mut self) -> Option<Decide> {
        let rollout = self.tail.active_rollout().filter(|it| self.shown[it.reached] == it.version.version)?;
        match (rollout.version.version, rollout.reached, rollout.state) {
            (BAD, 1, _) => self.decide(Decision::Back, "controller"),
            (_, _, RolloutState::Running) => self.decide(Decision::Advance, "controller"),
            _ => None,
        }
    }

    fn decide(&mut self, decision: Decision, by: &str) -> Option<Decide> {
        let rollout = self.tail.rollout.as_ref()?;
        if decision == Decision::Advance {
            self.passed.insert((rollout.version.version, rollout.reached));
        }
        Decide::on(&self.tail, decision, by, "").ok()
    }

    fn operate(&mut self, command: Command, faults: &Rollouts) -> Option<()> {
        let (dataset, [ring, by, why]) = (DATASET, [""; 3].map(str::to_owned));
        let operation: &dyn Operation = match command {
            Command::Pin => &Pin { dataset, ring, manifest: manifest(Version(1)), by, why, yields: false },
            Command::Unpin(good) => {
                let unpin = Unpin { dataset, ring, staging: Staging::ByPolicy };
                let (tail, began_by) = (self.tail.clone(), self.target_since);
                let history = Some(HoldHistory { tail, began_by, has_same_records: false, suspect: None });
                &(faults.release)(Release { unpin, good, history })
            }
            Command::Start => &StartRollout { dataset, plan: None },
            Command::Decide(decision) => {
                &Decide { is_by_person: faults.knows_people, ..self.decide(decision, "operator")? }
            }
        };
        self.append(operation)?;
        let back_to = self.tail.target("").version();
        self.withdrawal = match command {
            Command::Pin | Command::Decide(Decision::Back) if back_to < self.tail.latest_version() => {
                Some(Withdrawal { back_to, is_followed: self.shown.map(|shown| shown == back_to) })
            }
            Command::Unpin(Some(_)) | Command::Start => None,
            _ => self.withdrawal,
        };
        self.stopped_at = match command {
            Command::Pin => Some([Version(1); 3]),
            Command::Decide(Decision::Halt) => Some(self.targets()),
            _ => None,
        };
        self.interventions += 1;
        Some(())
    }

    fn refresh(&mut self, consumer: usize) {
        self.shown[consumer] = self.targets()[consumer];
        if let Some(withdrawal) = &mut self.withdrawal {
            withdrawal.is_followed[consumer] |= self.shown[consumer] == withdrawal.back_to;
        }
    }

    fn targets(&self) -> [Version; 3] {
        CONSUMERS.map(|(ring, place)| self.tail.target_of(ring, place).version())
    }

    fn state(&self) -> Option<RolloutState> {
        self.tail.rollout.as_ref().map(|rollout| rollout.state)
    }

    fn taken_back_by_a_controller(&self) -> Option<Version> {
        let rollout = self.tail.rollout.as_ref().filter(|rollout| rollout.by == "controller")?;
        (rollout.state == RolloutState::TakenBack).then_some(rollout.version.version)
    }
}

fn manifest(version: Version) -> ManifestReference {
    ManifestReference { version, attempt: Attempt(0), hash: ContentHash([0; 16]) }
}

struct Rollouts {
    /// Leaves a part of rule R11 out, by taking it from a decision on the tail (the second argument).
    fault: fn(Decide, Decide) -> Decide,
    /// Whether the operator's decisions differ from those of a controller.
    knows_people: bool,
    /// Changes an unpin.
    release: fn(Release) -> Release,
}

const CORRECT: Rollouts = Rollouts { fault: |made, _| made, knows_people: true, release: |release| release };

impl Model for Rollouts {
    type State = World;
    type Action = Event;

    fn init_states(&self) -> Vec<World> {
        vec![World::new().expect("the first entries are valid")]
    }

    fn actions(&self, world: &World, events: &mut Vec<Event>) {
        events.push(Event::Commit);
        if world.withdrawal.is_some() {
            events.extend([false, true].map(|is_urgent| Event::EagerCommit { is_urgent }));
        }
        let targets = world.targets();
        events.extend((0..3).filter(|it| world.shown[*it] != targets[*it]).map(Event::Refresh));
        events.extend(
            (0..2).map(|it| if world.decided[it].is_some() { Event::Append(it) } else { Event::Judge(it) }),
        );
        if world.interventions < INTERVENTIONS {
            let decisions = [Decision::Advance, Decision::Halt, Decision::Back].map(Command::Decide);
            events.extend(
                [
                    Command::Pin,
                    Command::Unpin(None),
                    Command::Unpin(Some(world.tail.latest_version())),
                    Command::Start,
                ]
                .into_iter()
                .chain(decisions)
                .map(Event::Operator),
            );
        }
    }

    fn next_state(&self, world: &World, event: Event) -> Option<World> {
        let mut world = world.clone();
        match event {
            Event::Commit => world.commit(Staging::ByPolicy)?,
            Event::EagerCommit { is_urgent: true } => world.commit(Staging::Now)?,
            Event::EagerCommit { is_urgent: false } => world.commit(Staging::Plan(PLAN.parse().ok()?))?,
            Event::Refresh(consumer) => world.refresh(consumer),
            Event::Judge(controller) => world.decided[controller] = Some(world.judge()?),
            Event::Append(controller) => {
                let made = world.decided[controller].take()?;
                let current = Decide::on(&world.tail, made.decision, "", "").ok()?;
                world.append(&(self.fault)(made, current));
            }
            Event::Operator(command) => world.operate(command, self)?,
        }
        // Controllers are interchangeable.
        world.decided.sort_by_key(|made| made.as_ref().map(|made| (made.rollout, made.reached)));
        Some(world)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(IN_ORDER, |_, world: &World| {
                (0..3).all(|own| (0..own).all(|stage| world.passed.contains(&(world.shown[own], stage))))
            }),
            Property::always(NO_FALSE_ALARM, |_, world: &World| {
                world.taken_back_by_a_controller().is_none_or(|version| version == BAD)
            }),
            Property::always(PEOPLE_FIRST, |_, world: &World| {
                world.stopped_at.is_none_or(|targets| world.targets() == targets)
            }),
            Property::always(STAYS_AWAY, |_, world: &World| {
                world.withdrawal.is_none_or(|Withdrawal { back_to, is_followed }| {
                    (0..3).all(|it| !is_followed[it] || world.shown[it] == back_to)
                })
            }),
            Property::sometimes("the bad version is taken back", |_, world: &World| {
                world.taken_back_by_a_controller().is_some()
            }),
            Property::sometimes("the last version reaches everyone by itself", |_, world: &World| {
                world.shown == [LAST; 3] && world.interventions == 0
            }),
        ]
    }
}

#[test]
fn no_order_of_events_breaks_a_rollout_r8_r11() {
    let checker = CORRECT.checker().spawn_dfs().join();
    checker.assert_properties();
    println!("{} states", checker.unique_state_count());
}

#[test]
fn each_part_of_the_check_is_needed_r11() {
    let faults: [(_, fn(Decide, Decide) -> Decide); 4] = [
        (IN_ORDER, |made, current| Decide { reached: current.reached, ..made }),
        (IN_ORDER, |made, current| Decide { rollout: current.rollout, ..made }),
        (NO_FALSE_ALARM, |made, current| Decide { rollout: current.rollout, ..made }),
        (PEOPLE_FIRST, |made, current| Decide { state: current.state, ..made }),
    ];
    for (broken, fault) in faults {
        assert_breaks(Rollouts { fault, ..CORRECT }, broken);
    }
}

#[test]
fn withdrawn_data_returns_without_either_rule_semantics_21() {
    assert_breaks(Rollouts { knows_people: false, ..CORRECT }, STAYS_AWAY);
    let trusting = |release: Release| Release {
        good: release.history.as_ref().map(|history| history.tail.latest_version()),
        ..release
    };
    assert_breaks(Rollouts { release: trusting, ..CORRECT }, STAYS_AWAY);
}

fn assert_breaks(model: Rollouts, broken: &'static str) {
    let checker = model.checker().finish_when(HasDiscoveries::AnyOf([broken].into()));
    let path = checker.spawn_bfs().join().assert_any_discovery(broken);
    println!("\"{broken}\" is broken by {:?}", path.into_actions());
}
