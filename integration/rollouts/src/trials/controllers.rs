//! No ring is reached early while controllers are killed, paused and doubled, and none while all are dead.

use std::ops::Range;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::{Either, select};
use hollowcast::environment::{Environment, PausableClock, SeededRandom};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::faulty::Faults;
use hollowcast::rollout::{Rollout, RolloutState};
use hollowcast::{Operator, Version};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};

use crate::Options;
use crate::figures::{Figures, total};
use crate::time::{MINUTE, SECOND, about, simulate, simulate_versions, within};
use crate::world::{Hosts, PLAN, WAIT, World};

const MOST_CONTROLLERS: usize = 4;

#[derive(Default)]
struct Run {
    /// A controller pauses for each time that it is sent, and dies with its sender.
    controllers: Vec<mpsc::Sender<Duration>>,
    all_dead: Vec<Range<Instant>>,
    kills: u32,
    pauses: u32,
    doubles: u32,
    done: u32,
    early: u32,
    while_dead: u32,
}

pub(crate) fn run(options: &Options, figures: &mut Figures) -> Result<()> {
    let &Options { seed, rollouts, consumers, .. } = options;
    println!(
        "Controllers: {rollouts} rollouts, {consumers} consumers, plan {PLAN}; wall clocks differ by days"
    );
    let runs =
        simulate_versions(seed, rollouts, async |seed, count| one(seed, consumers, count, false).await)?;
    figures.at_least("controllers killed", total(&runs, |run| run.kills), 1);
    figures.at_least("controllers paused", total(&runs, |run| run.pauses), 1);
    figures.at_least("controllers started beside another one", total(&runs, |run| run.doubles), 1);
    figures.at_least(
        "times that all were dead for two waits",
        total(&runs, |run| run.all_dead.len() as u32),
        1,
    );
    figures.exactly("rollouts that reached everyone", total(&runs, |run| run.done), rollouts);
    figures.exactly("rings reached early", total(&runs, |run| run.early), 0);
    figures.exactly("rings reached while all controllers were dead", total(&runs, |run| run.while_dead), 0);
    let control = simulate(async || one(seed.into(), consumers, 2, true).await)?;
    figures.at_least("control: reached early, if a person promotes each minute", control.early, 1);
    figures.at_least("control: reached by that person while all were dead", control.while_dead, 1);
    Ok(())
}

async fn one(seed: u64, consumers: u32, rollouts: u32, has_hasty_person: bool) -> Result<Run> {
    let mut world = World::start(seed, Hosts::new(consumers)).await?;
    // With a slow store, controllers race each other, and many pauses begin between a look and a decision.
    world.store.set(Faults { latency: SECOND / 2, create_fails_after: 10, ..Faults::none() });
    if has_hasty_person {
        world.tasks.spawn(promote_each_minute(Operator::new(&world.dataset, "a person")));
    }
    let mut run = Run::default();
    for _ in 0..rollouts {
        world.catalogue.change_prices();
        let (version, begun) = (world.roll_out().await?, Instant::now());
        while world.rollout().is_active() {
            ensure!(begun.elapsed() < 600 * MINUTE, "after ten hours, {}", world.rollout());
            run.disturb(&mut world).await;
            within(about(MINUTE, &mut world.random), || !world.rollout().is_active()).await;
        }
        world.wait_for_all(version).await?;
        run.judge(&world, version);
    }
    Ok(run)
}

impl Run {
    async fn disturb(&mut self, world: &mut World) {
        let count = self.controllers.len();
        world.random.shuffle(&mut self.controllers);
        match world.random.u32(..20) {
            dice if dice == 0 || count == 0 => self.kill_all(world).await,
            1..5 if count > 1 => self.kills += u32::from(self.controllers.pop().is_some()),
            5..13 if count < MOST_CONTROLLERS => self.start(world),
            _ => {
                self.pauses +=
                    u32::from(self.controllers[0].try_send(about(WAIT, &mut world.random)).is_ok());
            }
        }
    }

    async fn kill_all(&mut self, world: &mut World) {
        self.kills += self.controllers.drain(..).count() as u32;
        let died = Instant::now();
        sleep(2 * WAIT).await;
        self.all_dead.push(died..Instant::now());
        self.start(world);
    }

    fn start(&mut self, world: &mut World) {
        let now = world.dataset.environment().clock.now();
        let clock = PausableClock::starting_at(now - 2000 * MINUTE + world.random.u32(..4000) * MINUTE);
        let random = Arc::new(SeededRandom::new(world.random.u64(..)));
        let dataset = world.dataset.clone().with_environment(Environment { clock: Arc::new(clock), random });
        let mut controller = Box::pin(world.controller(&dataset).run());
        let (sender, mut pauses) = mpsc::channel(1);
        world.tasks.spawn(async move {
            // A paused controller is not polled, wherever it is.
            while let Either::Left((Some(pause), _)) = select(pin!(pauses.recv()), &mut controller).await {
                sleep(pause).await;
            }
        });
        self.doubles += u32::from(!self.controllers.is_empty());
        self.controllers.push(sender);
    }

    /// A ring is early if the log or a host has the version for it less than a wait after the first host of the ring before showed it.
    fn judge(&mut self, world: &World, version: Version) {
        let shown = |stage| {
            let hosts = world.hosts.iter().filter(|host| host.stage == stage);
            hosts.filter_map(|host| host.first_showed(version)).min().expect("all show the version")
        };
        for stage in 1..=2 {
            let log = world.log.lock().unwrap();
            let has_reached =
                |rollout: &Rollout| rollout.version.version == version && rollout.reached >= stage;
            let written = log.iter().find(|(entry, _)| entry.rollout.as_ref().is_some_and(has_reached));
            let reached = written.map_or(shown(stage), |(_, at)| shown(stage).min(*at));
            self.early += u32::from(reached < shown(stage - 1) + WAIT);
            self.while_dead += total(&self.all_dead, |dead| dead.start < reached && reached < dead.end);
        }
        self.done += u32::from(world.rollout().state == RolloutState::Done);
    }
}

async fn promote_each_minute(mut operator: Operator) {
    loop {
        sleep(MINUTE).await;
        _ = operator.promote("no time to wait").await;
    }
}
