//! Measures Hollowcast beside its rivals: the same records, changes and questions, taking turns in one run. Every answer is checked.
//!
//! `make rivals` runs it and writes the tables of `docs/performance.md` and `benches/README.md`.

mod addresses;
mod catalogue;
mod command_line;
mod contest;
mod cost;
mod deltas;
mod derived;
mod everyday;
mod figure;
mod files;
mod form;
mod memory;
mod network;
mod packed;
mod pages;
mod program;
mod programs;
mod releases;
mod service;
mod starts;
mod table;
mod turns;
mod upload;
mod versions;
mod workload;

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Parser, ValueEnum};
use hollowcast_measure::machine;

use contest::Contest;
use figure::Figure;
use programs::Tools;
use releases::Releases;
use starts::RealData;
use table::Table;
use workload::Workload;

/// Measure Hollowcast beside its rivals
#[derive(Parser)]
struct Arguments {
    /// The parts to measure [default: all but memory-limit]
    parts: Vec<Part>,
    /// Number of records; each round looks up a tenth as many keys or addresses
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1000..))]
    records: u32,
    /// Number of measured versions of movies, languages and producers, and of rounds of everyday, vectors, starts,
    /// network, versions, service, memory and addresses
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// How often files and first versions are published, and readers are started
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    repeats: u32,
    /// A folder with a file for each release of a dataset, in the order of their names, and the key: data/airports=icao; can be repeated
    #[arg(long, value_name = "FOLDER=KEY")]
    releases: Vec<Releases>,
    /// A file of real records for starts, its key, and a field for a hash index: data/airports/1.csv=icao=name; can be repeated
    #[arg(long, value_name = "FILE=KEY[=FIELD]")]
    starts: Vec<RealData>,
    #[command(flatten)]
    tools: Tools,
    /// A page in which the tables of the measured parts are replaced; can be repeated
    #[arg(long = "page", value_name = "FILE")]
    pages: Vec<PathBuf>,
    /// The cgroup in which memory-limit creates its own [default: that of this process, with cgroups of version 1]
    #[arg(long, value_name = "FOLDER")]
    cgroup: Option<PathBuf>,
    /// Run a consumer of memory-limit
    #[arg(long, hide = true, num_args = 2, value_names = ["DATASET", "STATE_DIRECTORY"])]
    follow: Vec<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Read real records by text keys into the types of a program, in five languages
    Everyday,
    /// Read a vector of 384 floats by key in Java, Go and Python
    Vectors,
    /// Publish, follow and read generated movies, beside all rivals but DuckDB
    #[expect(clippy::doc_markdown, reason = "it is the text of --help")]
    Movies,
    /// Read them in Go, Java and Node
    Languages,
    /// Publish them from Java objects, beside Hollow
    Producers,
    /// Publish and follow them with both forms of deltas
    Deltas,
    /// Start and refresh the read service, with plain and packed snapshots of the movies and of --starts
    Starts,
    /// Start their readers from an S3 server behind a slow link, and from a folder
    Network,
    /// Look them up in the read service, beside Redis
    Service,
    /// Search sorted and interval indexes after 31 versions, in Rust, Go and Java
    Versions,
    /// Publish and read them as derived structs, beside generated code
    Derived,
    /// Publish CSV and Parquet
    Files,
    /// Compare the sizes of --releases
    Releases,
    /// Compare packed rows with plain ones and with Hollow
    Memory,
    /// Follow five times as many movies with packed rows in a memory cgroup; it needs Linux, and usually root
    MemoryLimit,
    /// Find the countries of addresses, beside the readers of .mmdb files
    Addresses,
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let Arguments { records, rounds, repeats, tools, .. } = &arguments;
    if let [dataset, state_directory] = &arguments.follow[..] {
        return memory::limit::follow(dataset, state_directory);
    }
    let medians = format!("Medians of {rounds} rounds");
    if arguments.has(Part::Everyday) {
        arguments.show("everyday", &medians, &everyday::measure(tools, *rounds)?)?;
    }
    if arguments.has(Part::Vectors) {
        arguments.show("vectors", &medians, &everyday::measure_vectors(tools, *rounds)?)?;
    }
    if arguments.has(Part::Movies) || arguments.has(Part::Languages) {
        arguments.run_contest()?;
    }
    if arguments.has(Part::Producers) {
        arguments.report("producers", arguments.compare_producers()?)?;
    }
    if arguments.has(Part::Deltas) {
        arguments.report("deltas", deltas::measure(tools, *records, *repeats)?)?;
    }
    if arguments.has(Part::Starts) {
        let figures = starts::measure(tools, *records, *rounds, &arguments.starts)?;
        let setting =
            format!("{records} movies, medians of {rounds} starts. {}.\n\n", machine::description());
        println!("\n{setting}{}", figures.table(tools.baseline.is_some()));
        arguments.replace("starts", &format!("{setting}{}", figures.table(false)))?;
    }
    if arguments.has(Part::Network) {
        let table = network::measure(tools, *records, *rounds)?;
        arguments.show("network", &network::setting(*records, *rounds), &table)?;
    }
    let setting = format!("{records} records, medians of {rounds} rounds");
    if arguments.has(Part::Service) {
        arguments.show("service", &setting, &service::measure(tools, *records, *rounds)?)?;
    }
    if arguments.has(Part::Versions) {
        arguments.show("versions", &setting, &versions::measure(tools, *records, *rounds)?)?;
    }
    if arguments.has(Part::Derived) {
        arguments.show("derived", &setting, &derived::measure(*records, *rounds)?)?;
    }
    if arguments.has(Part::Files) {
        arguments.report("files", files::measure(tools, *records, *repeats)?)?;
    }
    for releases in arguments.releases.iter().filter(|_| arguments.has(Part::Releases)) {
        arguments.report(&format!("releases of {}", releases.name()), releases.measure(tools)?)?;
    }
    if arguments.has(Part::Memory) {
        let table = memory::measure(tools, *records, *rounds, &arguments.releases)?;
        arguments.show(
            "memory",
            &format!("{records} movies, medians of {rounds} rounds of lookups"),
            &table,
        )?;
    }
    if arguments.parts.contains(&Part::MemoryLimit) {
        let table = memory::limit::measure(5 * records, arguments.cgroup.as_deref())?;
        arguments.show("memory-limit", &format!("{} movies", 5 * records), &table)?;
    }
    if arguments.has(Part::Addresses) {
        let table = addresses::measure(tools, records / 10, arguments.rounds)?;
        println!("\n{table}");
        arguments.replace("addresses", &table)?;
    }
    Ok(())
}

impl Arguments {
    fn has(&self, part: Part) -> bool {
        self.parts.is_empty() || self.parts.contains(&part)
    }

    /// Measures movies and languages, which share their turns.
    fn run_contest(&self) -> Result<()> {
        let Self { records, rounds, .. } = *self;
        let mut programs = self.tools.rivals(self.has(Part::Movies))?;
        let count = programs.len();
        if self.has(Part::Languages) {
            programs.extend(self.tools.languages());
        }
        let mut columns = Contest::new(programs)?.run(
            &mut Workload::new(records),
            self.repeats,
            rounds,
            self.has(Part::Movies),
        )?;
        let readers = columns.split_off(count);
        let setting = format!("{records} records, medians of {rounds} versions");
        let table = Table { setting, own_columns: 3, columns };
        let mut parts = Vec::new();
        if self.has(Part::Movies) {
            parts.push(("figures", format!("{}{}", heading(&table), table.figures(true))));
            parts.push(("losses", table.losses()));
        }
        if !readers.is_empty() {
            parts.push((
                "languages",
                format!("{}{}", heading(&table), table::languages(&table.columns, &readers)),
            ));
        }
        parts.iter().try_for_each(|(name, text)| {
            println!("\n{}", table::without_links(text));
            self.replace(name, text)
        })
    }

    /// Measures the producers for Java. Their readers only check the answers.
    fn compare_producers(&self) -> Result<Table> {
        let Self { records, rounds, repeats, .. } = *self;
        let contest = Contest::new(self.tools.producers()?)?;
        let mut columns = contest.run(&mut Workload::new(records), repeats, rounds, false)?;
        for column in &mut columns {
            column.figures.retain(|figure, _| matches!(figure, Figure::Build | Figure::Publish));
        }
        let setting = format!("{records} records, medians of {repeats} first and {rounds} later versions");
        Ok(Table { setting, own_columns: 1, columns })
    }

    /// Prints a table, and writes it to the page without the column of the baseline.
    fn report(&self, name: &str, mut table: Table) -> Result<()> {
        println!("\n{}{}", heading(&table), table.figures(false));
        table.columns.retain(|column| column.name != command_line::BASELINE);
        self.replace(name, &format!("{}{}", heading(&table), table.figures(false)))
    }

    /// Prints a finished table, and writes it to the page.
    fn show(&self, name: &str, setting: &str, table: &str) -> Result<()> {
        let text = format!("{setting}. {}.\n\n{table}", machine::description());
        println!("\n{text}");
        self.replace(name, &text)
    }

    /// Replaces the text between `<!-- name -->` and the next `<!-- end -->`, in the first page that has them.
    fn replace(&self, name: &str, text: &str) -> Result<()> {
        let (begin, end) = (format!("<!-- {name} -->"), "<!-- end -->");
        for page in &self.pages {
            let old = fs::read_to_string(page).with_context(|| format!("cannot read {}", page.display()))?;
            if let Some((before, rest)) = old.split_once(&begin)
                && let Some((_, after)) = rest.split_once(end)
            {
                return Ok(fs::write(page, format!("{before}{begin}\n\n{text}\n{end}{after}"))?);
            }
        }
        if !self.pages.is_empty() {
            eprintln!("no page gets this table, because none has the lines {begin} and {end}");
        }
        Ok(())
    }
}

fn heading(table: &Table) -> String {
    format!("{}. {}.\n\n", table.setting, machine::description())
}
