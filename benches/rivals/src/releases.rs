//! Publishes the releases of a real dataset, and compares sizes with Netflix Hollow.

use std::fs;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::command_line::{BASELINE, CommandLine, ROWS};
use crate::figure::Figure;
use crate::form::Form;
use crate::packed;
use crate::program::{Column, compressed_bytes};
use crate::programs::{HOLLOW, Jvm, Tools};
use crate::table::Table;

/// A folder with a file for each release, and the key of the records.
#[derive(Clone)]
pub(crate) struct Releases {
    folder: PathBuf,
    key: String,
}

impl FromStr for Releases {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (folder, key) = text.rsplit_once('=').ok_or("expected FOLDER=KEY, such as data/airports=icao")?;
        Ok(Self { folder: folder.into(), key: key.to_owned() })
    }
}

impl Releases {
    /// Returns the name of the folder.
    pub(crate) fn name(&self) -> String {
        self.folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    pub(crate) fn measure(&self, tools: &Tools) -> Result<Table> {
        eprintln!("publishing the releases in {}", self.folder.display());
        let (files, folder) = (self.files()?, tempfile::tempdir()?);
        let command_line = |program, name: &str| CommandLine::new(program, &folder.path().join(name));
        let (own, packed) = (command_line(tools.program()?, "default"), Form::Packed);
        let (first, counts) = self.publish(packed.name(), &own, &files, packed, &[])?;
        let mut columns = vec![first];
        for (name, form, options) in
            [(Form::Plain.name(), Form::Plain, &[][..]), (ROWS, packed, &["--deltas=rows"])]
        {
            columns.push(self.publish(name, &command_line(own.program, name), &files, form, options)?.0);
        }
        if let Some(library) = &tools.hollow {
            columns.push(self.publish_with_hollow(library, &own, &counts).context(HOLLOW)?);
        }
        if let Some(program) = &tools.baseline {
            columns.push(self.publish(BASELINE, &command_line(program, BASELINE), &files, packed, &[])?.0);
        }
        let setting =
            format!("{}: {} releases, the first with {} records", self.name(), files.len(), counts[0]);
        Ok(Table { setting, own_columns: 3, columns })
    }

    /// Publishes only the first release, in `folder`. Returns both datasets, and Hollow's bytes for a record.
    pub(crate) fn publish_first(&self, tools: &Tools, folder: &Path) -> Result<([PathBuf; 2], f64)> {
        let (program, file) = (tools.program()?, &self.files()?[0]);
        let [own, plain] = Form::ALL.map(|form| CommandLine::new(program, &folder.join(form.word())));
        let first = own.publish(file, &self.key, Form::Packed.options())?.context("nothing was published")?;
        plain.publish(file, &self.key, Form::Plain.options())?;
        let library = tools.hollow.as_deref().context("this part needs --hollow")?;
        let hollow = self.publish_with_hollow(library, &own, &[first.records]).context(HOLLOW)?;
        Ok((
            [own.dataset, plain.dataset],
            hollow.median(Figure::ReleaseMemory).expect("each column has this figure"),
        ))
    }

    /// Returns the files of records in the order of their names.
    fn files(&self) -> Result<Vec<PathBuf>> {
        let entries =
            fs::read_dir(&self.folder).with_context(|| format!("cannot read {}", self.folder.display()))?;
        let mut files = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
        files.retain(|file| {
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            name.split('.').skip(1).any(|part| ["csv", "tsv", "json", "jsonl", "parquet"].contains(&part))
        });
        files.sort();
        ensure!(
            files.len() > 1,
            "expected two or more files of CSV, JSON or Parquet in {}",
            self.folder.display()
        );
        Ok(files)
    }

    /// Returns the sizes, and the number of records in each version.
    fn publish(
        &self,
        name: &'static str,
        command_line: &CommandLine<'_>,
        files: &[PathBuf],
        form: Form,
        options: &[&str],
    ) -> Result<(Column, Vec<u64>)> {
        let options = &[form.options(), options].concat();
        let versions =
            files.iter().filter_map(|file| command_line.publish(file, &self.key, options).transpose());
        let versions = versions.collect::<Result<Vec<_>>>()?;
        let (first, later) = versions.split_first().context("nothing was published")?;
        let deltas = later.iter().map(|version| version.delta).sum::<Option<u64>>();
        let stats: Value =
            serde_json::from_slice(&command_line.run("stats", &["--version", "1", "--json"])?.0)?;
        let size = if form.is_packed() { &stats["types"][0]["packed"] } else { &stats["types"][0] };
        let column = sizes(
            name,
            size["bytes_a_record"].as_f64().context("stats has no size")?,
            first.snapshot.context("the first version has no snapshot")?,
            deltas.context("a version has no delta")?,
        );
        Ok((column, versions.iter().map(|version| version.records).collect()))
    }

    /// Gives Hollow the records of all versions of `own`, which have `counts` records.
    fn publish_with_hollow(&self, library: &Path, own: &CommandLine<'_>, counts: &[u64]) -> Result<Column> {
        let versions = (1..=counts.len()).map(|version| {
            let (lines, _) = own.run("export", &["--version", &version.to_string()])?;
            let records = serde_json::Deserializer::from_slice(&lines).into_iter::<Value>();
            let mut records = records.collect::<Result<Vec<_>, _>>()?;
            // An export has the order of a hash, in which Hollow's snapshot would compress less than in that of a file.
            records.sort_by_cached_key(|record| {
                self.key.split(',').map(|field| record[field].to_string()).collect::<Vec<_>>()
            });
            Ok(Value::Array(records))
        });
        let (mut input, folder) = (Vec::new(), tempfile::tempdir()?);
        packed::push_json(&mut input, &Value::Array(versions.collect::<Result<_>>()?));
        let mut java = Jvm::start(library, "HollowReleases", &[&folder.path().to_string_lossy(), &self.key])?;
        let [memory, records] = java.process.call(&input)?;
        ensure!(
            counts.last() == Some(&records),
            "the last version has {records} records, expected {counts:?}"
        );
        let blob = |number: usize| compressed_bytes(&[folder.path().join(number.to_string())]);
        let deltas = (1..counts.len()).map(blob).sum::<Result<u64>>()?;
        Ok(sizes(HOLLOW, memory as f64 / counts[0] as f64, blob(0)?, deltas))
    }
}

fn sizes(name: &'static str, record_bytes: f64, snapshot_bytes: u64, delta_bytes: u64) -> Column {
    let mut column = Column::new(name);
    column.add(Figure::ReleaseMemory, record_bytes);
    column.add(Figure::FirstRelease, snapshot_bytes as f64 / 1e3);
    column.add(Figure::LaterReleases, delta_bytes as f64 / 1e3);
    column
}
