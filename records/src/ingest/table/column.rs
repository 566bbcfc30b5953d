//! A column of a table, which gives its cells their plain spelling.

use std::borrow::Cow;

use super::escapes::NULL;
use super::expected::{Expected, Kind, folded};
use super::rows::{Cell, Form};
use super::short_number::ShortNumber;
use super::spelling::{
    from_decimal_comma, from_typed_decimal_comma, has_three_decimals, plain_bool, plain_duration,
    plain_number, whole_length, without_thousands,
};
use super::workbook::without_zeros;
use super::{Dialect, TableSettings};
use crate::ingest::Fault;
use crate::ingest::error::shown;
use crate::ingest::json_lines::Number;

/// A column of a table.
#[derive(Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent traits")]
pub(super) struct Column {
    pub(super) name: String,
    /// Whether the name has a number, because the header repeats it.
    pub(super) is_numbered: bool,
    /// `None` for a new column, whose cells decide.
    pub(super) kind: Option<Kind>,
    nulls: Vec<String>,
    pub(super) has_decimal_comma: bool,
    pub(super) has_thousands: bool,
    is_in_sheet: bool,
}

impl Column {
    pub(super) fn new(name: String, expected: &Expected, settings: &TableSettings, dialect: Dialect) -> Self {
        let own = folded(&name);
        let word = |null: &String| match null.split_once('=') {
            Some((column, word)) if folded(column) == own => word.to_owned(),
            _ => null.clone(),
        };
        Self {
            kind: expected.kind(&name),
            is_numbered: false,
            // After decoding, these two characters are a text.
            nulls: settings
                .nulls
                .iter()
                .map(word)
                .filter(|word| !dialect.has_escapes || word != NULL)
                .collect(),
            has_decimal_comma: settings.options.decimal_comma,
            has_thousands: settings.options.thousands && !settings.options.decimal_comma,
            is_in_sheet: dialect.is_sheet,
            name,
        }
    }

    pub(super) fn numbered(self, is_numbered: bool) -> Self {
        Self { is_numbered, ..self }
    }

    /// Whether [`Column::respell`] can change a cell.
    pub(super) fn may_respell(&self) -> bool {
        !self.nulls.is_empty()
            || self.kind.map_or(self.has_decimal_comma || self.has_thousands || self.is_in_sheet, |kind| {
                kind != Kind::Text
            })
    }

    /// Gives a number or bool its plain spelling, and marks nulls and texts. A cell that does not fit stays as it is.
    #[inline(always)]
    pub(super) fn respell(&self, cell: &mut Cell<'_>) -> Result<(), Fault> {
        let is_plain = self.nulls.is_empty()
            && !self.is_in_sheet
            && match self.kind {
                None | Some(Kind::Text) => false,
                Some(Kind::Bool) => matches!(&*cell.text, "true" | "false"),
                Some(kind) => !self.has_decimal_comma && mark_number(cell, kind),
            };
        if is_plain { Ok(()) } else { self.respell_any(cell) }
    }

    #[inline(never)]
    fn respell_any(&self, cell: &mut Cell<'_>) -> Result<(), Fault> {
        if self.is_in_sheet
            && cell.form == Form::Plain
            && let Some(number) = without_zeros(&cell.text)
            && (self.kind != Some(Kind::Text) || self.nulls.contains(&number))
        {
            cell.text = number.into();
        }
        if self.nulls.iter().any(|null| *null == cell.text) {
            cell.form = Form::NullWord;
            return Ok(());
        }
        if self.has_thousands
            && self.kind.map_or(!cell.text.starts_with('+'), |kind| kind != Kind::Text)
            && Number::parse(&cell.text).is_none()
            && let Some(plain) = without_thousands(&cell.text)
        {
            *cell = Cell { text: plain.into(), form: Form::Plain };
        }
        let is_typed_text = self.is_in_sheet && cell.form == Form::Quoted;
        // The numbers of a sheet have no spelling.
        let has_decimal_comma = self.has_decimal_comma && (is_typed_text || !self.is_in_sheet);
        match self.kind {
            Some(Kind::Text) => {}
            Some(Kind::Bool) => plain_bool(&cell.text).into_iter().for_each(|plain| cell.text = plain.into()),
            Some(kind) if !has_decimal_comma && mark_number(cell, kind) => {}
            Some(kind) => self.respell_number(cell, kind, has_decimal_comma)?,
            // A plus is the beginning of a telephone number.
            None if has_decimal_comma => match from_decimal_comma(&cell.text) {
                Some(plain) if !cell.text.starts_with('+') => cell.text = plain.into(),
                _ if Number::parse(&cell.text).is_some() => cell.form = Form::Text,
                _ => {}
            },
            None if is_typed_text => cell.form = Form::Text,
            None => {}
        }
        Ok(())
    }

    fn respell_number(&self, cell: &mut Cell<'_>, kind: Kind, has_decimal_comma: bool) -> Result<(), Fault> {
        if let Kind::Duration(unit) = kind
            && let Some(plain) = plain_duration(&cell.text, unit)
        {
            *cell = Cell { text: plain.into(), form: Form::Plain };
            return Ok(());
        }
        let plain = match has_decimal_comma {
            true => from_typed_decimal_comma(&cell.text),
            false => plain_number(&cell.text),
        };
        let has_plus = |text: &str| {
            text.strip_prefix('+').is_some_and(|rest| rest.bytes().all(|it| it.is_ascii_digit()))
        };
        match plain {
            Some(plain) if has_plus(&cell.text) => *cell = Cell { text: plain.into(), form: Form::HadPlus },
            Some(plain) => cell.text = plain.into(),
            None if has_decimal_comma => return self.respell_without_comma(cell),
            None => {}
        }
        if kind.is_integer()
            && let Some(length) = whole_length(&cell.text)
            // 1.000 may be a thousand.
            && (has_decimal_comma || !has_three_decimals(&cell.text))
        {
            cell.text = match &cell.text {
                Cow::Borrowed(text) => Cow::Borrowed(&text[..length]),
                Cow::Owned(text) => Cow::Owned(text[..length].to_owned()),
            };
        }
        Ok(())
    }

    /// Refuses a decimal point where a decimal comma is expected.
    fn respell_without_comma(&self, cell: &mut Cell<'_>) -> Result<(), Fault> {
        let plain = plain_number(&cell.text).unwrap_or_else(|| cell.text.to_string());
        if Number::parse(&plain).is_some() {
            return Err(Fault::value("a number with a decimal comma", shown(&cell.text)).within(&self.name));
        }
        cell.text = plain.into();
        Ok(())
    }
}

/// Parses a cell if it is a short number of this kind, and returns whether it is.
#[inline(always)]
fn mark_number(cell: &mut Cell<'_>, kind: Kind) -> bool {
    let number = ShortNumber::parse(&cell.text).filter(|number| !kind.is_integer() || number.decimals == 0);
    number.inspect(|number| cell.form = Form::Number(*number)).is_some()
}
