//! A consumer in this process, with plain or packed rows and no index.

use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use hollowcast::consumer::Packing;
use hollowcast::{Consumer, Dataset};
use hollowcast_measure::dataset::consumer_builder;
use hollowcast_measure::generator::{Live, Movie, Stream};
use hollowcast_measure::lookups::sum_of_answers;
use hollowcast_measure::movies_capnp::movie;
use tokio::runtime::Runtime;

use crate::pages::resident_bytes;
use crate::program::Answer;
use crate::workload::last_byte;

/// What is read of a movie.
#[derive(Clone, Copy)]
pub(super) enum Lookup {
    Year,
    Title,
    /// The year, by a reader that names no fields and so unpacks all.
    YearOfWhole,
    Whole,
}

impl Lookup {
    /// Returns random keys, and the sum of the right answers.
    pub(super) fn draw(self, live: &Live, count: usize, random: &mut Stream) -> (Vec<u32>, u64) {
        let all = live.ids();
        let ids: Vec<_> = (0..count).map(|_| all[random.below(all.len() as u64) as usize]).collect();
        let sum = ids.iter().map(|id| self.of(&Movie::new(*id, live.version(*id)))).sum();
        (ids, sum)
    }

    /// Returns the right answer.
    pub(super) fn of(self, movie: &Movie) -> u64 {
        let (year, title) = (u64::from(movie.year), u64::from(last_byte(movie.title.as_bytes())));
        let genres = movie.genres.iter().map(|genre| u64::from(last_byte(genre.as_bytes())));
        let ratings = movie.ratings.iter().map(|of| rating(of.user_id, of.score, of.timestamp));
        match self {
            Self::Year | Self::YearOfWhole => year,
            Self::Title => title,
            Self::Whole => year + title + genres.chain(ratings).sum::<u64>(),
        }
    }
}

pub(super) struct Reader {
    pub(super) consumer: Consumer,
    directory: PathBuf,
    runtime: Runtime,
}

impl Reader {
    /// Starts a consumer, and waits until it has packed its rows.
    pub(super) fn start(dataset: &Path, directory: PathBuf, is_packed: bool) -> Result<Self> {
        let (runtime, dataset) = (Runtime::new()?, Dataset::open(dataset)?);
        let consumer = runtime.block_on(consumer_builder(&dataset, &directory).packed(is_packed).start())?;
        wait_while("packing", || Ok(consumer.packing() == Some(Packing::Running)))?;
        Ok(Self { consumer, directory, runtime })
    }

    /// Moves to the next version, and returns the time that this took.
    pub(super) fn refresh(&self) -> Result<Duration> {
        let begun = Instant::now();
        let refresh = self.runtime.block_on(self.consumer.refresh())?;
        ensure!(refresh.to.0 == refresh.from.0 + 1, "the refresh did not take one step: {refresh:?}");
        Ok(begun.elapsed())
    }

    /// Returns the bytes of all files in the state directory that are in the page cache.
    pub(super) fn resident_bytes(&self) -> Result<u64> {
        Ok(resident_bytes(&self.directory)?)
    }

    /// Looks up movies, each after the one before has ended. Plain rows are read in place.
    pub(super) fn answer(&self, lookup: Lookup, ids: &[u32]) -> Result<Answer> {
        let (state, table) = (self.consumer.state(), self.consumer.table::<movie::Owned, u32>()?);
        let mut reader = match lookup {
            Lookup::Year => table.reader().only(["year"])?,
            Lookup::Title => table.reader().only(["title"])?,
            Lookup::YearOfWhole | Lookup::Whole => table.reader(),
        };
        // Each use has its own loop, without a call or a choice within it.
        macro_rules! sum {
            ($read:expr) => {
                match self.consumer.packing() {
                    Some(_) => sum_of_answers(ids, true, |id| reader.get(&state, id).map_or(0, $read)),
                    None => sum_of_answers(ids, true, |id| table.get(&state, id).map_or(0, $read)),
                }
            };
        }
        let begun = Instant::now();
        let sum = match lookup {
            Lookup::Year | Lookup::YearOfWhole => sum!(|movie| movie.get_year().into()),
            Lookup::Title => sum!(title),
            Lookup::Whole => sum!(whole),
        };
        Ok(Answer { sum, time: begun.elapsed(), allocated_bytes: None })
    }
}

/// Asks again and again, for at most ten minutes.
pub(super) fn wait_while(work: &str, mut is_running: impl FnMut() -> Result<bool>) -> Result<()> {
    let begun = Instant::now();
    while is_running()? {
        ensure!(begun.elapsed().as_secs() < 600, "{work} has not ended within ten minutes");
        sleep(Duration::from_millis(20));
    }
    Ok(())
}

fn title(movie: movie::Reader<'_>) -> u64 {
    last_byte(movie.get_title().expect("each movie has a title").as_bytes()).into()
}

fn whole(movie: movie::Reader<'_>) -> u64 {
    let genres = movie.get_genres().expect("it is a list").iter();
    let genres = genres.map(|genre| u64::from(last_byte(genre.expect("it is a text").as_bytes())));
    let ratings = movie.get_ratings().expect("it is a list").iter();
    let ratings = ratings.map(|of| rating(of.get_user_id(), of.get_score(), of.get_timestamp()));
    u64::from(movie.get_year()) + title(movie) + genres.sum::<u64>() + ratings.sum::<u64>()
}

fn rating(user: u32, score: f32, timestamp: u64) -> u64 {
    u64::from(user) + u64::from(score.to_bits()) + timestamp
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use hollowcast_measure::dataset::Setup;

    use super::*;

    #[test]
    fn both_forms_answer_rightly_and_are_resident_with_their_own_size() -> Result<()> {
        // The usual folder for temporary files may be on tmpfs.
        let folder = tempfile::tempdir_in(std::env::current_exe()?.with_file_name(""))?;
        let runtime = Runtime::new()?;
        let mut setup = runtime.block_on(Setup::<Movie>::new(20_000, folder.path(), u64::MAX))?;
        runtime.block_on(setup.full())?;
        for (is_packed, record_bytes) in [(false, 145..170), (true, 50..70)] {
            let directory = folder.path().join(is_packed.to_string());
            let reader = Reader::start(&folder.path().join("store/movies"), directory, is_packed)?;
            for lookup in [Lookup::Year, Lookup::Title, Lookup::YearOfWhole, Lookup::Whole] {
                let (ids, expected) = lookup.draw(&setup.live, 2000, &mut Stream::new(1));
                assert_eq!(reader.answer(lookup, &ids)?.sum, expected);
            }
            let found = reader.resident_bytes()? / 20_000;
            assert!(record_bytes.contains(&found), "{found} bytes a record");
        }
        Ok(())
    }
}
