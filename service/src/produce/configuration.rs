//! The configuration of the producer service.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use hollowcast::internal::format::MAX_LINKS;
use hollowcast::producer::Deltas;
use hollowcast::{Dataset, Part, Result};
use hollowcast_records::ingest::{Delimiter, Duplicates, Encoding, Format, TextOptions};
use hollowcast_records::internal::FileSearch;
use hollowcast_records::publication::{Checks, ColumnType, Reference, Rules, TypedKey, TypedPath};
use hollowcast_runtime::feed::Fill;
use hollowcast_runtime::http::MonitoringConfiguration;
use hollowcast_runtime::producing::RetentionConfiguration;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use crate::configuration::{
    Configuration, ConfigurationError, LogConfiguration, optional, optional_switch, time_limit,
};
use crate::rollout::RolloutConfiguration;

/// The configuration of the producer service. `produce.toml` explains the keys.
#[derive(Clone, Debug, Deserialize)]
pub struct ProducerConfiguration {
    /// The URL of the dataset.
    pub dataset: String,
    /// The URL of the message bus.
    #[serde(deserialize_with = "optional")]
    pub bus: Option<String>,
    /// The state directory; none for the default one.
    #[serde(deserialize_with = "optional")]
    pub state_dir: Option<PathBuf>,
    /// The message of each version; empty for the name of the source.
    pub message: String,
    /// The longest time for a shutdown.
    #[serde(with = "humantime_serde")]
    pub shutdown_timeout: Duration,
    /// The number of versions after which a snapshot is due; none for the default of the source.
    #[serde(deserialize_with = "snapshot_every")]
    pub snapshot_every: Option<u64>,
    /// What deltas contain of a changed record; none keeps the choice of the dataset.
    #[serde(deserialize_with = "deltas")]
    pub deltas: Option<Deltas>,
    /// Into how many parts consumers may split a type; none keeps the choice of the dataset.
    #[serde(deserialize_with = "parts")]
    pub parts: Option<u32>,
    /// Whether snapshots have packed rows; none keeps the choice of the dataset.
    #[serde(deserialize_with = "optional_switch")]
    pub packed_snapshots: Option<bool>,
    /// Options of the store.
    pub store: BTreeMap<String, String>,
    /// The source of the records.
    pub source: SourceConfiguration,
    #[serde(rename = "postgres", deserialize_with = "has_url")]
    reads_postgres: bool,
    #[serde(rename = "kafka", deserialize_with = "has_url")]
    reads_kafka: bool,
    /// Checks of each version.
    pub checks: ChecksConfiguration,
    /// The policy for rollouts, and their checks.
    pub rollout: RolloutConfiguration,
    /// The deletion of old versions.
    pub retention: RetentionConfiguration,
    /// The HTTP server for monitoring.
    pub http: MonitoringConfiguration,
    /// The log.
    pub log: LogConfiguration,
}

/// The table `[checks]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ChecksConfiguration {
    /// The checks of counts and references.
    #[serde(flatten)]
    pub usual: Checks,
    /// The rules for values.
    #[serde(flatten)]
    pub rules: Rules,
}

/// The table `[source]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
// The settings are independent of each other.
#[allow(clippy::struct_excessive_bools)]
pub struct SourceConfiguration {
    /// Paths, patterns and URLs.
    #[serde(deserialize_with = "files")]
    pub files: Vec<TypedPath>,
    /// The name of a file without which a folder is not complete.
    #[serde(deserialize_with = "optional")]
    pub marker: Option<String>,
    /// A shell command instead of files.
    #[serde(deserialize_with = "optional")]
    pub command: Option<String>,
    /// The type of records without one.
    #[serde(rename = "type", deserialize_with = "optional")]
    pub type_name: Option<String>,
    /// The keys of new types.
    #[serde(deserialize_with = "keys")]
    pub key: Vec<TypedKey>,
    /// Whether new types may have no key.
    pub no_key: bool,
    /// Whether types may be added to an existing dataset.
    pub new_type: bool,
    /// Types of columns.
    pub columns: Vec<ColumnType>,
    /// References between types.
    #[serde(default)]
    pub references: Vec<Reference>,
    /// Whether fields are widened.
    pub widen: bool,
    /// The format; none to recognise it.
    #[serde(deserialize_with = "optional")]
    pub format: Option<Format>,
    /// The delimiter of CSV; none to recognise it.
    #[serde(deserialize_with = "optional")]
    pub delimiter: Option<Delimiter>,
    /// Cells of CSV that stand for null.
    pub nulls: Vec<String>,
    /// Whether numbers have a decimal comma.
    pub decimal_comma: bool,
    /// The encoding of text files; none for UTF-8.
    #[serde(deserialize_with = "optional")]
    pub encoding: Option<Encoding>,
    /// The number of lines above the header.
    pub skip_lines: u64,
    /// Whether double quotes are ordinary characters.
    pub no_quotes: bool,
    /// The names of the columns of a table without a header.
    pub names: Vec<String>,
    /// The prefix of comments in a table.
    #[serde(deserialize_with = "optional")]
    pub comment: Option<String>,
    /// The number of lines below a table.
    pub skip_footer: u64,
    /// Whether rows may lack their last cells.
    pub short_rows: bool,
    /// Whether rows that look like headings, notes or totals are records.
    pub all_rows: bool,
    /// Whether backslashes begin escapes.
    pub escapes: bool,
    /// The record that stays of those with one key; none to refuse them.
    #[serde(deserialize_with = "optional")]
    pub duplicates: Option<Duplicates>,
    /// The sheet of a workbook; none for the first.
    #[serde(deserialize_with = "optional")]
    pub sheet: Option<String>,
    /// The sheets of several types, as `TYPE=NAME`.
    pub sheets: Vec<String>,
    /// Whether 0 is accepted as the result of a formula that may never have been calculated.
    pub allow_zero_formulas: bool,
    /// Whether backslashes escape quotes and backslashes only inside quotes, as in Spark's CSV.
    #[serde(default)]
    pub quoted_escapes: bool,
    /// Whether comments may also follow a value, after a space or a tab.
    #[serde(default)]
    pub inline_comments: bool,
    /// Whether numbers have thousands separators and a decimal point, as in 1,234.50.
    #[serde(default)]
    pub thousands: bool,
    /// Whether the host bits of networks are cleared, so that 192.0.2.67/24 is 192.0.2.0/24.
    #[serde(default)]
    pub mask_host_bits: bool,
    /// Columns of the files that are left out. The dataset remembers them.
    #[serde(default)]
    pub omit: Vec<String>,
    /// Omitted columns that are published again, and new columns beside omitted ones.
    #[serde(default)]
    pub include: Vec<String>,
    /// Fields that are filled from columns of other names, as `FIELD=COLUMN`.
    #[serde(default)]
    pub fill: Vec<String>,
    /// The path of the array or object that holds the records in JSON; "." is the whole document.
    #[serde(default, deserialize_with = "optional")]
    pub records: Option<String>,
    /// The field for the keys of an object of records. If empty, it is the first column of the key.
    #[serde(default, deserialize_with = "optional")]
    pub records_key: Option<String>,
    /// Members of the objects around the records that each record takes, as `MEMBER` or `FIELD=MEMBER`.
    #[serde(default)]
    pub parent_fields: Vec<String>,
    /// Strings and numbers in JSON that stand for null, as `WORD` or `COLUMN=WORD`.
    #[serde(default)]
    pub json_nulls: Vec<String>,
    /// Whether a cell of a workbook that has a date, but is formatted as a time, is read as a timestamp.
    #[serde(default)]
    pub keep_hidden_dates: bool,
    /// The fields that may lose their values. `true` stands for any missing column.
    #[serde(deserialize_with = "switch_or_names")]
    pub allow_missing: Vec<String>,
    /// Whether files are published when they change.
    pub on_change: bool,
    /// The time between two publications.
    #[serde(with = "humantime_serde")]
    pub every: Duration,
    /// The longest run of the command.
    #[serde(deserialize_with = "time_limit")]
    pub timeout: Duration,
    /// The version that a streaming source may replace; 0 for none.
    pub replace_version: u64,
    /// The time for which the changes of a streaming source may be held up before the service is not ready.
    #[serde(default, with = "humantime_serde")]
    pub max_lag: Option<Duration>,
}

/// Reads a bool, a name or a list of names as the values of an option.
fn switch_or_names<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected true, false or a list of fields")]
    enum Value {
        Switch(bool),
        Name(String),
        Names(Vec<String>),
    }
    Ok(match Value::deserialize(deserializer)? {
        Value::Switch(is_on) => Vec::from_iter(is_on.then(|| is_on.to_string())),
        Value::Name(name) => vec![name],
        Value::Names(names) => names,
    })
}

impl SourceConfiguration {
    /// Returns `fill` for a streaming source.
    pub(super) fn fills(&self) -> Result<Vec<Fill>> {
        self.fill.iter().map(|entry| entry.parse()).collect()
    }

    pub(super) fn text_options(&self) -> TextOptions {
        let mut options = TextOptions::default();
        options.decimal_comma = self.decimal_comma;
        options.encoding = self.encoding;
        options.skip_lines = self.skip_lines;
        options.no_quotes = self.no_quotes;
        options.names.clone_from(&self.names);
        options.comment.clone_from(&self.comment);
        options.skip_footer = self.skip_footer;
        options.short_rows = self.short_rows;
        options.all_rows = self.all_rows;
        options.escapes = self.escapes;
        options.duplicates = self.duplicates;
        options.sheet = self.sheet.iter().chain(&self.sheets).cloned().collect();
        options.allow_zero_formulas = self.allow_zero_formulas;
        options.quoted_escapes = self.quoted_escapes;
        options.inline_comments = self.inline_comments;
        options.thousands = self.thousands;
        options.mask_host_bits = self.mask_host_bits;
        options.omit.clone_from(&self.omit);
        options.include.clone_from(&self.include);
        options.fill.clone_from(&self.fill);
        options.records.clone_from(&self.records);
        options.records_key.clone_from(&self.records_key);
        options.parent_fields.clone_from(&self.parent_fields);
        options.json_nulls.clone_from(&self.json_nulls);
        options.keep_hidden_dates = self.keep_hidden_dates;
        options
    }
}

impl Configuration for ProducerConfiguration {
    const DEFAULTS: &'static str = include_str!("../../produce.toml");
    const OPENS_DATASETS: bool = true;
}

impl ProducerConfiguration {
    /// Returns the names of the tables of streaming sources that have a URL.
    #[must_use]
    pub fn streams(&self) -> Vec<&'static str> {
        let tables = [("postgres", self.reads_postgres), ("kafka", self.reads_kafka)];
        tables.into_iter().filter_map(|(name, has_url)| has_url.then_some(name)).collect()
    }

    /// Checks what the single settings cannot show.
    ///
    /// # Errors
    /// Missing or contradictory settings.
    pub fn check(&self) -> Result<(), ConfigurationError> {
        let (source, streams) = (&self.source, self.streams());
        let sources = usize::from(!source.files.is_empty()) + source.command.iter().len() + streams.len();
        if !streams.is_empty() {
            source.fills().map_err(|error| ConfigurationError::new("source.fill", error.to_string()))?;
        }
        let (place, reason) = match sources {
            _ if self.dataset.is_empty() => {
                ("dataset", "name the dataset to publish, such as s3://bucket/airports")
            }
            0 => ("source", "set `files`, or `command`, or the `url` of [postgres] or [kafka]"),
            2.. if streams.is_empty() => ("source", "set either `files` or `command`, not both"),
            2.. => ("source", "set only one of source.files, source.command, postgres.url and kafka.url"),
            _ if source.command.is_some() && source.every.is_zero() => {
                ("source.every", "the command needs a pause between its runs")
            }
            _ if !streams.is_empty() && source.columns.iter().any(ColumnType::has_pattern) => {
                ("source.columns", "only files and commands can have a pattern for dates; remove it")
            }
            _ if !streams.is_empty() && !source.omit.is_empty() => {
                ("source.omit", "only files and commands can omit columns; remove it")
            }
            _ if source.thousands && source.decimal_comma => {
                ("source.thousands", "decimal_comma reads thousands separators too; set only one of them")
            }
            _ if source.quoted_escapes && (source.escapes || source.no_quotes) => (
                "source.quoted_escapes",
                "it cannot be combined with escapes or no_quotes; set only one of them",
            ),
            _ if self.retention.versions == 0 => ("retention.versions", "at least 1 version is kept"),
            _ => return Ok(()),
        };
        Err(ConfigurationError::new(place, reason))
    }

    /// Opens the dataset with the options for its store, and checks the trust file and the signing key.
    pub fn open_dataset(&self) -> Result<Dataset> {
        let dataset = self.file_search()?.open_dataset()?;
        dataset.signs()?;
        Ok(dataset)
    }

    pub(super) fn file_search(&self) -> Result<FileSearch> {
        let options: Vec<_> = self.store.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        FileSearch::new(
            self.source.files.clone(),
            self.source.marker.clone(),
            self.dataset.as_ref(),
            &options,
        )
    }
}

/// Reads the table of a streaming source, which reads its other keys itself.
fn has_url<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    #[derive(Deserialize)]
    struct StreamTable {
        url: String,
    }
    Ok(!StreamTable::deserialize(deserializer)?.url.is_empty())
}

fn snapshot_every<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    match u64::deserialize(deserializer)? {
        0 => Ok(None),
        versions if versions <= MAX_LINKS as u64 => Ok(Some(versions)),
        _ => Err(D::Error::custom(format!("expected at most {MAX_LINKS} versions"))),
    }
}

fn parts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    match u32::deserialize(deserializer)? {
        0 => Ok(None),
        count => Part::new(0, count).map(|_| Some(count)).map_err(D::Error::custom),
    }
}

fn deltas<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Deltas>, D::Error> {
    optional::<String, D>(deserializer)?.map(|text| text.parse().map_err(D::Error::custom)).transpose()
}

fn files<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<TypedPath>, D::Error> {
    let files = Vec::<String>::deserialize(deserializer)?;
    Ok(files.into_iter().map(|file| TypedPath::from(std::ffi::OsString::from(file))).collect())
}

/// Reads the columns of keys. A column without a type belongs to the same key as the column before it.
fn keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<TypedKey>, D::Error> {
    let mut keys: Vec<TypedKey> = Vec::new();
    for text in Vec::<String>::deserialize(deserializer)? {
        let Ok(key) = text.parse::<TypedKey>();
        match keys.last_mut() {
            Some(last) if key.type_name.is_none() => last.value.extend(key.value),
            _ => keys.push(key),
        }
    }
    Ok(keys)
}

#[cfg(test)]
mod tests {
    use serde::de::value::{Error, SeqDeserializer};

    use super::*;

    /// Variables of the environment are split at each comma.
    #[test]
    fn columns_without_a_type_belong_to_the_key_before_them() {
        let read = |columns: &[&'static str]| {
            let keys = keys(SeqDeserializer::<_, Error>::new(columns.iter().copied())).unwrap();
            keys.into_iter()
                .map(|key| (key.type_name.unwrap_or_default(), key.value.join("+")))
                .collect::<Vec<_>>()
        };
        let key = |name: &str, columns: &str| (name.to_owned(), columns.to_owned());
        assert_eq!(read(&["country", "code"]), [key("", "country+code")]);
        assert_eq!(read(&["Item=id", "Sale=shop", "day"]), [key("Item", "id"), key("Sale", "shop+day")]);
        assert_eq!(read(&["Item=id", "Sale=shop,day"]), [key("Item", "id"), key("Sale", "shop+day")]);
    }
}
