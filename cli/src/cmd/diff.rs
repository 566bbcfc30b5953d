//! `diff` prints the differences between two versions or two datasets.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use clap::builder::{OsStringValueParser, TypedValueParser};
use hollowcast::advice::escaped;
use hollowcast::internal::loader::{Loaded, VersionName};
use hollowcast::internal::log::LogEntry;
use hollowcast::schema::Compatibility;
use hollowcast::state::State;
use hollowcast::tools::Difference;
use hollowcast::{Dataset, Version};
use serde_json::{Map, Value, json};

use crate::arguments::{Common, DatasetUrl, parse_option};
use crate::describe::differences::{Differences, RecordDifference, summary_text};
use crate::describe::notes;
use crate::exit::{self, NotFound, Usage};
use crate::output::{counted, message, print, print_json};
use crate::session::{Session, no_type, resolve, with_url};

const DATASETS: &str = "Comparing two datasets";

/// Print the differences between two versions or two datasets
///
/// Records are sorted by key. With two datasets, it prints what `publish URL --from OTHER` would change. Write ./17 for a folder whose name looks like a version.
///
/// A changed record is shown with its changed fields and both values. Structs are compared field by field, lists element by element.
///
/// With --json, each record is a line: {"type", "change": "added" or "removed", "key", "record"}, or {"type", "change": "changed", "key", "fields": [{"field",
/// "from", "to"}]}, with complete lists. A union member that is unset in one version has no "from" or no "to". If the type has no key, "key" is the record.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast diff ./data/airports
  hollowcast diff ./data/airports 17 latest
  hollowcast diff ./data/airports 2026-03-04T08:00:00Z
  hollowcast diff ./production/airports ./staging/airports
  hollowcast diff ./data/airports 1 2 --summary
  hollowcast diff ./data/shop 5 6 --type Price --limit 20 --json")]
pub(crate) struct Diff {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The older version, or another dataset. A version is a number, `latest`, `previous` or a time [default: the one before the newest]
    #[arg(value_parser = OsStringValueParser::new().try_map(Operand::parse))]
    from: Option<Operand>,
    /// The newer version [default: latest]
    to: Option<VersionName>,
    /// Print only the number of added, removed and changed records of each type; changes are also counted by field
    #[arg(long)]
    summary: bool,
    /// Compare only this type
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// Print at most RECORDS records
    #[arg(long, value_name = "RECORDS", conflicts_with = "summary")]
    limit: Option<usize>,
    /// Version of URL: a number, `latest`, `previous` or a time [default: the newest]
    #[arg(long, help_heading = DATASETS)]
    version: Option<VersionName>,
    /// Version of the other dataset [default: the newest]
    #[arg(long, value_name = "VERSION", help_heading = DATASETS)]
    other_version: Option<VersionName>,
    /// Like --store-option, but only for the other dataset
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_option, help_heading = DATASETS)]
    other_option: Vec<(String, String)>,
    /// Like --trust, but only for the other dataset
    #[arg(long, value_name = "FILE", help_heading = DATASETS)]
    other_trust: Option<PathBuf>,
}

/// The argument after the URL.
#[derive(Clone, Debug)]
enum Operand {
    Version(VersionName),
    Dataset(DatasetUrl),
}

impl Operand {
    fn parse(text: OsString) -> Result<Self, String> {
        let is_dataset = text.to_string_lossy().contains('/') || Path::new(&text).is_dir();
        let name = text.to_string_lossy().parse();
        match name {
            Ok(name) => Ok(Self::Version(name)),
            Err(_) if is_dataset => Ok(Self::Dataset(text.into())),
            Err(expected) => Err(format!("{expected}, or the URL of another dataset")),
        }
    }
}

impl Diff {
    /// Prints the differences.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let [older, newer] = match &self.from {
            Some(Operand::Dataset(other)) => Box::pin(self.load_datasets(other, common)).await?,
            Some(Operand::Version(from)) => Box::pin(self.load_versions(Some(*from), common)).await?,
            None => Box::pin(self.load_versions(None, common)).await?,
        };
        let differences = Difference::between(&older.state, &newer.state)?;
        if let (Some(name), []) = (&self.type_name, &differences[..]) {
            return Err(no_type(name, &[&older.state, &newer.state]).into());
        }
        for difference in &differences {
            warn_of_changed_key(difference.name, [&older.state, &newer.state]);
        }
        if self.summary {
            summarize(&Differences::new(&older.state, &newer.state), &differences, common.json)?;
        } else {
            DiffPrinter::new(&older.state, &newer.state, common.json).print_all(&differences, self.limit)?;
        }
        Ok(exit::DONE)
    }

    async fn load_versions(&self, from: Option<VersionName>, common: &Common) -> Result<[Loaded; 2]> {
        if self.version.or(self.other_version).is_some()
            || self.other_trust.is_some()
            || !self.other_option.is_empty()
        {
            let advice = "to compare two versions of one dataset, run `hollowcast diff URL FROM TO`";
            return Err(Usage(format!("--version and --other-* need a second dataset; {advice}")).into());
        }
        let session = Session::open(&self.dataset.open(common)?, common)?
            .keeping_packed_rows()
            .of_type(self.type_name.as_deref());
        let chain = session.chain().await?;
        let from = match from {
            Some(name) => resolve(&chain, name).await?,
            None => before_newest(chain.entry())?,
        };
        let to = resolve(&chain, self.to.unwrap_or(VersionName::Latest)).await?;
        let older = session.loader.load(&chain, Some(from), None).await?.for_reading();
        let newer = session.loader.load(&chain, Some(to), Some(&older)).await?.for_reading();
        Ok([older, newer])
    }

    async fn load_datasets(&self, url: &DatasetUrl, common: &Common) -> Result<[Loaded; 2]> {
        if self.to.is_some() {
            return Err(Usage(
                "choose the versions of two datasets with --version and --other-version".into(),
            )
            .into());
        }
        let other = url.open_beside(&self.other_option, common)?;
        let other = self.other_trust.iter().fold(other, Dataset::with_trust);
        let older = self.load(&self.dataset.open_beside(&[], common)?, self.version, common).await?;
        let newer = self.load(&other, self.other_version, common).await;
        let newer = newer.map_err(|error| with_url(error, url, "--other-trust"))?;
        let [from, to] = [&older.state, &newer.state];
        message(format_args!(
            "from version {} of {} to version {} of {url}",
            from.version(),
            self.dataset,
            to.version()
        ));
        let includes =
            |one: &State, other: &State| one.schema().compatibility(other.schema()) == Compatibility::Same;
        if !(includes(from, to) && includes(to, from)) {
            message("note: the schemas differ; `hollowcast schema` prints them");
        }
        Ok([older, newer])
    }

    async fn load(&self, dataset: &Dataset, name: Option<VersionName>, common: &Common) -> Result<Loaded> {
        let session =
            Session::open(dataset, common)?.keeping_packed_rows().of_type(self.type_name.as_deref());
        let chain = session.chain().await?;
        if name.is_none() {
            for hold in notes::of_holds(chain.entry()) {
                message(format_args!("{dataset}: {hold}"));
            }
        }
        let version = resolve(&chain, name.unwrap_or(VersionName::Latest)).await?;
        Ok(session.loader.load(&chain, Some(version), None).await?.for_reading())
    }
}

/// Warns if a type has other key fields in the two states, because unrelated records can then have equal keys.
fn warn_of_changed_key(name: &str, states: [&State; 2]) {
    let keys = states.map(|state| Some(state.schema().key_names(state.schema().find_type(name)?).join(", ")));
    if let [Some(from), Some(to)] = keys
        && from != to
    {
        message(format_args!(
            "warning: the key of {} changes from ({}) to ({}); records are matched by the value of their key, \
             so unchanged ones can show as changed, or as removed and added",
            escaped(name),
            escaped(&from),
            escaped(&to)
        ));
    }
}

fn before_newest(entry: &LogEntry) -> Result<Version, NotFound> {
    let newest = entry.latest_version();
    if entry.oldest_version() >= newest {
        return Err(NotFound("the dataset has no two versions to compare; publish another one".into()));
    }
    let before = Version(newest.0 - 1);
    message(format_args!("from version {before} to version {newest}"));
    Ok(before)
}

fn summarize(records: &Differences<'_>, differences: &[Difference<'_>], as_json: bool) -> Result<()> {
    let (mut json, mut lines) = (summary_json(differences), Vec::new());
    for difference in differences {
        let fields = records.field_counts(difference)?;
        lines.push(summary_text(std::slice::from_ref(difference)));
        lines
            .extend(fields.iter().map(|(field, count)| format!("    {}: {count} changed\n", escaped(field))));
        json[difference.name]["fields"] = json!(fields);
    }
    if as_json { print_json(&json) } else { print(lines.concat().as_bytes()) }
}

/// Returns the numbers of added, removed and changed records by type.
pub(super) fn summary_json(differences: &[Difference<'_>]) -> Map<String, Value> {
    let types = differences.iter().map(|difference| {
        let counts = difference.counts();
        let counts = json!({"added": counts.added, "removed": counts.removed, "changed": counts.changed});
        (difference.name.to_owned(), counts)
    });
    types.collect()
}

/// Prints the records in which two states differ.
pub(super) struct DiffPrinter<'s> {
    differences: Differences<'s>,
    as_json: bool,
}

impl<'s> DiffPrinter<'s> {
    pub(super) fn new(older: &'s State, newer: &'s State, as_json: bool) -> Self {
        Self { differences: Differences::new(older, newer), as_json }
    }

    /// Prints the first `limit` changed records, or all of them.
    pub(super) fn print_all(&self, differences: &[Difference<'_>], limit: Option<usize>) -> Result<()> {
        let mut left = limit.unwrap_or(usize::MAX);
        let mut omitted = 0;
        for difference in differences {
            let changes = self.differences.by_key(difference)?;
            let printed = changes.len().min(left);
            for change in &changes[..printed] {
                self.print(&self.differences.describe(difference.name, *change)?)?;
            }
            left -= printed;
            omitted += changes.len() - printed;
        }
        if omitted > 0 {
            message(format_args!("and {}", counted(omitted as u64, "more record", "more records")));
        }
        Ok(())
    }

    fn print(&self, record: &RecordDifference<'_>) -> Result<()> {
        if self.as_json {
            return print_json(record);
        }
        let sign = match record.change {
            "added" => '+',
            "removed" => '-',
            _ => '~',
        };
        let mut text = format!("{sign} {} {}\n", record.type_name, escaped(&record.key.shown()));
        record.fields.iter().flatten().for_each(|field| text += &field.lines());
        print(text.as_bytes())
    }
}
