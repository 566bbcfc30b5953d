//! Movies and people that refer to each other: `cargo run --release --example catalogue -- --movies 50000`.
//!
//! - A movie refers to its director and its cast by key. Following a reference is a lookup in the same state. The opposite direction, from a person
//!   to their movies, uses an index.
//! - A hash index finds the movies of a genre, and a sorted index those of a director in some years.
//! - The validator `DanglingReferences` refuses a version in which a reference leads to a missing record.
//! - Genres are a set and awards are a map. Both are stored in order, so that readers find an element by binary search.
//! - A consumer can load some of the types. It fetches nothing of the others.

mod films;
mod queries;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use clap::Parser;

use hollowcast::consumer::{ConsumerBuilder, Memory, Refresh, RefreshListener};
use hollowcast::producer::{CycleOutcome, DanglingReferences};
use hollowcast::{Consumer, Dataset, Producer, Schema, Store};

use generated::catalogue_capnp::{movie, person};
use queries::Queries;

#[path = "../generated"]
mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod catalogue_capnp;
}

#[derive(Parser)]
#[command(about = "Movies and people that refer to each other")]
struct Arguments {
    /// Number of generated movies besides the six real ones
    #[arg(long, default_value_t = 50_000)]
    movies: u32,
}

#[tokio::main]
async fn main() -> Result<()> {
    run(Arguments::parse().movies).await
}

async fn run(generated_movies: u32) -> Result<()> {
    let (dataset, mut producer) = publish(generated_movies).await?;
    let fetched = Arc::new(FetchedBytes::default());
    let consumer = Queries::declare_indexes(consumer(&dataset, &fetched)).start().await?;
    query(&consumer)?;
    reorder_genres(&mut producer).await?;
    println!("\nRemoving Peter Lorre fails:\n  {}", remove_lorre(&mut producer).await?);
    load_only_people(&dataset, fetched.get()).await?;
    producer.stop().await;
    Ok(())
}

async fn publish(generated_movies: u32) -> Result<(Dataset, Producer)> {
    let dataset = Store::memory().dataset("catalogue")?;
    let schema = Schema::builder().record::<movie::Owned>().record::<person::Owned>().build()?;
    let producer = Producer::builder(&dataset, schema).memory(Memory::Heap);
    let mut producer = producer.validator(DanglingReferences::default()).start().await?;
    producer.cycle(|writer| films::write_all(writer, generated_movies)).await?;
    Ok((dataset, producer))
}

fn consumer(dataset: &Dataset, fetched: &Arc<FetchedBytes>) -> ConsumerBuilder {
    Consumer::builder(dataset).memory(Memory::Heap).listener(fetched.clone())
}

/// Follows references in both directions, and searches indexes, sets and maps.
fn query(consumer: &Consumer) -> Result<()> {
    let (queries, state) = (Queries::new(consumer)?, consumer.read());
    println!("Casablanca, directed by {}, with", queries.director(&state, films::CASABLANCA)?);
    let started = Instant::now();
    let cast = queries.cast(&state, films::CASABLANCA)?;
    let lookups = started.elapsed();
    cast.iter().for_each(|(actor, character)| println!("  {actor} as {character}"));

    println!("\nMovies with {}", films::LORRE);
    let started = Instant::now();
    let movies = queries.movies_with(&state, films::LORRE)?;
    let search = started.elapsed();
    movies.iter().for_each(|(year, title)| println!("  {year} {title}"));
    println!(
        "\n{} lookups took {lookups:.1?}, the search among {} movies {search:.1?}",
        cast.len(),
        queries.movie_count(&state)
    );

    println!("{} movies are thrillers", queries.count_genre(&state, "thriller"));
    println!(
        "{} directed {:?} from 1920 to 1959",
        films::LANG,
        queries.directed(&state, films::LANG, 1920..1960)?
    );
    println!("Casablanca is a thriller: {}", queries.has_genre(&state, films::CASABLANCA, "thriller")?);
    let year = queries.award_year(&state, films::CASABLANCA, "Best Picture")?;
    println!("Casablanca was Best Picture of {}", year.context("the award is missing")?);
    Ok(())
}

/// Writes the elements of a set in another order, which is no change.
async fn reorder_genres(producer: &mut Producer) -> Result<()> {
    let outcome = producer.incremental(films::reorder_genres_of_casablanca).await?;
    let version = outcome.version();
    ensure!(
        matches!(outcome, CycleOutcome::Unchanged(_)),
        "another order of genres created version {version}"
    );
    println!("Its genres in another order are no change: the newest version is still {version}");
    Ok(())
}

/// Tries to remove an actor that movies refer to. Returns the error.
async fn remove_lorre(producer: &mut Producer) -> Result<String> {
    let removed = producer.incremental(|writer| writer.delete::<person::Owned, String>(films::LORRE)).await;
    let error = removed.err().context("a version with dangling references was published")?;
    Ok(error.to_string())
}

/// Starts a consumer that loads people and no movies.
async fn load_only_people(dataset: &Dataset, bytes_of_all: u64) -> Result<()> {
    let fetched = Arc::new(FetchedBytes::default());
    let consumer = consumer(dataset, &fetched).types(["Person"]).start().await?;
    let people = consumer.table::<person::Owned, String>()?.len(&consumer.read());
    println!("\n{people} people alone: fetched {} bytes instead of {bytes_of_all}", fetched.get());
    let error = consumer.table::<movie::Owned, u32>().err().context("the consumer has movies")?;
    println!("Reading movies fails: {error}");
    Ok(())
}

/// Counts the bytes that a consumer fetches.
#[derive(Default)]
struct FetchedBytes(AtomicU64);

impl FetchedBytes {
    fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

impl RefreshListener for FetchedBytes {
    fn refreshed(&self, refresh: &Refresh) {
        self.0.fetch_add(refresh.fetched_bytes, Ordering::Relaxed);
    }

    fn failed(&self, _error: &hollowcast::Error) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn runs_with_and_without_generated_movies() {
        run(0).await.unwrap();
        run(50).await.unwrap();
    }

    #[tokio::test]
    async fn queries_find_the_facts() {
        let (dataset, producer) = publish(20).await.unwrap();
        let consumer = Queries::declare_indexes(consumer(&dataset, &Arc::default())).start().await.unwrap();
        let (queries, state) = (Queries::new(&consumer).unwrap(), consumer.read());
        assert_eq!(queries.director(&state, films::CASABLANCA).unwrap(), "Michael Curtiz");
        let cast = queries.cast(&state, films::CASABLANCA).unwrap();
        assert_eq!(cast.len(), 4);
        assert!(cast.contains(&("Claude Rains".into(), "Louis Renault".into())), "{cast:?}");
        let movies = queries.movies_with(&state, films::LORRE).unwrap();
        let expected = [(1931, "M"), (1941, "The Maltese Falcon"), (1942, "Casablanca")];
        assert_eq!(movies, expected.map(|(year, title)| (year, title.to_owned())));
        assert!(queries.movies_with(&state, "nobody").unwrap().is_empty());
        assert_eq!(queries.directed(&state, films::LANG, 1920..1960).unwrap(), ["M", "Metropolis"]);
        assert_eq!(queries.directed(&state, films::LANG, 1920..1931).unwrap(), ["Metropolis"]);
        assert_eq!(queries.count_genre(&state, "crime"), 2);
        assert!(queries.has_genre(&state, films::CASABLANCA, "war").unwrap());
        assert_eq!(queries.award_year(&state, films::CASABLANCA, "Best Picture").unwrap(), Some(1944));
        assert_eq!(queries.award_year(&state, films::CASABLANCA, "Best Actress").unwrap(), None);
        producer.stop().await;
    }

    #[tokio::test]
    async fn a_person_in_a_movie_cannot_be_removed() {
        let (_dataset, mut producer) = publish(0).await.unwrap();
        let error = remove_lorre(&mut producer).await.unwrap();
        assert!(error.contains("Role.person") && error.contains("3 in all"), "{error}");
        assert_eq!(producer.version().0, 1);
        producer.stop().await;
    }
}
