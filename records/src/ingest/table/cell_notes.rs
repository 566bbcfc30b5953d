//! The notes and errors about the cells of one column.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::column::Column;
use super::damage::is_shortened;
use super::expected::Kind;
use super::inline_comments::InlineComments;
use super::spelling::{
    CellKind, from_typed_decimal_comma, has_three_decimals, is_null_word, whole_length, without_thousands,
};
use super::survey::{Sample, Seen};
use super::texts::Reading;
use crate::ingest::Source;
use crate::ingest::error::shown;

const SHORTENED: &str =
    "a spreadsheet may have rounded a long number; if so, export the file again from its source";

/// The cells of a column in a file.
pub(super) struct Cells<'c> {
    pub(super) source: &'c Source,
    pub(super) header: &'c Header,
    pub(super) column: &'c Column,
    pub(super) seen: &'c Seen,
    /// A column of the file whose numbers have decimal points, if possible one with a field.
    pub(super) with_points: Option<&'c Column>,
}

impl Cells<'_> {
    pub(super) fn cite(&self, cell: &Sample) -> String {
        format!("{} in {}:{}", shown(&cell.text), self.source.name(), cell.line)
    }

    pub(super) fn typed(&self, to: &str) -> Advice {
        Advice::ColumnType { column: self.column.name.clone(), to: to.to_owned() }
    }

    /// Advises the type that keeps the cells as they are written.
    pub(super) fn keep_as_text(&self) -> Message {
        Message::from(self.typed("Text"))
            + if self.column.kind.is_some() { " and widen the field" } else { "" }
    }

    pub(super) fn is_in_key(&self) -> bool {
        self.source.expected().key.contains(&self.column.name)
    }

    /// Advises the option for decimal commas, which applies to all columns.
    fn decimal_comma(&self) -> Message {
        match self.with_points {
            None => Advice::DecimalComma.into(),
            Some(Column { name, kind: None, .. }) => {
                Message::from(Advice::DecimalComma) + format!(", which makes column {name} Text")
            }
            Some(Column { name, .. }) => format!("write plain numbers, as in column {name}").into(),
        }
    }

    /// Advises the options that make a cell a number and suit the other cells. `1,250` alone has two meanings, and the delimiter tells the likely one.
    fn separators(&self, Sample { text, .. }: &Sample) -> Option<Message> {
        let Self { header, seen, .. } = self;
        let has_groups = text.contains([',', ' ', '\u{a0}', '\u{202f}', '\'', '’']);
        if header.has_decimal_comma() || header.has_thousands() || text.trim() != text {
            return None;
        }
        let thousands =
            without_thousands(text).filter(|_| has_groups && seen.texts.allow(Reading::Thousands));
        // The numbers of a sheet have no spelling.
        let has_points = seen.has_decimal_point && !header.dialect.is_sheet;
        let comma = from_typed_decimal_comma(text).filter(|_| {
            (has_groups || text.contains('.')) && !has_points && seen.texts.allow(Reading::TypedDecimalComma)
        });
        let mut comma_advice = self.decimal_comma();
        if self.column.kind.is_none() && !seen.texts.allow(Reading::DecimalComma) {
            comma_advice = Message::from(self.typed(self.type_of_numbers())) + " and " + comma_advice;
        }
        let reading = |habit: &str, plain: &str, advice: Message| {
            let has_fraction = plain.contains('.') && whole_length(plain).is_none();
            let widens = has_fraction && self.column.kind.is_some_and(Kind::is_integer);
            Message::new(format!("if the file {habit}, so that it is {plain}, "))
                + advice
                + if widens { ", and widen the field" } else { "" }
        };
        let mut advice = [
            thousands.map(|plain| reading("separates thousands", &plain, Advice::Thousands.into())),
            comma.map(|plain| reading("has decimal commas", &plain, comma_advice)),
        ];
        if header.has_semicolons() {
            advice.reverse();
        }
        advice.into_iter().flatten().reduce(|likely, other| likely + "; " + other)
    }

    pub(super) fn note_on_type(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, .. } = self;
        let begin = |facts: String| Message::new(format!("column {name} {facts}"));
        let is_given = self.source.table().expected.is_given(name);
        let has_numbers = !seen.has_words && (self.header.has_semicolons() || !seen.shape.text.seen());
        if let Some(cell) = seen.thousands(self.header).filter(|_| !is_given && has_numbers) {
            let facts = match kind {
                None if self.header.has_semicolons() => "stays Text, because the point of",
                Some(Kind::Integer | Kind::Duration(_)) if self.header.has_semicolons() => return None,
                Some(Kind::Bool | Kind::Text) => return None,
                _ => "has numbers, but the point of",
            };
            let facts = begin(format!("{facts} {} may separate thousands; if so, ", self.cite(cell)));
            let facts = facts + self.decimal_comma();
            return Some(if *kind == Some(Kind::Decimal) {
                facts
            } else {
                facts + "; if not, " + self.typed("Float64")
            });
        }
        match (kind, &seen.too_precise, &seen.text) {
            (Some(Kind::Float), Some(cell), _) if !is_given => {
                let facts =
                    begin(format!("has floats, so {} is rounded; to keep all digits, ", self.cite(cell)));
                Some(facts + self.keep_as_text())
            }
            (Some(Kind::Float), None, _) if !is_given => self.note_on_codes(),
            (Some(_), ..) => None,
            (None, Some(cell), _) if !seen.has_words && seen.texts.allow(Reading::Decimal) => {
                let facts = begin(format!("is Text, because a float would round {}; ", self.cite(cell)));
                Some(facts + self.typed("Float64") + " to accept that")
            }
            (None, _, Some(cell)) => Some(begin(String::new()) + self.why_text(cell)?),
            (None, _, None) => self.note_on_codes(),
        }
    }

    /// Completes a note that advises separators for a new column of strings, because they do not affect a published
    /// Text field.
    pub(super) fn with_kept_type(&self, note: Message) -> Message {
        let is_text =
            self.column.kind.is_none() && (self.seen.shape.text.seen() || self.header.has_semicolons());
        if is_text && note.advice().any(|it| matches!(it, Advice::DecimalComma | Advice::Thousands)) {
            note + "; a column that is already published as Text keeps its type"
        } else {
            note
        }
    }

    /// Warns of cells that a column of floats changes if they are codes.
    fn note_on_codes(&self) -> Option<Message> {
        let Self { column: Column { name, .. }, seen, .. } = self;
        let facts = match (&seen.twins, &seen.code) {
            (Some([first, second]), _) => {
                format!("{} and {} become the same number", shown(&first.text), self.cite(second))
            }
            (None, Some(cell)) if !seen.shape.boolean.seen() => {
                format!("{} becomes a number", self.cite(cell))
            }
            _ => return None,
        };
        let facts = Message::new(format!("column {name} has floats, so {facts}; if they are codes, "));
        Some(facts + self.keep_as_text())
    }

    /// Warns of a cell such as `+4930`, which would make a new column text.
    pub(super) fn note_on_plus(&self) -> Option<Message> {
        let name = &self.column.name;
        let cell = self.seen.plus.as_ref().filter(|_| !self.source.table().expected.is_given(name))?;
        let cited = self.cite(&Sample::new(cell.line, &format!("+{}", cell.text)));
        let facts =
            Message::new(format!("column {name} has numbers, so {cited} loses its plus; if it is a code, "));
        Some(facts + self.keep_as_text())
    }

    /// Returns the type that keeps all digits of a new column, if its texts are numbers.
    fn type_of_numbers(&self) -> &'static str {
        let Seen { texts, shape, changed, .. } = self.seen;
        let is_exact = texts.allow(Reading::Float) && changed.is_none() && !shape.inexact.seen();
        if texts.allow(Reading::Integer) && !shape.float.seen() {
            "Int64"
        } else if is_exact && !self.is_in_key() {
            "Float64"
        } else {
            "decimal"
        }
    }

    /// Advises the option that reads all texts of a new column, except words for null. `value` is the first.
    fn reading_of(&self, value: &Sample) -> Option<Message> {
        let Seen { texts, shape, .. } = self.seen;
        if shape.boolean.seen() {
            return None;
        }
        if texts.allow(Reading::Address) && shape.integer.seen() && !shape.float.seen() {
            return Some(Message::new("if they and the numbers are addresses, ") + self.typed("ip"));
        }
        let (separator, reading) = if self.header.has_decimal_comma() {
            (',', Reading::TypedDecimalComma)
        } else {
            ('.', Reading::Decimal)
        };
        let condition = if value.text.trim_start_matches([' ', '-']).starts_with(separator) {
            Some("if they are numbers, ")
        } else {
            let is_stored = self.header.dialect.is_sheet && CellKind::of(&value.text).is_number();
            is_stored.then_some("if they are numbers that the sheet stores as text, ")
        };
        let typed = condition.filter(|_| texts.allow(reading));
        let typed = typed.map(|condition| Message::new(condition) + self.typed(self.type_of_numbers()));
        self.separators(value).into_iter().chain(typed).reduce(|one, other| one + "; " + other)
    }

    /// Explains why a new column is text although its cells look like numbers. `first` is its first text.
    fn why_text(&self, first: &Sample) -> Option<Message> {
        let Seen { texts, shape, has_words, .. } = self.seen;
        let cell = texts.value.as_ref().unwrap_or(first);
        let (cited, numbers) = (self.cite(cell), shape.integer.count + shape.float.count);
        let facts = Message::new(format!("is Text because of cells such as {cited}; "));
        if let Some(advice) = texts.value.as_ref().and_then(|value| self.reading_of(value)) {
            return match self.nulls(None) {
                Some(nulls) => Some(facts + advice + "; for its cells without a value, also " + nulls),
                None => texts.null_words.is_empty().then(|| facts + advice),
            };
        }
        let nulls = self.nulls(texts.value.as_ref()).filter(|_| texts.may_be_null());
        if shape.text.count < numbers {
            let facts = Message::new(format!("has mostly numbers, but is Text because of {cited}; "));
            if cell.text.starts_with('0') && cell.text.bytes().all(|byte| byte.is_ascii_digit()) {
                return Some(facts + "that suits codes; to get numbers, write them without leading zeros");
            }
            return Some(match nulls {
                Some(nulls) => {
                    facts + "write a plain number there, or if that cell stands for no value, " + nulls
                }
                None => facts + "to get numbers, write a plain one in each cell",
            });
        }
        if let Some(nulls) = nulls.filter(|_| texts.value.is_none() && numbers > 0) {
            return Some(facts + "if they stand for no value, " + nulls);
        }
        // Telephone numbers and long codes are digits too.
        let is_code = cell.text.trim_start_matches('+').bytes().all(|byte| byte.is_ascii_digit());
        (!has_words && !is_code).then(|| facts + "to get numbers, write plain ones such as -1249.90")
    }

    pub(super) fn note_on_changed_digits(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, .. } = self;
        let has_floats = kind.is_some() || !(seen.shape.text.seen() || seen.shape.boolean.seen());
        let cell =
            seen.changed.as_ref().filter(|_| has_floats && !self.source.table().expected.is_given(name))?;
        let float: f64 = cell.text.parse().ok()?;
        let facts = format!(
            "column {name} has floats, so {} is rounded to {float:?}; to keep all digits, ",
            self.cite(cell)
        );
        Some(Message::new(facts) + self.keep_as_text())
    }

    /// Shows an error of a spreadsheet in a column of texts. A column of numbers refuses it.
    pub(super) fn note_on_error(&self, cell: &Sample) -> Option<Message> {
        let (name, cited) = (&self.column.name, self.cite(cell));
        matches!(self.column.kind, None | Some(Kind::Text)).then(|| {
            Message::new(format!("column {name} has the error {cited}, which is stored as text; "))
                + "correct the formula, or if it stands for no value, "
                + Advice::NullWord(cell.text.clone())
        })
    }

    pub(super) fn note_on_shortened_number(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, .. } = self;
        let wants_floats =
            kind.is_some_and(Kind::has_fractions) && self.source.table().expected.is_given(name);
        // A sheet has all digits of its numbers.
        let is_stored = self.header.dialect.is_sheet && !seen.shape.text.seen();
        let cell = seen.shortened.as_ref().filter(|_| !wants_floats && !is_stored)?;
        let facts = Message::new(format!("column {name} has {}: {SHORTENED}", self.cite(cell)));
        Some(match kind {
            None | Some(Kind::Float) => facts + "; if it is a measurement, " + self.typed("Float64"),
            Some(_) => facts,
        })
    }

    pub(super) fn problem(&self, cell: &Sample) -> Option<Message> {
        let expected = match self.column.kind? {
            Kind::Bool => "true or false",
            Kind::Integer | Kind::Duration(_) => "an integer",
            Kind::Float | Kind::Decimal | Kind::Text => "a number",
        };
        let facts = Message::new(format!("expected {expected}, found {}: ", shown(&cell.text)));
        if is_null_word(&cell.text) {
            return Some(facts + "if it stands for no value, " + self.nulls(None)?);
        }
        if let Some(advice) = InlineComments::of(self.source).and_then(|it| it.advice(&cell.text)) {
            return Some(facts + advice);
        }
        if is_shortened(&cell.text) {
            return Some(facts + SHORTENED);
        }
        if self.column.kind == Some(Kind::Bool) {
            return None;
        }
        let is_number = CellKind::of(&cell.text).is_number();
        if let Some(advice) = self.separators(cell).filter(|_| !is_number) {
            return Some(facts + advice);
        }
        let is_thousands = cell.text.ends_with(".000") || self.seen.thousands(self.header).is_some();
        (is_number && has_three_decimals(&cell.text) && is_thousands && !self.header.has_decimal_comma())
            .then(|| {
                let facts = facts + "if the point separates thousands, " + self.decimal_comma();
                facts + "; if not, " + self.typed("Float64") + " and widen the field"
            })
    }
}
