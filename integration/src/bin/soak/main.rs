//! A day of operations in minutes: a producer, its standby and three readers run on an S3 server and NATS, and each of these is killed again and again.
//!
//! Meanwhile releases are published every second and records are looked up over HTTP. A failed lookup on a living
//! reader, an answer that mixes two versions, or a release that takes too long after a fault ends the program with an
//! error. `make test-all SUITES=soak` builds and runs it.

#![forbid(unsafe_code)]

mod fault;
mod lookups;
mod readers;
mod releases;

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Parser;
use hollowcast_integration::{NatsServer, S3Server, Services};

use fault::Site;
use lookups::Lookups;
use readers::Readers;
use releases::Releases;

/// The bucket in the configuration files of Compose.
const BUCKET: &str = "reference";
/// The number of readers.
const READERS: usize = 3;

/// Kill producers, readers, bus and store while records are published and looked up
#[derive(Parser)]
struct Arguments {
    /// Duration of the run in seconds
    #[arg(long, default_value_t = 600)]
    seconds: u64,
    /// Number of lookups in a second, over all readers
    #[arg(long, default_value_t = 2000, value_parser = clap::value_parser!(u32).range(1..))]
    rate: u32,
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let (s3, nats) = tokio::try_join!(S3Server::start(), NatsServer::start())?;
    let services = Services::new(&s3.create_bucket(BUCKET)?, &nats)?;
    let releases = Releases::begin()?;
    let producer = services.producer(&releases.variables()).await?;
    let standby = services.producer(&releases.variables()).await?;
    let readers = Arc::new(Readers::start(&services, READERS).await?);
    println!("a producer, its standby and {READERS} readers run; releases and lookups begin");

    let lookups = Lookups::new(Arc::clone(&readers), releases.keys().to_vec());
    let mut site = Site { s3, nats, producers: [producer, standby], readers };
    let end = Instant::now() + Duration::from_secs(arguments.seconds);
    let ended = tokio::select! {
        ended = releases.run() => ended,
        ended = lookups.run(arguments.rate) => ended,
        ended = site.suffer(&releases, end) => ended,
    };
    if ended.is_err() {
        site.print_logs().await;
    }
    ended?;
    println!("{}", lookups.report());
    println!("{} releases were written", releases.latest());
    Ok(())
}
