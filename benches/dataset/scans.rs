//! Measures scans through generated code, and the same questions as filters of `find`.

use std::hint::black_box;
use std::time::Instant;

use hollowcast::State;
use hollowcast::schema::TypeIndex;
use hollowcast::state::TypedTable;
use hollowcast_measure::movies_capnp::movie;
use hollowcast_measure::report::{Report, Samples};
use hollowcast_records::filter::Query;

/// Compares `find` with a scan that only reads the same field. The scan has one thread; `find` has one, and then all.
pub fn measure(
    rounds: u32,
    movies: &TypedTable<movie::Owned, u32>,
    state: &State,
    report: &mut Report,
) -> anyhow::Result<()> {
    Report::heading("Scans of the same state, per record");
    let years = || movies.iter(state).map(|movie| u64::from(movie.get_year())).sum();
    let titles = || {
        movies
            .iter(state)
            .map(|movie| movie.get_title().map_or(0, |title| u64::from(title.as_bytes()[0])))
            .sum()
    };
    let time = |work: &dyn Fn() -> u64| {
        let mut samples = Samples::default();
        for _ in 0..rounds {
            let started = Instant::now();
            black_box(work());
            samples.push(started.elapsed().as_nanos() as f64 / state.len() as f64);
        }
        samples
    };
    let (number, text) = (time(&years), time(&titles));
    report.add("scan of one number, per record", "ns", &number, None);
    report.add("scan of one text, per record", "ns", &text, None);
    let (number, text) = (("the scan of a number", &number), ("the scan of a text", &text));
    // Half of the movies are from after 1972, which is the worst case for the prediction of branches.
    for (filter, option, limit, scan) in [
        ("year=1972", "", usize::MAX, number),
        ("year>1972", " --count", 0, number),
        ("year>1972", " --limit 20", 20, number),
        ("title^=Sol", " --count", 0, text),
    ] {
        let query = Query::new(state, TypeIndex(0), &[filter.parse()?])?.limit(limit);
        for (threads, name) in [(1, "one thread"), (rayon::current_num_threads(), "all threads")] {
            let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build()?;
            let samples = time(&|| pool.install(|| query.find().expect("the records are intact").matches));
            report.add(&format!("find {filter}{option}, {name}"), "ns", &samples, Some(scan));
        }
    }
    Ok(())
}
