//! Derived structs beside generated code, with the same movies.

use std::hint::black_box;
use std::time::Instant;

use anyhow::{Result, ensure};
use hollowcast::{Record, Schema, State};
use hollowcast_measure::dataset::{Setup, consumer_builder};
use hollowcast_measure::generator::{self, Stream};
use hollowcast_measure::lookups::sum_of_answers;
use hollowcast_measure::movies_capnp::movie;
use hollowcast_measure::report::Samples;
use rayon::prelude::*;

use crate::form::Form;
use crate::workload::last_byte;

#[derive(Record)]
struct Movie<'a> {
    #[hollowcast(key)]
    id: u32,
    title: String,
    year: u16,
    genres: Vec<&'a str>,
    ratings: [Rating; 5],
}

#[derive(Record)]
#[serde(rename_all = "camelCase")]
struct Rating {
    user_id: u32,
    score: f32,
    timestamp: u64,
}

#[derive(Record)]
#[hollowcast(name = "Movie")]
struct Heading {
    year: u16,
    title: String,
}

/// The same fields, as a program with plain rows can borrow them.
#[derive(Record)]
#[hollowcast(name = "Movie")]
struct BorrowedHeading<'a> {
    year: u16,
    title: &'a str,
}

impl From<generator::Movie> for Movie<'_> {
    fn from(generator::Movie { id, title, year, genres, ratings }: generator::Movie) -> Self {
        let ratings =
            ratings.map(|it| Rating { user_id: it.user_id, score: it.score, timestamp: it.timestamp });
        Self { id, title, year, genres, ratings }
    }
}

pub(crate) fn measure(records: u32, rounds: u32) -> Result<String> {
    let [packed, plain] = Form::ALL.map(|form| rows(records, rounds, form));
    Ok(format!("| | generated code | derived struct | ratio |\n|---|--:|--:|--:|\n{}{}", packed?, plain?))
}

/// Both ways take turns, and must publish the same records.
#[tokio::main]
async fn rows(records: u32, rounds: u32, form: Form) -> Result<String> {
    let movies: Vec<_> = (0..records).map(|id| generator::Movie::new(id, 0)).collect();
    let own: Vec<_> = (0..records).map(|id| Movie::from(generator::Movie::new(id, 0))).collect();
    let [mut publishing, mut lookups] = <[[Samples; 2]; 2]>::default();
    let (mut random, mut fingerprint) = (Stream::new(7), None);
    for is_derived in (0..rounds).flat_map(|_| [false, true]) {
        let folder = tempfile::tempdir()?;
        let mut setup =
            Setup::<generator::Movie>::with(0, folder.path(), |producer| form.producer(producer)).await?;
        let begun = Instant::now();
        if is_derived {
            setup.producer.set_schema(Schema::default());
            setup.producer.declare::<Movie>()?;
        }
        let cycle = setup.producer.cycle(|writer| match is_derived {
            true => own.par_iter().try_for_each(|movie| writer.add_record(movie)),
            false => {
                movies.par_iter().try_for_each(|movie| writer.add::<movie::Owned>(|to| movie.write_to(to)))
            }
        });
        cycle.await?;
        publishing[usize::from(is_derived)].push(begun.elapsed().as_secs_f64() * 1e3);
        let found = setup.producer.state().fingerprint();
        ensure!(*fingerprint.get_or_insert(found) == found, "the records differ");
        if !is_derived {
            let builder = consumer_builder(&setup.dataset, &folder.path().join("consumer"));
            let consumer = builder.packed(form.is_packed()).record::<Heading>().start().await?;
            let (state, table) = (consumer.state(), consumer.table::<movie::Owned, u32>()?);
            let mut reader = table.reader().only(["year", "title"])?;
            let read = |movie: movie::Reader<'_>| {
                Some(answer(movie.get_year(), movie.get_title().ok()?.to_str().ok()?))
            };
            for _ in 0..3 {
                lookups[0].push(time(&movies, &mut random, &state, |state, id| match form {
                    Form::Packed => read(reader.get(state, id)?),
                    Form::Plain => read(table.get(state, id)?),
                })?);
                lookups[1].push(time(&movies, &mut random, &state, |state, id| match form {
                    Form::Packed => {
                        state.get(id).ok()?.map(|movie: Heading| answer(movie.year, &movie.title))
                    }
                    Form::Plain => {
                        state.get(id).ok()?.map(|movie: BorrowedHeading| answer(movie.year, movie.title))
                    }
                })?);
            }
        }
    }
    let rows =
        [("number and text by key, isolated", "ns", lookups), ("publish all records", "ms", publishing)];
    let rows = rows.map(|(name, unit, samples)| {
        let [generated, derived] = samples.each_ref().map(Samples::median);
        format!(
            "| {name}{}, {unit} | {generated:.0} | {derived:.0} | {:.2} |\n",
            form.suffix(),
            derived / generated
        )
    });
    Ok(rows.concat())
}

#[inline(always)]
fn answer(year: u16, title: &str) -> u64 {
    u64::from(year) + u64::from(last_byte(title.as_bytes()))
}

/// Returns the nanoseconds of a lookup that waits for the one before it, and checks the answers.
fn time(
    movies: &[generator::Movie],
    random: &mut Stream,
    state: &State,
    mut look_up: impl FnMut(&State, u32) -> Option<u64>,
) -> Result<f64> {
    let ids: Vec<_> = (0..movies.len() / 10).map(|_| random.below(movies.len() as u64) as u32).collect();
    let (state, begun) = (black_box(state), Instant::now());
    let sum = sum_of_answers(&ids, true, |id| look_up(state, id).expect("the movie exists"));
    let nanoseconds = begun.elapsed().as_nanos() as f64 / ids.len() as f64;
    let expected = ids.iter().map(|id| &movies[*id as usize]).map(|movie| answer(movie.year, &movie.title));
    ensure!(sum == expected.sum::<u64>(), "the answers are wrong");
    Ok(nanoseconds)
}
