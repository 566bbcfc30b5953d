//! Measures indexes: refreshes of a small and a large dataset, searches next to lookups by key, compactions and starts.
//!
//! `make bench NAME=indexes [RECORDS=N]`. The large dataset has N movies, the small one a fifth of them. All data is in
//! a temporary folder. Each figure is the median of all rounds, with the lowest and the highest value.

#![allow(missing_docs, unreachable_pub)]

mod host;
mod searches;

use std::path::Path;

use anyhow::Result;
use hollowcast::consumer::CompactionThresholds;
use hollowcast::state::IndexDefinition;
use hollowcast_measure::dataset::{CHANGED, Setup};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::machine;
use hollowcast_measure::report::{Report, Samples};

use host::Host;

const ROUNDS: usize = 7;
/// The number of measured deltas. Together they change less than an eighth of the small dataset, so that no compaction begins.
const DELTAS: usize = 11;

fn main() -> Result<()> {
    let records = std::env::args().skip(1).find(|argument| argument != "--bench");
    let records = records.map_or(Ok(5_000_000), |records| records.parse())?;
    println!("{records} and {} movies; {}", records / 5, machine::description());
    tokio::runtime::Runtime::new()?.block_on(Box::pin(measure(records, tempfile::tempdir()?.path())))
}

fn indexes() -> [IndexDefinition; 3] {
    [
        IndexDefinition::hash("title", "Movie", ["title"]),
        IndexDefinition::hash("genres", "Movie", ["genres"]),
        IndexDefinition::sorted("year", "Movie", ["year"]),
    ]
}

async fn measure(records: u32, folder: &Path) -> Result<()> {
    let report = &mut Report::default();
    let mut small = Setup::<Movie>::new(records / 5, &folder.join("small"), u64::MAX).await?;
    let mut large = Setup::<Movie>::new(records, &folder.join("large"), u64::MAX).await?;
    small.full().await?;
    large.full().await?;
    let host = Host::new(&large.dataset, folder.join("host"), &indexes());
    building(&host, report).await?;
    refreshes([&mut small, &mut large], &host, folder, report).await?;
    small.producer.stop().await;
    let titles = IndexDefinition::sorted("titles", "Movie", ["title"]);
    searches::measure(&host.builder().index(titles).start().await?, &large.live, report)?;
    compactions(&host, report).await?;
    large.producer.stop().await;
    Ok(())
}

/// Measures the first start with each index, on a host that has the records.
async fn building(host: &Host, report: &mut Report) -> Result<()> {
    Report::heading("Building indexes of the large dataset, once on each host");
    host.with(&[]).start().await?;
    for definition in indexes() {
        let name = format!("{} index on {}", definition.kind, definition.name);
        let (consumer, elapsed) = host.with(&[definition]).start().await?;
        let state = consumer.state();
        report.add(&name, "ms", &once(elapsed), None);
        report.add(
            "  size per record",
            "B",
            &once(state.indexes()[0].memory_bytes() as f64 / state.len() as f64),
            None,
        );
    }
    Ok(())
}

/// Measures whole refreshes from a local folder. Each consumer has a state directory of its own.
async fn refreshes(
    mut setups: [&mut Setup<Movie>; 2],
    large: &Host,
    folder: &Path,
    report: &mut Report,
) -> Result<()> {
    let changes = (setups[0].live.ids().len() as f64 * CHANGED) as usize;
    Report::heading(&format!("Refreshes with {changes} changes"));
    let small =
        |count| Host::new(&setups[0].dataset, folder.join(format!("host-{count}")), &indexes()[..count]);
    let mut consumers = Vec::new();
    for host in [&small(0), &small(1), &small(3), large] {
        consumers.push(host.builder().start().await?);
    }
    let mut samples: [Samples; 4] = Default::default();
    for _ in 0..DELTAS {
        for setup in &mut setups {
            let change = setup.live.change_records(changes);
            setup.incremental(&change).await?;
        }
        for (consumer, samples) in consumers.iter().zip(&mut samples) {
            samples.push(host::timed(consumer.refresh()).await?.1);
        }
    }
    let [plain, one, three, large] = &samples;
    report.add("small dataset, hash index on title", "ms", one, Some(("no index", plain)));
    report.add("small dataset, three indexes", "ms", three, Some(("no index", plain)));
    report.add("large dataset, three indexes", "ms", large, Some(("the small dataset", three)));
    Ok(())
}

/// Measures both kinds of compaction, and warm starts before and after them.
async fn compactions(host: &Host, report: &mut Report) -> Result<()> {
    Report::heading("Warm starts and background compactions of the large dataset with three indexes");
    warm_starts(&format!("warm start after {DELTAS} deltas"), host, report).await?;
    let changes = CompactionThresholds { steps: 2, ..CompactionThresholds::default() };
    let base = CompactionThresholds { base_share: u64::MAX, base_records: 0, ..changes };
    for (name, thresholds) in [("compaction of the changes", changes), ("compaction into a new base", base)] {
        report.add(name, "ms", &once(host.compact(thresholds).await?), None);
        warm_starts("  warm start right after it", host, report).await?;
    }
    Ok(())
}

async fn warm_starts(name: &str, host: &Host, report: &mut Report) -> Result<()> {
    let (mut indexed, mut plain) = (Samples::default(), Samples::default());
    for _ in 0..ROUNDS {
        indexed.push(host.start().await?.1);
        plain.push(host.with(&[]).start().await?.1);
    }
    report.add(name, "ms", &indexed, Some(("no index", &plain)));
    Ok(())
}

fn once(value: f64) -> Samples {
    let mut samples = Samples::default();
    samples.push(value);
    samples
}
