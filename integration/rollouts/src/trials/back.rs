//! The time from the entry that takes a version back until each consumer shows the old one, in real time.

use std::time::Duration;

use anyhow::Result;
use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::ConsumerBuilder;
use hollowcast::internal::store::faulty::Faults;
use hollowcast::rollout::Staging;
use hollowcast::{Operator, Producer, Schema, Version};
use hollowcast_nats::NatsBus;
use hollowcast_processes::NatsServer;

use crate::Options;
use crate::figures::{Figures, total};
use crate::time::simulate;
use crate::world::{Hosts, World};

/// The longest time that a request or its reply is under way, so a round trip takes this long on average.
const LATENCY: Duration = Duration::from_millis(30);

#[derive(Default)]
struct Returns {
    /// In ascending order.
    times: Vec<Duration>,
    blob_requests: u32,
}

pub(crate) fn run(options: &Options, figures: &mut Figures) -> Result<()> {
    let &Options { seed, rounds, consumers, .. } = options;
    println!(
        "Back: {rounds} times, {consumers} connections to NATS, a store in memory that answers in {LATENCY:?}"
    );
    let returns = tokio::runtime::Runtime::new()?.block_on(with_nats(seed.into(), consumers, rounds))?;
    println!("  median {} ms, slowest {} ms", returns.percentile_ms(50), returns.percentile_ms(100));
    figures.at_most(
        "p99 from the entry until a consumer shows the old version, ms",
        returns.percentile_ms(99),
        1000,
    );
    figures.exactly("blobs requested on the way back", returns.blob_requests, 0);
    let control = simulate(async || unprepared(seed.into(), consumers).await)?;
    figures.at_least("control: p99 without a bus, simulated ms", control.percentile_ms(99), 1001);
    figures.at_least("control: blobs requested without kept states", control.blob_requests, consumers);
    Ok(())
}

async fn with_nats(seed: u64, consumers: u32, rounds: u32) -> Result<Returns> {
    let server = NatsServer::start().await?;
    let url = server.url();
    let bus = NatsBus::open(&url)?;
    let connect =
        move |consumer: ConsumerBuilder| consumer.bus(&NatsBus::open(&url).expect("the URL is valid"));
    let world =
        World::start_with(seed, Hosts { stages_with_disk: 3, ..Hosts::new(consumers) }, connect).await?;
    measure(world, &bus, rounds).await
}

/// Measures consumers that listen to no bus and keep no old state.
async fn unprepared(seed: u64, consumers: u32) -> Result<Returns> {
    let hosts = Hosts { stages_with_disk: 0, ..Hosts::new(consumers) };
    let world = World::start_with(seed, hosts, |consumer| consumer.kept_states(0)).await?;
    measure(world, &InProcessBus::new(), 1).await
}

async fn measure(mut world: World, bus: &(impl Bus + Clone + 'static), rounds: u32) -> Result<Returns> {
    world.clients().iter().for_each(|client| client.set(Faults { latency: LATENCY, ..Faults::none() }));
    let mut operator = Operator::new(&world.dataset, "a person").bus(bus);
    let mut returns = Returns::default();
    for _ in 0..rounds {
        world.catalogue.change_prices();
        let producer = Producer::builder(&world.dataset, Schema::default()).bus(bus);
        let version = world.catalogue.publish(producer, Staging::Plan("100%:1h".parse()?)).await?;
        // After a person has taken a version back, a commit begins no rollout.
        if !world.rollout().is_active() {
            operator.start_rollout(None).await?;
        }
        world.wait_for_all(version).await?;
        world.hosts.iter().for_each(|host| _ = host.take_blob_requests());

        operator.take_back("a drill").await?;
        world.wait_for_all(Version(1)).await?;
        let (_, written) = world.tail();
        returns
            .times
            .extend(world.hosts.iter().filter_map(|host| host.current()).map(|(_, at)| at - written));
        returns.blob_requests += total(&world.hosts, |host| host.take_blob_requests());
    }
    world.tasks.shutdown().await;
    returns.times.sort();
    Ok(returns)
}

impl Returns {
    fn percentile_ms(&self, percent: usize) -> u32 {
        self.times[(self.times.len() * percent).div_ceil(100) - 1].as_millis() as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_way_back_fetches_no_blob() {
        assert!(simulate(async || unprepared(1, 10).await).unwrap().blob_requests >= 10);
        hollowcast_processes::with_servers(async {
            let returns = with_nats(1, 10, 1).await?;
            assert_eq!((returns.times.len(), returns.blob_requests), (10, 0));
            Ok(())
        });
    }
}
