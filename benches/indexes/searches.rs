//! Measures searches and ordered scans, next to lookups by key. Each of them reads the year of its records.

use std::hint::black_box;
use std::time::Instant;

use hollowcast::Consumer;
use hollowcast_measure::generator::{Live, Movie, Stream};
use hollowcast_measure::lookups::sum_of_answers;
use hollowcast_measure::movies_capnp::movie;
use hollowcast_measure::report::{Report, Samples};

use super::{DELTAS, ROUNDS};

/// The number of lookups of each figure in each round.
const LOOKUPS: u32 = 1_000_000;

/// Measured work: the number of records that it reads, and a function that returns the sum of their years.
type Work<'w> = (usize, &'w dyn Fn() -> u64);

pub fn measure(consumer: &Consumer, live: &Live, report: &mut Report) -> anyhow::Result<()> {
    Report::heading(&format!("Searches in the large dataset after {DELTAS} deltas, per record"));
    let (state, movies) = (&*consumer.state(), consumer.table::<movie::Owned, u32>()?);
    let by_title = consumer.index::<movie::Owned, String>("title")?;
    let by_genre = consumer.index::<movie::Owned, String>("genres")?;
    let years = consumer.sorted_index::<movie::Owned, u16>("year")?;
    let ordered = consumer.sorted_index::<movie::Owned, String>("titles")?;

    let (ids, joined) = sample(live);
    let (places, length) = ((0..LOOKUPS).collect::<Vec<_>>(), joined.len() / ids.len());
    let title = |place: u32| &joined[place as usize * length..][..length];
    let keys = |depend| sum_of_answers(&ids, depend, |id| movies.get(state, id).map_or(0, year));
    let titles =
        |depend| sum_of_answers(&places, depend, |at| by_title.get(state, title(at)).map_or(0, year));
    let all_titles = || sum_of_answers(&places, false, |at| by_title.find(state, title(at)).map(year).sum());
    anyhow::ensure!([titles(false), all_titles()] == [keys(false); 2], "titles and keys find other movies");

    compare("first match by title, isolated", (ids.len(), &|| titles(true)), &|| keys(true), report);
    let (all, dramas) = (live.ids().len(), by_genre.find(state, "Drama").count());
    let figures: [(&str, Work<'_>); 6] = [
        ("first match by title, in a loop", (ids.len(), &|| titles(false))),
        ("all matches by title, in a loop", (ids.len(), &all_titles)),
        ("all matches by genre", (dramas, &|| sum(by_genre.find(state, "Drama")))),
        ("ordered scan by year", (all, &|| sum(years.iter(state)))),
        ("ordered scan by year, descending", (all, &|| sum(years.iter(state).rev()))),
        ("ordered scan by title, in a fourth index", (all, &|| sum(ordered.iter(state)))),
    ];
    for (name, work) in figures {
        compare(name, work, &|| keys(false), report);
    }
    Ok(())
}

/// Returns the ids of random movies, and their titles in one text. All titles have the same length.
fn sample(live: &Live) -> (Vec<u32>, String) {
    let (records, mut stream) = (live.records().collect::<Vec<_>>(), Stream::new(7));
    let drawn = (0..LOOKUPS).map(|_| records[stream.below(records.len() as u64) as usize]);
    drawn.map(|(id, version)| (id, Movie::new(id, version).title)).unzip()
}

/// Measures `work` and `lookups` in turns.
fn compare(name: &str, work: Work<'_>, lookups: &dyn Fn() -> u64, report: &mut Report) {
    let mut figures = [work, (LOOKUPS as usize, lookups)].map(|work| (work, Samples::default()));
    for _ in 0..ROUNDS {
        for ((records, run), samples) in &mut figures {
            let started = Instant::now();
            black_box(run());
            samples.push(started.elapsed().as_nanos() as f64 / *records as f64);
        }
    }
    report.add(name, "ns", &figures[0].1, Some(("a lookup by key", &figures[1].1)));
}

/// Uses a loop as most programs do, because `Iterator::sum` takes a shortcut through nested iterators.
fn sum<'s>(movies: impl Iterator<Item = movie::Reader<'s>>) -> u64 {
    let mut sum = 0;
    for movie in movies {
        sum += year(movie);
    }
    sum
}

#[inline(always)]
fn year(movie: movie::Reader<'_>) -> u64 {
    movie.get_year().into()
}
