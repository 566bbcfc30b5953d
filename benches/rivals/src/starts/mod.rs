//! Starts the read service right after a snapshot, with both forms of rows and beside an older program.

mod server;

use anyhow::{Context, Result};
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::record::GeneratedRecord;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::command_line::{CommandLine, TYPE};
use crate::form::Form;
use crate::grid::Grid;
use crate::pages;
use crate::programs::{Contender, Tools};
use crate::source::{RealData, text_of};
use crate::turns::turns;
use server::{Host, Lookup, Server};

struct Starts<'t> {
    contenders: Vec<Contender<'t>>,
    rounds: u32,
    grid: Grid,
}

pub(crate) fn measure(tools: &Tools, records: u32, rounds: u32, real: &[RealData]) -> Result<Grid> {
    let contenders = tools.contenders()?;
    let names: Vec<_> = contenders.iter().map(|contender| contender.name).collect();
    let mut starts = Starts { contenders, rounds, grid: Grid::new(&names, names.len()) };
    starts.start_movies(records)?;
    for data in real {
        starts.start_real(data).with_context(|| data.file.display().to_string())?;
    }
    Ok(starts.grid)
}

impl Starts<'_> {
    /// Publishes the movies once in each form, so the baseline reads the same dataset as the first column.
    fn start_movies(&mut self, records: u32) -> Result<()> {
        eprintln!("publishing movies");
        let (runtime, folder) = (Runtime::new()?, tempfile::tempdir()?);
        let folder_of = |form: Form| folder.path().join(form.word());
        for form in Form::ALL {
            let folder = folder_of(form);
            let mut setup =
                runtime.block_on(Setup::<Movie>::with(records, &folder, |it| form.producer(it)))?;
            runtime.block_on(setup.full())?;
            runtime.block_on(setup.producer.stop());
        }
        let dataset = |form| folder_of(form).join("store").join(Movie::DATASET);
        let host = |Contender { program, form, .. }| Host { program, form, dataset: dataset(form) };
        let hosts: Vec<_> = self.contenders.iter().copied().map(host).collect();
        let Movie { title, year, .. } = Movie::new(0, 0);
        let (indexed, expected) = (Some("title".to_owned()), json!({"title": title, "year": year}));
        self.start(
            "movies",
            &hosts,
            &Lookup { type_name: "Movie", indexed, key: "0".to_owned(), expected },
            records,
        )
    }

    /// Lets each column publish the file with its own program, and start from that.
    fn start_real(&mut self, data: &RealData) -> Result<()> {
        let name = data.name();
        eprintln!("publishing the {name}");
        let (folder, mut hosts, mut records) = (tempfile::tempdir()?, Vec::new(), 0);
        for (at, Contender { program, form, .. }) in self.contenders.iter().copied().enumerate() {
            let command_line = CommandLine::new(program, &folder.path().join(at.to_string()));
            let published = command_line.publish(&data.file, &data.key, form.options())?;
            let published = published.context("nothing was published")?;
            let bytes = published.snapshot.context("there is no snapshot")?;
            self.grid.add(&format!("{name}: download, kB"), at, bytes as f64 / 1e3);
            hosts.push(Host { program, form, dataset: command_line.dataset });
            records = u32::try_from(published.records)?;
        }
        let first = CommandLine::new(hosts[0].program, &folder.path().join("0"));
        let expected: Value = serde_json::from_slice(&first.run("find", &["--limit", "1"])?.0)?;
        let key = text_of(&expected[&data.key]);
        let lookup = Lookup { type_name: TYPE, indexed: data.field.clone(), key, expected };
        // Real records can be much larger than movies.
        self.start(&name, &hosts, &lookup, records.max(200_000))
    }

    /// Starts each host in each round, and ends it after its first lookup.
    fn start(&mut self, name: &str, hosts: &[Host<'_>], lookup: &Lookup, records: u32) -> Result<()> {
        eprintln!("starting with the {name}, {} rounds", self.rounds);
        for round in 0..self.rounds {
            for at in turns(hosts.len(), round, self.rounds) {
                pages::warm(records as usize);
                let times = Server::start(&hosts[at], lookup).context(name.to_owned())?;
                self.grid.add(&format!("{name}: start, ms"), at, 1e3 * times.elapsed.as_secs_f64());
                if !times.cpu.is_zero() {
                    self.grid.add(&format!("{name}: start, CPU ms"), at, 1e3 * times.cpu.as_secs_f64());
                }
            }
        }
        Ok(())
    }
}
