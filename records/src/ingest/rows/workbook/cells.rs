//! Reads the cells of a sheet, and what follows them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::area::Area;
use super::book::Book;
use super::format::NumberFormat;
use super::part::{Part, unescaped};
use super::{exceeded, strict};
use crate::ingest::bytes::InputError;

/// The largest number of merged ranges in a sheet.
const MAX_MERGED_RANGES: usize = 1 << 22;

/// The value of a cell.
#[derive(Clone)]
pub(super) enum Value<'b> {
    Text(Cow<'b, str>),
    /// An error such as `#N/A`.
    Error(String),
    Bool(bool),
    Number(f64, &'b NumberFormat),
    /// The missing result of a formula.
    Missing,
}

impl Value<'_> {
    /// Returns the number of bytes of a text.
    pub(super) fn text_bytes(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Error(text) => text.len(),
            _ => 0,
        }
    }

    pub(super) fn is_blank(&self) -> bool {
        matches!(self, Self::Text(text) if text.is_empty())
    }
}

/// A cell with a value or a formula. Rows and columns count from 0.
#[derive(Clone)]
pub(super) struct Cell<'b> {
    pub(super) row: u32,
    pub(super) column: u32,
    pub(super) value: Value<'b>,
    /// Whether the value is the result of a formula.
    pub(super) is_result: bool,
}

/// The attribute `t` of a cell.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Unstated,
    Number,
    SharedText,
    InlineText,
    /// The result of a formula.
    Text,
    /// A date, a time or a duration as in ISO 8601.
    Date,
    Error,
    Bool,
}

/// The reader of a sheet.
pub(super) struct Cells<'b, 'p> {
    book: &'b Book,
    part: Part<'p>,
    /// The depth of the list of rows, while it is read.
    rows_depth: Option<usize>,
    /// The place of a cell that states none. There is no row before the first one begins.
    row: Option<u32>,
    column: u32,
    /// The ranges that one formula fills, by their first columns. Only their first cell has the formula.
    arrays: BTreeMap<u32, Area>,
    /// The merged ranges, once all cells are read.
    pub(super) merged: Vec<Area>,
    /// Whether the formulas wait for a calculation, once all cells are read.
    pub(super) is_uncalculated: bool,
}

impl<'b, 'p> Cells<'b, 'p> {
    pub(super) fn new(book: &'b Book, part: Part<'p>) -> Self {
        let (arrays, merged, is_uncalculated) = (BTreeMap::new(), Vec::new(), book.is_uncalculated);
        Self { book, part, rows_depth: None, row: None, column: 0, arrays, merged, is_uncalculated }
    }

    pub(super) fn next(&mut self) -> Result<Option<Cell<'b>>, InputError> {
        while self.part.next_within(0)? {
            self.rows_depth = self.rows_depth.filter(|depth| self.part.depth > *depth);
            match (self.part.name(), self.rows_depth) {
                ("c", Some(_)) => {
                    if let Some(cell) = self.cell()? {
                        return Ok(Some(cell));
                    }
                }
                ("row", Some(_)) => {
                    let stated = self.part.parsed::<u32>("r")?.and_then(|number| number.checked_sub(1));
                    self.row = stated.or(Some(self.row.map_or(0, |row| row.saturating_add(1))));
                    self.column = 0;
                }
                ("sheetData", None) => self.rows_depth = Some(self.part.depth),
                ("sheetCalcPr", None) => {
                    self.is_uncalculated |= self.part.flag("fullCalcOnLoad")? == Some(true);
                }
                ("mergeCell", None) if self.merged.len() == MAX_MERGED_RANGES => {
                    return Err(exceeded(self.part.source, "its merged ranges", MAX_MERGED_RANGES));
                }
                ("mergeCell", None) => self.merged.extend(self.part.parsed::<Area>("ref")?),
                _ => {}
            }
        }
        Ok(None)
    }

    /// Reads the cell that has just begun. Returns `None` if it is empty.
    fn cell(&mut self) -> Result<Option<Cell<'b>>, InputError> {
        let (row, column) = match self.part.attribute("r")?.map(|name| name.parse::<Area>()) {
            Some(Ok(place)) => (place.top, place.left),
            Some(Err(())) => return Err(self.part.damaged("a cell is out of place")),
            None => (self.row.unwrap_or(0), self.column),
        };
        (self.row, self.column) = (Some(row), column.saturating_add(1));
        let (kind, style, depth) = (self.kind()?, self.part.parsed("s")?.unwrap_or(0), self.part.depth);
        let (mut value, mut has_formula) = (None, false);
        while self.part.next_within(depth)? {
            match self.part.name() {
                _ if self.part.depth > depth + 1 => {}
                "is" => value = Some(Value::Text(self.part.rich_text()?.into())),
                "v" if kind != Kind::InlineText => {
                    let text = self.part.content()?;
                    value = self.value(kind, style, text)?;
                }
                "f" => {
                    has_formula = true;
                    if matches!(self.part.attribute("t")?.as_deref(), Some("array" | "dataTable"))
                        && let Some(area) = self.part.parsed::<Area>("ref")?
                    {
                        self.arrays.insert(area.left, area);
                    }
                }
                _ => {}
            }
        }
        let is_result = has_formula || self.is_in_array(row, column);
        let value = match value {
            Some(Value::Number(number, format)) if is_result => Some(Value::Number(rounded(number), format)),
            None if has_formula => Some(Value::Missing),
            value => value,
        };
        Ok(value.map(|value| Cell { row, column, value, is_result }))
    }

    fn kind(&self) -> Result<Kind, InputError> {
        Ok(match self.part.attribute("t")?.as_deref() {
            None => Kind::Unstated,
            Some("n") => Kind::Number,
            Some("s") => Kind::SharedText,
            Some("str") => Kind::Text,
            Some("d") => Kind::Date,
            Some("e") => Kind::Error,
            Some("b") => Kind::Bool,
            Some("inlineStr" | "is") => Kind::InlineText,
            Some(_) => return Err(self.part.damaged("a cell has an unknown type")),
        })
    }

    fn value(&self, kind: Kind, style: usize, text: String) -> Result<Option<Value<'b>>, InputError> {
        let plain = text.trim_ascii();
        if kind == Kind::Date
            && self.book.is_strict
            && let Some((days, format)) = strict::days(plain, self.book.is_1904)
        {
            let is_time = *format == NumberFormat::Date && *self.book.format(style) == NumberFormat::Time;
            return Ok(Some(Value::Number(days, if is_time { &NumberFormat::Time } else { format })));
        }
        Ok(Some(match kind {
            Kind::Text | Kind::Date | Kind::InlineText => Value::Text(unescaped(&text).into_owned().into()),
            _ if plain.is_empty() => return Ok(None),
            Kind::Error => Value::Error(text),
            Kind::Bool => Value::Bool(!matches!(plain, "0" | "false")),
            Kind::SharedText => {
                let shared = plain.parse().ok().and_then(|index| self.book.text(index));
                Value::Text(shared.ok_or_else(|| self.part.damaged("a text is missing"))?.into())
            }
            Kind::Number | Kind::Unstated => match plain.parse() {
                Ok(number) => Value::Number(number, self.book.format(style)),
                Err(_) if kind == Kind::Unstated => Value::Text(text.into()),
                Err(_) => return Err(self.part.damaged("a number is invalid")),
            },
        }))
    }

    fn is_in_array(&mut self, row: u32, column: u32) -> bool {
        while let Some((&left, area)) = self.arrays.range(..=column).next_back() {
            if row <= area.bottom {
                return column <= area.right;
            }
            self.arrays.remove(&left);
        }
        false
    }
}

/// Rounds a result to the 15 digits that Excel shows. The others are errors of binary arithmetic.
fn rounded(number: f64) -> f64 {
    format!("{number:.14e}").parse().ok().filter(|short: &f64| short.is_finite()).unwrap_or(number)
}
