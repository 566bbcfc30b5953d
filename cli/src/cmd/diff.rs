//! `diff` prints the differences between two versions.

use std::str::FromStr;

use anyhow::Result;
use clap::Args;
use hollowcast::Version;
use hollowcast::advice::escaped;
use hollowcast::log::LogEntry;
use hollowcast::state::State;
use hollowcast::tools::Difference;
use serde_json::{Map, Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::differences::{Differences, RecordDifference, summary_text};
use crate::exit::{self, NotFound};
use crate::output::{counted, message, print, print_json};
use crate::session::{Session, no_type};

/// Print the differences between two versions, sorted by key
///
/// A changed record is shown with its changed fields and both values. Structs are compared field by field, lists element by element.
///
/// With --json, each record is a line: {"type", "change": "added" or "removed", "key", "record"}, or {"type", "change": "changed", "key", "fields": [{"field",
/// "from", "to"}]}, with complete lists. A union member that is unset in one version has no "from" or no "to". If the type has no key, "key" is the record.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast diff ./data/airports
  hollowcast diff ./data/airports 17 latest
  hollowcast diff ./data/airports 1 2 --summary
  hollowcast diff ./data/shop 5 6 --type Price --limit 20 --json")]
pub struct Diff {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The older version: a number or `latest` [default: the one before the newest]
    from: Option<VersionName>,
    /// The newer version
    #[arg(default_value = "latest")]
    to: VersionName,
    /// Print only the number of added, removed and changed records of each type
    #[arg(long)]
    summary: bool,
    /// Compare only this type
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// Print at most RECORDS records
    #[arg(long, value_name = "RECORDS", conflicts_with = "summary")]
    limit: Option<usize>,
}

/// A version as the user wrote it; `None` for the newest.
#[derive(Clone, Copy, Debug)]
struct VersionName(Option<Version>);

impl FromStr for VersionName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let number = (!matches!(text, "latest" | "newest")).then(|| text.parse().map(Version));
        number.transpose().map(Self).map_err(|_| "expected a number or `latest`")
    }
}

impl Diff {
    /// Prints the differences.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let session = Session::open(&self.dataset.open(common)?, common)?.of_type(self.type_name.as_deref());
        let chain = session.chain().await?;
        let (from, to) = self.versions(chain.entry())?;
        let older = session.loader.load(&chain, from, None).await?;
        let newer = session.loader.load(&chain, to, Some(&older)).await?;
        let differences = Difference::between(&older.state, &newer.state)?;
        if let (Some(name), []) = (&self.type_name, &differences[..]) {
            return Err(no_type(name, &[&older.state, &newer.state]).into());
        }
        if self.summary {
            summarize(&differences, common.json)?;
        } else {
            DiffPrinter::new(&older.state, &newer.state, common.json).print_all(&differences, self.limit)?;
        }
        Ok(exit::DONE)
    }

    /// Returns the versions to compare; `None` stands for the newest.
    fn versions(&self, entry: &LogEntry) -> Result<(Option<Version>, Option<Version>)> {
        let newest = entry.latest_version();
        match self.from {
            Some(from) => Ok((from.0, self.to.0)),
            None if entry.oldest_version() < newest => {
                let before = Version(newest.0 - 1);
                message(format_args!("from version {before} to version {newest}"));
                Ok((Some(before), None))
            }
            None => {
                Err(NotFound("the dataset has no two versions to compare; publish another one".into()).into())
            }
        }
    }
}

fn summarize(differences: &[Difference<'_>], as_json: bool) -> Result<()> {
    if as_json { print_json(&summary_json(differences)) } else { print(summary_text(differences).as_bytes()) }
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
