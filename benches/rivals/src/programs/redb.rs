//! redb with a tree of packed movies by key, and a tree of keys by title.

use std::path::Path;

use anyhow::Result;
use hollowcast_measure::generator::Movie;
use redb::{
    AccessGuard, ReadOnlyDatabase, ReadOnlyTable, ReadableDatabase, ReadableTable, TableDefinition,
    WriteTransaction,
};

use super::file::{Database, sorted_titles};
use crate::packed;
use crate::program::{Answer, Reader};
use crate::workload::{Changes, Questions, RANGE, last_byte};

const MOVIES: TableDefinition<u32, &[u8]> = TableDefinition::new("movies");
const TITLES: TableDefinition<&[u8], u32> = TableDefinition::new("titles");

pub(super) struct Redb(ReadOnlyDatabase);

impl Database for Redb {
    const NAME: &'static str = "redb";

    fn create(file: &Path, movies: &[Movie]) -> Result<()> {
        let mut database = redb::Database::create(file)?;
        let writer = database.begin_write()?;
        upsert(&writer, movies)?;
        writer.commit()?;
        // The file grows in large steps.
        database.compact(redb::CompactionMode::Balanced)?;
        Ok(())
    }

    fn change(file: &Path, changes: &Changes) -> Result<()> {
        let database = redb::Database::open(file)?;
        let writer = database.begin_write()?;
        remove(&writer, changes)?;
        upsert(&writer, &changes.upserts)?;
        Ok(writer.commit()?)
    }

    fn open(file: &Path) -> Result<Self> {
        Ok(Self(ReadOnlyDatabase::open(file)?))
    }

    fn answer(&self, questions: &Questions) -> Result<Option<Answer>> {
        let transaction = self.0.begin_read()?;
        Ok(View { movies: transaction.open_table(MOVIES)?, titles: transaction.open_table(TITLES)? }
            .answer(questions))
    }
}

fn remove(writer: &WriteTransaction, changes: &Changes) -> Result<()> {
    let (mut movies, mut titles) = (writer.open_table(MOVIES)?, writer.open_table(TITLES)?);
    changes.before.iter().try_for_each(|movie| titles.remove(movie.title.as_bytes()).map(drop))?;
    Ok(changes.removed.iter().try_for_each(|id| movies.remove(id).map(drop))?)
}

fn upsert(writer: &WriteTransaction, new: &[Movie]) -> Result<()> {
    let (mut movies, mut titles) = (writer.open_table(MOVIES)?, writer.open_table(TITLES)?);
    new.iter().try_for_each(|movie| movies.insert(movie.id, &*packed::movie(movie)).map(drop))?;
    Ok(sorted_titles(new).into_iter().try_for_each(|(title, id)| titles.insert(title, id).map(drop))?)
}

struct View {
    movies: ReadOnlyTable<u32, &'static [u8]>,
    titles: ReadOnlyTable<&'static [u8], u32>,
}

impl View {
    fn movie(&self, id: u32) -> AccessGuard<'_, &'static [u8]> {
        self.movies.get(id).ok().flatten().expect("the key exists")
    }
}

impl Reader for View {
    fn year(&mut self, id: u32) -> u16 {
        packed::year(self.movie(id).value())
    }

    fn title(&mut self, id: u32) -> u8 {
        last_byte(packed::title(self.movie(id).value()))
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        let id = self.titles.get(title.as_bytes()).ok().flatten().expect("the title exists").value();
        self.year(id)
    }

    fn years_from(&mut self, title: &str) -> Option<u64> {
        let entries =
            self.titles.range(title.as_bytes()..).expect("the file is intact").take(RANGE).flatten();
        Some(entries.map(|(_, id)| u64::from(packed::year(self.movie(id.value()).value()))).sum())
    }

    fn all_years(&mut self) -> u64 {
        let entries = self.movies.iter().expect("the file is intact");
        entries.flatten().map(|(_, movie)| u64::from(packed::year(movie.value()))).sum()
    }
}
