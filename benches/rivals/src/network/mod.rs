//! Starts readers of the movies on a new host: from an S3 server behind a slow link, and from a folder.
//!
//! Hollowcast and the rivals each keep one client, whose connections stay open between the rounds.

mod bucket;
mod cycle;
mod download;
mod link;

use std::fs;
use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hollowcast::Dataset;
use hollowcast::producer::DEFAULT_SNAPSHOT_EVERY;
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::{Samples, digits};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::command_line::{BASELINE, CommandLine};
use crate::form::Form;
use crate::pages;
use crate::program::{Answer, Column, Downloaded, Reader};
use crate::programs::{Order, Tools, answer_from, finish_start, indexed_consumer};
use crate::source::{RealData, Source};
use crate::table::{header, line};
use crate::turns::turns;
use crate::workload::{Question, Questions, Workload};
use bucket::Bucket;
use cycle::Cycles;
use download::{Client, Download};

/// What all starts share.
struct Site {
    bucket: Bucket,
    client: Client,
    workload: Workload,
    records: u32,
    runtime: Runtime,
}

impl Site {
    /// Fetches a rival's files into `folder` in one of three ways: as either of the `downloads`, or as a copy.
    fn fetch(&self, downloads: &[Download; 2], way: usize, folder: &Path) -> Result<()> {
        match downloads.get(way) {
            Some(download) => self.runtime.block_on(download.fetch(&self.client, folder)),
            None => downloads[0].copy(&self.bucket.folder, folder),
        }
    }
}

/// The published movies of all programs, which both tables use.
pub(crate) struct Network {
    own: [Own; 2],
    /// `SQLite` is the first.
    rivals: Vec<Rival>,
    site: Site,
    _folder: TempDir,
}

/// Hollowcast in one form.
struct Own {
    form: Form,
    setup: Setup<Movie>,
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

pub(crate) fn setting(records: u32) -> String {
    let (latency, bandwidth) = (link::LATENCY.as_millis(), link::BYTES_PER_SECOND / 1e6);
    format!("{records} movies, {latency} ms a request, {bandwidth} MB/s a connection")
}

impl Network {
    /// Fills the bucket. Without `has_all_rivals`, `SQLite` is the only rival.
    pub(crate) fn publish(tools: &Tools, records: u32, has_all_rivals: bool) -> Result<Self> {
        let (folder, runtime) = (tempfile::tempdir()?, Runtime::new()?);
        let bucket = runtime.block_on(Bucket::start())?;
        let site =
            Site { client: bucket.client()?, bucket, workload: Workload::new(records), records, runtime };
        eprintln!("filling the bucket");
        let [packed, plain] = Form::ALL.map(|form| Own::publish(&site, form, folder.path()));
        let (programs, movies) =
            (tools.downloaded(has_all_rivals)?.into_iter().enumerate(), site.workload.movies());
        let rivals = programs.map(|(at, program)| Rival::publish(&site, at, program, &movies, folder.path()));
        let rivals = rivals.collect::<Result<Vec<_>>>()?;
        Ok(Self { own: [packed?, plain?], rivals, site, _folder: folder })
    }

    /// Returns the table of the starts right after a snapshot, beside all rivals.
    pub(crate) fn measure(&mut self, tools: &Tools, rounds: u32) -> Result<String> {
        let Self { own, rivals, site, .. } = self;
        let snapshots = format!("{}/snapshots", own[0].form.word());
        let snapshot =
            fs::read_dir(site.bucket.folder.join(&snapshots))?.next().context("there is no snapshot")??;
        let snapshot = format!("{snapshots}/{}", snapshot.file_name().display());

        // This also opens the connections.
        eprintln!("counting round trips");
        own.iter_mut().try_for_each(|own| own.count_round_trips(site))?;
        rivals.iter_mut().try_for_each(|rival| rival.count_round_trips(site))?;
        if let Some(program) = &tools.baseline {
            println!("round trips of a start of the {BASELINE}: {}", round_trips_of(program, &site.bucket)?);
        }
        let mut bare = Samples::default();
        for round in 0..rounds {
            eprintln!("starting from the bucket and the folder, {} of {rounds}", round + 1);
            time(&mut bare, || {
                site.runtime.block_on(download::discard(&site.client, &snapshot, own[0].bytes))
            })?;
            for at in turns(own.len() + rivals.len(), round, rounds) {
                match at.checked_sub(own.len()) {
                    None => own[at].start(site).context(own[at].form.name())?,
                    Some(at) => rivals[at].start(site, round).context(rivals[at].program.name())?,
                }
            }
        }
        Ok(table(own, bare.median(), rivals))
    }

    /// Returns the table of the starts over a snapshot cycle, for the movies and the `real` datasets.
    pub(crate) fn measure_cycles(
        self,
        tools: &Tools,
        rounds: u32,
        repeats: u32,
        real: &[RealData],
    ) -> Result<String> {
        let Self { own, mut rivals, site, _folder } = self;
        rivals.truncate(1);
        let mut cycles = Cycles { site: &site, rounds, repeats, rows: Default::default() };
        cycles.follow_movies(own, &rivals[0].downloads)?;
        for data in real {
            let source = Source::real(data, site.records, DEFAULT_SNAPSHOT_EVERY as usize)?;
            cycles.follow_real(tools.program()?, &source).context(source.name)?;
        }
        Ok(cycles.table())
    }
}

impl Own {
    fn publish(site: &Site, form: Form, folder: &Path) -> Result<Self> {
        let (stores, folder) = (site.bucket.stores(form.word())?, folder.join(form.word()));
        let setup =
            Setup::<Movie>::at(stores[0].clone(), site.records, &folder, |builder| form.producer(builder));
        let mut setup = site.runtime.block_on(setup)?;
        let bytes = site.runtime.block_on(setup.full())?.bytes.snapshot.context("there is no snapshot")?;
        Ok(Self {
            form,
            setup,
            stores: stores.map(|store| (store, Samples::default())),
            bytes,
            round_trips: 0,
        })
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
            time(times, || site.fetch(&self.downloads, way, host.path()))?;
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

/// Counts the round trips in which `hollowcast watch` of `program` loads the packed dataset.
fn round_trips_of(program: &Path, bucket: &Bucket) -> Result<usize> {
    let host = tempfile::tempdir()?;
    let mut watcher = CommandLine::new(program, host.path());
    (watcher.dataset, watcher.store_options) = bucket.location(Form::Packed.word());
    let (result, count) = bucket.link.count_round_trips(|| watcher.run("watch", &["--until", "1"]));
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
    let [packed, plain] = own.each_ref().map(|own| own.stores.each_ref().map(|(_, times)| times.median()));
    let compared =
        |start: f64, store: usize| format!("{} ({} ×)", digits(start), digits(start / packed[store]));
    let mut table = header(&[
        "start, ms",
        "from a folder, ms",
        "round trips",
        "fetched, MB",
        "plain download, ms",
        "zstd download, ms",
        "open, ms",
    ]);
    table += &row(own[0].form.name(), packed.map(digits), own[0].round_trips, own[0].bytes, None);
    let cells = [0, 1].map(|store| compared(plain[store], store));
    table += &row(own[1].form.name(), cells, own[1].round_trips, own[1].bytes, None);
    let cells = [compared(bare, 0), "–".to_owned()];
    table += &row("a bare download of the snapshot", cells, 1, own[0].bytes, None);
    for Rival { program, downloads, fetching, opening, round_trips } in rivals {
        let ([download, zstd, copy], opening) = (fetching.each_ref().map(Samples::median), opening.median());
        let starts = [download.min(zstd) + opening, copy + opening];
        let cells = [0, 1].map(|store| match starts[store] < packed[store] {
            true => format!("**{}**", compared(starts[store], store)),
            false => compared(starts[store], store),
        });
        let bytes = downloads[usize::from(zstd < download)].bytes;
        table += &row(program.name(), cells, *round_trips, bytes, Some([download, zstd, opening]));
    }
    table
}
