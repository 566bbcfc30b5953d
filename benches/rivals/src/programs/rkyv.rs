//! Hash maps that rkyv archives in a file. The reader maps and validates it, and reads in place. Each version is written anew.

use std::collections::HashMap;
use std::fs::File;
use std::io::Write;
use std::path::Path;

use anyhow::Result;
use hashbrown::DefaultHashBuilder;
use hollowcast_measure::generator;
use memmap2::Mmap;
use rkyv::rancor::Error;
use rkyv::{Archive, Serialize};

use super::file::Database;
use crate::program::{Answer, Reader};
use crate::workload::{Changes, Questions, last_byte};

/// A file that was validated.
pub(super) struct Rkyv(Mmap);

#[derive(Archive, Serialize, Default)]
pub(super) struct Maps {
    movies: HashMap<u32, Movie, DefaultHashBuilder>,
    titles: HashMap<String, u32, DefaultHashBuilder>,
}

#[derive(Archive, Serialize)]
pub(super) struct Movie {
    title: String,
    year: u16,
    genres: Vec<String>,
    ratings: Vec<(u32, f32, u64)>,
}

impl Maps {
    fn upsert_and_write(&mut self, movies: &[generator::Movie], file: &Path) -> Result<()> {
        self.movies.extend(movies.iter().map(|movie| {
            let genres = movie.genres.iter().copied().map(str::to_owned).collect();
            let ratings = movie.ratings.map(|rating| (rating.user_id, rating.score, rating.timestamp)).into();
            (movie.id, Movie { title: movie.title.clone(), year: movie.year, genres, ratings })
        }));
        self.titles.extend(movies.iter().map(|movie| (movie.title.clone(), movie.id)));
        let mut file = File::create(file)?;
        file.write_all(&rkyv::to_bytes::<Error>(&*self)?)?;
        Ok(file.sync_data()?)
    }
}

impl Database for Rkyv {
    const NAME: &'static str = "rkyv";
    type Writer = Maps;

    fn create(maps: &mut Maps, file: &Path, movies: &[generator::Movie]) -> Result<()> {
        maps.upsert_and_write(movies, file)
    }

    fn change(maps: &mut Maps, file: &Path, changes: &Changes) -> Result<()> {
        changes.before.iter().for_each(|movie| _ = maps.titles.remove(&movie.title));
        changes.removed.iter().for_each(|id| _ = maps.movies.remove(id));
        maps.upsert_and_write(&changes.upserts, file)
    }

    fn open(file: &Path) -> Result<Self> {
        // SAFETY: the file is the reader's copy in a private folder, and is never written again.
        let map = unsafe { Mmap::map(&File::open(file)?)? };
        rkyv::access::<ArchivedMaps, Error>(&map)?;
        Ok(Self(map))
    }

    fn answer(&self, questions: &Questions) -> Result<Option<Answer>> {
        // SAFETY: `open` has validated the bytes.
        let mut maps = unsafe { rkyv::access_unchecked::<ArchivedMaps>(&self.0) };
        Ok(Reader::answer(&mut maps, questions))
    }
}

impl ArchivedMaps {
    #[inline(always)]
    fn movie(&self, id: u32) -> &ArchivedMovie {
        self.movies.get(&rkyv::Archived::<u32>::from_native(id)).expect("the key exists")
    }
}

impl Reader for &ArchivedMaps {
    #[inline(always)]
    fn year(&mut self, id: u32) -> u16 {
        self.movie(id).year.to_native()
    }

    fn title(&mut self, id: u32) -> u8 {
        last_byte(self.movie(id).title.as_bytes())
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        self.year(self.titles.get(title).expect("the title exists").to_native())
    }

    fn years_from(&mut self, _: &str) -> Option<u64> {
        None
    }

    fn all_years(&mut self) -> u64 {
        self.movies.values().map(|movie| u64::from(movie.year.to_native())).sum()
    }
}
