//! Good versions reach everyone while consumers are killed and the store fails.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use fastrand::Rng;
use hollowcast::ErrorKind;
use hollowcast::internal::store::faulty::{Faults, FaultyStore};
use hollowcast::rollout::RolloutState;
use tokio::time::sleep;

use crate::Options;
use crate::figures::{Figures, total};
use crate::host::Host;
use crate::time::{MINUTE, SECOND, about, simulate, simulate_versions, within};
use crate::world::{Hosts, PLAN, World};

/// The mean time after which a consumer is killed. Two kills within a minute look like a crash loop, so shorter lives cause false alarms.
const LIFE: Duration = Duration::from_hours(4);

#[derive(Default)]
struct Run {
    reached_everyone: Cell<u32>,
    taken_back: Cell<u32>,
    kills: Cell<u32>,
    outages: Cell<u32>,
}

pub(crate) fn run(options: &Options, figures: &mut Figures) -> Result<()> {
    let &Options { seed, versions, consumers, .. } = options;
    println!("Good data: {versions} versions, {consumers} consumers, plan {PLAN}; 5 % of all requests fail");
    let runs =
        simulate_versions(seed, versions, async |seed, count| one(seed, consumers, count, LIFE).await)?;
    let (reached, back) =
        (total(&runs, |run| run.reached_everyone.get()), total(&runs, |run| run.taken_back.get()));
    figures.at_least("consumers killed, each about every 4 hours", total(&runs, |run| run.kills.get()), 1);
    figures.at_least("outages of the store, of about a minute", total(&runs, |run| run.outages.get()), 1);
    figures.at_least("versions that each consumer showed", reached, versions - 1);
    figures.at_most("versions taken back", back, 1);
    let control = simulate(async || one(seed.into(), consumers, 3, 20 * SECOND).await)?;
    figures.at_least(
        "control: taken back of 3, if each consumer is killed every 20 s",
        control.taken_back.get(),
        2,
    );
    Ok(())
}

async fn one(seed: u64, consumers: u32, versions: u32, life: Duration) -> Result<Run> {
    let mut world = World::start(seed, Hosts { stages_with_disk: 2, ..Hosts::new(consumers) }).await?;
    world.run_controller();
    let run = Run::default();
    tokio::select! {
        biased;
        () = run.kill(world.hosts.clone(), life / consumers, world.random.fork()) => (),
        () = run.disturb(world.clients(), world.random.fork()) => (),
        published = run.publish(&mut world, versions, life) => published?,
    }
    Ok(run)
}

impl Run {
    async fn publish(&self, world: &mut World, versions: u32, life: Duration) -> Result<()> {
        for _ in 0..versions {
            world.catalogue.change_prices();
            let version = loop {
                match world.roll_out().await {
                    Err(error) if error.kind() == ErrorKind::Unavailable => sleep(10 * SECOND).await,
                    published => break published?,
                }
            };
            let has_ended = within(60 * MINUTE, || !world.rollout().is_active()).await;
            ensure!(has_ended, "after an hour, {}", world.rollout());
            if world.rollout().state == RolloutState::TakenBack {
                if life == LIFE {
                    println!("  version {version} was taken back: {}", world.rollout().why);
                }
                self.taken_back.update(|count| count + 1);
            } else {
                world.wait_for_all(version).await?;
                self.reached_everyone.update(|count| count + 1);
            }
        }
        Ok(())
    }

    async fn kill(&self, hosts: Vec<Arc<Host>>, pause: Duration, mut random: Rng) {
        loop {
            hosts[random.usize(..hosts.len())].kill();
            self.kills.update(|count| count + 1);
            sleep(about(pause, &mut random)).await;
        }
    }

    async fn disturb(&self, clients: Vec<FaultyStore>, mut random: Rng) {
        let down = Faults { request_fails: 100, create_fails_before: 100, ..Faults::none() };
        let flaky = Faults {
            request_fails: 5,
            create_fails_before: 2,
            create_fails_after: 2,
            create_lies: 1,
            ..Faults::none()
        };
        loop {
            clients.iter().for_each(|client| client.set(flaky.clone()));
            sleep(SECOND * random.u32(..2400)).await;
            clients.iter().for_each(|client| client.set(down.clone()));
            self.outages.update(|count| count + 1);
            sleep(about(MINUTE, &mut random)).await;
        }
    }
}
