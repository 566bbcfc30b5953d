//! `history` prints the changes of a record.

use anyhow::Result;
use clap::Args;
use hollowcast::advice::escaped;
use hollowcast::schema::{Schema, TypeFilter};
use hollowcast::tools::{HistoryEntry, HistoryOptions, RecordChange};
use serde::Serialize;
use serde_json::value::RawValue;

use crate::arguments::{Common, DatasetUrl};
use crate::describe::authors::author_text;
use crate::describe::mirrors::warn_if_stopped;
use crate::exit;
use crate::output::{message, print, print_json, time};
use crate::progress::bars;
use crate::session::{memory, table_of};
use hollowcast_records::Field;
use hollowcast_records::ingest::KeyParser;

/// Print the changes to a record in the retained versions, newest first
///
/// Shows the record for a version that added or removed it, and the changed fields with both values for a version that
/// changed it. The last entry is the version that added the record, or `oldest` if the record is older than the
/// retained versions.
///
/// Only the parts of the deltas that can contain the key are fetched. If no retained version has the record, this is
/// reported on standard error, and the exit status is 4.
///
/// With --json, each version is a line: {"version", "time", "writer", "message", "change": "added", "removed" or "oldest", "record"}, or the same with
/// "change": "changed", "fields": [{"field", "from", "to"}].
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast history ./data/airports EDDF
  hollowcast history ./data/airports EDDF --limit 1
  hollowcast history ./data/cities '3039154,\"Ehl, Tarter\"' --type City --json")]
pub(crate) struct History {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The key; a key of several fields is a CSV row
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// The type, if the dataset has several
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// Print at most VERSIONS changes
    #[arg(long, value_name = "VERSIONS", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
}

impl History {
    /// Prints the changes.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let types = self.type_name.as_ref().map_or_else(TypeFilter::all, |name| TypeFilter::only([name]));
        let options = HistoryOptions { memory: memory(common), types, progress: bars() };
        let dataset = self.dataset.open(common)?;
        let history = hollowcast::tools::History::open_with(&dataset, options).await?;
        warn_if_stopped(&dataset).await;
        let type_name = table_of(history.newest(), self.type_name.as_deref())?.name();
        let key = |schema: &Schema| {
            let index = schema.find_type(type_name).expect("`changes_by` passes only schemas with the type");
            Ok(KeyParser::new(schema, index)?.parse(&self.key)?)
        };
        let mut changes = history.changes_by(type_name, key)?;
        let mut printed = 0;
        while self.limit.is_none_or(|limit| printed < limit)
            && let Some(entry) = changes.next().await?
        {
            show(entry, common.json)?;
            printed += 1;
        }
        if printed == 0 {
            message(format_args!("not found in any kept version: {}", escaped(&self.key)));
            return Ok(exit::NOT_FOUND);
        }
        Ok(exit::DONE)
    }
}

/// A line of JSON output.
#[derive(Serialize)]
struct Line {
    version: u64,
    time: String,
    writer: String,
    message: String,
    change: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    fields: Option<Vec<Field>>,
}

fn show(entry: HistoryEntry, as_json: bool) -> Result<()> {
    let (change, record, fields) = match entry.change {
        RecordChange::Added(record) => ("added", Some(record), None),
        RecordChange::Removed(record) => ("removed", Some(record), None),
        RecordChange::Oldest(record) => ("oldest", Some(record), None),
        RecordChange::Changed(fields) => ("changed", None, Some(fields)),
    };
    let fields: Option<Vec<Field>> = fields.map(|fields| fields.into_iter().map(Field::new).collect());
    let (version, time, writer, message) = (entry.version.0, time(entry.at), entry.writer, entry.message);
    if as_json {
        let record = record.map(RawValue::from_string).transpose()?;
        return print_json(&Line { version, time, writer, message, change, record, fields });
    }
    // The author of the oldest kept version did not change the record.
    let author =
        if change == "oldest" { String::new() } else { format!(" {}", author_text(&writer, &message)) };
    let mut text = format!("version {version}, {time}: {change}{}\n", author.trim_end());
    record.iter().for_each(|record| text += &format!("    {}\n", escaped(record)));
    fields.iter().flatten().for_each(|field| text += &field.lines());
    print(text.as_bytes())
}
