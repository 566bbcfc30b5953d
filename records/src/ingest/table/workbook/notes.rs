//! Tells the user where a record has less than the sheet shows.

use std::collections::{BTreeMap, HashMap};

use hollowcast::advice::{Advice, Message};

use super::Sheet;
use super::cells::Cell;
use crate::ingest::Source;
use crate::ingest::table::Header;
use crate::ingest::table::cell_notes::Cells;
use crate::ingest::table::expected::Kind;
use crate::ingest::table::survey::{Sample, Survey};

/// What the CSV of a sheet does not show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Oddity {
    /// A format adds zeros before a number.
    Zeros,
    /// A number has the format of a date, but is outside the calendar.
    NoDate,
    /// A number has the format of a time, but is a day or more.
    LongTime,
    /// A cell has an error in place of a value.
    Error,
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
    pub(in crate::ingest::table) fn notes<'h>(
        &self,
        source: &Source,
        header: &'h Header,
        survey: &Survey,
    ) -> Vec<(&'static str, &'h str, Message)> {
        let columns = header.columns.iter().zip(&survey.columns);
        let columns: HashMap<_, _> = columns.map(|(column, seen)| (&*column.name, (column, seen))).collect();
        let note = |(&(position, oddity), (line, text)): (&(u32, Oddity), &(u32, String))| {
            let name = header.name_at(position as usize)?;
            let ((column, seen), place) = (*columns.get(name)?, format!("{}:{line}", source.name()));
            let cells = Cells { source, header, column, seen, with_points: None };
            let is_text = column.kind.map_or(seen.shape.text.seen(), |it| it == Kind::Text);
            let (topic, note) = match oddity {
                // A text keeps the zeros.
                Oddity::Zeros if is_text || source.expected().is_given(name) => return None,
                Oddity::Zeros => {
                    let facts = format!(
                        "column {name} has numbers, so {text} in {place} loses the zeros of its format; to keep them, "
                    );
                    ("zeros", Message::new(facts) + cells.keep_as_text())
                }
                Oddity::NoDate => {
                    let note = format!(
                        "column {name} has the number {text} in {place}, which its format cannot show as a date; write an early date as text"
                    );
                    ("no date", note.into())
                }
                Oddity::LongTime if text == "24:00:00" => return None,
                Oddity::LongTime => {
                    let facts = format!(
                        "column {name} is formatted as a time, but has more than a day in {place}, which becomes {text}; if it is a date with a time, "
                    );
                    ("long time", Message::new(facts) + Advice::KeepHiddenDates)
                }
                Oddity::Error => ("error cell", cells.note_on_error(&Sample::new((*line).into(), text))?),
                Oddity::MergedColumns => {
                    header.name_at(position as usize + 1).filter(|next| !next.is_empty())?;
                    let note = format!(
                        "{place}: the merged cells {text} give their value only to column {name}; if the others have it too, unmerge and fill them"
                    );
                    ("merged", note.into())
                }
            };
            Some((topic, name, note))
        };
        self.findings.0.iter().filter_map(note).collect()
    }
}
