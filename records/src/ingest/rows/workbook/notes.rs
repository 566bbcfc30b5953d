//! Tells the user where a record has less than the sheet shows.

use std::collections::BTreeMap;

use super::Sheet;
use super::cells::Cell;
use crate::ingest::rows::Source;

/// What the CSV of a sheet does not show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Oddity {
    /// A number has the format of a date, but is outside the calendar.
    NoDate,
    /// A number has the format of a time, but is a day or more.
    LongTime,
    /// A range is merged over several columns.
    MergedColumns,
}

/// The line and the text of the first cell of each oddity in each column.
#[derive(Debug, Default)]
pub(super) struct Findings(BTreeMap<(u32, Oddity), (u32, String)>);

impl Findings {
    pub(super) fn add(&mut self, oddity: Oddity, cell: &Cell<'_>, text: impl FnOnce() -> String) {
        self.0.entry((cell.column, oddity)).or_insert_with(|| (cell.row + 1, text()));
    }
}

impl Sheet {
    /// Returns the notes, each with its topic and its column.
    pub(in crate::ingest) fn notes<'h>(
        &self,
        source: &Source,
        name_at: impl Fn(usize) -> Option<&'h str>,
    ) -> Vec<(&'static str, &'h str, String)> {
        let note = |(&(position, oddity), (line, text)): (&(u32, Oddity), &(u32, String))| {
            let (name, place) = (name_at(position as usize)?, format!("{}:{line}", source.name()));
            let note = match oddity {
                Oddity::NoDate => format!(
                    "column {name} has the number {text} in {place}, which its format cannot show as a date"
                ),
                Oddity::LongTime if text == "24:00:00" => return None,
                Oddity::LongTime => format!(
                    "column {name} is formatted as a time, but has more than a day in {place}, which becomes {text}"
                ),
                Oddity::MergedColumns => {
                    name_at(position as usize + 1).filter(|next| !next.is_empty())?;
                    format!("{place}: the merged cells {text} give their value only to column {name}")
                }
            };
            Some((["no date", "long time", "merged"][oddity as usize], name, note))
        };
        self.findings.0.iter().filter_map(note).collect()
    }
}
