//! Follows references between records, and searches indexes: `cargo run --example catalogue`.
//!
//! A movie refers to its director and its cast by key (see `schemas/catalogue.capnp`). Following a reference is a lookup
//! in the same state. Going the other way, from a person to their movies, needs an index, which the consumer builds.

use anyhow::{Context, Result};
use hollowcast::consumer::Memory;
use hollowcast::producer::{DanglingReferences, Writer};
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Producer, Schema, Store};

use generated::catalogue_capnp::{movie, person};

mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod catalogue_capnp;
}

/// The key and the name of each person.
const PEOPLE: [(&str, &str); 6] = [
    ("bogart", "Humphrey Bogart"),
    ("curtiz", "Michael Curtiz"),
    ("helm", "Brigitte Helm"),
    ("huston", "John Huston"),
    ("lang", "Fritz Lang"),
    ("lorre", "Peter Lorre"),
];

/// The key, title, year, genre, director and actors of each movie.
const MOVIES: [(u32, &str, u16, &str, &str, &[&str]); 4] = [
    (1, "Metropolis", 1927, "science fiction", "lang", &["helm"]),
    (2, "M", 1931, "crime", "lang", &["lorre"]),
    (3, "The Maltese Falcon", 1941, "crime", "huston", &["bogart", "lorre"]),
    (4, "Casablanca", 1942, "romance", "curtiz", &["bogart", "lorre"]),
];

#[tokio::main]
async fn main() -> Result<()> {
    let dataset = Store::memory().dataset("catalogue")?;
    let schema = Schema::builder().record::<movie::Owned>().record::<person::Owned>().build()?;
    let mut producer = Producer::builder(&dataset, schema)
        .memory(Memory::Heap)
        .validator(DanglingReferences::default())
        .start()
        .await?;
    producer.cycle(write_catalogue).await?;

    // Each consumer declares the indexes that it needs. The producer knows nothing of them.
    let consumer = Consumer::builder(&dataset)
        .memory(Memory::Heap)
        .index(IndexDefinition::hash("by_actor", "Movie", ["cast.person"]))
        .index(IndexDefinition::hash("by_genre", "Movie", ["genres"]))
        .index(IndexDefinition::sorted("careers", "Movie", ["director", "year"]))
        .start()
        .await?;
    follow_references(&consumer)?;
    search_indexes(&consumer)?;

    // The validator refuses a version in which a reference leads to a missing record.
    let removal = producer.incremental(|writer| writer.delete::<person::Owned, String>("lorre")).await;
    if let Err(error) = removal {
        println!("Peter Lorre stays, and the version is still {}: {error}", producer.version());
    }
    producer.stop().await;
    Ok(())
}

fn follow_references(consumer: &Consumer) -> Result<()> {
    // A handle is checked against the schema once. A service creates it at its start, and uses it with every state.
    let movies = consumer.table::<movie::Owned, u32>()?;
    let directors = consumer.reference::<movie::Owned, person::Owned, String>("director")?;
    let actors = consumer.reference::<movie::Owned, person::Owned, String>("cast.person")?;
    let state = consumer.read();

    let casablanca = movies.get(&state, 4).context("Casablanca is missing")?;
    let director = directors.follow(&state, casablanca.get_director()?.to_str()?);
    let director = director.context("the director is missing")?;
    println!("Casablanca was directed by {}", director.get_name()?.to_str()?);
    for role in casablanca.get_cast()? {
        let actor = actors.follow(&state, role.get_person()?.to_str()?).context("an actor is missing")?;
        println!("  with {}", actor.get_name()?.to_str()?);
    }

    // The way back uses the index on the field of the reference.
    for person in ["lorre", "lang"] {
        let mut found: Vec<_> = actors.referring(&state, person)?.collect();
        found.sort_by_key(|movie| movie.get_year());
        println!("{person} acts in {:?}", titles(found)?);
    }
    Ok(())
}

fn search_indexes(consumer: &Consumer) -> Result<()> {
    let by_genre = consumer.index::<movie::Owned, String>("by_genre")?;
    let careers = consumer.sorted_index::<movie::Owned, (String, u16)>("careers")?;
    let state = consumer.read();

    // A hash index finds all records with one value.
    println!("{} movies are about crime", by_genre.find(&state, "crime").count());

    // A sorted index finds a range of values, in both directions.
    let early = careers.range(&state, ("lang", 1920)..("lang", 1931));
    println!("before 1931, lang directed {:?}", titles(early)?);
    let newest_first = careers.range(&state, ("lang", 1920)..("lang", 1960)).rev();
    println!("before 1960, newest first: {:?}", titles(newest_first)?);
    Ok(())
}

/// Returns the titles of movies. They are borrowed from the state, not copied.
fn titles<'s>(movies: impl IntoIterator<Item = movie::Reader<'s>>) -> Result<Vec<&'s str>> {
    movies.into_iter().map(|movie| Ok(movie.get_title()?.to_str()?)).collect()
}

fn write_catalogue(writer: &Writer) -> hollowcast::Result<()> {
    for (id, name) in PEOPLE {
        writer.add::<person::Owned>(|mut person| {
            person.set_id(id);
            person.set_name(name);
        })?;
    }
    for (id, title, year, genre, director, actors) in MOVIES {
        writer.add::<movie::Owned>(|mut movie| {
            movie.set_id(id);
            movie.set_title(title);
            movie.set_year(year);
            movie.set_director(director);
            movie.reborrow().init_genres(1).set(0, genre);
            let mut cast = movie.init_cast(actors.len() as u32);
            for (at, actor) in (0..).zip(actors) {
                cast.reborrow().get(at).set_person(actor);
            }
        })?;
    }
    Ok(())
}
