//! Gives random commands, whether they fit the state of the dataset or not.

use std::time::UNIX_EPOCH;

use hollowcast::internal::loader::{Chain, VersionName};
use hollowcast::internal::log::{LogEntry, LogError, RolloutError};
use hollowcast::internal::prelude::*;
use hollowcast::operator::OperatorOutcome;
use hollowcast::rollout::{Plan, Staging};
use hollowcast::{Dataset, Error, Operator, Result, Version};

use super::controller::RANDOM_CHECK;
use crate::process::Process;
use crate::world::World;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Command {
    Pin,
    Unpin,
    UnpinNow,
    /// An unpin that names a version.
    Release,
    SetPolicy,
    Start,
    Promote,
    Halt,
    TakeBack,
}

pub(super) async fn play(process: &Process) {
    let Process { world, dataset, name, .. } = process;
    let mut operator = Operator::new(dataset, name).bus(&world.bus);
    while world.rest(world.settings.command_seconds).await {
        let ring = world.pick(&["", "", "canary", "50%"]);
        for &command in any_commands(world) {
            let label = process.judge().label("command");
            operator = operator.message(&label).unwrap();
            if matches!(command, Command::Unpin | Command::UnpinNow) {
                process.judge().expect_bare_unpin(&label);
            }
            let outcome = run(process, &mut operator, command, ring).await;
            if outcome.as_ref().is_err_and(is_about_a_take_back) {
                let verb = if command == Command::Pin { "pin" } else { "unpin" };
                process.count(format_args!("operator: {verb} refused after a take-back"));
            }
            process.judge().told(name, &label, outcome.as_ref().map(|outcome| outcome.is_new));
        }
    }
    std::future::pending::<()>().await;
}

/// Chooses one command, or those of an incident, which single commands seldom add up to.
fn any_commands(world: &World) -> &'static [Command] {
    use Command::{Halt, Pin, Promote, Release, SetPolicy, Start, TakeBack, Unpin, UnpinNow};
    match world.below(if world.settings.has_rollouts { 17 } else { 7 }) {
        0..2 => &[Pin],
        2..4 => &[Release],
        4..6 => &[Unpin, Release],
        6 => &[UnpinNow],
        7..9 => &[SetPolicy],
        9 => &[Start],
        10..12 => &[Promote],
        12 => &[Halt],
        13 => &[TakeBack],
        14 => &[TakeBack, Pin, SetPolicy, Unpin],
        15 => &[TakeBack, Unpin],
        _ => &[TakeBack, Pin, Unpin],
    }
}

async fn run(
    process: &Process,
    operator: &mut Operator,
    command: Command,
    ring: &str,
) -> Result<OperatorOutcome> {
    let world = &*process.world;
    match command {
        Command::Pin => operator.pin(ring, any_named_version(process).await?, "a pin").await,
        Command::Unpin => operator.unpin(ring).await,
        Command::UnpinNow => operator.unpin_with(ring, Staging::Now).await,
        Command::Release => {
            let staging = if world.chance(20) { Staging::Now } else { Staging::ByPolicy };
            operator.unpin_at(ring, newest(process), staging).await
        }
        Command::SetPolicy => operator.set_policy(world.chance(70).then(|| any_plan(world))).await,
        Command::Start => operator.start_rollout(world.chance(50).then(|| any_plan(world))).await,
        Command::Promote => operator.promote("by hand").await,
        Command::Halt => operator.halt("by hand").await,
        Command::TakeBack => operator.take_back("by hand").await,
    }
}

/// Chooses a version for a pin or a rollback: by number, as `previous` or `latest`, or by a time.
pub(super) async fn any_named_version(process: &Process) -> Result<Version> {
    let Process { world, dataset, name, .. } = process;
    let now = dataset.environment().clock.now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64;
    let version_name = match world.below(8) {
        0..3 => return Ok(world.any_version()),
        3..5 => VersionName::Previous,
        5 => VersionName::Latest,
        _ => VersionName::At(now - world.below(60_000) as i64),
    };
    let position = process.judge().position();
    let version = Operator::new(dataset, name).resolve(version_name).await?;
    process.judge().resolved(name, position, version);
    Ok(version)
}

fn is_about_a_take_back(error: &Error) -> bool {
    matches!(
        error.downcast_ref(),
        Some(LogError::Rollout(RolloutError::TakenBack(_) | RolloutError::Unconfirmed { .. }))
    )
}

pub(super) fn any_plan(world: &World) -> Plan {
    let stages = world.pick(&["canary:5s,100%", "canary:10s,50%:10s,100%", "25%:3s,50%:8s,100%:30s"]);
    let checks = ["reports", RANDOM_CHECK].into_iter().filter(|_| world.chance(60));
    stages.parse::<Plan>().unwrap().with_checks(checks).unwrap()
}

fn newest(process: &Process) -> Version {
    process.judge().tail().map_or(Version::NONE, LogEntry::latest_version)
}

/// Ends all holds, so that every consumer has to move to the newest version.
pub(crate) async fn release_everyone(process: &Process) {
    let mut operator = Operator::new(&process.dataset, &process.name);
    let released = loop {
        match operator.unpin_at("", newest(process), Staging::Now).await {
            // A further version waits for its review.
            Err(error) if is_about_a_take_back(&error) => {}
            released => break released.unwrap(),
        }
    };
    for target in released.entry.targets {
        if let Err(error) = operator.unpin_at(&target.ring, newest(process), Staging::Now).await {
            process.judge().failed(&process.name, &error);
        }
    }
}

/// Declares the newest version good, and gives it to a ring at once. The ring may have no hold.
pub(crate) async fn release_newest(dataset: &Dataset, ring: &str) {
    if let Ok(chain) = Chain::open(dataset).await {
        let newest = chain.entry().latest_version();
        let _ = Operator::new(dataset, "owner").unpin_at(ring, newest, Staging::Now).await;
    }
}
