//! `publish` publishes files as a version.

mod declared;
mod origin;
pub(super) mod outcome;
mod proposal;
mod report;
mod version;

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Result;
use clap::builder::{OsStringValueParser, TypedValueParser};
use clap::{ArgGroup, Args};
use hollowcast::Schema;
use hollowcast::producer::{CycleOptions, ProducerBuilder};
use hollowcast_records::ingest::{Delimiter, Format, Source, TextOptions};
use hollowcast_records::internal::FileSearch;
use hollowcast_records::internal::shell::quoted;
use hollowcast_records::publication::{
    ColumnType, Content, Draft, Input, InputOptions, Reference, Typed, TypedKey, TypedPath,
};

use crate::arguments::{Common, DatasetUrl};
use crate::command_line::hidden_unless;
use crate::describe::columns::changed_types;
use crate::exit::Usage;
use crate::output::message;
use crate::schema_file::read_schema;
pub(super) use report::{report, report_dry_run};
use version::Finished;
pub(super) use version::{VersionArgs, name_and_value};

const TYPES: &str = "Types and their schema";
const CHANGES: &str = "Incremental updates";
const FILES: &str = "Reading the files";
/// The heading that `--omit` has too.
const COLUMNS: &str = "Columns and values";
/// The heading that the flags of `Checks` and `Rules` have too.
const CHECKS: &str = "Validation";
/// The options that `-h` shows.
const COMMON_OPTIONS: &[&str] = &[
    "type", "key", "column", "schema", "upsert", "delete", "format", "null", "omit", "message", "dry-run",
    "plan",
];

/// Publish files as the next version
///
/// The files for a type must contain all of its records, because any record that is missing from them is removed. Types
/// without a file do not change. Supported formats are CSV, TSV, Excel workbooks (`.xlsx`), JSON lines, JSON arrays and
/// Parquet, optionally compressed (`.gz`, `.zst`, `.zip`). `-` reads standard input.
///
/// A FILE can also be a folder, a pattern, or a URL such as `s3://bucket/path`. A folder `country=DE` in its path adds the column `country`. A zip archive is
/// read like a folder, and `feed.zip/stops.txt` names one of its files.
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
    group = ArgGroup::new("what").required(true).multiple(true).args(["files", "from", "upsert", "merge", "delete", "drop_type", "reference", "stored_types"]),
    mut_args = hidden_unless(COMMON_OPTIONS),
    after_help = "Examples:
  hollowcast publish ./data/airports airports.csv --type Airport --key icao
  hollowcast publish ./data/airports airports-march.csv.zst --tag release=20260304
  hollowcast publish ./data/airports airports.csv --message 'corrected elevations'
  zcat movies.jsonl.gz | hollowcast publish ./data/movies - --type Movie --key id
  hollowcast publish ./data/shop Item=items.csv Sale=sales.csv --key Item=id --key Sale=shop,day
  hollowcast publish ./data/shop --reference Sale.item=Item --no-dangling
  hollowcast publish ./data/items s3://lake/items --marker _SUCCESS
  hollowcast publish ./data/shop Item=items.jsonl --schema shop.capnp
  hollowcast publish ./data/airports airports.csv --min-count 5000 --max-shrink 10%
  hollowcast publish ./data/items items.csv --require 'price>0' --unique sku
  hollowcast publish ./data/items items.csv --max-field-change price=20%
  hollowcast publish ./data/airports airports.csv --dry-run
  hollowcast publish ./data/airports airports.csv --plan canary:10m,10%:20m,100%
  hollowcast publish ./data/items items.csv --type Item --key id --column price=Float64
  hollowcast publish ./data/items items.csv --widen
  hollowcast publish ./data/items items.csv --fill price=net
  hollowcast publish ./data/items export.csv --encoding windows-1252 --skip-footer 1
  hollowcast publish ./data/zones zone1970.tab --names countries,place,zone,remark --comment '#' --short-rows
  hollowcast publish ./data/items page.json --records result.items --omit links --json-null N/A
  hollowcast publish ./data/stops feed.zip/stops.txt --type Stop --key stop_id
  hollowcast publish ./data/items items.xlsx --sheet Prices --null stock=-
  hollowcast publish ./data/airports cities.csv --type City --key name --new-type
  hollowcast publish ./production/items --from ./staging/items
  hollowcast publish ./production/items --from ./staging/items --from-version 17 --dry-run
  hollowcast publish ./data/airports --drop-type City
  hollowcast publish ./data/airports --merge elevations.csv
  hollowcast publish ./data/airports renumbered.csv --accept-break
  hollowcast publish ./data/airports --upsert changed.csv --delete gone.txt
  hollowcast publish ./data/shop --upsert Item=new.csv --delete Sale=cancelled.txt"
)]
// The flags are independent of each other.
#[allow(clippy::struct_excessive_bools)]
pub(crate) struct Publish {
    /// The dataset, which is created if it does not exist
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Input files, which together contain all records of their types
    #[arg(value_name = "[TYPE=]FILE", conflicts_with_all = ["upsert", "merge", "delete"], value_parser = typed_path())]
    files: Vec<TypedPath>,
    /// Name of the record type, such as Airport; applies to files without a TYPE= prefix. The first version needs it,
    /// unless the schema has only one type
    #[arg(long = "type", value_name = "TYPE", help_heading = TYPES)]
    type_name: Option<String>,
    /// Key columns, in key order; required for a new type, unless there is a --schema or --no-key
    #[arg(long, value_name = "[TYPE=]COLUMN,...", help_heading = TYPES)]
    key: Vec<TypedKey>,
    /// Allow new types without a key; their records cannot be looked up, changed or deleted one by one
    #[arg(long, help_heading = TYPES)]
    no_key: bool,
    /// Override the inferred type of a column, such as price=Float64 or zip=Text; can be repeated
    ///
    /// The kinds are Text, Bool, Float32, Float64, Int8 to Int64, UInt8 to UInt64, and Data (base64). Write
    /// `address.zip` for a member of an object, and `prices[]` for the elements of a list. Text stores any value as a
    /// string.
    ///
    /// The logical types timestamp, date, time, duration(ms), decimal(9,2), decimal, uuid, ip and network are checked, and compared by value: at=timestamp. The kind map
    /// stores an object with any keys, and json a value of any shape. Later files need not repeat these.
    ///
    /// A date, time or timestamp in a format other than ISO 8601 needs its pattern with each file: 'day=date(%d %B %Y)'.
    #[allow(clippy::doc_markdown)]
    #[arg(long, value_name = "[TYPE=]COLUMN=KIND", conflicts_with = "schema", help_heading = TYPES)]
    column: Vec<ColumnType>,
    /// Widen fields that cannot hold the values of the files: integers to Float64 if all values are exact, numbers and bools to Text
    ///
    /// Keys and references are never widened. Other types keep their records. The new version has no delta, so consumers load its snapshot, and programs with
    /// generated code for the old field stay at their version.
    #[arg(long, conflicts_with_all = ["schema", "upsert", "merge", "delete"], help_heading = TYPES)]
    widen: bool,
    /// Declare a reference, such as Product.brand=Brand: the field is a foreign key to that type; can be repeated
    ///
    /// The dataset keeps the reference, and --no-dangling checks it. Without files, the version changes only the schema.
    #[arg(long, value_name = "TYPE.FIELD=TYPE", help_heading = TYPES)]
    reference: Vec<Reference>,
    /// Allow types that an existing dataset does not have yet
    #[arg(long, help_heading = TYPES)]
    new_type: bool,
    /// Remove a type with its records; can be repeated
    ///
    /// Together with a file of this type, it replaces the type: its fields are inferred again, and --key may change its key. Columns of CSV that were text stay
    /// text, unless --column names another type.
    #[arg(long, value_name = "TYPE", help_heading = TYPES)]
    drop_type: Vec<String>,
    /// Take the schema from this file instead of inferring it: Cap'n Proto text, or the output of `capnp compile -o-`; `-` for standard input
    ///
    /// The text may import `/hollowcast.capnp` and files beside it. The record types are the structs with a `$key`.
    /// Schema evolution: an existing dataset accepts new fields and types, and refuses breaking changes.
    #[arg(long, value_name = "FILE", help_heading = TYPES)]
    schema: Option<PathBuf>,
    /// Take types and fields from the lines that producers in other languages write (docs/internals/agent.md)
    #[arg(long, value_name = "FILE", conflicts_with = "schema", hide = true)]
    declare: Option<PathBuf>,
    /// Only print the types of the dataset as such lines
    #[arg(long, hide = true)]
    stored_types: bool,
    /// With --declare, allow a new type although this one is not written
    #[arg(long, value_name = "TYPE", value_delimiter = ',', hide = true)]
    keep_type: Vec<String>,
    /// Records to add or replace by key; all other records stay
    ///
    /// A record is replaced as a whole, so it needs all top-level fields that the dataset populates, unless
    /// --allow-missing is passed.
    #[arg(long, value_name = "[TYPE=]FILE", value_parser = typed_path(), help_heading = CHANGES)]
    upsert: Vec<TypedPath>,
    /// Fields to change by key; all other fields and records stay
    ///
    /// Objects are merged member by member, lists are replaced, and null or an empty cell stores null. A record with a new key is added as by --upsert.
    #[arg(long, value_name = "[TYPE=]FILE", value_parser = typed_path(), conflicts_with = "upsert", help_heading = CHANGES)]
    merge: Vec<TypedPath>,
    /// Allow --upsert and --merge to add columns to a type
    #[arg(long, help_heading = CHANGES)]
    new_column: bool,
    /// Keys to remove after all other changes, one per line; `-` for standard input
    #[arg(long, value_name = "[TYPE=]FILE", value_parser = typed_path(), help_heading = CHANGES)]
    delete: Vec<TypedPath>,
    /// Publish only if the folder of the files has a file of this name, such as `_SUCCESS`
    #[arg(long, value_name = "NAME", help_heading = FILES)]
    marker: Option<String>,
    /// Format of the files [default: detected from their names and content]
    #[arg(long, value_enum, help_heading = FILES)]
    format: Option<Format>,
    /// Character between the cells of CSV, or `tab` [default: a comma, semicolon, tab or | is detected]
    #[arg(long, value_name = "CHARACTER", help_heading = FILES)]
    delimiter: Option<Delimiter>,
    /// Cell value that means null, such as NA or '\N', or people=NA for one column; can be repeated, and is remembered
    #[arg(long, value_name = "[COLUMN=]CELL", help_heading = FILES)]
    null: Vec<String>,
    #[command(flatten, next_help_heading = FILES)]
    text: TextOptions,
    /// Fill a field from a column of another name, such as price=net after the source has renamed price; can be repeated
    ///
    /// The column then fills only the fields that --fill names, so add net=net to get both. A file without the column may still have the old name. Other
    /// options take the name of the field. Pass it with each version.
    #[arg(long, value_name = "[TYPE=]FIELD=COLUMN", help_heading = COLUMNS)]
    fill: Vec<String>,
    /// Publish a column that --omit has left out, or a new column of a type that has omitted ones; can be repeated
    #[arg(long, value_name = "[TYPE=]COLUMN", help_heading = COLUMNS)]
    include: Vec<String>,
    #[command(flatten)]
    origin: origin::OriginArgs,
    #[command(flatten)]
    version: VersionArgs,
    /// Accept that a field loses its values, because its column is missing, empty or renamed; can be repeated
    ///
    /// Its values become null or the default. You only need to pass this once: later versions may lack the same column.
    /// To keep the values of a renamed column, use --fill. Without a field, the option accepts any missing column, but
    /// neither an empty nor a renamed one.
    #[arg(long, value_name = "[TYPE=]FIELD", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = CHECKS)]
    allow_missing: Vec<String>,
    /// Allow files without records; by default, an empty file is refused if the dataset has records
    #[arg(long, help_heading = CHECKS)]
    allow_empty: bool,
    /// Accept a breaking change in the files or schema; also accept a newest version that cannot be read
    ///
    /// The new version has no delta, so consumers load its snapshot. It keeps no records of the previous version, so all types must be published again.
    #[arg(long, help_heading = CHECKS)]
    accept_break: bool,
}

/// Returns a parser that accepts any path, also if it is not UTF-8.
fn typed_path() -> impl TypedValueParser<Value = TypedPath> {
    OsStringValueParser::new().map(TypedPath::from)
}

impl Publish {
    /// Infers or extends the schema and publishes the files.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        if self.stored_types {
            return Box::pin(self.print_stored_types(common)).await;
        }
        let Self { allow_empty, accept_break, .. } = *self;
        let options = CycleOptions { allow_empty, accept_break, ..self.version.cycle_options()? };
        let started = Instant::now();
        match Box::pin(self.publish(options, common)).await {
            Ok(finished) => {
                let elapsed = started.elapsed();
                if let Finished::Run { dataset, receipt, .. } = &finished {
                    Box::pin(outcome::store_success(dataset, &receipt.after)).await;
                }
                self.version.report(&finished, elapsed, common).await
            }
            Err(error) => {
                Box::pin(self.store_failure(&error, common)).await;
                if common.json {
                    report::report_lost_fields(&error)?;
                }
                Err(error)
            }
        }
    }

    async fn publish(&self, options: CycleOptions, common: &Common) -> Result<Finished> {
        if let Some(url) = &self.origin.url {
            return Box::pin(self.publish_from(url, options, common)).await;
        }
        let finished = async {
            let draft = Box::pin(self.prepare(common)).await?;
            Box::pin(self.version.publish_draft(draft, options, common)).await
        };
        match finished.await {
            Err(error) => Err(Box::pin(self.with_proposal(error, common)).await),
            done => done,
        }
    }

    /// Prepares a producer and its input.
    pub(super) async fn prepare(&self, common: &Common) -> Result<Draft> {
        self.refuse_file_as_dataset()?;
        self.refuse_second_reader_of_standard_input()?;
        let given = self.schema.as_deref().map(read_schema).transpose().map_err(hollowcast::Error::from)?;
        let search = self.file_search(common)?;
        let (dataset, options) = (search.open_dataset()?, self.input_options(given));
        let declarations = self.declare.as_deref().map(declared::read_declarations).transpose()?;
        let publisher =
            self.version.publisher(options).references(self.reference.clone()).declarations(declarations);
        let producer =
            self.keep_type.iter().fold(self.version.producer(&dataset, common)?, ProducerBuilder::keep_type);
        let mut stored = None;
        let draft = publisher.draft(producer, |newest| {
            stored = newest.map(|newest| newest.schema().clone());
            self.input(&search)
        });
        let draft = draft.await?;
        if let Some(old) = stored.filter(|_| self.schema.is_none() && self.declare.is_none()) {
            let warning = |name: &String| changed_types(name, &old, draft.records.schema(), &self.column);
            self.drop_type.iter().filter_map(warning).for_each(message);
        }
        Ok(draft)
    }

    fn file_search(&self, common: &Common) -> hollowcast::Result<FileSearch> {
        let (files, options) = (self.record_files().cloned(), common.borrowed_store_options());
        FileSearch::new(files, self.marker.clone(), self.dataset.as_os_str(), &options)
    }

    fn refuse_file_as_dataset(&self) -> Result<()> {
        let Some(file) = self.dataset.as_file().map(Path::display) else { return Ok(()) };
        let advice =
            format!("the dataset comes first, as in `hollowcast publish URL {}`", quoted(&file.to_string()));
        Err(Usage(format!("{file} is a file, not a dataset: {advice}")).into())
    }

    fn refuse_second_reader_of_standard_input(&self) -> Result<()> {
        let files = self.record_files().chain(&self.delete).map(|file| &file.value);
        let readers = files.chain(&self.schema).chain(&self.declare).filter(|path| **path == Path::new("-"));
        if readers.count() > 1 {
            return Err(
                Usage("standard input can be read only once: pass `-` for one file".to_owned()).into()
            );
        }
        Ok(())
    }

    /// Opens the files.
    fn input(&self, search: &FileSearch) -> hollowcast::Result<Input> {
        let text = self.text_options();
        let with_options = |source: Typed<Source>| Typed {
            type_name: source.type_name,
            value: source.value.delimited_by(self.delimiter).with_options(&text),
        };
        let sources = search.list()?.open(self.format)?.into_iter().map(with_options).collect();
        Ok(Input { sources, deletes: self.delete.clone() })
    }

    fn text_options(&self) -> TextOptions {
        let mut text = self.text.clone();
        (text.fill, text.include) = (self.fill.clone(), self.include.clone());
        text
    }

    fn record_files(&self) -> impl Iterator<Item = &TypedPath> {
        self.files.iter().chain(&self.upsert).chain(&self.merge)
    }

    fn input_options(&self, schema: Option<Schema>) -> InputOptions {
        InputOptions {
            content: match (&self.files[..], &self.merge[..]) {
                ([], []) => Content::Upserts,
                ([], _) => Content::Merges,
                _ => Content::Complete,
            },
            type_name: self.type_name.clone(),
            keys: self.key.clone(),
            no_key: self.no_key,
            columns: self.column.clone(),
            declared_columns: Vec::new(),
            nulls: self.null.clone(),
            schema,
            drop_types: self.drop_type.clone(),
            new_type: self.new_type,
            new_column: self.new_column,
            widen: self.widen,
            allow_missing: false,
            allow_missing_fields: self.allow_missing.clone(),
            accept_break: self.accept_break,
        }
    }
}
