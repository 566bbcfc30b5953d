//! LMDB with a tree of packed movies by key, and a tree of keys by title.

use std::ops::Bound;
use std::path::Path;

use anyhow::Result;
use heed::byteorder::BigEndian;
use heed::types::{Bytes, U32};
use heed::{CommitOrAbort, Env, EnvFlags, EnvOpenOptions, PutFlags, RoTxn};
use hollowcast_measure::generator::Movie;

use super::file::{Database, sorted_titles};
use crate::packed;
use crate::program::{Answer, Reader};
use crate::workload::{Changes, Questions, RANGE, last_byte};

pub(super) struct Lmdb(Env);

struct Trees<'e> {
    movies: heed::Database<'e, U32<BigEndian>, Bytes>,
    titles: heed::Database<'e, Bytes, U32<BigEndian>>,
}

impl Lmdb {
    fn trees(&self) -> Result<Trees<'_>> {
        let created = self.0.create_databases_and_commit(self.0.write_txn()?, |opener, writer| {
            let movies = opener.create_database(writer, Some("movies"))?;
            let titles = opener.create_database(writer, Some("titles"))?;
            heed::Result::Ok(CommitOrAbort::<_, ()>::Commit((movies, titles)))
        });
        let (movies, titles) = created?.unwrap_commit();
        Ok(Trees { movies, titles })
    }
}

impl Database for Lmdb {
    const NAME: &'static str = "LMDB";
    type Writer = ();

    fn create((): &mut (), file: &Path, movies: &[Movie]) -> Result<()> {
        let database = Self::open(file)?;
        let (trees, mut writer) = (database.trees()?, database.0.write_txn()?);
        for movie in movies {
            trees.movies.put_with_flags(&mut writer, PutFlags::APPEND, &movie.id, &packed::movie(movie))?;
        }
        for (title, id) in sorted_titles(movies) {
            trees.titles.put_with_flags(&mut writer, PutFlags::APPEND, title, &id)?;
        }
        Ok(writer.commit()?)
    }

    fn change((): &mut (), file: &Path, changes: &Changes) -> Result<()> {
        let database = Self::open(file)?;
        let (trees, mut writer) = (database.trees()?, database.0.write_txn()?);
        for movie in &changes.before {
            trees.titles.delete(&mut writer, movie.title.as_bytes())?;
        }
        for id in &changes.removed {
            trees.movies.delete(&mut writer, id)?;
        }
        for movie in &changes.upserts {
            trees.movies.put(&mut writer, &movie.id, &packed::movie(movie))?;
            trees.titles.put(&mut writer, movie.title.as_bytes(), &movie.id)?;
        }
        Ok(writer.commit()?)
    }

    fn open(file: &Path) -> Result<Self> {
        // SAFETY: the file is in a private folder, and only this environment changes it while it is open.
        let environment = unsafe {
            EnvOpenOptions::new().map_size(64 << 30).max_dbs(2).flags(EnvFlags::NO_SUB_DIR).open(file)?
        };
        Ok(Self(environment))
    }

    fn answer(&self, questions: &Questions) -> Result<Option<Answer>> {
        let (trees, transaction) = (self.trees()?, self.0.read_txn()?);
        Ok(View { trees, transaction: &transaction }.answer(questions))
    }
}

struct View<'t> {
    trees: Trees<'t>,
    transaction: &'t RoTxn<'t>,
}

impl View<'_> {
    fn movie(&self, id: u32) -> &[u8] {
        self.trees.movies.get(self.transaction, &id).ok().flatten().expect("the key exists")
    }
}

impl Reader for View<'_> {
    fn year(&mut self, id: u32) -> u16 {
        packed::year(self.movie(id))
    }

    fn title(&mut self, id: u32) -> u8 {
        last_byte(packed::title(self.movie(id)))
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        self.year(
            self.trees
                .titles
                .get(self.transaction, title.as_bytes())
                .ok()
                .flatten()
                .expect("the title exists"),
        )
    }

    fn years_from(&mut self, title: &str) -> Option<u64> {
        let range = (Bound::Included(title.as_bytes()), Bound::Unbounded);
        let entries = self.trees.titles.range(self.transaction, &range).expect("the file is intact");
        Some(entries.take(RANGE).flatten().map(|(_, id)| u64::from(self.year(id))).sum())
    }

    fn all_years(&mut self) -> u64 {
        let entries = self.trees.movies.iter(self.transaction).expect("the file is intact");
        entries.flatten().map(|(_, movie)| u64::from(packed::year(movie))).sum()
    }
}
