//! `diff` prints the differences between two versions.

use std::str::FromStr;

use anyhow::Result;
use clap::Args;
use hollowcast::Version;
use hollowcast::log::LogEntry;
use hollowcast::schema::{Schema, StructIndex};
use hollowcast::state::{Row, State};
use hollowcast::tools::Difference;
use hollowcast::tools::json::FieldComparison;
use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::exit::{self, NotFound};
use crate::output::{counted, message, print, print_json};
use crate::session::{Session, no_type};
use hollowcast_records::sort_key;
use hollowcast_records::{Field, RecordKey, record_json};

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

/// Returns a line for each type, with its numbers of added, removed and changed records.
pub(super) fn summary_text(differences: &[Difference<'_>]) -> String {
    let lines = differences.iter().map(|difference| {
        let (name, counts) = (difference.name, difference.counts());
        format!("{name}: {} added, {} removed, {} changed\n", counts.added, counts.removed, counts.changed)
    });
    lines.collect()
}

/// The difference of a record.
#[derive(Clone, Copy)]
enum Change<'s> {
    Added(Row<'s>),
    Removed(Row<'s>),
    Changed(Row<'s>, Row<'s>),
}

/// A line of JSON output.
#[derive(Serialize)]
struct Line<'l> {
    #[serde(rename = "type")]
    type_name: &'l str,
    change: &'static str,
    key: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<&'l RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fields: Option<&'l [Field]>,
}

/// Prints the records in which two states differ.
pub(super) struct DiffPrinter<'s> {
    older: &'s State,
    newer: &'s State,
    comparison: FieldComparison,
    as_json: bool,
}

impl<'s> DiffPrinter<'s> {
    pub(super) fn new(older: &'s State, newer: &'s State, as_json: bool) -> Self {
        let comparison = FieldComparison::new(older.schema(), newer.schema());
        Self { older, newer, comparison, as_json }
    }

    /// Prints the first `limit` changed records, or all of them.
    pub(super) fn print_all(&self, differences: &[Difference<'_>], limit: Option<usize>) -> Result<()> {
        let mut left = limit.unwrap_or(usize::MAX);
        let mut omitted = 0;
        for difference in differences {
            let changes = self.by_key(difference)?;
            let printed = changes.len().min(left);
            for change in &changes[..printed] {
                self.print(difference.name, change)?;
            }
            left -= printed;
            omitted += changes.len() - printed;
        }
        if omitted > 0 {
            message(format_args!("and {}", counted(omitted as u64, "more record", "more records")));
        }
        Ok(())
    }

    /// Returns the changes sorted by key.
    fn by_key<'d>(&self, difference: &Difference<'d>) -> Result<Vec<Change<'d>>> {
        let added = difference.added.iter().map(|row| Change::Added(*row));
        let removed = difference.removed.iter().map(|row| Change::Removed(*row));
        let changed = difference.changed.iter().map(|(older, newer)| Change::Changed(*older, *newer));
        let all = added.chain(removed).chain(changed);
        let mut keyed = all
            .map(|change| Ok((self.sort_key(difference.name, change)?, change)))
            .collect::<Result<Vec<_>>>()?;
        keyed.sort_by(|(left, _), (right, _)| left.cmp(right));
        Ok(keyed.into_iter().map(|(_, change)| change).collect())
    }

    fn sort_key(&self, name: &str, change: Change<'_>) -> Result<Vec<u8>> {
        let (state, row) = match change {
            Change::Added(row) | Change::Changed(_, row) => (self.newer, row),
            Change::Removed(row) => (self.older, row),
        };
        Ok(sort_key(state.table(name).expect("a row belongs to a table of its state"), row)?)
    }

    fn print(&self, name: &str, change: &Change<'_>) -> Result<()> {
        let (older, newer) = (&**self.older.schema(), &**self.newer.schema());
        let (what, sign, schema, record) = match *change {
            Change::Added(row) => {
                ("added", '+', newer, record_json(newer, self.comparison.newer(), name, row)?)
            }
            Change::Removed(row) => {
                ("removed", '-', older, record_json(older, self.comparison.older(), name, row)?)
            }
            Change::Changed(_, row) => {
                ("changed", '~', newer, record_json(newer, self.comparison.newer(), name, row)?)
            }
        };
        let key = RecordKey::of(schema, name, &record);
        let fields = match *change {
            Change::Changed(before, after) => Some(self.fields(name, before, after)?),
            _ => None,
        };
        if self.as_json {
            let record = fields.is_none().then_some(&*record);
            return print_json(&Line {
                type_name: name,
                change: what,
                key: key.json(),
                record,
                fields: fields.as_deref(),
            });
        }
        let mut text = format!("{sign} {name} {}\n", key.shown());
        fields.iter().flatten().for_each(|field| text += &field.lines());
        print(text.as_bytes())
    }

    fn fields(&self, name: &str, before: Row<'_>, after: Row<'_>) -> Result<Vec<Field>> {
        let before = (structure_of(self.older.schema(), name), before.reader());
        let after = (structure_of(self.newer.schema(), name), after.reader());
        let found = self.comparison.differences(before, after).map_err(hollowcast::Error::from)?;
        Ok(found.into_iter().map(Field::new).collect())
    }
}

fn structure_of(schema: &Schema, name: &str) -> StructIndex {
    let index = schema.find_type(name).expect("a difference has a type of both schemas");
    schema.record_type(index).structure
}
