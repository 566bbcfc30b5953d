//! The tasks of each measured program.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Result;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::lookups::sum_of_answers;
use hollowcast_measure::report::Samples;

use crate::cost::{self, Times};
use crate::figure::Figure;
use crate::pages::Pages;
use crate::upload::upload;
use crate::workload::{BATCH, Changes, Question, Questions};

/// A writer and a reader of movies, with a key on `id` and an index on `title`. Each step adds its figures to the program's column.
pub(crate) trait Program {
    fn name(&self) -> &'static str;

    /// Tells whether the program reads the dataset of the first column, and so takes its turn after the others.
    fn is_follower(&self) -> bool {
        false
    }

    /// Publishes `movies` in an empty folder, and starts the reader.
    fn begin(&mut self, folder: &Path, movies: &[Movie], column: &mut Column) -> Result<()>;

    /// Publishes `changes`, and refreshes the reader.
    fn change(&mut self, changes: &Changes, column: &mut Column) -> Result<()>;

    /// Answers all questions of a kind, or returns `None` if the program cannot.
    fn answer(&mut self, questions: &Questions) -> Result<Option<Answer>>;

    /// Reads all fields of the movies `ids`. Only Hollowcast's readers in Go and Java are asked.
    fn read_whole(&mut self, _ids: &[u32]) -> Result<Option<Answer>> {
        Ok(None)
    }
}

/// A rival whose reader starts from downloaded files.
pub(crate) trait Downloaded: Program {
    /// Returns the files of the first version.
    fn files(&self) -> Vec<PathBuf>;

    /// Replaces the reader by one of the copies in `folder`, and returns the time until that was ready. No change may follow.
    fn open(&mut self, folder: &Path) -> Result<Duration>;
}

/// The sum of all answers, and the time that they took.
pub(crate) struct Answer {
    pub(crate) sum: u64,
    pub(crate) time: Duration,
    /// What the answers allocated, if the language has a garbage collector.
    pub(crate) allocated_bytes: Option<u64>,
}

/// A reader in this process. All keys and titles exist, so an error is a panic.
pub(crate) trait Reader {
    fn year(&mut self, id: u32) -> u16;

    /// Adds up the years of a batch. Programs without a call for that use a loop.
    fn years(&mut self, ids: &[u32]) -> u64 {
        ids.iter().map(|id| u64::from(self.year(*id))).sum()
    }

    /// Returns the last byte of the title.
    fn title(&mut self, id: u32) -> u8;

    fn year_by_title(&mut self, title: &str) -> u16;

    /// Adds up the years of [`RANGE`](crate::workload::RANGE) movies in the order of titles, from `title` on. `None` if the index has no order.
    fn years_from(&mut self, title: &str) -> Option<u64>;

    fn all_years(&mut self) -> u64;

    fn answer(&mut self, questions: &Questions) -> Option<Answer> {
        let Questions { ids, titles, .. } = questions;
        let positions: Vec<u32> = (0..titles.len() as u32).collect();
        let begun = Instant::now();
        let sum = match questions.kind {
            Question::Key => sum_of_answers(ids, true, |id| self.year(id).into()),
            Question::KeyLoop => sum_of_answers(ids, false, |id| self.year(id).into()),
            Question::KeyBatch => ids.chunks(BATCH).map(|batch| self.years(batch)).sum(),
            Question::KeyText => sum_of_answers(ids, true, |id| self.title(id).into()),
            Question::Index => {
                sum_of_answers(&positions, true, |at| self.year_by_title(&titles[at as usize]).into())
            }
            Question::Range => {
                questions.ranges().iter().map(|title| self.years_from(title)).sum::<Option<_>>()?
            }
            Question::Scan => self.all_years(),
        };
        Some(Answer { sum, time: begun.elapsed(), allocated_bytes: None })
    }
}

/// The figures of a program.
pub(crate) struct Column {
    pub(crate) name: &'static str,
    pub(crate) figures: BTreeMap<Figure, Samples>,
    /// The free pages that each of its steps finds.
    pub(crate) pages: Pages,
}

impl Column {
    pub(crate) fn new(name: &'static str) -> Self {
        Self { name, figures: BTreeMap::new(), pages: Pages::Any }
    }

    pub(crate) fn add(&mut self, figure: Figure, value: f64) {
        self.figures.entry(figure).or_default().push(value);
    }

    pub(crate) fn add_megabytes(&mut self, figure: Figure, bytes: u64) {
        self.add(figure, bytes as f64 / 1e6);
    }

    pub(crate) fn add_milliseconds(&mut self, figure: Figure, time: Duration) {
        self.add(figure, time.as_secs_f64() * 1e3);
    }

    /// Adds the elapsed time, and the CPU time if there is a figure for it.
    pub(crate) fn add_times(&mut self, figure: Figure, times: Times) {
        self.add_milliseconds(figure, times.elapsed);
        if let Some(cpu) = figure.cpu() {
            self.add_milliseconds(cpu, times.cpu);
        }
    }

    /// Compresses and uploads the `files` that a rival has written in `writing`. Adds the times of both steps
    /// together as `figure`, and the sizes.
    pub(crate) fn add_upload(&mut self, figure: Figure, writing: Times, files: &[PathBuf]) -> Result<()> {
        let [share, written, compressed] = match figure {
            Figure::Build => [Figure::BuildUpload, Figure::SnapshotWritten, Figure::Snapshot],
            _ => [Figure::PublishUpload, Figure::Delta, Figure::DeltaCompressed],
        };
        let bytes = files.iter().map(|file| Ok(file.metadata()?.len())).sum::<Result<u64>>()?;
        let store = tempfile::tempdir()?;
        let (uploaded, times) = self.measure(share, || upload(files, store.path()));
        self.add_times(
            figure,
            Times { elapsed: writing.elapsed + times.elapsed, cpu: writing.cpu + times.cpu },
        );
        self.add_milliseconds(share, times.cpu);
        self.add_megabytes(written, bytes);
        self.add_megabytes(compressed, uploaded?);
        Ok(())
    }

    /// Prepares the free pages for the step that `figure` measures.
    pub(crate) fn prepare(&self, figure: Figure) {
        match figure {
            Figure::Build => self.pages.before_publishing(),
            Figure::Back => {}
            _ => self.pages.before_step(),
        }
    }

    /// Returns the times of the step that `figure` measures, without adding them.
    pub(crate) fn measure<T>(&self, figure: Figure, work: impl FnOnce() -> T) -> (T, Times) {
        self.prepare(figure);
        cost::time(work)
    }

    /// Adds the times that `work` takes.
    pub(crate) fn time<T>(&mut self, figure: Figure, work: impl FnOnce() -> T) -> T {
        let (result, times) = self.measure(figure, work);
        self.add_times(figure, times);
        result
    }

    pub(crate) fn median(&self, figure: Figure) -> Option<f64> {
        self.figures.get(&figure).map(Samples::median)
    }
}

/// Returns the size of files after the compression that Hollowcast uses.
pub(crate) fn compressed_bytes(files: &[PathBuf]) -> Result<u64> {
    files.iter().map(|file| Ok(zstd::encode_all(File::open(file)?, 1)?.len() as u64)).sum()
}
