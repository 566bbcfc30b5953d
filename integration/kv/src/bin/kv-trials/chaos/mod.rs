//! The chaos run. In each round, clients compete for fresh keys while the cluster suffers every fault, and then everything is checked.

mod audit;
mod history;
mod moves;
mod round;
mod site;
mod tally;
mod watcher;

use std::time::{Duration, Instant};

use anyhow::Result;
use fastrand::Rng;
use futures::future::try_join_all;
use hollowcast_kv_client::{Client, Options};

use round::Round;
use site::{Fault, Site};
use tally::Tally;
use watcher::Watcher;

const CLIENTS: usize = 12;

#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Time after which no further round begins
    #[arg(long, default_value_t = 30)]
    minutes: u64,
    /// Chooses the faults and calls, but not their timing [default: random]
    #[arg(long)]
    seed: Option<u64>,
    /// Highest number of turns that the clients take in a second
    #[arg(long, default_value_t = 150, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    rate: u32,
    /// The faults of a round [default: all]
    #[arg(long, value_delimiter = ',')]
    faults: Vec<Fault>,
}

pub(crate) async fn run(arguments: Arguments) -> Result<()> {
    hollowcast_processes::folder_of(history::CHECKER)?;
    let seed = arguments.seed.unwrap_or_else(|| fastrand::u64(..1_000_000));
    println!("the seed is {seed}");
    let (tally, watcher, began) = (Tally::default(), Watcher::default(), Instant::now());
    let mut site = Site::start(Rng::with_seed(seed), &tally).await?;
    let watching = site.cluster.connect().await?;
    let ended = tokio::select! {
        ended = watcher.follow(&watching) => ended,
        ended = Box::pin(play_rounds(&arguments, &mut site, &watcher)) => ended,
    };
    let logged = audit::read_logs(&site);
    println!("\nafter {:.0?}:", began.elapsed());
    tally.print();
    // A node that has ended explains the other errors.
    site.require_alive().and(ended).and(logged)?;
    println!("all checks have passed");
    Ok(())
}

async fn play_rounds(arguments: &Arguments, site: &mut Site<'_>, watcher: &Watcher) -> Result<()> {
    // Clients give up early, so that a shard without a leader does not hold all of them.
    let options = || Options { timeout: Duration::from_secs(2), ..Options::default() };
    let clients =
        try_join_all((0..CLIENTS).map(|_| Client::connect_with(site.cluster.addresses(), options()))).await?;
    let (began, mut ledger, mut contested) = (Instant::now(), Vec::new(), Vec::new());
    for number in 1.. {
        println!("round {number}, after {} s", began.elapsed().as_secs());
        let round = Round::new(number, site.tally);
        let calls = round.play(&clients, arguments.rate, site.random.fork());
        let faults = async { site.suffer(&arguments.faults, &round.keys).await.map(|()| round.end()) };
        tokio::try_join!(calls, faults)?;
        ledger.extend_from_slice(&round.ledger.borrow());
        audit::audit(site, &round, watcher, &ledger).await?;
        contested.extend(round.keys);
        if began.elapsed().as_secs() >= arguments.minutes * 60 {
            break;
        }
    }
    audit::compare_hash_tables(site, &contested).await
}
