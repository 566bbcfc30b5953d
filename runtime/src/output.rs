//! Output of text, tables and JSON.

use std::fmt::Display;
use std::io::{self, BufWriter, StdoutLock, Write};
use std::sync::{LazyLock, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};
use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};
use hollowcast::advice::{Message, escaped};
use hollowcast::internal::prelude::*;
use serde::Serialize;

use crate::{log_queue, progress};

/// Error message for a failed write to standard output.
pub const NOT_WRITTEN: &str = "cannot write to standard output";

/// The arguments that name the dataset of the running command.
static DATASET: OnceLock<String> = OnceLock::new();

/// Makes messages show these arguments where they advise a command about a hold for `URL`.
pub fn name_dataset(arguments: String) {
    DATASET.get_or_init(|| arguments);
}

/// Replaces `URL` in the commands about holds, so that they can be pasted.
#[must_use]
pub fn with_dataset(text: String) -> String {
    let Some(dataset) = DATASET.get() else { return text };
    ["pin", "unpin", "diff", "export"].iter().fold(text, |text, verb| {
        text.replace(&format!("`hollowcast {verb} URL"), &format!("`hollowcast {verb} {dataset}"))
    })
}

/// Returns standard output with a buffer, which must be flushed at the end.
#[must_use]
pub fn stdout() -> BufWriter<StdoutLock<'static>> {
    progress::clear();
    BufWriter::with_capacity(256 << 10, io::stdout().lock())
}

/// From now on, treats standard output as a log: [`print()`] drops lines rather than wait or fail.
pub fn use_as_log() {
    log_queue::STDOUT.start(io::stdout());
}

/// Prints to standard output. A closed pipe is not an error.
pub fn print(bytes: &[u8]) -> Result<()> {
    print_to_reader(bytes).map(|_| ())
}

/// Prints to standard output. Returns whether the output is still open.
pub fn print_to_reader(bytes: &[u8]) -> Result<bool> {
    progress::clear();
    if log_queue::STDOUT.offer(bytes) {
        return Ok(true);
    }
    let mut out = io::stdout().lock();
    match out.write_all(bytes).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        other => other.map(|()| true).context(NOT_WRITTEN),
    }
}

/// Prints lines to standard error, with other control characters escaped. A failed write is ignored, because it cannot be reported anywhere.
pub fn message(text: impl Display) {
    print_message(&Message::new(text.to_string()));
}

/// Prints like [`message`], but takes no advice, key, cell or column for a secret.
pub fn print_message(message: &Message) {
    progress::clear();
    let text: String = with_dataset(message.redacted(redacted))
        .split('\n')
        .map(|line| format!("{}\n", escaped(line)))
        .collect();
    write_to_stderr(&text);
}

pub(crate) fn write_to_stderr(text: &str) {
    if !log_queue::STDERR.offer(text.as_bytes()) {
        let _ = io::stderr().write_all(text.as_bytes());
    }
}

/// Hides the secrets in a message, which may quote the arguments and variables of this process.
#[must_use]
pub fn redacted(text: &str) -> String {
    // A command with many files has many notes. Secrets of one word are found without knowing the values.
    static PHRASES: LazyLock<Vec<String>> = LazyLock::new(|| {
        let variables =
            std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"HOLLOWCAST_"));
        let given = std::env::args_os().chain(variables.map(|(_, value)| value));
        let given = given.map(|value| value.to_string_lossy().into_owned());
        given.filter(|value| value.contains(|letter: char| letter.is_whitespace() || letter == '"')).collect()
    });
    hollowcast::internal::error::redact_quoted(text, PHRASES.iter().cloned())
}

/// Prints one JSON value and a line break.
pub fn print_json(value: &impl Serialize) -> Result<()> {
    print(&json_line(value)?)
}

/// Returns a JSON value with a line break.
pub fn json_line(value: &impl Serialize) -> Result<Vec<u8>> {
    let mut text = serde_json::to_string(value)?;
    // JSON allows the control characters above the space, which terminals obey too.
    let is_control = |letter: char| letter > ' ' && letter.is_control();
    if text.contains(is_control) {
        let escape = |letter: char| match is_control(letter) {
            true => format!("\\u{:04x}", u32::from(letter)),
            false => letter.to_string(),
        };
        text = text.chars().map(escape).collect();
    }
    text.push('\n');
    Ok(text.into_bytes())
}

/// Prints a table, with control characters escaped. The columns in `numbers` are aligned to the right.
pub fn print_table(headings: &[&str], numbers: &[usize], rows: Vec<Vec<String>>) -> Result<()> {
    let mut table = Table::new();
    table.load_style(NOTHING).set_header(headings.to_vec());
    for row in rows {
        table.add_row(row.iter().map(|cell| escaped(cell)));
    }
    for column in numbers {
        if let Some(column) = table.column_mut(*column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    let lines: Vec<String> = table.lines().map(|line| format!("{}\n", line.trim_end())).collect();
    print(lines.concat().as_bytes())
}

/// Formats a number of bytes: `1.80 MiB`.
#[must_use]
pub fn bytes(bytes: u64) -> String {
    indicatif::HumanBytes(bytes).to_string()
}

/// Formats a number with its noun in the singular or plural.
#[must_use]
pub fn counted(number: u64, one: &str, many: &str) -> String {
    format!("{number} {}", if number == 1 { one } else { many })
}

/// Formats a time as RFC 3339, in seconds. The format ends with the year 9999.
#[must_use]
pub fn time(at: SystemTime) -> String {
    const YEAR_10000: Duration = Duration::from_secs(253_402_300_800);
    match at.duration_since(UNIX_EPOCH) {
        Ok(since) if since < YEAR_10000 => humantime::format_rfc3339_seconds(at).to_string(),
        _ => "out of range".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_beyond_the_format_are_out_of_range() {
        let shown = |seconds| time(UNIX_EPOCH + Duration::from_secs(seconds));
        assert_eq!(shown(1_800_000_000), "2027-01-15T08:00:00Z");
        assert_eq!(shown(253_402_300_799), "9999-12-31T23:59:59Z");
        assert_eq!(shown(253_402_300_800), "out of range");
        assert_eq!(shown(i64::MAX as u64), "out of range");
        assert_eq!(time(UNIX_EPOCH - Duration::from_secs(1)), "out of range");
    }
}
