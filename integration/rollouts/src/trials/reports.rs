//! Reports name the frozen consumers. Without reports, consumers refresh as before, and a rollout waits.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures::{StreamExt, TryStreamExt};
use hollowcast::fleet::Fleet;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::Staging;
use object_store::ObjectStore;
use tokio::time::{Instant, sleep};

use crate::Options;
use crate::figures::{Figures, total};
use crate::time::{SECOND, simulate};
use crate::world::{Hosts, WAIT, World};

/// The default time between two reports.
const INTERVAL: Duration = Duration::from_secs(300);
const FROZEN: u32 = 5;

pub(crate) fn run(options: &Options, figures: &mut Figures) -> Result<()> {
    println!("Reports: {} consumers, {FROZEN} of them frozen, a report every {INTERVAL:?}", options.fleet);
    let start = async || World::start(options.seed.into(), Hosts::new(options.fleet)).await;
    simulate(async || freeze(start().await?, figures).await)?;

    let refreshes = |deletes| simulate(async || refreshes(start().await?, deletes).await);
    let ((usual, _), (without, deleted)) = (refreshes(false)?, refreshes(true)?);
    let changed = total(usual.iter().zip(&without), |(usual, without)| usual != without);
    figures.at_least("reports deleted", deleted, options.fleet);
    figures.exactly(
        &format!("refreshes of {} whose time or requests changed by that", usual.len()),
        changed,
        0,
    );

    let advances = |deletes| simulate(async || advances(start().await?, deletes).await);
    figures.exactly("decisions in five waits, while reports are deleted", advances(true)?, 0);
    figures.exactly("control: decisions in that time with reports", advances(false)?, 2);
    Ok(())
}

/// Freezes some consumers, releases a version, and looks at the survey that `hollowcast fleet` prints.
async fn freeze(mut world: World, figures: &mut Figures) -> Result<()> {
    let mut fleet = Fleet::open(&world.dataset)?;
    sleep(INTERVAL.mul_f64(2.0 + world.random.f64())).await;
    let before = stuck(&mut fleet, &world).await?;
    world.random.shuffle(&mut world.hosts);
    let hosts = &world.hosts[..FROZEN as usize];
    hosts.iter().for_each(|host| host.client.set_frozen(true));
    let frozen: BTreeSet<String> = hosts.iter().map(|host| host.name.clone()).collect();
    world.catalogue.change_prices();
    world.publish(Staging::ByPolicy).await?;

    let (begun, mut ever_named, mut exact_from) = (Instant::now(), BTreeSet::new(), Duration::ZERO);
    while begun.elapsed() < 3 * INTERVAL {
        let named = stuck(&mut fleet, &world).await?;
        sleep(10 * SECOND).await;
        if named != frozen {
            exact_from = begun.elapsed();
        }
        ever_named.extend(named);
    }
    let (seconds, limit) = (exact_from.as_secs() as u32, 2 * INTERVAL.as_secs() as u32);
    figures.at_most("seconds until exactly the frozen consumers are named", seconds, limit);
    figures.exactly("other consumers that were ever named", ever_named.difference(&frozen).count() as u32, 0);
    figures.exactly("control: named before any was frozen", before.len() as u32, 0);
    Ok(())
}

async fn stuck(fleet: &mut Fleet, world: &World) -> Result<BTreeSet<String>> {
    let consumers = fleet.survey(&world.tail().0).await?.consumers;
    ensure!(consumers.len() == world.hosts.len(), "the survey lists {} consumers", consumers.len());
    let stuck = consumers.into_iter().filter(|consumer| consumer.stuck.is_some());
    Ok(stuck.map(|consumer| consumer.report.host).collect())
}

/// Releases three versions. Returns the time and the requests for blobs of each refresh, and the number of deleted reports.
async fn refreshes(mut world: World, deletes: bool) -> Result<(Vec<(Option<Duration>, u32)>, u32)> {
    let (begun, mut refreshes, mut deleted) = (Instant::now(), Vec::new(), 0);
    for _ in 0..3 {
        if deletes {
            deleted += delete_reports(&world).await?;
        }
        world.catalogue.change_prices();
        let version = world.publish(Staging::ByPolicy).await?;
        world.wait_for_all(version).await?;
        for host in &world.hosts {
            refreshes.push((host.first_showed(version).map(|at| at - begun), host.take_blob_requests()));
        }
    }
    Ok((refreshes, deleted))
}

/// Counts the decisions of a controller. Reports are deleted before each of its looks, from the middle of the first wait on.
async fn advances(mut world: World, deletes: bool) -> Result<u32> {
    let mut controller = world.controller(&world.dataset);
    world.catalogue.change_prices();
    let (version, begun, mut decisions) = (world.roll_out().await?, Instant::now(), 0);
    while begun.elapsed() < 5 * WAIT {
        if deletes && begun.elapsed() > WAIT / 2 {
            delete_reports(&world).await?;
        }
        decisions += u32::from(controller.step().await?.decision.is_some());
        controller.pause().await;
    }
    // The rollout goes on as soon as reports stay.
    world.tasks.spawn(async { controller.run().await });
    world.wait_for_all(version).await?;
    Ok(decisions)
}

async fn delete_reports(world: &World) -> Result<u32> {
    let reports = world.store.list(Some(&world.dataset.root().clone().join("fleet")));
    let deleted = world.store.delete_stream(reports.map_ok(|report| report.location).boxed());
    Ok(deleted.try_collect::<Vec<_>>().await?.len() as u32)
}
