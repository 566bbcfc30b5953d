//! `publish` publishes files as a version.

mod report;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use clap::builder::{OsStringValueParser, TypedValueParser};
use clap::{ArgGroup, Args};
use hollowcast::producer::{CycleOptions, CycleOutcome, Producer, Standby};
use hollowcast::schema::Schema;
use hollowcast_records::ingest::{Delimiter, Format, Source};
use hollowcast_records::publication::{Checks, Input, InputOptions, Records, TypedKey, TypedPath, combine};

use crate::arguments::{Common, DatasetUrl, TakeoverArgs};
use crate::bus;
use crate::exit::{self, Usage};
use crate::output::message;
use crate::progress::bars;
use crate::schema_file::read_schema;
use crate::session::memory;
pub(super) use report::report;

/// Publish files as the next version
///
/// The files of a type contain all of its records; records that are missing from them are removed. Types without a file do not change. Supported formats
/// are CSV, TSV, JSON lines and JSON arrays, optionally compressed (`.gz`, `.zst`). `-` reads standard input.
///
/// The schema comes from --schema or is inferred from the first files. Later versions keep it, and a new column becomes a new field. With --schema, columns
/// and members must match the `$name` of a field, or its name if it has no `$name`.
///
/// For several types, pass TYPE=FILE. The name of a type consists of letters and digits and begins with a capital letter. For a file whose own name looks
/// like this, write ./A=b.csv.
#[derive(Args, Debug)]
#[command(
    // The usage that clap derives from the group shows the files before the URL.
    override_usage = "hollowcast publish [OPTIONS] <URL> [[TYPE=]FILE]...",
    group = ArgGroup::new("what").required(true).multiple(true).args(["files", "upsert", "delete"]),
    after_help = "Examples:
  hollowcast publish ./data/airports airports.csv --type Airport --key icao
  hollowcast publish ./data/airports airports-march.csv.zst --tag release=20260304
  hollowcast publish ./data/airports airports.csv --message 'corrected elevations'
  zcat movies.jsonl.gz | hollowcast publish ./data/movies - --type Movie --key id
  hollowcast publish ./data/shop Item=items.csv Sale=sales.csv --key Item=id --key Sale=shop,day
  hollowcast publish ./data/shop Item=items.jsonl --schema shop.capnp
  hollowcast publish ./data/airports airports.csv --min-count 5000 --max-shrink 10%
  hollowcast publish ./data/airports renumbered.csv --accept-break
  hollowcast publish ./data/airports --upsert changed.csv --delete gone.txt
  hollowcast publish ./data/shop --upsert Item=new.csv --delete Sale=cancelled.txt"
)]
pub struct Publish {
    /// The dataset, which is created if it does not exist
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Files with all records of their types
    #[arg(value_name = "[TYPE=]FILE", conflicts_with_all = ["upsert", "delete"], value_parser = typed_path())]
    files: Vec<TypedPath>,
    /// Type of the files without TYPE=; required for the first version, unless the schema has only one type
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// Key columns, in key order; required for the first version, unless there is a --schema or the records have no key
    #[arg(long, value_name = "[TYPE=]COLUMN,...")]
    key: Vec<TypedKey>,
    /// Schema file: Cap'n Proto text, or the output of `capnp compile -o-`; `-` for standard input
    ///
    /// `capnp` compiles text and must be on the PATH. The text may import `/hollowcast.capnp` and files beside it. The record types are the structs with a
    /// `$key`. An existing dataset accepts new fields and types, and refuses an incompatible schema.
    #[arg(long, value_name = "FILE")]
    schema: Option<PathBuf>,
    /// Records to add or replace by key; all other records stay
    ///
    /// A record is replaced as a whole: a member that is missing in a line of JSON becomes null or its default. A CSV file needs all columns of its type,
    /// unless --allow-missing is passed.
    #[arg(long, value_name = "[TYPE=]FILE", value_parser = typed_path())]
    upsert: Vec<TypedPath>,
    /// Keys to remove, one per line; `-` for standard input
    #[arg(long, value_name = "[TYPE=]FILE", value_parser = typed_path())]
    delete: Vec<TypedPath>,
    /// Format of the files [default: detected from their names and content]
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Character between the cells of CSV, or `tab` [default: a comma, semicolon, tab or | is detected]
    #[arg(long, value_name = "CHARACTER")]
    delimiter: Option<Delimiter>,
    /// Why the version is published; `versions`, `log` and `history` show it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
    /// A tag to store with the version; can be repeated
    #[arg(long = "tag", value_name = "NAME=VALUE", value_parser = parse_tag)]
    tags: Vec<(String, String)>,
    /// Allow files without all columns of the dataset; missing values become null or the default
    #[arg(long)]
    allow_missing: bool,
    /// Allow files without records although the dataset has some
    #[arg(long)]
    allow_empty: bool,
    /// Accept files or a schema that are incompatible with the dataset, or a newest version that cannot be read
    ///
    /// The new version has no delta, so consumers load its snapshot. It keeps no records of the previous version, so all types must be published again.
    #[arg(long)]
    accept_break: bool,
    /// Publish, but keep consumers at their version until `unpin`; `log` and `versions` show the reason WHY
    #[arg(long, value_name = "WHY", num_args = 0..=1, require_equals = true, default_missing_value = "")]
    hold_back: Option<String>,
    #[command(flatten)]
    takeover: TakeoverArgs,
    #[command(flatten)]
    checks: Checks,
}

fn parse_tag(text: &str) -> Result<(String, String), String> {
    let tag = text.split_once('=').filter(|(name, _)| !name.is_empty());
    let (name, value) = tag.ok_or_else(|| "expected NAME=VALUE".to_owned())?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Returns a parser that accepts any path, also if it is not UTF-8.
fn typed_path() -> impl TypedValueParser<Value = TypedPath> {
    OsStringValueParser::new().map(TypedPath::from)
}

impl Publish {
    /// Infers or extends the schema and publishes the files.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let started = Instant::now();
        let (standby, records) = self.prepare(common).await?;
        let mut producer = standby.start().await?;
        let outcome = self.cycle(&mut producer, &records).await;
        let entry = producer.entry().clone();
        producer.stop().await;
        report(&outcome?, &entry, started.elapsed(), common.json)?;
        Ok(exit::DONE)
    }

    /// Prepares a producer and its input.
    pub(super) async fn prepare(&self, common: &Common) -> Result<(Standby, Records)> {
        self.refuse_file_as_dataset()?;
        self.refuse_second_reader_of_standard_input()?;
        let bus = bus::open(common)?;
        let given = self.schema.as_deref().map(read_schema).transpose().map_err(hollowcast::Error::from)?;
        let progress = bars();
        let producer = Producer::builder(&self.dataset.open(common)?, Schema::default())
            .memory(memory(common))
            .bus(&bus)
            .takeover(self.takeover.policy())
            .break_if_unreadable(self.accept_break)
            .progress(Arc::clone(&progress));
        let mut standby = self.checks.add_to(producer).stand_by()?;
        let stored = self.stored_schema(&mut standby).await?;
        let known = match given {
            Some(given) => Some(combine(stored, given, self.accept_break)?),
            None => stored,
        };
        let notice = |text: &str| message(text);
        let records = self.input()?.prepare(&self.input_options(), known, &*progress, &notice)?;
        standby.set_schema(records.schema().clone());
        Ok((standby, records))
    }

    fn refuse_file_as_dataset(&self) -> Result<()> {
        let Some(file) = self.dataset.as_file().map(Path::display) else { return Ok(()) };
        let advice = format!("the dataset comes first, as in `hollowcast publish URL {file}`");
        Err(Usage(format!("{file} is a file, not a dataset: {advice}")).into())
    }

    fn refuse_second_reader_of_standard_input(&self) -> Result<()> {
        let files = self.files.iter().chain(&self.upsert).chain(&self.delete).map(|file| &file.value);
        let readers = files.chain(&self.schema).filter(|path| **path == Path::new("-"));
        if readers.count() > 1 {
            return Err(
                Usage("standard input can be read only once: pass `-` for one file".to_owned()).into()
            );
        }
        Ok(())
    }

    /// Returns the schema of the newest version, or `None` if there is no version.
    async fn stored_schema(&self, standby: &mut Standby) -> Result<Option<Schema>> {
        match standby.newest().await {
            Ok(newest) => Ok(newest.map(|newest| Schema::clone(newest.schema()))),
            Err(error) if self.accept_break && error.is_loss() => {
                message(format_args!(
                    "the newest version cannot be read: {error}\naccepting a break: publishing without it"
                ));
                Ok(None)
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Opens the files.
    fn input(&self) -> hollowcast::Result<Input> {
        let open = |file: &TypedPath| {
            file.try_map(|path| {
                Source::open(path, self.format).map(|source| source.delimited_by(self.delimiter))
            })
        };
        let sources = self.files.iter().chain(&self.upsert).map(open).collect::<Result<_, _>>()?;
        Ok(Input { sources, deletes: self.delete.clone() })
    }

    fn input_options(&self) -> InputOptions {
        InputOptions {
            has_changes: self.files.is_empty(),
            type_name: self.type_name.clone(),
            keys: self.key.clone(),
            has_given_schema: self.schema.is_some(),
            allow_missing: self.allow_missing,
            accept_break: self.accept_break,
        }
    }

    /// Publishes the input: complete types, or changes of types.
    pub(super) async fn cycle(&self, producer: &mut Producer, records: &Records) -> Result<CycleOutcome> {
        let options = CycleOptions {
            message: self.message.clone(),
            tags: self.tags.iter().cloned().collect(),
            allow_empty: self.allow_empty,
            accept_break: self.accept_break,
            hold_back: self.hold_back.clone(),
            ..CycleOptions::default()
        };
        Ok(records.publish(producer, options, &*bars()).await?)
    }
}
