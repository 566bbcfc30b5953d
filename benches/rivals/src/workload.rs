//! The records, changes and questions that all programs get, and the right answers.

use std::collections::BTreeMap;

use hollowcast_measure::dataset::CHANGED;
use hollowcast_measure::generator::{Live, Movie, Stream};

use crate::program::Reader;

/// The number of records in a range.
pub(crate) const RANGE: usize = 100;
/// The number of keys in a batch.
pub(crate) const BATCH: usize = 32;

/// The current movies, in plain maps.
pub(crate) struct Workload {
    live: Live,
    movies: BTreeMap<u32, Movie>,
    years: BTreeMap<String, u16>,
    random: Stream,
}

/// The difference between two versions.
pub(crate) struct Changes {
    pub(crate) upserts: Vec<Movie>,
    pub(crate) removed: Vec<u32>,
    /// The old records of updated and removed movies.
    pub(crate) before: Vec<Movie>,
}

/// A kind of question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Question {
    Key,
    KeyLoop,
    KeyBatch,
    KeyText,
    Index,
    Range,
    Scan,
}

impl Question {
    pub(crate) const ALL: [Self; 7] =
        [Self::Key, Self::KeyLoop, Self::KeyBatch, Self::KeyText, Self::Index, Self::Range, Self::Scan];
    /// The questions that the readers in other languages answer too.
    pub(crate) const BY_LANGUAGE: [Self; 2] = [Self::Key, Self::KeyText];
}

/// Random keys and titles that exist.
pub(crate) struct Questions {
    pub(crate) kind: Question,
    pub(crate) ids: Vec<u32>,
    pub(crate) titles: Vec<String>,
    all_records: usize,
}

impl Questions {
    /// Returns the titles at which ranges begin.
    pub(crate) fn ranges(&self) -> &[String] {
        &self.titles[..self.titles.len() / RANGE]
    }

    /// Returns the number of records that the answers read.
    pub(crate) fn records(&self) -> usize {
        if self.kind == Question::Scan { self.all_records } else { self.ids.len() }
    }
}

impl Workload {
    pub(crate) fn new(records: u32) -> Self {
        let movies: BTreeMap<_, _> = (0..records).map(|id| (id, Movie::new(id, 0))).collect();
        let years = movies.values().map(|movie| (movie.title.clone(), movie.year)).collect();
        Self { live: Live::new(records), movies, years, random: Stream::new(7) }
    }

    /// Returns all movies in the order of their keys, which suits trees best.
    pub(crate) fn movies(&self) -> Vec<Movie> {
        self.movies.values().cloned().collect()
    }

    pub(crate) fn movie(&self, id: u32) -> &Movie {
        &self.movies[&id]
    }

    /// Changes 1 % of the movies.
    pub(crate) fn change(&mut self) -> Changes {
        let change = self.live.change(CHANGED);
        let upserts: Vec<_> = change.upserts.iter().map(|(id, version)| Movie::new(*id, *version)).collect();
        let ids = upserts.iter().map(|movie| &movie.id).chain(&change.removed);
        let before: Vec<_> = ids.filter_map(|id| self.movies.remove(id)).collect();
        for movie in &before {
            self.years.remove(&movie.title);
        }
        self.years.extend(upserts.iter().map(|movie| (movie.title.clone(), movie.year)));
        self.movies.extend(upserts.iter().map(|movie| (movie.id, movie.clone())));
        Changes { upserts, removed: change.removed, before }
    }

    /// Draws new questions, about a tenth of the records.
    pub(crate) fn questions(&mut self, kind: Question) -> Questions {
        self.sample(kind, self.movies.len() / 10)
    }

    /// Draws `count` new questions.
    pub(crate) fn sample(&mut self, kind: Question, count: usize) -> Questions {
        let all = self.live.ids();
        let ids: Vec<_> = (0..count).map(|_| all[self.random.below(all.len() as u64) as usize]).collect();
        let titles = ids.iter().map(|id| self.movies[id].title.clone()).collect();
        Questions { kind, ids, titles, all_records: all.len() }
    }
}

impl Reader for Workload {
    fn year(&mut self, id: u32) -> u16 {
        self.movies[&id].year
    }

    fn title(&mut self, id: u32) -> u8 {
        last_byte(self.movies[&id].title.as_bytes())
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        self.years[title]
    }

    fn years_from(&mut self, title: &str) -> Option<u64> {
        Some(self.years.range(title.to_owned()..).take(RANGE).map(|(_, year)| u64::from(*year)).sum())
    }

    fn all_years(&mut self) -> u64 {
        self.years.values().copied().map(u64::from).sum()
    }
}

pub(crate) fn last_byte(text: &[u8]) -> u8 {
    text[text.len() - 1]
}
