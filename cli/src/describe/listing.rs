//! Prints the long lists of `versions` and `log` while they are read.

use std::io::{IsTerminal, stdout};

use anyhow::Result;
use serde_json::Value;

use super::signatures::Signature;
use super::table::{Column, Content, Table};
use crate::output::{json_line, message, print, print_to_reader};

/// The number of rows on a terminal, without `--limit`.
const TERMINAL_ROWS: usize = 30;
const TERMINAL_WIDTH: usize = 100;

/// A row in both of its forms.
pub(crate) trait Listed {
    fn cells(&self) -> Vec<String>;
    fn json(&self) -> Value;
    fn signature(&self) -> Option<Signature<'_>>;
}

/// A JSON array or a table on standard output. Only a table on a terminal is abridged.
pub(crate) struct Listing {
    form: Form,
    /// The value of `--limit`.
    limit: Option<usize>,
    rows: usize,
}

enum Form {
    Json,
    /// `signed_by` is the place of the column of that name.
    Table {
        table: Table,
        signed_by: Option<usize>,
    },
}

impl Listing {
    /// Returns the number of rows to list.
    pub(crate) fn length(limit: Option<usize>, as_json: bool) -> usize {
        limit.unwrap_or(if !as_json && stdout().is_terminal() { TERMINAL_ROWS } else { usize::MAX })
    }

    pub(crate) fn json(limit: Option<usize>) -> Self {
        Self { form: Form::Json, limit, rows: 0 }
    }

    /// A table that `is_signed` gets the column SIGNED BY after BY. A terminal may lack the `optional` columns.
    pub(crate) fn table(
        columns: &[Column],
        optional: &'static [&'static str],
        is_signed: bool,
        limit: Option<usize>,
    ) -> Self {
        let mut columns = columns.to_vec();
        let by = columns.iter().position(|(heading, _)| *heading == "BY").expect("the table names authors");
        let signed_by = is_signed.then_some(by + 1);
        if let Some(place) = signed_by {
            columns.insert(place, ("SIGNED BY", Content::Text));
        }
        let table = Table::new(columns, optional, stdout().is_terminal().then_some(TERMINAL_WIDTH));
        Self { form: Form::Table { table, signed_by }, limit, rows: 0 }
    }

    /// Prints the next rows. Returns whether anybody still reads them.
    pub(crate) fn print(&mut self, rows: &[impl Listed]) -> Result<bool> {
        let mut text = Vec::new();
        match &mut self.form {
            Form::Json => {
                for (place, row) in rows.iter().enumerate() {
                    let mut json = row.json();
                    json["signature"] = row.signature().map(Signature::json).into();
                    text.push(if self.rows + place == 0 { b'[' } else { b',' });
                    text.extend(json_line(&json)?.trim_ascii_end());
                }
            }
            Form::Table { table, signed_by } => {
                let mut lines = Vec::new();
                for row in rows {
                    let mut cells = row.cells();
                    if let Some(place) = *signed_by {
                        cells.insert(place, row.signature().map_or_default(Signature::text));
                    }
                    lines.push(cells);
                }
                text = table.page(&lines).into_bytes();
            }
        }
        self.rows += rows.len();
        print_to_reader(&text)
    }

    /// Ends the list, and says what a terminal has not shown. `has_older` tells whether the limit has left rows out.
    pub(crate) fn finish(self, has_older: bool) -> Result<()> {
        let Form::Table { table, .. } = &self.form else {
            return print(if self.rows == 0 { "[]\n" } else { "]\n" }.as_bytes());
        };
        if has_older && self.limit.is_none() {
            message(format_args!(
                "these are the newest {}; pass --limit for more, or append `| less` for all, with all columns",
                self.rows
            ));
        } else if table.is_abridged() {
            message("the table is shortened for the terminal; append `| less` for all of it");
        }
        Ok(())
    }
}
