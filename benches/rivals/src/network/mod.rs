//! Starts readers of the movies on a new host: from an S3 server behind a slow link, and from a folder.
//!
//! Hollowcast and the rivals each keep one client, whose connections stay open between the rounds.

mod bucket;
mod download;
mod link;

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hollowcast::Dataset;
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::{Samples, digits};
use tokio::runtime::Runtime;

use crate::command_line::BASELINE;
use crate::form::Form;
use crate::program::{Answer, Column, Downloaded, Reader};
use crate::programs::{Order, Tools, answer_from, finish_start, indexed_consumer};
use crate::table::{header, line};
use crate::turns::turns;
use crate::workload::{Question, Questions, Workload};
use crate::{cost, pages};
use bucket::Bucket;
use download::{Client, Download};

/// What all starts share.
struct Site {
    bucket: Bucket,
    client: Client,
    workload: Workload,
    records: u32,
    runtime: Runtime,
}

/// Hollowcast in one form.
struct Own {
    form: Form,
    /// The dataset behind the link and as a folder, each with the milliseconds of its starts.
    stores: [(Dataset, Samples); 2],
    bytes: u64,
    round_trips: usize,
}

struct Rival {
    program: Box<dyn Downloaded>,
    /// The plain and the compressed files.
    downloads: [Download; 2],
    /// The milliseconds of these downloads, and of a copy from the folder.
    fetching: [Samples; 3],
    /// The milliseconds from the downloaded files to a ready reader.
    opening: Samples,
    round_trips: usize,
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
    let mut site =
        Site { client: bucket.client()?, bucket, workload: Workload::new(records), records, runtime };
    eprintln!("filling the bucket");
    let mut own = [Own::publish(&site, Form::Plain)?, Own::publish(&site, Form::Packed)?];
    let snapshots = format!("{}/snapshots", dataset_name(Form::Plain));
    let snapshot =
        fs::read_dir(site.bucket.folder.join(&snapshots))?.next().context("there is no snapshot")??;
    let snapshot = format!("{snapshots}/{}", snapshot.file_name().display());
    let (programs, movies) = (tools.downloaded()?.into_iter().enumerate(), site.workload.movies());
    let rivals = programs.map(|(at, program)| Rival::publish(&site, at, program, &movies, folder.path()));
    let mut rivals = rivals.collect::<Result<Vec<_>>>()?;

    // This also opens the connections.
    eprintln!("counting round trips");
    own.iter_mut().try_for_each(|own| own.count_round_trips(&site))?;
    rivals.iter_mut().try_for_each(|rival| rival.count_round_trips(&site))?;
    if let Some(program) = &tools.baseline {
        println!("round trips of a start of the {BASELINE}: {}", round_trips_of(program, &site.bucket)?);
    }
    let mut bare = Samples::default();
    for round in 0..rounds {
        eprintln!("starting from the bucket and the folder, {} of {rounds}", round + 1);
        time(&mut bare, || site.runtime.block_on(download::discard(&site.client, &snapshot, own[0].bytes)))?;
        for at in turns(own.len() + rivals.len(), round, rounds) {
            match at.checked_sub(own.len()) {
                None => own[at].start(&mut site).context(own[at].form.name())?,
                Some(at) => rivals[at].start(&mut site, round).context(rivals[at].program.name())?,
            }
        }
    }
    Ok(table(&own, bare.median(), &rivals))
}

impl Own {
    fn publish(site: &Site, form: Form) -> Result<Self> {
        let (name, folder) = (dataset_name(form), tempfile::tempdir()?);
        let remote = site.bucket.dataset(name)?;
        let setup =
            Setup::<Movie>::at(remote.clone(), site.records, folder.path(), |builder| form.producer(builder));
        let mut setup = site.runtime.block_on(setup)?;
        let bytes = site.runtime.block_on(setup.full())?.bytes.snapshot.context("there is no snapshot")?;
        site.runtime.block_on(setup.producer.stop());
        let stores = [remote, Dataset::open(site.bucket.folder.join(name))?];
        Ok(Self { form, stores: stores.map(|store| (store, Samples::default())), bytes, round_trips: 0 })
    }

    fn count_round_trips(&mut self, site: &Site) -> Result<()> {
        let host = tempfile::tempdir()?;
        let builder = indexed_consumer(&self.stores[0].0, host.path(), self.form, &Order::Hashed);
        let (consumer, count) = site.bucket.link.count_round_trips(|| site.runtime.block_on(builder.start()));
        self.round_trips = count;
        finish_start(&consumer?, host.path()).map(drop)
    }

    /// Starts from each store. The time includes a first lookup, in case that has to wait.
    fn start(&mut self, site: &mut Site) -> Result<()> {
        for (dataset, times) in &mut self.stores {
            let (host, first) = (tempfile::tempdir()?, site.workload.sample(Question::Index, 1));
            let builder = indexed_consumer(dataset, host.path(), self.form, &Order::Hashed);
            pages::warm(site.records as usize);
            let consumer = time(times, || {
                let consumer = site.runtime.block_on(builder.start())?;
                answer_from(&consumer, &first).map(|_| consumer)
            })?;
            check(&mut site.workload, |questions| answer_from(&consumer, questions))?;
            finish_start(&consumer, host.path())?;
        }
        Ok(())
    }
}

impl Rival {
    /// Lets a program write its files, and stores them in both forms.
    fn publish(
        site: &Site,
        at: usize,
        mut program: Box<dyn Downloaded>,
        movies: &[Movie],
        folder: &Path,
    ) -> Result<Self> {
        eprintln!("filling the bucket: {}", program.name());
        let (folder, mut ignored) = (folder.join(program.name()), Column::new(program.name()));
        fs::create_dir(&folder)?;
        program.begin(&folder, movies, &mut ignored)?;
        let plain = Download::store(&site.bucket.folder, format!("{at}-plain"), &program.files(), false)?;
        let compressed = Download::store(&site.bucket.folder, format!("{at}-zstd"), &program.files(), true)?;
        // No reader can use the writer's files instead of its download.
        fs::remove_dir_all(folder)?;
        let (fetching, opening) = Default::default();
        Ok(Self { program, downloads: [plain, compressed], fetching, opening, round_trips: 0 })
    }

    fn count_round_trips(&mut self, site: &Site) -> Result<()> {
        let host = tempfile::tempdir()?;
        let fetch = || site.runtime.block_on(self.downloads[0].fetch(&site.client, host.path()));
        let (result, count) = site.bucket.link.count_round_trips(fetch);
        self.round_trips = count;
        result
    }

    /// Fetches the files in each way. Opening them can take long, so each round opens those of another way.
    fn start(&mut self, site: &mut Site, round: u32) -> Result<()> {
        let opened = round as usize % self.fetching.len();
        for (way, times) in self.fetching.iter_mut().enumerate() {
            let host = tempfile::tempdir()?;
            pages::warm(site.records as usize);
            time(times, || match self.downloads.get(way) {
                Some(download) => site.runtime.block_on(download.fetch(&site.client, host.path())),
                None => self.downloads[0].copy(&site.bucket.folder, host.path()),
            })?;
            if way == opened {
                self.opening.push(1e3 * self.program.open(host.path())?.as_secs_f64());
                check(&mut site.workload, |questions| self.program.answer(questions))?;
                // The reader keeps them, and the system would write them during a later measurement.
                for entry in fs::read_dir(&host)? {
                    fs::File::open(entry?.path())?.sync_data()?;
                }
            }
        }
        Ok(())
    }
}

fn dataset_name(form: Form) -> &'static str {
    match form {
        Form::Plain => "plain",
        Form::Packed => "packed",
    }
}

/// Counts the round trips in which `hollowcast watch` of `program` loads the plain dataset.
fn round_trips_of(program: &Path, bucket: &Bucket) -> Result<usize> {
    let (host, mut command) = (tempfile::tempdir()?, Command::new(program));
    command.arg("watch").args(bucket.arguments(dataset_name(Form::Plain))).args(["--until", "1"]);
    command.arg("--state-dir").arg(host.path().join("state")).env_remove("HOLLOWCAST_BUS");
    let (result, count) = bucket.link.count_round_trips(|| cost::run(&mut command));
    result.map(|_| count)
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

fn table(own: &[Own; 2], bare: f64, rivals: &[Rival]) -> String {
    let row = |name: &str, starts: [String; 2], round_trips: usize, bytes: u64, steps: Option<[f64; 3]>| {
        let steps = steps.map_or_else(|| ["–"; 3].map(str::to_owned), |steps| steps.map(digits));
        let cells = starts.into_iter().chain([round_trips.to_string(), digits(bytes as f64 / 1e6)]);
        line(name, cells.chain(steps).collect())
    };
    let [plain, packed] = own.each_ref().map(|own| own.stores.each_ref().map(|(_, times)| times.median()));
    let compared =
        |start: f64, store: usize| format!("{} ({} ×)", digits(start), digits(start / plain[store]));
    let mut table = header(&[
        "start, ms",
        "from a folder, ms",
        "round trips",
        "fetched, MB",
        "plain download, ms",
        "zstd download, ms",
        "open, ms",
    ]);
    table += &row(own[0].form.name(), plain.map(digits), own[0].round_trips, own[0].bytes, None);
    let cells = [0, 1].map(|store| compared(packed[store], store));
    table += &row(own[1].form.name(), cells, own[1].round_trips, own[1].bytes, None);
    let cells = [compared(bare, 0), "–".to_owned()];
    table += &row("a bare download of the plain snapshot", cells, 1, own[0].bytes, None);
    let mut fastest = [f64::INFINITY; 2];
    for Rival { program, downloads, fetching, opening, round_trips } in rivals {
        let ([download, zstd, copy], opening) = (fetching.each_ref().map(Samples::median), opening.median());
        let starts = [download.min(zstd) + opening, copy + opening];
        fastest = [0, 1].map(|store| fastest[store].min(starts[store]));
        let cells = [0, 1].map(|store| match starts[store] < plain[store] {
            true => format!("**{}**", compared(starts[store], store)),
            false => compared(starts[store], store),
        });
        let bytes = downloads[usize::from(zstd < download)].bytes;
        table += &row(program.name(), cells, *round_trips, bytes, Some([download, zstd, opening]));
    }
    let [remote, local] = [0, 1].map(|store| digits(packed[store] / fastest[store]));
    format!(
        "{table}\nA packed start takes {remote} × the time of the fastest rival, and {local} × from a folder.\n"
    )
}
