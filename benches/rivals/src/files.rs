//! Publishes a file, and publishes it again with few changes, beside an import into `DuckDB`.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::catalogue;
use crate::command_line::CommandLine;
use crate::cost::{self, Cost};
use crate::figure::{Figure, Input};
use crate::form::Form;
use crate::pages::Pages;
use crate::program::Column;
use crate::programs::Tools;
use crate::table::Table;
use crate::turns::turns;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/duckdb_import.py");

/// A program that reads files.
enum Importer<'t> {
    Hollowcast(&'t Path, Form),
    /// With the folder of its Python package.
    DuckDb(&'t Path),
}

pub(crate) fn measure(tools: &Tools, rows: u32, repeats: u32) -> Result<Table> {
    let (inputs, duckdb) = (tempfile::tempdir()?, tools.duckdb.as_deref().context("files need --duckdb")?);
    let [csv, changed, parquet] =
        ["first.csv", "changed.csv", "first.parquet"].map(|name| inputs.path().join(name));
    catalogue::write(&csv, rows, false)?;
    catalogue::write(&changed, rows, true)?;
    cost::run(python(duckdb).arg("convert").args([&csv, &parquet]))?;

    let contenders = tools.contenders()?.into_iter();
    let mut importers: Vec<_> =
        contenders.map(|it| (Importer::Hollowcast(it.program, it.form), Column::new(it.name))).collect();
    importers.insert(Form::ALL.len(), (Importer::DuckDb(duckdb), Column::new("DuckDB")));
    for repeat in 1..=repeats {
        eprintln!("publishing files, {repeat} of {repeats}");
        for series in
            [&[(Input::Csv, &csv), (Input::ChangedCsv, &changed)][..], &[(Input::Parquet, &parquet)]]
        {
            for at in turns(importers.len(), repeat, repeats) {
                let (importer, column) = &mut importers[at];
                let folder = tempfile::tempdir()?;
                for (input, file) in series {
                    Pages::Warm(rows as usize).before_publishing();
                    let (records, cost) = importer.import(file, folder.path()).context(column.name)?;
                    ensure!(records == u64::from(rows), "{} has {records} of {rows} records", column.name);
                    column.add(Figure::FileElapsed(*input), cost.elapsed.as_secs_f64());
                    column.add(Figure::FileCpu(*input), cost.cpu.as_secs_f64());
                    cost.private_bytes
                        .inspect(|bytes| column.add_megabytes(Figure::FileMemory(*input), *bytes));
                }
            }
        }
    }
    let row_bytes = csv.metadata()?.len() / u64::from(rows);
    let setting = format!("{rows} rows of {row_bytes} bytes, medians of {repeats} runs");
    Ok(Table { setting, own_columns: 2, columns: importers.into_iter().map(|(_, column)| column).collect() })
}

impl Importer<'_> {
    /// Replaces the records in `folder` by those of `file`, and returns their number.
    fn import(&self, file: &Path, folder: &Path) -> Result<(u64, Cost)> {
        match self {
            Self::Hollowcast(program, form) => {
                let published = CommandLine::new(program, folder).publish(file, "id", form.options())?;
                published
                    .map(|published| (published.records, published.cost))
                    .context("no record has changed")
            }
            Self::DuckDb(packages) => {
                let (output, cost) =
                    cost::run(python(packages).arg("import").args([file, &folder.join("database")]))?;
                let [records, elapsed, cpu]: [u64; 3] = serde_json::from_slice(&output)?;
                let [elapsed, cpu] = [elapsed, cpu].map(Duration::from_nanos);
                Ok((records, Cost { elapsed, cpu, ..cost }))
            }
        }
    }
}

fn python(packages: &Path) -> Command {
    let mut python = Command::new("python3");
    python.env("PYTHONPATH", packages).arg(SCRIPT);
    python
}
