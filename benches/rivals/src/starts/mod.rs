//! Starts and refreshes the read service, with plain and packed snapshots, and beside an older program.

mod figures;
mod server;

use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context, Result, ensure};
use hollowcast::producer::Deltas;
use hollowcast_measure::dataset::{CHANGED, Setup};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::record::GeneratedRecord;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::command_line::{CommandLine, TYPE};
use crate::form::Form;
use crate::pages;
use crate::programs::Tools;
use crate::turns::turns;
use figures::Figures;
use server::{Host, Lookup, Server};

/// A snapshot is due every 32 versions, so an average start applies so many deltas.
const DELTAS: u32 = 16;
/// Running servers follow only these first deltas.
const REFRESHES: u32 = 9;

/// A file of real records. Its folder names it.
#[derive(Clone)]
pub(crate) struct RealData {
    file: PathBuf,
    key: String,
    indexed: Option<String>,
}

impl FromStr for RealData {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (file, key, indexed) = match text.split('=').collect::<Vec<_>>()[..] {
            [file, key] => (file, key, None),
            [file, key, indexed] => (file, key, Some(indexed.to_owned())),
            _ => return Err("expected FILE=KEY or FILE=KEY=FIELD, such as data/airports/1.csv=icao=name"),
        };
        if key.contains(',') {
            return Err("a start is measured only with a key of one field");
        }
        Ok(Self { file: file.into(), key: key.to_owned(), indexed })
    }
}

struct Starts<'t> {
    /// The program and the form of each column.
    columns: Vec<(&'t Path, Form)>,
    rounds: u32,
    figures: Figures,
}

pub(crate) fn measure(tools: &Tools, records: u32, rounds: u32, real: &[RealData]) -> Result<Figures> {
    let program = tools.program()?;
    let mut columns = Form::ALL.map(|form| (program, form)).to_vec();
    columns.extend(tools.baseline.as_deref().map(|baseline| (baseline, Form::Plain)));
    let mut starts = Starts { columns, rounds, figures: Figures::default() };
    starts.follow_movies(records, Deltas::Rows)?;
    starts.follow_movies(records, Deltas::Fields)?;
    for data in real {
        starts.start_real(data).with_context(|| data.file.display().to_string())?;
    }
    Ok(starts.figures)
}

impl Starts<'_> {
    /// Publishes the same versions in both forms. The baseline reads the plain dataset.
    fn follow_movies(&mut self, records: u32, deltas: Deltas) -> Result<()> {
        eprintln!("publishing movies with deltas of {deltas}");
        let (runtime, folder, mut setups) = (Runtime::new()?, tempfile::tempdir()?, Vec::new());
        let folder_of = |form: Form| folder.path().join((form as usize).to_string());
        let hosts: Vec<_> = (self.columns.iter().copied())
            .map(|(program, form)| Host {
                program,
                form,
                dataset: folder_of(form).join("store").join(Movie::DATASET),
            })
            .collect();
        for form in Form::ALL {
            let folder = folder_of(form);
            let setup =
                Setup::<Movie>::with(records, &folder, |builder| form.producer(builder).deltas(deltas));
            let mut setup = runtime.block_on(setup)?;
            runtime.block_on(setup.full())?;
            setups.push(setup);
        }
        let mut lookup = movie(0);
        // The snapshot is the same with both forms of deltas.
        if deltas == Deltas::Rows {
            self.start("movies: start after a snapshot", &hosts, &lookup, records)?;
        }
        eprintln!("following deltas of {deltas}");
        let mut servers = Vec::new();
        for host in &hosts {
            let (server, _) = Server::start(host, &lookup, true)?;
            server.pause()?;
            servers.push(server);
        }
        for delta in 0..DELTAS {
            for setup in &mut setups {
                let change = setup.live.change(CHANGED);
                let bytes = runtime.block_on(setup.incremental(&change))?.bytes;
                ensure!(bytes.snapshot.is_none(), "a snapshot came early; use more records");
                // The last record of a change is a new one.
                lookup = movie(
                    change
                        .upserts
                        .last()
                        .filter(|(_, version)| *version == 0)
                        .context("no movie is new; use more records")?
                        .0,
                );
            }
            if delta >= REFRESHES {
                servers.clear();
            }
            for at in turns(servers.len(), delta, DELTAS) {
                pages::warm(records as usize / 10);
                let times = servers[at].refresh(&lookup)?;
                self.figures.add_times(&format!("movies: refresh with {deltas}"), at, times);
                servers[at].pause()?;
            }
        }
        setups.into_iter().for_each(|setup| runtime.block_on(setup.producer.stop()));
        self.start(&format!("movies: start after {DELTAS} deltas of {deltas}"), &hosts, &lookup, records)
    }

    /// Lets each column publish the file with its own program, and start from that.
    fn start_real(&mut self, data: &RealData) -> Result<()> {
        let name = data.file.parent().and_then(Path::file_name).unwrap_or_default().display().to_string();
        eprintln!("publishing the {name}");
        let (folder, mut hosts, mut records) = (tempfile::tempdir()?, Vec::new(), 0);
        for (at, (program, form)) in self.columns.iter().copied().enumerate() {
            let command_line = CommandLine::new(program, &folder.path().join(at.to_string()));
            let published = command_line.publish(&data.file, &data.key, form.options())?;
            let published = published.context("nothing was published")?;
            let bytes = published.snapshot.context("there is no snapshot")?;
            self.figures.add(&format!("{name}: download, kB"), at, bytes as f64 / 1e3);
            hosts.push(Host { program, form, dataset: command_line.dataset });
            records = u32::try_from(published.records)?;
        }
        let plain = CommandLine::new(hosts[0].program, &folder.path().join("0"));
        let expected: Value = serde_json::from_slice(&plain.run("find", &["--limit", "1"])?.0)?;
        let key = &expected[&data.key];
        let key = key.as_str().map_or_else(|| key.to_string(), str::to_owned);
        let lookup = Lookup { type_name: TYPE, indexed: data.indexed.clone(), key, expected };
        // Real records can be much larger than movies.
        self.start(&format!("{name}: start"), &hosts, &lookup, records.max(200_000))
    }

    /// Starts each host in each round, and ends it after its first lookup.
    fn start(&mut self, label: &str, hosts: &[Host<'_>], lookup: &Lookup, records: u32) -> Result<()> {
        eprintln!("{label}, {} rounds", self.rounds);
        for round in 0..self.rounds {
            for at in turns(hosts.len(), round, self.rounds) {
                pages::warm(records as usize);
                let (_, times) = Server::start(&hosts[at], lookup, false).context(label.to_owned())?;
                self.figures.add_times(label, at, times);
            }
        }
        Ok(())
    }
}

/// Returns the lookup of a movie that has never changed.
fn movie(id: u32) -> Lookup {
    let Movie { title, year, .. } = Movie::new(id, 0);
    let expected = json!({"title": title, "year": year});
    Lookup { type_name: "Movie", indexed: Some("title".to_owned()), key: id.to_string(), expected }
}
