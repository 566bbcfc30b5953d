//! The options that settle how a file is read.

use crate::ingest::Encoding;

/// Options for text files and workbooks; see [`Source::with_options`](crate::ingest::Source::with_options).
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "clap", derive(clap::Args), command(about = None, long_about = None))]
#[non_exhaustive]
pub struct TextOptions {
    /// Read numbers with a decimal comma: 1.249,90 and 1 249,90 are 1249.9
    #[cfg_attr(feature = "clap", arg(long))]
    pub decimal_comma: bool,
    /// Encoding of text files without a byte order mark, such as windows-1252 or shift-jis; UTF-8 and UTF-16 need no option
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
    /// Sheet of a workbook, instead of the first visible one that has cells
    #[cfg_attr(feature = "clap", arg(long, value_name = "NAME"))]
    pub sheet: Option<String>,
}
