//! Publishes a dataset of movies, reads it, and follows a change: `cargo run --example movies`.
//!
//! The module `movies_capnp` is generated from `examples/schemas/movies.capnp`. Projects of your own generate this code with `hollowcast-build`.

use hollowcast::{Consumer, Producer, Schema};

use generated::movies_capnp::movie;

mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod movies_capnp;
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let folder = tempfile::tempdir()?;
    let url = folder.path().join("movies");

    // The producer publishes all records as the first version.
    let mut producer = Producer::open(&url, Schema::of::<movie::Owned>()?).await?;
    producer
        .cycle(|writer| {
            for (id, title, year) in [(1, "Metropolis", 1927), (2, "Solaris", 1972), (3, "Stalker", 1979)] {
                writer.add::<movie::Owned>(|mut movie| {
                    movie.set_id(id);
                    movie.set_title(title);
                    movie.set_year(year);
                })?;
            }
            Ok(())
        })
        .await?;

    // Each service has a consumer, which keeps the newest version in memory.
    let consumer = Consumer::open(&url).await?;
    let movies = consumer.table::<movie::Owned, u32>()?;
    let first = consumer.state();
    let solaris = movies.get(&first, 2).ok_or("movie 2 is missing")?;
    println!("version {}: {} ({})", first.version(), solaris.get_title()?.to_str()?, solaris.get_year());

    // An incremental cycle publishes only the changes.
    producer
        .incremental(|writer| {
            writer.upsert::<movie::Owned>(|mut movie| {
                movie.set_id(4);
                movie.set_title("Blade Runner");
                movie.set_year(1982);
            })?;
            writer.delete::<movie::Owned, u32>(1)
        })
        .await?;

    // Consumers refresh in the background. This call does not wait for that.
    consumer.refresh().await?;
    let second = consumer.read();
    println!("version {}: {} movies", second.version(), movies.len(&second));
    println!("movie 4 is from {}", movies.get(&second, 4).ok_or("movie 4 is missing")?.get_year());

    // A state never changes: the first one still has movie 1.
    for state in [&*first, &*second] {
        println!(
            "movie 1 in version {}: {:?}",
            state.version(),
            movies.get(state, 1).map(movie::Reader::get_year)
        );
    }
    producer.stop().await;
    Ok(())
}
