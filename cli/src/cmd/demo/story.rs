//! The steps of the tour.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Result, bail, ensure};
use hollowcast_records::internal::shell::quoted;
use rustix::process::Signal;
use tokio::process::Command;

use super::bad_release;
use super::consumer::{DRAW_MAP, Event, LOOK_UP};
use super::folder::{Tour, invert_middle_byte};
use super::process::Part;
use super::producer;
use crate::exit;
use crate::output::{bytes, print};

/// The version whose delta is damaged.
const DAMAGED: u64 = 4;
/// The version with the content of an older one.
const ROLLED_BACK: u64 = 5;

/// Runs the tour in `folder`.
pub(super) async fn run_tour(folder: &Path) -> Result<()> {
    let tour = Tour::of(folder);
    tour.unpack()?;
    heading("1. A producer publishes the first release as version 1, a snapshot")?;
    publish(&tour, "01.csv.zst", &["--type", "Airport", "--key", "icao"]).await?;

    heading("2. A consumer in another process starts and follows")?;
    let mut consumer = ConsumerProcess::start("consumer", folder)?;
    consumer.reaches(1).await?;

    heading("3. Newer releases follow, and only the changes are transferred")?;
    for (version, release) in [(2, "02.csv.zst"), (3, "03.csv.zst")] {
        publish(&tour, release, &[]).await?;
        consumer.reaches(version).await?;
    }
    publish(&tour, "03.csv.zst", &[]).await?;

    heading("4. Lookups read memory: no network, no lock, no decoding")?;
    consumer.look_up().await?;
    run(&tour, &["get", &dataset_of(&tour), "EDDF"]).await?;

    heading("5. A file of the next version is damaged before the consumer sees it")?;
    damage_and_repair(&tour, &mut consumer).await?;

    heading("6. An operator returns the consumers to an old version, and then rolls back")?;
    return_to_old_versions(&tour, &mut consumer).await?;

    heading("7. A live producer is killed, and a standby producer takes over")?;
    take_over(&tour, folder, &mut consumer).await?;

    heading("8. After all this, every stored version is intact")?;
    run(&tour, &["verify", &dataset_of(&tour)]).await?;

    heading("9. A bad release reaches only the canary, and is aborted")?;
    bad_release::roll_out(folder, &mut consumer, ROLLED_BACK + 2).await?;
    consumer.0.stop().await?;
    farewell(&tour)
}

/// The consumer refuses a damaged delta, keeps its version, and continues after the file is repaired.
async fn damage_and_repair(tour: &Tour, consumer: &mut ConsumerProcess) -> Result<()> {
    consumer.0.signal(Signal::STOP)?;
    say("  (the consumer is paused)")?;
    publish(tour, "04.csv.zst", &[]).await?;
    let delta = tour.delta_to(DAMAGED)?;
    let offset = invert_middle_byte(&delta)?;
    say(&format!("  (byte {offset} of {} is inverted, and the consumer continues)", delta.display()))?;
    consumer.0.signal(Signal::CONT)?;
    consumer.refuses().await?;
    say("  The old version stays in use:")?;
    consumer.look_up().await?;
    invert_middle_byte(&delta)?;
    say("  (the byte is repaired, and the consumer tries again by itself)")?;
    consumer.reaches(DAMAGED).await
}

/// The consumer is pinned and released, and follows a rollback.
async fn return_to_old_versions(tour: &Tour, consumer: &mut ConsumerProcess) -> Result<()> {
    let dataset = dataset_of(tour);
    run(tour, &["pin", &dataset, "2"]).await?;
    consumer.reaches(2).await?;
    run(tour, &["unpin", &dataset, &DAMAGED.to_string()]).await?;
    consumer.reaches(DAMAGED).await?;
    run(tour, &["rollback", &dataset, "3"]).await?;
    consumer.reaches(ROLLED_BACK).await
}

/// A producer publishes and is killed, and the standby producer takes over.
async fn take_over(tour: &Tour, folder: &Path, consumer: &mut ConsumerProcess) -> Result<()> {
    let mut live = ProducerProcess::start("live producer", "04.csv.zst", folder).await?;
    live.publishes(ROLLED_BACK + 1).await?;
    say("  (a later version may bring back what a rollback removed, so it waits for an operator)")?;
    run(tour, &["unpin", &dataset_of(tour), &(ROLLED_BACK + 1).to_string()]).await?;
    consumer.reaches(ROLLED_BACK + 1).await?;
    let mut standby = ProducerProcess::start("standby", "02.csv.zst", folder).await?;
    live.part.kill().await?;
    say("  (the live producer is killed with -9)")?;
    standby.publishes(ROLLED_BACK + 2).await?;
    consumer.reaches(ROLLED_BACK + 2).await?;
    standby.part.stop().await
}

fn farewell(tour: &Tour) -> Result<()> {
    heading("Look around")?;
    let (program, dataset) = (program()?, quoted(&dataset_of(tour)));
    for line in [
        format!("versions {dataset}"),
        format!("diff {dataset} 1 {DAMAGED} --summary"),
        format!("get {dataset} KJFK --version 2"),
        format!("stats {dataset}"),
        format!("retain {dataset} --keep 2 --max-age 0s --dry-run"),
        format!("log {dataset}"),
    ] {
        say(&format!("  {program} {line}"))?;
    }
    if cfg!(feature = "services") {
        heading("To browse the airports and their history, run this and open http://127.0.0.1:8080")?;
        say(&format!("  {program} serve {dataset}"))
    } else {
        heading("To browse the airports and their history, build and start the web page")?;
        say("  make serve")
    }
}

/// Returns the path of this program for a shell, relative to the working directory if possible.
fn program() -> Result<String> {
    let program = std::env::current_exe()?;
    let here = std::env::current_dir()?;
    let path = match program.strip_prefix(&here) {
        Ok(below) => Path::new(".").join(below),
        Err(_) => program,
    };
    Ok(quoted(&path.display().to_string()))
}

pub(super) async fn publish(tour: &Tour, release: &str, options: &[&str]) -> Result<()> {
    let release = tour.releases.join(release).display().to_string();
    let dataset = dataset_of(tour);
    let mut arguments = vec!["publish", &dataset, &release];
    arguments.extend(options);
    run(tour, &arguments).await
}

/// Runs a command and prints it with its output.
pub(super) async fn run(tour: &Tour, arguments: &[&str]) -> Result<()> {
    run_to_status(tour, arguments, exit::DONE).await
}

/// Runs a command that must end with the status `expected`.
pub(super) async fn run_to_status(tour: &Tour, arguments: &[&str], expected: u8) -> Result<()> {
    say(&format!("$ hollowcast {}", arguments.join(" ")))?;
    let output = Command::new(std::env::current_exe()?)
        .args(arguments)
        .arg("--state-dir")
        .arg(&tour.producer_state)
        .env_remove("HOLLOWCAST_TRUST")
        .env_remove("HOLLOWCAST_SIGNING_KEY")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?
        .wait_with_output()
        .await?;
    print(&output.stdout)?;
    ensure!(
        output.status.code() == Some(expected.into()),
        "`hollowcast {}` ended with {}",
        arguments[0],
        output.status
    );
    Ok(())
}

/// Returns the path of the dataset.
pub(super) fn dataset_of(tour: &Tour) -> String {
    tour.dataset.display().to_string()
}

fn heading(text: &str) -> Result<()> {
    say(&format!("\n{text}"))
}

pub(super) fn say(line: &str) -> Result<()> {
    print(format!("{line}\n").as_bytes())
}

/// The process of a consumer.
pub(super) struct ConsumerProcess(pub(super) Part);

impl ConsumerProcess {
    pub(super) fn start(name: &'static str, folder: &Path) -> Result<Self> {
        Ok(Self(Part::start(name, &["--consumer", name], folder)?))
    }

    /// Waits until the consumer reaches `version`, and prints the refresh.
    pub(super) async fn reaches(&mut self, version: u64) -> Result<()> {
        loop {
            let event = self.0.next(&format!("version {version}")).await?;
            if matches!(event, Event::Refreshed { version: reached, .. } if reached == version) {
                return show(self.0.name, &event);
            }
        }
    }

    /// Waits for a failed refresh, and prints the error.
    async fn refuses(&mut self) -> Result<()> {
        let event = self.0.next("a failed refresh").await?;
        ensure!(matches!(event, Event::Failed { .. }), "the consumer accepted a damaged file: {event:?}");
        show(self.0.name, &event)
    }

    /// Lets the consumer draw a map. Fails if it has changed its version since the last event.
    pub(super) async fn draw_map(&mut self) -> Result<()> {
        self.0.send(DRAW_MAP).await?;
        let event = self.0.next("a map").await?;
        ensure!(
            matches!(event, Event::DrewMap { .. }),
            "the {} did not keep its version: {event:?}",
            self.0.name
        );
        show(self.0.name, &event)
    }

    /// Lets the consumer look up records.
    async fn look_up(&mut self) -> Result<()> {
        self.0.send(LOOK_UP).await?;
        loop {
            let event = self.0.next("lookups").await?;
            if matches!(event, Event::LookedUp { .. }) {
                return show(self.0.name, &event);
            }
        }
    }
}

/// The process of a producer.
struct ProducerProcess {
    part: Part,
    name: &'static str,
}

impl ProducerProcess {
    async fn start(name: &'static str, release: &str, folder: &Path) -> Result<Self> {
        let mut part = Part::start(name, &["--producer", release], folder)?;
        let event = part.next("that it stands by").await?;
        ensure!(matches!(event, producer::Event::StandsBy { .. }), "the {name} did not stand by: {event:?}");
        Ok(Self { part, name })
    }

    /// Waits until the producer has published version `expected`.
    async fn publishes(&mut self, expected: u64) -> Result<()> {
        let event = self.part.next("a published version").await?;
        let producer::Event::Published { version, epoch, milliseconds } = event else {
            bail!("the {} published nothing: {event:?}", self.name);
        };
        ensure!(version == expected, "the {} published version {version}, not {expected}", self.name);
        let name = self.name;
        say(&format!(
            "  {name}: epoch {epoch}, published version {version}, {milliseconds:.0} ms after it began to wait"
        ))
    }
}

fn show(name: &str, event: &Event) -> Result<()> {
    say(&match event {
        Event::Refreshed { version, route, fetched_bytes, records, milliseconds } => format!(
            "  {name}: version {version} by {route}, {} fetched, {records} records, {milliseconds:.1} ms",
            bytes(*fetched_bytes)
        ),
        Event::DrewMap { result } => format!("  {name}: {result}"),
        Event::Failed { error } => format!("  {name}: refused: {error}"),
        Event::LookedUp { version, lookups, p50_nanoseconds, p99_nanoseconds, timer_nanoseconds } => format!(
            "  {name}: {lookups} lookups of random airports in version {version}, each timed: \
             p50 {p50_nanoseconds} ns, p99 {p99_nanoseconds} ns (including {timer_nanoseconds} ns for the timer){}",
            if env!("OPT_LEVEL") == "0" { "; this build is not optimised" } else { "" }
        ),
    })
}
