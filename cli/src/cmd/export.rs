//! `export` writes a whole version for other programs.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Args, ValueEnum};
use hollowcast::internal::loader::VersionName;
use hollowcast::internal::store::refuse_foreign_path;
use hollowcast::state::{Row, State, Table};
use hollowcast_records::export::{CsvOptions, ExportError, Exporter};
use hollowcast_records::ingest::Delimiter;
use hollowcast_records::sort_key;
use rayon::prelude::*;

use crate::arguments::{Common, DatasetUrl};
use crate::exit::{self, Usage};
use crate::output::{NOT_WRITTEN, message, stdout};
use crate::session::{Session, table_of};

const STDOUT: &str = "/dev/stdout";

/// Print all records of a version as JSON lines, CSV or Parquet, in any order
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast export ./data/airports > airports.jsonl
  hollowcast export ./data/airports --version 3 --sorted
  hollowcast export ./data/airports --out airports.parquet
  hollowcast export ./data/airports --bom --delimiter ';' > for-excel.csv
  hollowcast export ./data/shop --out ./shop-export")]
// The flags are independent of each other.
#[allow(clippy::struct_excessive_bools)]
pub(crate) struct Export {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The type, if the dataset has several
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// The version: a number, `latest`, `previous` or a time [default: the one that consumers get]
    #[arg(long)]
    version: Option<VersionName>,
    /// Sort by key; needs memory for all keys
    #[arg(long)]
    sorted: bool,
    /// The format [default: the extension of --out, or jsonl]
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Character between the cells of CSV, or `tab` [default: ,]
    #[arg(long, value_name = "CHARACTER")]
    delimiter: Option<Delimiter>,
    /// Begin CSV with a byte order mark, by which Excel recognises UTF-8; implies --spreadsheet
    #[arg(long)]
    bom: bool,
    /// Write CSV that is safe to open in a spreadsheet: a string that looks like a formula, a number or a date gets a ' in front
    #[arg(long)]
    spreadsheet: bool,
    /// Write to a file NAME.FORMAT, or to a folder; the folder gets a file TYPE.FORMAT for each type, and is created if it does not exist
    ///
    /// A pipe or device that exists, such as /dev/stdout, gets the records of one type.
    #[arg(long, value_name = "FILE|DIR")]
    out: Option<PathBuf>,
    /// Replace existing files
    #[arg(long, requires = "out")]
    force: bool,
}

/// The format of an export. Its name is the extension of its files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// A JSON object on each line
    Jsonl,
    /// A header and a row for each record; lists and structs are cells with JSON
    Csv,
    /// Typed and nested columns, for data frames and SQL
    Parquet,
}

impl Export {
    /// Prints the records.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        if let Some(conflict) = self.conflict(common) {
            return Err(Usage(conflict.to_owned()).into());
        }
        self.out.as_deref().map_or(Ok(()), refuse_foreign_path).map_err(hollowcast::Error::from)?;
        let session = Session::open(&self.dataset.open(common)?, common)?
            .keeping_packed_rows()
            .of_type(self.type_name.as_deref());
        let loaded = session.load_served(self.version).await?;
        let state = &loaded.state;
        let table = || table_of(state, self.type_name.as_deref());
        match &self.out {
            None => self.stream(state, table()?, stdout(), NOT_WRITTEN)?,
            // Standard output may be a socket, which cannot be opened again.
            Some(path) if path == Path::new(STDOUT) => self.stream(state, table()?, stdout(), NOT_WRITTEN)?,
            Some(path) if is_stream(path) => {
                let table = table()?;
                let out = OpenOptions::new().append(true).open(path).with_context(|| not_written(path))?;
                self.stream(state, table, BufWriter::new(out), &not_written(path))?;
            }
            Some(file) if self.format_of_out().is_some() => {
                let folder = file.parent().expect("a path with an extension has a parent");
                self.write(state, folder, vec![(table()?, file.clone())])?;
            }
            Some(folder) => {
                let format = self.format().to_possible_value().expect("no format is hidden");
                let path_of = |table: &Table| folder.join(table.name()).with_extension(format.get_name());
                let files = state.tables().iter().map(|table| (&**table, path_of(table)));
                self.write(state, folder, files.collect())?;
            }
        }
        Ok(exit::DONE)
    }

    /// Only spreadsheets need a byte order mark.
    fn is_for_spreadsheet(&self) -> bool {
        self.spreadsheet || self.bom
    }

    fn format(&self) -> Format {
        self.format.or(self.format_of_out()).unwrap_or(if self.is_for_spreadsheet() {
            Format::Csv
        } else {
            Format::Jsonl
        })
    }

    /// Returns the format that the extension of `--out` names; `None` for a folder.
    fn format_of_out(&self) -> Option<Format> {
        Format::from_str(self.out.as_ref()?.extension()?.to_str()?, true).ok()
    }

    /// Describes a conflict between the options.
    fn conflict(&self, common: &Common) -> Option<&'static str> {
        let extension =
            self.out.as_deref().and_then(Path::extension).and_then(|extension| extension.to_str());
        Some(match (self.format(), self.format_of_out()) {
            (format, Some(named)) if format != named => "--format differs from the extension of --out",
            _ if self.out.as_deref() == Some(Path::new("-")) => "omit --out to write to standard output",
            _ if matches!(
                extension,
                Some("json" | "ndjson" | "tsv" | "txt" | "xls" | "xlsx" | "gz" | "zst")
            ) =>
            {
                "--out needs a folder, or a file that ends in .jsonl, .csv or .parquet; Excel opens CSV"
            }
            (_, None)
                if self.out.as_deref().is_some_and(|out| !is_stream(out)) && self.type_name.is_some() =>
            {
                "--type cannot be used with a folder, which gets all types: pass a file to --out, such as a.csv"
            }
            (format, _) if format != Format::Csv && (self.bom || self.delimiter.is_some()) => {
                "--delimiter and --bom need --format csv"
            }
            (format, _) if format != Format::Csv && self.spreadsheet => "--spreadsheet needs --format csv",
            (format, _) if format != Format::Jsonl && common.json => "--json needs --format jsonl",
            (Format::Parquet, _)
                if self.out.as_deref().is_none_or(|out| out == Path::new(STDOUT))
                    && io::stdout().is_terminal() =>
            {
                "Parquet is not text: redirect the output, or pass --out"
            }
            _ => return None,
        })
    }

    /// Writes a table to a pipe or device, whose reader may stop early. `failure` begins the error of a write.
    fn stream(&self, state: &State, table: &Table, mut out: impl Write, failure: &str) -> Result<()> {
        match self.print(state, table, &mut out) {
            Err(ExportError::Write(error)) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            other => other.map_err(|error| with_target(error, failure.to_owned())),
        }
    }

    /// Writes tables to files of a folder. The files get their names after all of them are complete.
    fn write(&self, state: &State, folder: &Path, files: Vec<(&Table, PathBuf)>) -> Result<()> {
        fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
        for (_, path) in files.iter().filter(|_| !self.force) {
            if path.try_exists().with_context(|| not_written(path))? {
                return Err(already_exists(path));
            }
        }
        let mut written = Vec::new();
        for (table, path) in files {
            // The file has the usual permissions. A temporary file would be readable by its owner only.
            let file =
                tempfile::Builder::new().prefix(table.name()).make_in(folder, |path| File::create_new(path));
            let mut file = file.with_context(|| not_written(&path))?;
            let printed = self.print(state, table, &mut BufWriter::new(file.as_file_mut()));
            printed.map_err(|error| with_target(error, not_written(&path)))?;
            written.push((file, path));
        }
        for (file, path) in written {
            let persisted = if self.force { file.persist(&path) } else { file.persist_noclobber(&path) };
            match persisted {
                Err(failed) if failed.error.kind() == io::ErrorKind::AlreadyExists => {
                    return Err(already_exists(&path));
                }
                persisted => persisted.with_context(|| not_written(&path))?,
            };
        }
        Ok(())
    }

    fn print(&self, state: &State, table: &Table, out: &mut impl Write) -> Result<(), ExportError> {
        let rows: &mut dyn Iterator<Item = _> =
            if self.sorted { &mut sorted(table)? } else { &mut table.rows() };
        let exporter = Exporter::new(state.schema(), table);
        match self.format() {
            Format::Jsonl => exporter.json_lines(rows, out)?,
            Format::Parquet => {
                exporter.parquet(rows, out)?;
                for note in exporter.parquet_notes() {
                    message(format!("note: {}", hollowcast::advice::escaped(&note)));
                }
            }
            Format::Csv => {
                let delimiter = self.delimiter.unwrap_or(Delimiter::COMMA);
                let options = CsvOptions { delimiter, byte_order_mark: self.bom };
                match self.is_for_spreadsheet() {
                    true => exporter.spreadsheet(rows, options, out)?,
                    false => exporter.csv(rows, options, out)?,
                }
            }
        }
        Ok(out.flush()?)
    }
}

fn sorted(table: &Table) -> hollowcast::Result<impl Iterator<Item = Row<'_>>> {
    let rows = table.rows().map(|row| Ok((sort_key(table, row)?, row)));
    let mut rows = rows.collect::<hollowcast::Result<Vec<_>>>()?;
    rows.par_sort_by(|(left, _), (right, _)| left.cmp(right));
    Ok(rows.into_iter().map(|(_, row)| row))
}

/// Tells whether a path names a pipe, a device or an open file of this process, which must not be replaced.
fn is_stream(path: &Path) -> bool {
    let is_descriptor =
        [STDOUT, "/dev/stderr", "/dev/fd", "/proc/self/fd"].iter().any(|it| path.starts_with(it));
    path.metadata().is_ok_and(|found| !found.is_dir() && (is_descriptor || !found.is_file()))
}

fn not_written(path: &Path) -> String {
    format!("cannot write {}", path.display())
}

fn already_exists(path: &Path) -> anyhow::Error {
    Usage(format!("{} already exists: choose another name, or pass --force", path.display())).into()
}

/// Adds `what` to an error of a write.
fn with_target(error: ExportError, what: String) -> anyhow::Error {
    match error {
        ExportError::Write(error) => anyhow::Error::from(error).context(what),
        other => other.into(),
    }
}
