//! The time from an announcement until all consumers show the version, beside plain clients that send the same requests.
//!
//! Both follow the same versions, and take turns in being the first. Each is woken by an announcement of its own, so this program sends them in place of the
//! producer.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, SystemTime};

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::announce::{Announcement, Bus};
use hollowcast_integration::{Bucket, Fleet, NatsServer, S3Server};
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::Samples;
use hollowcast_nats::NatsBus;

use crate::met;

/// The number of movies, and of those that each version changes.
const RECORDS: u32 = 20_000;
const CHANGED: usize = 100;
/// The number of clients in a process.
const TOGETHER: usize = 10;
/// Versions that are followed before the measurement, until all connections are open.
const WARMUP: u32 = 5;
/// The time in which consumers finish the work that readers do not wait for.
const PAUSE: Duration = Duration::from_millis(300);
/// Consumers spread their requests over this time, in milliseconds; plain clients do not.
const SPREAD: f64 = 20.0;
/// How many times as long as plain clients the consumers may take, besides.
const BOUND: f64 = 1.5;

/// Clients that follow the announcements of a dataset of their own.
struct Group {
    announced: String,
    fleet: Fleet,
    /// The time that each client took for each version.
    milliseconds: Samples,
}

/// Measures ten consumers and ten plain clients in each of `processes` processes while they follow `versions` versions.
pub(super) async fn measure(processes: usize, versions: u32) -> Result<()> {
    let clients = processes * TOGETHER;
    println!(
        "\n{clients} consumers and {clients} plain clients follow {versions} announcements on NATS, objects on S3"
    );
    let (s3, nats) = tokio::try_join!(S3Server::start(), NatsServer::start())?;
    let (bucket, folder) = (s3.create_bucket("releases")?, tempfile::tempdir()?);
    let store = bucket.store()?;
    let bus_url = format!("nats://{}", nats.address());
    let bus = NatsBus::open(&bus_url)?;
    let dataset = store.dataset("movies")?;
    let without_snapshots =
        |producer: hollowcast::producer::ProducerBuilder| producer.snapshot_every(u64::MAX);
    let mut setup = Setup::<Movie>::at(dataset.clone(), RECORDS, folder.path(), without_snapshots).await?;
    setup.full().await?;

    let start = |announced: &Dataset, options: &[&str]| {
        let host = |number: usize| {
            host(&dataset, &bucket, &bus_url, &folder.path().join(number.to_string()), options)
        };
        let commands = (0..processes).map(host).collect::<Result<Vec<_>>>()?;
        let fleet = Fleet::start(commands, TOGETHER)?;
        Ok::<_, anyhow::Error>(Group { announced: announced.url(), fleet, milliseconds: Samples::default() })
    };
    let plain = store.dataset("plain")?;
    let mut groups = [start(&dataset, &[])?, start(&plain, &["--plain", &plain.url()])?];
    groups[0].fleet.reaches(1).await?;
    for number in 0..WARMUP + versions {
        let change = setup.live.change_records(CHANGED);
        let published = setup.incremental(&change).await?;
        let first = number as usize % 2;
        for group in [first, 1 - first] {
            tokio::time::sleep(PAUSE).await;
            let announcement = Announcement {
                dataset: groups[group].announced.clone(),
                sequence: setup.producer.entry().sequence,
                entry_hash: None,
                target: published.version,
                attempt: published.manifest.attempt,
                has_delta: true,
                at: SystemTime::now(),
            };
            groups[group].follow(&bus, announcement, number >= WARMUP).await?;
        }
    }
    setup.producer.stop().await;
    report(&groups[0].milliseconds, &groups[1].milliseconds);
    Ok(())
}

/// The command that starts a process of a group.
fn host(dataset: &Dataset, bucket: &Bucket, bus: &str, folder: &Path, options: &[&str]) -> Result<Command> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["host", &dataset.url(), bus, &TOGETHER.to_string()]).arg(folder);
    command.args(options).envs(bucket.environment());
    Ok(command)
}

impl Group {
    /// Announces a version and waits until all clients have it.
    async fn follow(&mut self, bus: &NatsBus, announcement: Announcement, is_measured: bool) -> Result<()> {
        bus.announce(&announcement).await?;
        for shown in self.fleet.reaches(announcement.target.0).await? {
            if is_measured {
                self.milliseconds.push(shown.at.duration_since(announcement.at)?.as_secs_f64() * 1e3);
            }
        }
        Ok(())
    }
}

fn report(consumers: &Samples, plain: &Samples) {
    println!("{:>34} {:>9} {:>9}", "ms after the announcement", "p50", "p99");
    for (name, samples) in
        [("plain clients have the bytes", plain), ("consumers show the version", consumers)]
    {
        println!("{name:>34} {:>9.1} {:>9.1}", samples.quantile(0.5), samples.quantile(0.99));
    }
    let (found, plain) = (consumers.quantile(0.99), plain.quantile(0.99));
    let bound = BOUND * plain + SPREAD;
    println!(
        "the bound for the p99 of consumers is {BOUND} x {plain:.1} + {SPREAD} = {bound:.1} ms: {}",
        met(found, bound)
    );
}
