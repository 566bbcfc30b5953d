//! A column of a table, which gives its cells their plain spelling.

use super::dates::read_date;
use crate::ingest::bytes::{Dialect, Fault, shown};
use crate::ingest::rows::{
    Cell, Expected, Form, Kind, Mark, NULL, Reading, ShortNumber, TableSettings, has_three_decimals,
    is_null_among_numbers, is_same_name, may_be_grouped, plain_bool, plain_duration, whole_length,
    without_apostrophe, without_zeros,
};

/// A column of a table.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) name: String,
    /// Whether the name has a number, because the header repeats it.
    pub(super) is_numbered: bool,
    /// `None` for a new column, whose cells decide.
    pub(super) kind: Option<Kind>,
    /// `None` if the cells have the plain spelling, or if the first pass has not decided yet.
    pub(super) reading: Option<Reading>,
    nulls: Vec<String>,
    is_in_sheet: bool,
    has_apostrophes: bool,
}

impl Column {
    pub(super) fn new(name: String, expected: &Expected, settings: &TableSettings, dialect: Dialect) -> Self {
        let word = |null: &String| match null.split_once('=') {
            Some((column, word)) if is_same_name(column, &name) => word.to_owned(),
            _ => null.clone(),
        };
        let kind = expected.kind(&name);
        let decided = settings.decided.readings.get().and_then(|readings| readings.get(&name)).copied();
        let given = Mark::given(&settings.options).filter(|_| kind.is_some_and(Kind::is_number));
        Self {
            kind,
            reading: decided.or(given.map(Reading::Numbers)),
            is_numbered: false,
            // After decoding, these two characters are a text.
            nulls: settings
                .nulls
                .iter()
                .map(word)
                .filter(|word| !dialect.has_escapes || word != NULL)
                .collect(),
            is_in_sheet: dialect.is_sheet,
            has_apostrophes: settings.decided.apostrophes.get().is_some_and(|all| all.contains(&name)),
            name,
        }
    }

    pub(super) fn numbered(self, is_numbered: bool) -> Self {
        Self { is_numbered, ..self }
    }

    /// Whether [`Column::respell`] can change a cell.
    pub(super) fn may_respell(&self) -> bool {
        let is_typed = self.kind.map_or(self.is_in_sheet, |kind| kind.is_number() || kind == Kind::Bool);
        is_typed || !self.nulls.is_empty() || self.reading.is_some() || self.has_apostrophes
    }

    /// Gives a number, bool or date its plain spelling, and marks nulls and texts. A cell that does not fit stays as it is.
    #[inline(always)]
    pub(super) fn respell(&self, cell: &mut Cell<'_>) -> Result<(), Fault> {
        let is_plain = self.nulls.is_empty()
            && !self.is_in_sheet
            && match self.kind {
                None | Some(Kind::Text | Kind::Unchecked | Kind::Date | Kind::Other) => false,
                Some(Kind::Bool) => matches!(&*cell.text, "true" | "false"),
                Some(kind) => {
                    !self.has_decimal_comma() && cell.form == Form::Plain && mark_number(cell, kind)
                }
            };
        if is_plain { Ok(()) } else { self.respell_any(cell) }
    }

    #[inline(always)]
    fn has_decimal_comma(&self) -> bool {
        matches!(self.reading, Some(Reading::Numbers(Mark::Comma)))
    }

    #[inline(never)]
    fn respell_any(&self, cell: &mut Cell<'_>) -> Result<(), Fault> {
        if self.has_apostrophes
            && let Some(text) = without_apostrophe(&cell.text)
        {
            cell.text = text.to_owned().into();
        }
        if self.is_in_sheet
            && cell.form == Form::Plain
            && let Some(number) = without_zeros(&cell.text)
            && (self.kind.map_or(number.contains('.'), |kind| kind.is_number() || kind == Kind::Bool)
                || self.nulls.contains(&number))
        {
            cell.text = number.into();
        }
        if self.nulls.iter().any(|null| *null == cell.text) {
            cell.form = Form::NullWord;
            return Ok(());
        }
        match (self.kind, self.reading) {
            _ if cell.text.is_empty() => {}
            (Some(Kind::Bool), _) => {
                plain_bool(&cell.text).into_iter().for_each(|plain| cell.text = plain.into());
            }
            (Some(kind), _) if kind.is_number() => self.respell_number(cell, kind)?,
            (None, Some(Reading::Numbers(_))) => self.respell_number(cell, Kind::Float)?,
            (_, Some(Reading::Dates(pattern))) => {
                read_date(&cell.text, pattern)
                    .into_iter()
                    .for_each(|date| cell.text = date.to_string().into());
            }
            (None, _) if self.is_in_sheet && cell.form == Form::Quoted => cell.form = Form::Text,
            _ => {}
        }
        Ok(())
    }

    fn respell_number(&self, cell: &mut Cell<'_>, kind: Kind) -> Result<(), Fault> {
        let is_quoted = cell.form == Form::Quoted;
        // The numbers of a sheet have no spelling, but its texts have.
        let has_decimal_comma = self.has_decimal_comma() && (is_quoted || !self.is_in_sheet);
        if self.reading.is_none() && is_quoted && may_be_grouped(&cell.text) {
            // The first pass must see the quotes to decide on the mark.
            cell.form = if self.is_in_sheet { Form::Text } else { Form::Quoted };
            return Ok(());
        }
        if !has_decimal_comma && mark_number(cell, kind) {
            return Ok(());
        }
        if is_null_among_numbers(&cell.text) || cell.is_blank() {
            cell.form = Form::NullWord;
            return Ok(());
        }
        let plain = match kind {
            Kind::Duration(unit) if cell.text.contains([':', 'P']) => plain_duration(&cell.text, unit),
            _ if has_decimal_comma => Mark::Comma.plain(&cell.text),
            // A comma and the marks between thousands wait for the decision.
            _ if self.reading.is_none() && cell.text.contains(',') => None,
            _ => Mark::Point.plain(&cell.text),
        };
        match plain {
            Some(plain) => *cell = Cell { text: plain.into(), form: Form::Plain },
            None if has_decimal_comma && Mark::Point.plain(&cell.text).is_some() => {
                return Err(
                    Fault::value("a number with a decimal comma", shown(&cell.text)).within(&self.name)
                );
            }
            None => return Ok(()),
        }
        if kind.is_integer()
            && let Some(length) = whole_length(&cell.text)
            // 1.000 may be a thousand.
            && (self.reading.is_some() || !has_three_decimals(&cell.text))
        {
            cell.text.to_mut().truncate(length);
        }
        Ok(())
    }
}

/// Parses a cell if it is a short number of this kind, and returns whether it is.
#[inline(always)]
fn mark_number(cell: &mut Cell<'_>, kind: Kind) -> bool {
    let number = ShortNumber::parse(&cell.text).filter(|number| !kind.is_integer() || number.decimals == 0);
    number.inspect(|number| cell.form = Form::Number(*number)).is_some()
}
