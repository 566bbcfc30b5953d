//! `SQLite` with a mapped file and prepared statements. The lists of a movie are packed into one column.

use std::path::Path;

use anyhow::Result;
use hollowcast_measure::generator::Movie;
use rusqlite::{Connection, OpenFlags, Statement};

use super::file::Database;
use crate::packed;
use crate::program::{Answer, Reader};
use crate::workload::{Changes, Questions, RANGE, last_byte};

pub(super) struct Sqlite(Connection);

impl Database for Sqlite {
    const NAME: &'static str = "SQLite";
    type Writer = ();

    fn create((): &mut (), file: &Path, movies: &[Movie]) -> Result<()> {
        let writer = begin_writing(file)?;
        writer.execute_batch(
            "CREATE TABLE movies (id INTEGER PRIMARY KEY, year INTEGER, title TEXT, lists BLOB)",
        )?;
        upsert(&writer, movies)?;
        Ok(writer.execute_batch("CREATE INDEX titles ON movies (title); COMMIT")?)
    }

    fn change((): &mut (), file: &Path, changes: &Changes) -> Result<()> {
        let writer = begin_writing(file)?;
        upsert(&writer, &changes.upserts)?;
        let mut delete = writer.prepare("DELETE FROM movies WHERE id = ?")?;
        changes.removed.iter().try_for_each(|id| delete.execute([id]).map(drop))?;
        Ok(writer.execute_batch("COMMIT")?)
    }

    fn open(file: &Path) -> Result<Self> {
        let reader = Connection::open_with_flags(
            file,
            OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX,
        )?;
        reader.execute_batch("PRAGMA mmap_size = 2000000000; BEGIN")?;
        Ok(Self(reader))
    }

    fn answer(&self, questions: &Questions) -> Result<Option<Answer>> {
        let range = format!("SELECT year FROM movies WHERE title >= ? ORDER BY title LIMIT {RANGE}");
        let mut statements = Statements {
            year: self.0.prepare("SELECT year FROM movies WHERE id = ?")?,
            title: self.0.prepare("SELECT title FROM movies WHERE id = ?")?,
            year_by_title: self.0.prepare("SELECT year FROM movies WHERE title = ?")?,
            years_from: self.0.prepare(&format!("SELECT sum(year) FROM ({range})"))?,
            all_years: self.0.prepare("SELECT sum(year) FROM movies")?,
        };
        Ok(statements.answer(questions))
    }
}

fn begin_writing(file: &Path) -> Result<Connection> {
    let writer = Connection::open(file)?;
    writer.execute_batch("PRAGMA journal_mode = OFF; PRAGMA cache_size = -1000000; BEGIN")?;
    Ok(writer)
}

fn upsert(writer: &Connection, movies: &[Movie]) -> Result<()> {
    let mut insert = writer.prepare("INSERT OR REPLACE INTO movies VALUES (?, ?, ?, ?)")?;
    let mut lists = Vec::new();
    for movie in movies {
        lists.clear();
        packed::push_lists(&mut lists, movie);
        insert.execute((movie.id, movie.year, &movie.title, &lists))?;
    }
    Ok(())
}

struct Statements<'c> {
    year: Statement<'c>,
    title: Statement<'c>,
    year_by_title: Statement<'c>,
    years_from: Statement<'c>,
    all_years: Statement<'c>,
}

impl Reader for Statements<'_> {
    fn year(&mut self, id: u32) -> u16 {
        self.year.query_row([id], |row| row.get(0)).expect("the key exists")
    }

    fn title(&mut self, id: u32) -> u8 {
        self.title.query_row([id], |row| Ok(last_byte(row.get_ref(0)?.as_bytes()?))).expect("the key exists")
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        self.year_by_title.query_row([title], |row| row.get(0)).expect("the title exists")
    }

    fn years_from(&mut self, title: &str) -> Option<u64> {
        Some(self.years_from.query_row([title], |row| row.get::<_, i64>(0)).expect("the title exists") as u64)
    }

    fn all_years(&mut self) -> u64 {
        self.all_years.query_row([], |row| row.get::<_, i64>(0)).expect("there are movies") as u64
    }
}
