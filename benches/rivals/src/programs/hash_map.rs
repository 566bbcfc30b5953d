//! Structs in hash maps, with a fast hash function. Nothing is stored or parsed, and no thread may read during a refresh.

use std::path::Path;

use anyhow::Result;
use hashbrown::HashMap;
use hollowcast_measure::generator::Movie;

use crate::figure::Figure;
use crate::program::{Answer, Column, Program, Reader};
use crate::workload::{Changes, Questions, last_byte};

#[derive(Default)]
pub(super) struct Maps {
    movies: HashMap<u32, Movie>,
    titles: HashMap<String, u32>,
}

impl Maps {
    fn upsert(&mut self, movies: &[Movie]) {
        self.movies.extend(movies.iter().map(|movie| (movie.id, movie.clone())));
        self.titles.extend(movies.iter().map(|movie| (movie.title.clone(), movie.id)));
    }
}

impl Program for Maps {
    fn name(&self) -> &'static str {
        "HashMap"
    }

    fn begin(&mut self, _: &Path, movies: &[Movie], column: &mut Column) -> Result<()> {
        *self = Self::default();
        column.time(Figure::Start, || self.upsert(movies));
        let titles: usize = movies.iter().map(|movie| movie.title.len()).sum();
        let genres: usize = movies.iter().map(|movie| size_of_val(&*movie.genres)).sum();
        let (records, index) =
            (self.movies.allocation_size() + titles + genres, self.titles.allocation_size() + titles);
        column.add(Figure::Memory, records as f64 / movies.len() as f64);
        column.add(Figure::MemoryIndexed, (records + index) as f64 / movies.len() as f64);
        Ok(())
    }

    fn change(&mut self, changes: &Changes, column: &mut Column) -> Result<()> {
        column.time(Figure::Refresh, || {
            for movie in &changes.before {
                self.titles.remove(&movie.title);
            }
            changes.removed.iter().for_each(|id| drop(self.movies.remove(id)));
            self.upsert(&changes.upserts);
        });
        Ok(())
    }

    fn answer(&mut self, questions: &Questions) -> Result<Option<Answer>> {
        Ok(Reader::answer(self, questions))
    }
}

impl Reader for Maps {
    #[inline(always)]
    fn year(&mut self, id: u32) -> u16 {
        self.movies[&id].year
    }

    fn title(&mut self, id: u32) -> u8 {
        last_byte(self.movies[&id].title.as_bytes())
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        self.year(self.titles[title])
    }

    fn years_from(&mut self, _: &str) -> Option<u64> {
        None
    }

    fn all_years(&mut self) -> u64 {
        self.movies.values().map(|movie| u64::from(movie.year)).sum()
    }
}
