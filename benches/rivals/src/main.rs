//! Measures Hollowcast beside its rivals: the same records, changes and questions, taking turns in one run. Every answer is checked.
//!
//! `make rivals` runs it and writes the tables of `docs/performance.md`.

mod contest;
mod delta_sizes;
mod figure;
mod packed;
mod program;
mod programs;
mod table;
mod workload;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Parser;
use hollowcast_measure::machine;

use contest::Contest;
use workload::Workload;

/// Measure Hollowcast beside its rivals
#[derive(Parser)]
struct Arguments {
    /// Number of records
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1000..))]
    records: u32,
    /// Number of measured versions
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// The library of Netflix Hollow, which is left out without it
    #[arg(long, value_name = "JAR")]
    hollow: Option<PathBuf>,
    /// A page whose tables are replaced
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
}

fn main() -> Result<()> {
    let Arguments { records, rounds, hollow, page } = Arguments::parse();
    let mut workload = Workload::new(records);
    let columns = Contest::new(programs::all(hollow.as_deref())?)?.run(&mut workload, rounds)?;
    let setting = format!("{records} records, medians of {rounds} versions. {}.", machine::description());
    let figures = format!("{setting}\n\n{}", table::figures(&columns));
    let parts = [
        ("figures", figures),
        ("losses", table::losses(&columns)),
        ("deltas", delta_sizes::table(&mut workload)?),
    ];
    for (name, text) in parts {
        println!("\n{}", table::without_links(&text));
        if let Some(page) = &page {
            replace_part(page, name, &text).with_context(|| format!("cannot update {}", page.display()))?;
        }
    }
    Ok(())
}

/// Replaces the text between `<!-- name -->` and the next `<!-- end -->`.
fn replace_part(page: &Path, name: &str, text: &str) -> Result<()> {
    let (begin, end) = (format!("<!-- {name} -->"), "<!-- end -->");
    let old = fs::read_to_string(page)?;
    let (before, rest) = old.split_once(&begin).with_context(|| format!("{begin} is missing"))?;
    let (_, after) = rest.split_once(end).with_context(|| format!("{end} is missing after {begin}"))?;
    Ok(fs::write(page, format!("{before}{begin}\n\n{text}\n{end}{after}"))?)
}
