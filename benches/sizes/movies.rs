//! The movies of `make rivals`, in a dataset that is larger than the private memory of its processes.

use anyhow::{Context, Result, ensure};
use hollowcast::Consumer;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::movies_capnp::movie;
use rayon::prelude::*;

pub(crate) fn add_all(writer: &Writer, records: u32) -> hollowcast::Result<()> {
    (0..records)
        .into_par_iter()
        .try_for_each(|id| writer.add::<movie::Owned>(|to| Movie::new(id, 1).write_to(to)))
}

/// Changes every hundredth movie.
pub(crate) fn change(writer: &ChangeWriter, records: u32, version: u32) -> hollowcast::Result<()> {
    let mut ids = (0..records).step_by(100);
    ids.try_for_each(|id| writer.upsert::<movie::Owned>(|to| Movie::new(id, version).write_to(to)))
}

/// Checks the number of movies, one that has reached `version`, and one that never changes.
pub(crate) fn check(consumer: &Consumer, records: u32, version: u32) -> Result<()> {
    let (movies, state) = (consumer.table::<movie::Owned, u32>()?, consumer.state());
    ensure!(movies.len(&state) == u64::from(records));
    for (id, version) in [(0, version), (records - 1, 1)] {
        let title = movies.get(&state, id).context("a movie is missing")?.get_title()?;
        ensure!(title.to_str()? == Movie::new(id, version).title);
    }
    Ok(())
}
