//! Compares packed rows with plain ones and with Netflix Hollow, in bytes and in time.

pub(crate) mod limit;
mod reader;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{gather, row_equals};
use hollowcast::state::RowBuffer;
use hollowcast_measure::dataset::{CHANGED, Setup};
use hollowcast_measure::generator::{Movie, Stream};
use hollowcast_measure::movies_capnp::movie;
use hollowcast_measure::record::GeneratedRecord;
use hollowcast_measure::report::Samples;
use rayon::prelude::*;
use tokio::runtime::Runtime;

use crate::figure::Figure;
use crate::form::Form;
use crate::grid::Grid;
use crate::program::{Answer, Column, Program};
use crate::programs::{self, Tools};
use crate::releases::Releases;
use crate::workload::{Question, Questions, Workload};
use reader::{Lookup, Reader, wait_while};

const AIRPORTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../cli/airports=icao");
const LOOKUPS_BEFORE_COUNTING: u32 = 1_000_000;
/// Hollow, Go and Java follow only the first versions.
const COMMON_VERSIONS: u32 = 2;
/// These refreshes include two compactions.
const REFRESHES: u32 = 32;
/// These first rounds of lookups are not measured, so that Java can compile its code.
const WARM_UP_ROUNDS: u32 = 2;

/// The columns.
const PACKED: usize = 0;
const PLAIN: usize = 1;
const HOLLOW: usize = 2;

struct Figures(Grid);

impl Default for Figures {
    fn default() -> Self {
        Self(Grid::new(&[Form::Packed.name(), Form::Plain.name(), programs::HOLLOW], 2))
    }
}

/// Returns the table for `records` movies, the airports, and the first of each of `releases`.
pub(crate) fn measure(tools: &Tools, records: u32, rounds: u32, releases: &[Releases]) -> Result<Grid> {
    let (mut figures, airports) = (Figures::default(), AIRPORTS.parse().map_err(anyhow::Error::msg)?);
    for releases in [&airports].into_iter().chain(releases.iter().filter(|other| other.name() != "airports"))
    {
        let folder = tempfile::tempdir()?;
        let (datasets, hollow_bytes) = releases.publish_first(tools, folder.path())?;
        figures.count_bytes(&releases.name(), &datasets, folder.path(), hollow_bytes)?;
    }
    figures.follow_movies(tools, records, rounds)?;
    Ok(figures.0)
}

impl Figures {
    /// Starts a consumer of each form, counts its bytes after many lookups, and returns both.
    fn count_bytes(
        &mut self,
        name: &str,
        datasets: &[PathBuf; 2],
        folder: &Path,
        hollow: f64,
    ) -> Result<[Reader; 2]> {
        eprintln!("counting the bytes of {name}");
        let plain = Reader::start(&datasets[PLAIN], folder.join("plain-host"), false)?;
        let packed = Reader::start(&datasets[PACKED], folder.join("packed-host"), true)?;
        let states = [packed.consumer.state(), plain.consumer.state()];
        let table = &states[PLAIN].tables()[0];
        let (originals, copies) =
            (states[PLAIN].records(table.name())?, states[PACKED].records(table.name())?);
        let (rows, mut random): (Vec<_>, _) = (table.rows().collect(), Stream::new(11));
        let (mut buffer, mut expected) = (RowBuffer::new(), Vec::new());
        for _ in 0..LOOKUPS_BEFORE_COUNTING {
            let key = originals.key(rows[random.below(table.len()) as usize])?;
            expected.clear();
            gather(originals.get(&key)?.context("a plain record is missing")?.reader(), &mut expected)?;
            let found = buffer.get(copies, &key)?;
            ensure!(found.is_some_and(|found| row_equals(found.reader(), &expected)), "{key} differs");
        }
        let label = format!("{name}: resident bytes a record");
        for (column, reader) in [(PLAIN, &plain), (PACKED, &packed)] {
            // A system that drops idle pages would flatter the figure. Only the heap may be missing from it.
            let (bytes, size) = (reader.resident_bytes()?, states[column].memory_bytes());
            ensure!(bytes >= size - size / 100, "only {bytes} of {size} bytes are resident");
            self.add(&label, column, bytes as f64 / table.len() as f64);
        }
        self.add(&label, HOLLOW, hollow);
        Ok([packed, plain])
    }

    fn follow_movies(&mut self, tools: &Tools, records: u32, rounds: u32) -> Result<()> {
        let (folder, runtime, mut workload) = (tempfile::tempdir()?, Runtime::new()?, Workload::new(records));
        let (folder, movies) = (folder.path(), workload.movies());
        let changes: Vec<_> = (0..COMMON_VERSIONS).map(|_| workload.change()).collect();
        // Hollow comes first, so that the files of the others are not idle for long.
        eprintln!("publishing movies with Hollow");
        let (mut hollow, mut of_hollow) = (tools.hollow()?, Column::new(programs::HOLLOW));
        fs::create_dir(folder.join("hollow"))?;
        hollow.begin(&folder.join("hollow"), &movies, &mut of_hollow)?;
        changes.iter().try_for_each(|changes| hollow.change(changes, &mut of_hollow))?;
        let of_hollow = |figure| of_hollow.median(figure).expect("Hollow has this figure");

        let mut setups = Vec::new();
        for form in Form::ALL {
            let own = folder.join(form.name());
            let setup =
                runtime.block_on(Setup::<Movie>::with(records, &own, |producer| form.producer(producer)));
            let mut setup = setup?;
            runtime.block_on(setup.producer.cycle(|writer| {
                movies.par_iter().try_for_each(|movie| writer.add::<movie::Owned>(|to| movie.write_to(to)))
            }))?;
            setups.push(setup);
        }
        let mut others = vec![(HOLLOW, hollow)];
        for (at, (column, mut program)) in (0..).zip([PACKED, PLAIN].into_iter().cycle().zip(tools.forms()?))
        {
            let folder = folder.join(format!("reader-{at}"));
            fs::create_dir(&folder)?;
            program.begin(&folder, &movies, &mut Column::new(""))?;
            others.push((column, program));
        }
        let datasets = Form::ALL.map(|form| folder.join(form.name()).join("store").join(Movie::DATASET));
        let readers = self.count_bytes("movies", &datasets, folder, of_hollow(Figure::Memory))?;

        let mut worst = Worst::default();
        for changes in &changes {
            // The producer draws the same changes as the workload.
            setups.iter_mut().try_for_each(|setup| publish(&runtime, setup))?;
            worst.refresh(&readers)?;
            others[1..].iter_mut().try_for_each(|(_, other)| other.change(changes, &mut Column::new("")))?;
        }
        eprintln!("looking up movies");
        for round in 0..WARM_UP_ROUNDS + rounds {
            let figures = if round < WARM_UP_ROUNDS { &mut Self::default() } else { &mut *self };
            figures.look_up(&mut workload, &readers, &mut others)?;
        }
        drop(others);
        eprintln!("following {REFRESHES} versions");
        let mut random = Stream::new(17);
        for _ in COMMON_VERSIONS..REFRESHES {
            setups.iter_mut().try_for_each(|setup| publish(&runtime, setup))?;
            worst.refresh(&readers)?;
            // These lookups also keep all pages in use.
            let (ids, expected) =
                Lookup::Whole.draw(&setups[PACKED].live, records as usize / 10, &mut random);
            checked(&readers[PACKED].answer(Lookup::Whole, &ids)?, expected, ids.len())?;
        }

        let of_each = |bytes| bytes as f64 / f64::from(records);
        let label = format!("worst of {REFRESHES} refreshes: resident bytes");
        self.add(&label, PACKED, of_each(worst.resident_bytes));
        self.add(&label, HOLLOW, of_hollow(Figure::Memory));
        for column in [PLAIN, PACKED] {
            self.add("the same, size of the state with its heap", column, of_each(worst.sizes[column]));
        }
        self.add("resident bytes during a compaction", PACKED, of_each(worst.compacting_bytes));
        let [packed, plain] = worst.milliseconds.map(|samples| samples.median());
        for (column, time) in [(PLAIN, plain), (PACKED, packed), (HOLLOW, of_hollow(Figure::Refresh))] {
            self.add("refresh a reader, 1 % changed, ms", column, time);
        }
        Ok(())
    }

    /// Lets all readers take turns at each kind of lookup. Other keys come first, which fill the caches.
    fn look_up(
        &mut self,
        workload: &mut Workload,
        readers: &[Reader; 2],
        others: &mut [(usize, Box<dyn Program>)],
    ) -> Result<()> {
        let mut first = workload.questions(Question::Key);
        for (name, lookup, kind) in [
            ("number", Lookup::Year, Question::Key),
            ("text", Lookup::Title, Question::KeyText),
            ("number, all fields unpacked", Lookup::YearOfWhole, Question::Key),
            ("all fields read", Lookup::Whole, Question::Key),
        ] {
            first.kind = kind;
            let questions = workload.questions(first.kind);
            let expected = questions.ids.iter().map(|id| lookup.of(workload.movie(*id))).sum();
            let mut add = |language: &str, column, answer: &Answer| -> Result<()> {
                let time = checked(answer, expected, questions.ids.len()).context(language.to_owned())?;
                self.add(&format!("{language}: {name}, ns"), column, time);
                Ok(())
            };
            for (column, reader) in readers.iter().enumerate() {
                reader.answer(lookup, &first.ids)?;
                add("Rust", column, &reader.answer(lookup, &questions.ids)?)?;
            }
            for (column, other) in others.iter_mut() {
                let mut ask = |questions: &Questions| match lookup {
                    Lookup::Year | Lookup::Title => other.answer(questions),
                    Lookup::Whole => other.read_whole(&questions.ids),
                    Lookup::YearOfWhole => Ok(None),
                };
                ask(&first)?;
                let Some(answer) = ask(&questions)? else { continue };
                let languages = if *column == HOLLOW { &["Rust", "Go", "Java"][..] } else { &[other.name()] };
                languages.iter().try_for_each(|language| add(language, *column, &answer))?;
            }
        }
        Ok(())
    }

    fn add(&mut self, label: &str, column: usize, value: f64) {
        self.0.add(label, column, value);
    }
}

/// The times of refreshes, and the most bytes after any of them.
#[derive(Default)]
struct Worst {
    milliseconds: [Samples; 2],
    sizes: [u64; 2],
    /// Only of packed rows, because a consumer of plain ones leaves old files in the page cache.
    resident_bytes: u64,
    compacting_bytes: u64,
}

impl Worst {
    /// Refreshes each reader, and waits for the end of its compaction.
    fn refresh(&mut self, readers: &[Reader; 2]) -> Result<()> {
        for (column, reader) in readers.iter().enumerate() {
            let resident = || if column == PACKED { reader.resident_bytes() } else { Ok(0) };
            self.milliseconds[column].push(reader.refresh()?.as_secs_f64() * 1e3);
            self.sizes[column] = self.sizes[column].max(reader.consumer.read().memory_bytes());
            self.resident_bytes = self.resident_bytes.max(resident()?);
            wait_while("a compaction", || {
                self.compacting_bytes = self.compacting_bytes.max(resident()?);
                Ok(reader.consumer.is_compacting())
            })?;
            self.resident_bytes = self.resident_bytes.max(resident()?);
        }
        Ok(())
    }
}

/// Publishes a version that changes 1 % of the movies.
fn publish(runtime: &Runtime, setup: &mut Setup<Movie>) -> Result<()> {
    let change = setup.live.change(CHANGED);
    runtime.block_on(setup.incremental(&change)).map(drop)
}

/// Returns the nanoseconds of each of `count` lookups, if their answers add up to `expected`.
fn checked(answer: &Answer, expected: u64, count: usize) -> Result<f64> {
    ensure!(answer.sum == expected, "expected the sum {expected}, found {}", answer.sum);
    Ok(answer.time.as_nanos() as f64 / count as f64)
}
