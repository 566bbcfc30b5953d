//! Starts readers of the movies on a new host, from an S3 server behind a slow link.
//!
//! Hollowcast and the rivals each keep one client, whose connections stay open between the rounds.

mod bucket;
mod download;
mod link;

use std::fs;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::record::GeneratedRecord;
use hollowcast_measure::report::{Samples, digits};
use tokio::runtime::Runtime;

use crate::program::{Answer, Column, Downloaded, Reader};
use crate::programs::{Order, Tools, answer_from, indexed_consumer};
use crate::table::{header, line};
use crate::workload::{Question, Questions, Workload};
use bucket::Bucket;
use download::Download;

/// The time after Hollowcast's start in which work in the background can end.
const PAUSE: Duration = Duration::from_millis(200);

struct Rival {
    program: Box<dyn Downloaded>,
    /// The plain and the compressed files, each with the milliseconds of their downloads.
    forms: [(Download, Samples); 2],
    /// The milliseconds from the downloaded files to a ready reader.
    opening: Samples,
}

pub(crate) fn setting(records: u32, rounds: u32) -> String {
    let (latency, bandwidth) = (link::LATENCY.as_millis(), link::BYTES_PER_SECOND / 1e6);
    format!(
        "{records} movies, {latency} ms a request, {bandwidth} MB/s a connection, medians of {rounds} starts"
    )
}

pub(crate) fn measure(tools: &Tools, records: u32, rounds: u32) -> Result<String> {
    let (folder, runtime) = (tempfile::tempdir()?, Runtime::new()?);
    let bucket = runtime.block_on(Bucket::start())?;
    let (dataset, client) = (bucket.dataset(Movie::DATASET)?, bucket.client()?);
    eprintln!("filling the bucket");
    let mut setup =
        runtime.block_on(Setup::<Movie>::at(dataset.clone(), records, folder.path(), |producer| producer))?;
    let bytes = runtime.block_on(setup.full())?.bytes.snapshot.context("there is no snapshot")?;
    runtime.block_on(setup.producer.stop());
    let snapshots = format!("{}/snapshots", Movie::DATASET);
    let snapshot = fs::read_dir(bucket.folder.join(&snapshots))?.next().context("there is no snapshot")??;
    let snapshot = format!("{snapshots}/{}", snapshot.file_name().display());

    let mut workload = Workload::new(records);
    let mut rivals = publish(tools, &workload.movies(), folder.path(), &bucket)?;
    let (mut own, mut bare) = (Samples::default(), Samples::default());
    for round in 1..=rounds {
        eprintln!("starting from the bucket, {round} of {rounds}");
        time(&mut bare, || runtime.block_on(download::discard(&client, &snapshot, bytes)))?;
        let host = tempfile::tempdir()?;
        let builder = indexed_consumer(&dataset, host.path(), &Order::Hashed);
        let consumer = time(&mut own, || runtime.block_on(builder.start()))?;
        check(&mut workload, |questions| answer_from(&consumer, questions)).context("Hollowcast")?;
        drop((consumer, host));
        sleep(PAUSE);
        for Rival { program, forms, opening } in &mut rivals {
            for (download, times) in forms {
                let host = tempfile::tempdir()?;
                time(times, || runtime.block_on(download.fetch(&client, host.path())))?;
                opening.push(1e3 * program.open(host.path())?.as_secs_f64());
                check(&mut workload, |questions| program.answer(questions)).context(program.name())?;
            }
        }
    }
    Ok(table(own.median(), bare.median(), bytes, &rivals))
}

/// Lets each rival write its files, and stores them in both forms.
fn publish(tools: &Tools, movies: &[Movie], folder: &Path, bucket: &Bucket) -> Result<Vec<Rival>> {
    let mut rivals = Vec::new();
    for (at, mut program) in tools.downloaded()?.into_iter().enumerate() {
        let (folder, mut ignored) = (folder.join(program.name()), Column::new(program.name()));
        fs::create_dir(&folder)?;
        program.begin(&folder, movies, &mut ignored)?;
        let plain = Download::store(&bucket.folder, format!("{at}-plain"), &program.files(), false)?;
        let compressed = Download::store(&bucket.folder, format!("{at}-zstd"), &program.files(), true)?;
        // No reader can use the writer's files instead of its download.
        fs::remove_dir_all(folder)?;
        let forms = [plain, compressed].map(|download| (download, Samples::default()));
        rivals.push(Rival { program, forms, opening: Samples::default() });
    }
    Ok(rivals)
}

fn time<T>(milliseconds: &mut Samples, work: impl FnOnce() -> T) -> T {
    let begun = Instant::now();
    let result = work();
    milliseconds.push(1e3 * begun.elapsed().as_secs_f64());
    result
}

/// Looks up a sample of titles, which needs both the index and the records.
fn check(workload: &mut Workload, ask: impl FnOnce(&Questions) -> Result<Option<Answer>>) -> Result<()> {
    let questions = workload.sample(Question::Index, 2000);
    let [expected, found] = [workload.answer(&questions), ask(&questions)?].map(|answer| Some(answer?.sum));
    ensure!(found == expected, "expected the sum {expected:?}, found {found:?}");
    Ok(())
}

fn table(own: f64, bare: f64, bytes: u64, rivals: &[Rival]) -> String {
    let row = |name: &str, start: String, bytes: u64, steps: Option<[f64; 3]>| {
        let steps = steps.map_or_else(|| ["–"; 3].map(str::to_owned), |steps| steps.map(digits));
        line(name, [start, digits(bytes as f64 / 1e6)].into_iter().chain(steps).collect())
    };
    let compared = |start: f64| format!("{} ({} ×)", digits(start), digits(start / own));
    let mut table =
        header(&["start, ms", "fetched, MB", "plain download, ms", "zstd download, ms", "open, ms"]);
    table += &row("Hollowcast", digits(own), bytes, None);
    table += &row("its limit, a bare download of the snapshot", compared(bare), bytes, None);
    for Rival { program, forms, opening } in rivals {
        let [plain, compressed] = forms.each_ref().map(|(_, times)| times.median());
        let (faster, times) = &forms[usize::from(compressed < plain)];
        let start = times.median() + opening.median();
        let cell = if start < own { format!("**{}**", compared(start)) } else { compared(start) };
        table += &row(program.name(), cell, faster.bytes, Some([plain, compressed, opening.median()]));
    }
    table
}
