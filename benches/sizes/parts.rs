//! Counts the bytes that one part of 16 fetches of a large snapshot, and of a delta after it.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hollowcast::consumer::Memory;
use hollowcast::internal::loader::{Chain, Loaded, VersionLoader};
use hollowcast::schema::TypeFilter;
use hollowcast::{Dataset, Part, Producer, Schema, Version};
use hollowcast_measure::dataset::published;
use hollowcast_measure::movies_capnp::movie;

use crate::movies;

/// So many movies have a snapshot of about 1 GB.
pub(crate) const RECORDS: u32 = 12_000_000;
const PARTS: u32 = 16;

pub(crate) async fn print_table(records: u32) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let dataset = Dataset::open(folder.path().join("dataset"))?;
    let memory = |name: &str| Memory::Mapped(Some(folder.path().join(name)));
    let builder = Producer::builder(&dataset, Schema::of::<movie::Owned>()?).memory(memory("producer"));
    let builder = builder.packed_snapshots(false);
    let mut producer = builder.parts(PARTS).start().await?;
    let first = published(producer.cycle(|writer| movies::add_all(writer, records)).await?)?;
    let second = published(producer.incremental(|writer| movies::change(writer, records, 2)).await?)?;
    producer.stop().await;
    let stored = [first.bytes.snapshot.context("no snapshot")?, second.bytes.delta.context("no delta")?];

    println!("{records} movies; the largest figures among {PARTS} parts, each on a new host\n");
    let (chain, mut most, mut held) = (Chain::open(&dataset).await?, [(0, 0.0_f64); 2], 0);
    for index in 0..PARTS {
        let filter = TypeFilter::all().with_part(Part::new(index, PARTS)?, ["Movie"]);
        let loader = VersionLoader::open(&dataset, &memory("host"))?.with_types(filter);
        let mut current: Option<Loaded> = None;
        for (version, (bytes, seconds)) in (1..).zip(&mut most) {
            let (target, started) = (chain.find(Some(Version(version))).await?, Instant::now());
            let moved = loader.move_to(current.as_ref(), chain.entry(), &target).await?;
            *bytes = moved.fetched_bytes.max(*bytes);
            *seconds = started.elapsed().as_secs_f64().max(*seconds);
            current = Some(moved.loaded);
        }
        held += current.map_or(0, |loaded| loaded.state.len());
        std::fs::remove_dir_all(folder.path().join("host"))?;
    }
    ensure!(held == u64::from(records), "the parts have {held} records");
    println!("| blob | stored, MB | fetched, MB | share, % | time, s |\n|---|--:|--:|--:|--:|");
    for ((name, stored), (fetched, seconds)) in ["snapshot", "delta of 1 %"].iter().zip(stored).zip(most) {
        let [stored, fetched] = [stored, fetched].map(|bytes| bytes as f64 / 1e6);
        println!("| {name} | {stored:.1} | {fetched:.1} | {:.2} | {seconds:.2} |", 100.0 * fetched / stored);
    }
    Ok(())
}
