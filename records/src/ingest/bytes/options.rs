//! The options that settle how a file is read.

use serde::Deserialize;

use super::Encoding;

/// Options for text files and workbooks; see [`Source::with_options`](crate::ingest::Source::with_options).
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "clap", derive(clap::Args), command(about = None, long_about = None))]
#[non_exhaustive]
// The options are independent of each other.
#[allow(clippy::struct_excessive_bools)]
pub struct TextOptions {
    /// Read numbers with a decimal comma: 1.249,90 and 1 249,90 are 1249.9
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Columns and values"))]
    pub decimal_comma: bool,
    /// Encoding of text files without a byte order mark, such as windows-1252 or shift-jis; the default is UTF-8
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME"))]
    pub encoding: Option<Encoding>,
    /// Skip this many lines of CSV, or rows of a sheet, above the header
    #[cfg_attr(
        feature = "clap",
        arg(long, value_name = "LINES", default_value_t, hide_default_value = true)
    )]
    pub skip_lines: u64,
    /// Read double quotes in CSV and TSV as ordinary characters
    #[cfg_attr(feature = "clap", arg(long))]
    pub no_quotes: bool,
    /// Names of the columns of a table without a header; with --skip-lines 1, they replace the header
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME,...", value_delimiter = ','))]
    pub names: Vec<String>,
    /// Skip the lines of a table that begin with this prefix, such as '#'
    #[cfg_attr(feature = "clap", arg(long, value_name = "PREFIX"))]
    pub comment: Option<String>,
    /// Skip this many lines of CSV, or rows of a sheet, at the end; empty ones after them do not count
    #[cfg_attr(
        feature = "clap",
        arg(long, value_name = "LINES", default_value_t, hide_default_value = true)
    )]
    pub skip_footer: u64,
    /// Allow rows that lack their last cells, which are then null
    #[cfg_attr(feature = "clap", arg(long))]
    pub short_rows: bool,
    /// Accept rows that look like headings, notes or totals as records
    #[cfg_attr(feature = "clap", arg(long))]
    pub all_rows: bool,
    /// Decode the backslashes that databases write: \t, \n, a doubled backslash, and \N for null
    #[cfg_attr(feature = "clap", arg(long))]
    pub escapes: bool,
    /// Keep one record of a repeated key: the first or the last; the others are counted
    #[cfg_attr(
        feature = "clap",
        arg(long, value_enum, value_name = "WHICH", help_heading = "Columns and values")
    )]
    pub duplicates: Option<Duplicates>,
    /// Decode escaped quotes and backslashes only inside quotes; Spark writes CSV this way
    #[cfg_attr(feature = "clap", arg(long, conflicts_with_all = ["escapes", "no_quotes"]))]
    pub quoted_escapes: bool,
    /// Remove comments after a value too: a space or tab, then the prefix of --comment or '#'
    #[cfg_attr(feature = "clap", arg(long))]
    pub inline_comments: bool,
    /// Read numbers with thousands separators: 1,234.50 and 1'234.50 are 1234.5
    #[cfg_attr(
        feature = "clap",
        arg(long, conflicts_with = "decimal_comma", help_heading = "Columns and values")
    )]
    pub thousands: bool,
    /// Clear the host bits in columns of networks: 192.0.2.67/24 is 192.0.2.0/24
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Columns and values"))]
    pub mask_host_bits: bool,
    /// Fields that take their values from columns of other names, as `[TYPE=]FIELD=COLUMN`. Only a publication uses them.
    #[cfg_attr(feature = "clap", arg(skip))]
    pub fill: Vec<String>,
    /// Columns whose omission the dataset is to forget, as `[TYPE=]COLUMN`.
    #[cfg_attr(feature = "clap", arg(skip))]
    pub include: Vec<String>,
    /// Leave a column out, in any format; can be repeated
    ///
    /// If no column has the name, it leaves out that entry of an object of records.
    #[cfg_attr(
        feature = "clap",
        arg(long, value_name = "[TYPE=]COLUMN", help_heading = "Columns and values")
    )]
    pub omit: Vec<String>,
    /// Path of the array or object that holds the records, such as result.items or 'pages.*.items'; '.' is the whole document
    ///
    /// With the suffix :entries, as in .:entries, each entry is stored whole in the field `value`.
    #[cfg_attr(feature = "clap", arg(long, value_name = "PATH", help_heading = "JSON"))]
    pub records: Option<String>,
    /// Field for the keys of an object of records; the default is the first column of the key
    #[cfg_attr(
        feature = "clap",
        arg(long, value_name = "FIELD", requires = "records", help_heading = "JSON")
    )]
    pub records_key: Option<String>,
    /// Give each record a member of an object around it, such as the sku above '*.prices'; can be repeated
    ///
    /// Write product=id to store the member id in the field product. For a member further out, write its
    /// path: 'shops.*.id'.
    #[cfg_attr(
        feature = "clap",
        arg(
            long = "parent-field",
            value_name = "[FIELD=]MEMBER",
            requires = "records",
            help_heading = "JSON"
        )
    )]
    pub parent_fields: Vec<String>,
    /// A string or number in JSON that stands for null, such as N/A or price=-1; can be repeated
    #[cfg_attr(
        feature = "clap",
        arg(long = "json-null", value_name = "[COLUMN=]WORD", help_heading = "JSON")
    )]
    pub json_nulls: Vec<String>,
    /// Sheet of a workbook, instead of the one that has the columns of the key; can be repeated for several types
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE=]NAME", help_heading = "Workbooks"))]
    pub sheet: Vec<String>,
    /// Accept 0 as the result of a formula; this holds also if no spreadsheet has calculated the workbook
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Workbooks"))]
    pub allow_zero_formulas: bool,
    /// Read a cell that has a date, but is formatted as a time, as a timestamp
    #[cfg_attr(feature = "clap", arg(long, help_heading = "Workbooks"))]
    pub keep_hidden_dates: bool,
}

/// The record that stays if several have the same key, in the order of the files and their lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
#[non_exhaustive]
pub enum Duplicates {
    /// The first record.
    First,
    /// The last record.
    Last,
}
