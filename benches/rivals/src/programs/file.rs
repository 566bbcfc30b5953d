//! A database that is distributed as a file: the writer changes its own, and the reader copies and opens it.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::slice;
use std::time::{Duration, Instant};

use anyhow::Result;
use hollowcast_measure::generator::Movie;

use crate::figure::Figure;
use crate::program::{Answer, Column, Downloaded, Program};
use crate::workload::{Changes, Questions};

const FILE: &str = "movies";

/// A database in a single file, opened for reading.
pub(super) trait Database: Sized {
    const NAME: &'static str;
    /// What the writer keeps besides its file.
    type Writer: Default;

    /// Writes a new file in one transaction.
    fn create(writer: &mut Self::Writer, file: &Path, movies: &[Movie]) -> Result<()>;

    /// Changes the file in one transaction.
    fn change(writer: &mut Self::Writer, file: &Path, changes: &Changes) -> Result<()>;

    fn open(file: &Path) -> Result<Self>;

    /// Answers in one transaction.
    fn answer(&self, questions: &Questions) -> Result<Option<Answer>>;
}

pub(super) struct FileInBucket<D: Database> {
    writer: D::Writer,
    /// The file of the writer.
    original: PathBuf,
    version: u32,
    reader: Option<D>,
}

impl<D: Database> FileInBucket<D> {
    pub(super) fn new() -> Self {
        Self { writer: D::Writer::default(), original: PathBuf::new(), version: 0, reader: None }
    }

    /// The file of the reader.
    fn copy(&self) -> PathBuf {
        self.original.with_extension(self.version.to_string())
    }

    /// Copies and opens the next version, and returns its size.
    fn fetch(&mut self, figure: Figure, column: &mut Column) -> Result<u64> {
        self.version += 1;
        let reader = column.time(figure, || {
            fs::copy(&self.original, self.copy())?;
            D::open(&self.copy())
        })?;
        self.reader = Some(reader);
        // Otherwise the system would write the copy while the next program is measured.
        File::open(self.copy())?.sync_data()?;
        Ok(fs::metadata(&self.original)?.len())
    }
}

impl<D: Database> Program for FileInBucket<D> {
    fn name(&self) -> &'static str {
        D::NAME
    }

    fn begin(&mut self, folder: &Path, movies: &[Movie], column: &mut Column) -> Result<()> {
        self.original = folder.join(FILE);
        self.writer = D::Writer::default();
        let (result, times) =
            column.measure(Figure::Build, || D::create(&mut self.writer, &self.original, movies));
        result?;
        column.add_upload(Figure::Build, times, slice::from_ref(&self.original))?;
        let bytes = self.fetch(Figure::Start, column)?;
        column.add(Figure::MemoryIndexed, bytes as f64 / movies.len() as f64);
        Ok(())
    }

    fn change(&mut self, changes: &Changes, column: &mut Column) -> Result<()> {
        let before = self.copy();
        let (result, times) =
            column.measure(Figure::Publish, || D::change(&mut self.writer, &self.original, changes));
        result?;
        column.add_upload(Figure::Publish, times, slice::from_ref(&self.original))?;
        self.fetch(Figure::Refresh, column)?;
        column.time(Figure::Back, || D::open(&before))?;
        Ok(fs::remove_file(before)?)
    }

    fn answer(&mut self, questions: &Questions) -> Result<Option<Answer>> {
        self.reader.as_ref().expect("the program has begun").answer(questions)
    }
}

impl<D: Database> Downloaded for FileInBucket<D> {
    fn files(&self) -> Vec<PathBuf> {
        vec![self.original.clone()]
    }

    fn open(&mut self, folder: &Path) -> Result<Duration> {
        self.reader = None;
        let begun = Instant::now();
        self.reader = Some(D::open(&folder.join(FILE))?);
        Ok(begun.elapsed())
    }
}

/// Returns the entries of the index in their order, in which trees are built fastest.
pub(super) fn sorted_titles(movies: &[Movie]) -> Vec<(&[u8], u32)> {
    let mut titles: Vec<_> = movies.iter().map(|movie| (movie.title.as_bytes(), movie.id)).collect();
    titles.sort_unstable();
    titles
}
