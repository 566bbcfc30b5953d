//! A library for Java, in a process that runs `java/Harness.java` and takes its own times.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast_measure::generator::Movie;

use super::jvm::Jvm;
use crate::cost::Times;
use crate::figure::Figure;
use crate::packed;
use crate::program::{Answer, Column, Downloaded, Program};
use crate::workload::{Changes, Question, Questions};

pub(crate) const HOLLOW: &str = "Netflix Hollow";
const SPARKEY_FILES: [&str; 4] = ["movies.spl", "movies.spi", "titles.spl", "titles.spi"];

#[derive(Clone, Copy)]
pub(super) enum Library {
    Hollow,
    Sparkey,
    /// Hollowcast's producer and reader for Java, with the classes that Hollow gets.
    Hollowcast,
}

pub(super) struct Java {
    library: Library,
    jvm: Jvm,
    folder: PathBuf,
}

impl Java {
    pub(super) fn start(library: Library, jar: &Path, arguments: &[&str]) -> Result<Self> {
        let class = match library {
            Library::Hollow => "HollowMovies",
            Library::Sparkey => "SparkeyMovies",
            Library::Hollowcast => "HollowcastMovies",
        };
        Ok(Self { library, jvm: Jvm::start(jar, class, arguments)?, folder: PathBuf::new() })
    }

    /// Returns the files that a reader downloads: Hollow's `blob`, or all of Sparkey's. Hollowcast's are measured in Rust.
    fn download(&self, blob: &str) -> Vec<PathBuf> {
        match self.library {
            Library::Hollow => vec![self.folder.join(blob)],
            Library::Sparkey => SPARKEY_FILES.map(|name| self.folder.join(name)).into(),
            Library::Hollowcast => Vec::new(),
        }
    }

    /// Sends a command with its lists, and returns the numbers of the reply.
    fn call<const N: usize>(&mut self, command: &str, lists: &[Vec<u8>]) -> Result<[u64; N]> {
        self.measure(command, lists, &Column::new(""), &[])
    }

    /// Does the same for a command whose `steps` are measured for `column`.
    fn measure<const N: usize>(
        &mut self,
        command: &str,
        lists: &[Vec<u8>],
        column: &Column,
        steps: &[Figure],
    ) -> Result<[u64; N]> {
        let (input, mut steps) = ([text(command), lists.concat()].concat(), steps.iter());
        let prepare = || _ = steps.next().inspect(|step| column.prepare(**step));
        self.jvm.process.call_in_steps(&input, prepare).context(command.to_owned())
    }

    /// Adds the nanoseconds of a publication. Hollowcast's include its compression and upload already.
    fn add_publication(
        &self,
        column: &mut Column,
        figure: Figure,
        times: [u64; 2],
        blob: &str,
    ) -> Result<()> {
        let [elapsed, cpu] = times.map(Duration::from_nanos);
        if matches!(self.library, Library::Hollowcast) {
            column.add_times(figure, Times { elapsed, cpu });
            return Ok(());
        }
        column.add_upload(figure, Times { elapsed, cpu }, &self.download(blob))
    }
}

impl Program for Java {
    fn name(&self) -> &'static str {
        match self.library {
            Library::Hollow => HOLLOW,
            Library::Sparkey => "Sparkey",
            Library::Hollowcast => "Hollowcast",
        }
    }

    fn begin(&mut self, folder: &Path, movies: &[Movie], column: &mut Column) -> Result<()> {
        self.folder = folder.to_owned();
        let input = [text(&folder.to_string_lossy()), list(movies, packed::with_key)];
        let [version, build, cpu, start, records, index] =
            self.measure("begin", &input, column, &[Figure::Build, Figure::Start])?;
        add_times(column, &[(Figure::Start, start)]);
        column.add(Figure::Memory, records as f64 / movies.len() as f64);
        column.add(Figure::MemoryIndexed, (records + index) as f64 / movies.len() as f64);
        self.add_publication(column, Figure::Build, [build, cpu], &format!("snapshot-{version}"))
    }

    fn change(&mut self, changes: &Changes, column: &mut Column) -> Result<()> {
        let old_titles = list(&changes.before, |movie| text(&movie.title));
        let input = [list(&changes.upserts, packed::with_key), ids(&changes.removed), old_titles];
        let [version, publish, cpu, refresh, back] =
            self.measure("change", &input, column, &[Figure::Publish, Figure::Refresh])?;
        add_times(column, &[(Figure::Refresh, refresh), (Figure::Back, back)]);
        self.add_publication(
            column,
            Figure::Publish,
            [publish, cpu],
            &format!("delta-{}-{version}", version - 1),
        )
    }

    fn answer(&mut self, questions: &Questions) -> Result<Option<Answer>> {
        if questions.kind == Question::Range {
            return Ok(None);
        }
        let input = [ids(&questions.ids), list(&questions.titles, |title| text(title))];
        let [sum, nanoseconds, bytes] = self.call(&format!("{:?}", questions.kind), &input)?;
        Ok(Some(Answer { sum, time: Duration::from_nanos(nanoseconds), allocated_bytes: Some(bytes) }))
    }
}

impl Downloaded for Java {
    fn files(&self) -> Vec<PathBuf> {
        self.download("snapshot-1")
    }

    fn open(&mut self, folder: &Path) -> Result<Duration> {
        let [nanoseconds] = self.call("open", &[text(&folder.to_string_lossy())])?;
        Ok(Duration::from_nanos(nanoseconds))
    }
}

fn add_times(column: &mut Column, times: &[(Figure, u64)]) {
    for (figure, nanoseconds) in times {
        column.add_milliseconds(*figure, Duration::from_nanos(*nanoseconds));
    }
}

fn list<T>(elements: &[T], pack: impl Fn(&T) -> Vec<u8>) -> Vec<u8> {
    (elements.len() as u32).to_be_bytes().into_iter().chain(elements.iter().flat_map(pack)).collect()
}

fn ids(ids: &[u32]) -> Vec<u8> {
    list(ids, |id| id.to_be_bytes().to_vec())
}

fn text(text: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    packed::push_text(&mut bytes, text);
    bytes
}
