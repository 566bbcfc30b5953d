//! Measures what later versions cost a producer: a second `hollowcast publish`, and one process of `hollowcast produce`
//! that follows a Kafka topic for many versions. Any release can take part, because only its program is run.

use std::collections::HashSet;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, absolute};
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_processes::{KafkaServer, Process, Ready, folder_of, free_address};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::command_line::{CommandLine, TYPE};
use crate::cost;
use crate::form::Form;
use crate::grid::Grid;
use crate::pages::Pages;
use crate::programs::{Contender, Jvm, Tools};
use crate::source::{Entry, RealData, Source, text_of, write_lines};
use crate::turns::turns;

/// The number of changes of 1 % that the topic gets.
pub(crate) const CHANGES: usize = 100;
/// The time between two changes of the movies. All producers run at once, and must keep up on two cores.
const MOVIES_INTERVAL: Duration = Duration::from_millis(750);
/// The same for real datasets, which are smaller.
const REAL_INTERVAL: Duration = Duration::from_millis(400);
const PATIENCE: Duration = Duration::from_secs(300);

pub(crate) fn measure(tools: &Tools, records: u32, repeats: u32, real: &[RealData]) -> Result<Grid> {
    let (contenders, runtime) = (tools.contenders()?, Runtime::new()?);
    let names: Vec<_> = contenders.iter().map(|contender| contender.name).collect();
    let (mut grid, kafka) = (Grid::new(&names, names.len()), runtime.block_on(KafkaServer::start())?);
    let mut measure = |source: Source, interval| {
        publish_twice(&source, &contenders, repeats, &mut grid)?;
        follow(&source, &contenders, kafka.address(), interval, &mut grid).context(source.name)
    };
    measure(Source::movies(records, CHANGES), MOVIES_INTERVAL)?;
    real.iter().try_for_each(|data| measure(Source::real(data, records, CHANGES)?, REAL_INTERVAL))?;
    Ok(grid)
}

/// Publishes a file with all records, and then a file in which 1 % of them have changed.
fn publish_twice(source: &Source, contenders: &[Contender<'_>], repeats: u32, grid: &mut Grid) -> Result<()> {
    eprintln!("publishing the {} twice", source.name);
    let (inputs, change) = (tempfile::tempdir()?, &source.changes[0]);
    let [first, second] = ["first.jsonl", "second.jsonl"].map(|name| inputs.path().join(name));
    let changed: HashSet<_> = change.iter().map(|entry| &entry.key).collect();
    write_lines(&first, &source.first)?;
    write_lines(&second, source.first.iter().filter(|entry| !changed.contains(&entry.key)).chain(change))?;
    for repeat in 0..repeats {
        for at in turns(contenders.len(), repeat, repeats) {
            let (Contender { name, program, form }, folder) = (contenders[at], tempfile::tempdir()?);
            for (step, file) in [("first", &first), ("second", &second)] {
                Pages::Warm(source.first.len()).before_publishing();
                let published = CommandLine::new(program, folder.path()).publish_source(file, source, form);
                let cpu = published.context(name)?.cost.cpu;
                grid.add(&format!("{}: {step} publish, CPU s", source.name), at, cpu.as_secs_f64());
            }
        }
    }
    Ok(())
}

/// Sends the first version to a new topic, and then a change in each `interval`.
fn follow(
    source: &Source,
    contenders: &[Contender<'_>],
    broker: SocketAddr,
    interval: Duration,
    grid: &mut Grid,
) -> Result<()> {
    eprintln!("streaming {CHANGES} changes of the {}", source.name);
    let arguments = [&broker.to_string(), source.name.as_str()];
    let mut feeder = Jvm::start(&folder_of("kafka")?.join("*"), "KafkaFeeder", &arguments)?;
    send(&mut feeder, &source.first)?;
    let start =
        |contender| Producer::start(contender, configuration(source, contender.form, broker, interval));
    let mut producers = contenders.iter().map(start).collect::<Result<Vec<_>>>()?;
    producers.iter_mut().try_for_each(|producer| producer.wait_for(source, &source.first))?;
    let before = producers.iter().map(Producer::totals).collect::<Result<Vec<_>>>()?;

    let begun = Instant::now();
    for (number, change) in (1..).zip(&source.changes) {
        send(&mut feeder, change)?;
        sleep((interval * number).saturating_sub(begun.elapsed()));
    }
    for (column, (producer, before)) in producers.iter_mut().zip(before).enumerate() {
        producer.wait_for(source, &source.changes[CHANGES - 1])?;
        for ((label, after), (_, before)) in producer.totals()?.into_iter().zip(before) {
            grid.add(&format!("{}: {CHANGES} changes, {label}", source.name), column, after - before);
        }
    }
    Ok(())
}

fn send(feeder: &mut Jvm, entries: &[Entry]) -> Result<()> {
    for batch in entries.chunks(50_000) {
        let parts = batch.iter().flat_map(|it| [&it.key, "\t", it.json.as_deref().unwrap_or_default(), "\n"]);
        let [confirmed] = feeder.process.call(parts.chain(["\n"]).collect::<String>().as_bytes())?;
        ensure!(
            confirmed == batch.len() as u64,
            "Kafka has confirmed {confirmed} of {} messages",
            batch.len()
        );
    }
    Ok(())
}

fn configuration(source: &Source, form: Form, broker: SocketAddr, interval: Duration) -> String {
    format!(
        r#"dataset = "./dataset"
state_dir = "producer"
packed_snapshots = {packed}
source = {{ key = {key}, columns = {columns} }}
kafka = {{ url = "kafka://{broker}", topics = ["{TYPE}={topic}"], interval = "{interval}ms" }}
"#,
        packed = form.is_packed(),
        key = json!([source.key]),
        columns = json!(source.columns),
        topic = source.name,
        interval = interval.as_millis(),
    )
}

/// A process of `hollowcast produce`.
struct Producer<'t> {
    process: Process,
    reader: CommandLine<'t>,
}

impl<'t> Producer<'t> {
    fn start(contender: &Contender<'t>, configuration: String) -> Result<Self> {
        let (folder, address) = (tempfile::tempdir()?, free_address());
        fs::write(folder.path().join("produce.toml"), configuration)?;
        let mut command = Command::new(absolute(contender.program)?);
        command
            .args(["produce", "--config", "produce.toml"])
            .env("HOLLOWCAST_HTTP_LISTEN", address.to_string());
        for variable in ["HOLLOWCAST_BUS", "HOLLOWCAST_PACKED", "HOLLOWCAST_STATE_DIR"] {
            command.env_remove(variable);
        }
        let (reader, log) = (CommandLine::new(contender.program, folder.path()), folder.path().join("log"));
        let mut process = Process::new("hollowcast produce", folder, command, Ready::Listens(address), log)?;
        process.spawn()?;
        Ok(Self { process, reader })
    }

    /// Waits until the newest version has the last of `entries`, and until its snapshot is finished if one is due.
    fn wait_for(&mut self, source: &Source, entries: &[Entry]) -> Result<()> {
        let (key, expected) =
            (&entries.last().context("there are no records")?.key, source.last_value(entries)?);
        let begun = Instant::now();
        loop {
            // The command fails until there is a version with this key.
            let found = self
                .reader
                .run("get", &[key])
                .and_then(|(line, _)| Ok(text_of(&serde_json::from_slice::<Value>(&line)?[&source.field])));
            if found.as_ref().is_ok_and(|found| *found == expected) {
                return cost::wait_until_idle(|| self.cpu_time(), || Ok(false));
            }
            let is_running = self.process.exit_status()?.is_none() && begun.elapsed() < PATIENCE;
            ensure!(is_running, "expected {expected:?}, found {found:?}:\n{}", self.process.log()?);
            sleep(Duration::from_millis(500));
        }
    }

    /// Returns what the producer has used and stored so far, with the labels of the rows.
    fn totals(&self) -> Result<[(&'static str, f64); 5]> {
        let count = |name| objects(&self.reader.dataset.join(name));
        let [manifests, snapshots, deltas, reverse] =
            ["manifests", "snapshots", "deltas", "reverse"].map(count);
        let (snapshots, deltas) = (snapshots?, [deltas?, reverse?].concat());
        let megabytes = |sizes: &[u64]| sizes.iter().sum::<u64>() as f64 / 1e6;
        Ok([
            ("CPU s", self.cpu_time().as_secs_f64()),
            ("versions", manifests?.len() as f64),
            ("snapshots", snapshots.len() as f64),
            ("MB of snapshots", megabytes(&snapshots)),
            ("MB of deltas in both directions", megabytes(&deltas)),
        ])
    }

    /// Returns zero where the system does not tell it.
    fn cpu_time(&self) -> Duration {
        self.process.id().and_then(|id| cost::cpu_time_of(id.as_raw_nonzero().get())).unwrap_or_default()
    }
}

/// Returns the sizes of the files in a folder of a dataset, which exists only once it has a file.
fn objects(folder: &Path) -> Result<Vec<u64>> {
    if !folder.exists() {
        return Ok(Vec::new());
    }
    fs::read_dir(folder)?.map(|entry| Ok(entry?.metadata()?.len())).collect()
}
