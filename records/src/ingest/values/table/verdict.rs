//! Chooses the one reading that fits all cells of a column, or refuses the table with the option that settles it.

use std::collections::{BTreeSet, HashMap};

use hollowcast::advice::{Advice, Message};

use super::column::Column;
use super::dates::{is_iso_date, read_date};
use super::evidence::{FEW_WORDS, Sample, Seen, Sort};
use super::stray_rows::Table;
use crate::ingest::bytes::{Delimiter, Fault, InputError, shown};
use crate::ingest::rows::{Kind, Mark, Reading, begins_like_date};

const EXPORT_AGAIN: &str = "export the file again from its source";

/// A column with its cells.
#[derive(Clone, Copy)]
pub(super) struct Cells<'c> {
    pub(super) table: Table<'c>,
    pub(super) column: &'c Column,
    pub(super) seen: &'c Seen,
}

/// Returns the readings of the columns that do not have the plain spelling, and adds what the dataset is to remember to `spellings`.
///
/// A column with two readings gets the one that the other columns prove, or else the only one that earlier files had.
pub(super) fn choose_readings(
    table: Table<'_>,
    all: &[Cells<'_>],
    spellings: &mut BTreeSet<String>,
) -> Result<HashMap<String, Reading>, InputError> {
    let (expected, dialect) = (table.source.expected(), table.header.dialect);
    // A sheet keeps codes as texts on purpose, unless it has no number cell and even its fractions are texts.
    let has_only_texts = all.iter().all(|cells| cells.seen.numbers() == cells.seen.spelled)
        && all.iter().any(|cells| cells.column.kind.is_none() && cells.has_numbers(false));
    let numbers: Vec<_> = all.iter().filter(|cells| cells.has_numbers(has_only_texts)).collect();
    let proves =
        |sort| numbers.iter().any(|cells| cells.seen.first(sort).is_some() && !cells.may_have_lists());
    let proven = match (proves(Sort::Point), proves(Sort::Comma)) {
        (true, false) => Some(Mark::Point),
        (false, true) => Some(Mark::Comma),
        _ => None,
    };
    // A file with another delimiter may come from another country, so the mark is remembered with it.
    let spelling = |mark| {
        format!("{}{}", if mark == Mark::Point { '.' } else { ',' }, char::from(dialect.delimiter.byte()))
    };
    let mark = Mark::given(&table.source.table().options).or(proven);
    let mut remembered = vec![Mark::Point, Mark::Comma];
    remembered.retain(|mark| expected.remembers("", &spelling(*mark)));
    // The usual point between commas is only written down when a later file departs from it.
    let is_usual = dialect.delimiter == Delimiter::COMMA && remembered.is_empty();
    if let Some(mark) = mark.filter(|mark| !is_usual || *mark == Mark::Comma) {
        let earlier = (is_usual && table.stored.is_some()).then_some(Mark::Point);
        spellings.extend(earlier.into_iter().chain([mark]).map(|mark| format!("={}", spelling(mark))));
    }
    let mut readings = HashMap::new();
    for cells in numbers {
        readings.extend(
            cells.mark(mark, &remembered)?.map(|mark| (cells.column.name.clone(), Reading::Numbers(mark))),
        );
    }
    let dates: Vec<_> = all.iter().filter(|cells| cells.has_spelled_dates()).collect();
    let proven: Vec<_> = dates.iter().filter_map(|cells| cells.only_pattern()).collect();
    for cells in dates {
        let pattern = cells.pattern(&proven)?;
        spellings.insert(format!("{}={pattern}", cells.column.name));
        readings.insert(cells.column.name.clone(), Reading::Dates(pattern));
    }
    Ok(readings)
}

impl<'c> Cells<'c> {
    fn first(self, sorts: &[Sort]) -> Option<&'c Sample> {
        sorts.iter().find_map(|sort| self.seen.first(*sort))
    }

    fn is_given(self) -> bool {
        self.table.source.expected().is_given(&self.column.name)
    }

    fn is_in_key(self) -> bool {
        self.table.source.expected().key.contains(&self.column.name)
    }

    pub(super) fn typed(self, to: &str) -> Message {
        Advice::ColumnType { column: self.column.name.clone(), to: to.to_owned() }.into()
    }

    fn as_text(self) -> Message {
        Message::new("to keep the cells as they are, ") + self.typed("Text")
    }

    /// Advises a word for null in this column only, because it may be a value in others. A key cannot be null.
    pub(super) fn as_null(self, cell: &Sample) -> Message {
        let word = format!("{}={}", self.column.name, cell.text);
        match self.is_in_key() {
            true => "correct the cell".into(),
            false => Message::new("if it stands for no value, ") + self.table.source.one_more_null(word),
        }
    }

    pub(super) fn refusal(
        self,
        expected: &'static str,
        cell: &Sample,
        cause: &str,
        advice: Message,
    ) -> InputError {
        let fault = Fault::value(expected, format!("{}{cause}", shown(&cell.text))).within(&self.column.name);
        self.table.source.error(cell.line, fault).advising(advice)
    }

    pub(super) fn any_stored(self, mut test: impl FnMut(&str) -> bool) -> bool {
        self.table.stored.is_some_and(|stored| stored.any_text(&self.column.name, &mut test))
    }

    /// Whether the field has values, and all pass a test.
    fn all_stored(self, test: impl Fn(&str) -> bool) -> bool {
        self.any_stored(|_| true) && !self.any_stored(|text| !test(text))
    }

    /// Whether the field has numbers, or a new column has only numbers and nulls.
    fn has_numbers(self, counts_whole_texts: bool) -> bool {
        let Seen { shape, words, dates, spaced, spelled, whole_texts, .. } = self.seen;
        let has_plain = shape.integer.seen() || shape.float.seen() || counts_whole_texts && *whole_texts > 0;
        // Identifiers such as `552 100 554` stay texts, and so do names such as `Nan`.
        let is_meant = has_plain
            || self.first(&[Sort::Fraction]).is_some()
                && !(spaced.is_power_of_two() && *spaced > 1 && *spelled > 1);
        let has_others = words + dates > 0
            || shape.boolean.seen()
            || self.first(&[Sort::Placeholder, Sort::Dressed]).is_some()
            || self.is_in_key() && self.first(&[Sort::Null]).is_some();
        self.column.kind.map_or(is_meant && !has_others, Kind::is_number)
    }

    /// Whether a new column between commas has mostly whole numbers, so that a cell such as `2,3` may be a list of them.
    fn may_have_lists(self) -> bool {
        self.column.kind.is_none()
            && self.table.header.dialect.delimiter == Delimiter::COMMA
            && self.seen.first(Sort::Comma).is_some()
            && self.seen.spelled < self.seen.shape.integer.count + 2 * self.seen.whole_texts
    }

    /// Returns the decimal mark of a column of numbers, unless they have the plain spelling. `known` is that of the file.
    fn mark(self, known: Option<Mark>, remembered: &[Mark]) -> Result<Option<Mark>, InputError> {
        let usual = known.or(remembered.first().copied().filter(|_| remembered.len() == 1));
        let (dialect, given) = (self.table.header.dialect, Mark::given(&self.table.source.table().options));
        let or_text = |advice: &str| match self.column.kind {
            None => Message::new(format!("{advice}; ")) + self.as_text(),
            Some(_) => advice.into(),
        };
        let misfit = |expected, cell| Err(self.refusal(expected, cell, "", or_text("correct the cell")));
        let mark = match [Sort::Point, Sort::Comma, Sort::Either].map(|sort| self.seen.first(sort)) {
            // The options have settled it, and the cells are respelled already.
            _ if self.column.reading.is_some() => return Ok(None),
            [Some(point), Some(comma), _] => {
                let cause = format!(", but {} in line {}", shown(&point.text), point.line);
                let advice = or_text("write all in one way");
                return Err(self.refusal("numbers with one decimal mark", comma, &cause, advice));
            }
            [Some(cell), ..] if given == Some(Mark::Comma) => misfit("a number with a decimal comma", cell)?,
            [_, Some(cell), _] if given == Some(Mark::Point) => {
                misfit("a number with a decimal point", cell)?
            }
            [_, Some(cell), _] if self.may_have_lists() && usual != Some(Mark::Comma) => {
                let advice =
                    Message::new("if it is one number, ") + Advice::DecimalComma + "; " + self.as_text();
                return Err(self.refusal("a number with one reading", cell, ", which may be a list", advice));
            }
            [_, Some(_), _] => Mark::Comma,
            [None, None, Some(cell)] => {
                let has_point = !cell.text.contains(',') || self.column.kind.is_some_and(Kind::is_integer);
                let is_between_commas = dialect.delimiter == Delimiter::COMMA && !dialect.is_sheet;
                usual
                    .or((is_between_commas && has_point && remembered.is_empty()).then_some(Mark::Point))
                    .ok_or_else(|| self.two_numbers(cell))?
            }
            // The quotes may be those of `export`, or those of a program that writes decimal commas.
            _ => match self.seen.first(Sort::Marked).filter(|_| self.seen.first(Sort::Point).is_none()) {
                Some(cell) if known.map_or(remembered.contains(&Mark::Comma), |it| it == Mark::Comma) => {
                    given.ok_or_else(|| self.two_numbers(cell))?
                }
                _ => Mark::Point,
            },
        };
        let has_only_texts = dialect.is_sheet && self.seen.numbers() == self.seen.spelled;
        let is_uneven = (self.seen.decimals | u64::from(self.seen.whole_texts > 0)).count_ones() > 1;
        let may_have_versions =
            has_only_texts && is_uneven && mark == Mark::Point && self.column.kind.is_none();
        if let Some(cell) = self.seen.first(Sort::Padded).filter(|_| may_have_versions) {
            let advice = self.as_text() + "; to store floats, " + self.typed("Float64");
            return Err(self.refusal("a plain number", cell, " as text, which may be a version", advice));
        }
        let is_plain = mark == Mark::Point && self.seen.spelled == 0 && self.first(&[Sort::Null]).is_none();
        Ok((!is_plain).then_some(mark))
    }

    fn two_numbers(self, cell: &Sample) -> InputError {
        let reading =
            |mark: Mark| Message::new(format!("if it is {}, ", mark.plain(&cell.text).unwrap_or_default()));
        let advice =
            reading(Mark::Comma) + Advice::DecimalComma + "; " + reading(Mark::Point) + Advice::Thousands;
        self.refusal("a number with one reading", cell, "", advice)
    }

    /// Whether the column is one of dates, of which some are not spelled as in ISO 8601.
    fn has_spelled_dates(self) -> bool {
        let (Seen { dates, words, .. }, expected) = (self.seen, self.table.source.expected());
        self.first(&[Sort::Date]).is_some()
            && match self.column.kind {
                None => *words <= FEW_WORDS && *dates > words + self.seen.numbers(),
                Some(Kind::Date) => expected.patterns.iter().all(|(column, _)| *column != self.column.name),
                Some(Kind::Text) if self.is_given() => false,
                Some(Kind::Text) if self.any_stored(|_| true) => self.all_stored(is_iso_date),
                // The field has no values after a rollback, or after a version without its column.
                Some(Kind::Text) => expected.remembers_dates(&self.column.name),
                Some(_) => false,
            }
    }

    /// Returns a pattern with a long year, if all patterns that fit the column give the same dates.
    fn only_pattern(self) -> Option<&'static str> {
        let first = self.seen.patterns.iter().next().filter(|pattern| pattern.contains("%Y"))?;
        let agree = |cell: &Sample| {
            self.seen.patterns.iter().all(|it| read_date(&cell.text, it) == read_date(&cell.text, first))
        };
        self.first(&[Sort::TwoDates]).is_none_or(agree).then_some(first)
    }

    /// Returns the pattern of a column of dates. Other columns have the `proven` ones.
    fn pattern(self, proven: &[&str]) -> Result<&'static str, InputError> {
        let (Self { seen, column, .. }, expected) = (self, self.table.source.expected());
        let or_text = |advice: Message| {
            if column.kind == Some(Kind::Date) { advice } else { advice + "; " + self.as_text() }
        };
        let date = self.first(&[Sort::TwoDates, Sort::Date]).expect("the column has such a date");
        if let Some(cell) = self.first(&[Sort::OtherDate]).or(seen.has_iso_date.then_some(date)) {
            let advice = or_text("write all dates in one way".into());
            let cause = ", which differs from the others";
            return Err(self.refusal("dates in one spelling", cell, cause, advice));
        }
        if let Some(cell) = self.first(&[Sort::Null, Sort::Placeholder, Sort::Word, Sort::Dressed]) {
            return Err(self.refusal("a date like the others", cell, "", or_text(self.as_null(cell))));
        }
        if seen.numbers() > 0 || seen.shape.boolean.seen() {
            let advice = or_text("correct those".into());
            return Err(self.refusal("only dates", date, " beside other values", advice));
        }
        let mut fitting = seen.patterns.iter().filter(|pattern| proven.contains(pattern));
        let of_others = fitting.next().filter(|_| fitting.next().is_none());
        let mut earlier = seen.patterns.iter().filter(|pattern| expected.remembers(&column.name, pattern));
        let remembered = earlier.next().filter(|_| earlier.next().is_none());
        self.only_pattern().or(of_others).or(remembered).ok_or_else(|| {
            let readings = seen.patterns.iter().filter_map(|pattern| {
                let condition = Message::new(format!("if it is {}, ", read_date(&date.text, pattern)?));
                Some(condition + self.typed(&format!("date({pattern})")))
            });
            let advice = readings.reduce(|one, other| one + "; " + other).unwrap_or_default();
            self.refusal("a date with one reading", date, "", or_text(advice))
        })
    }

    /// Refuses cells that would be stored as something else than they mean. They must have their plain spelling.
    pub(super) fn refuse_doubts(self) -> Result<(), InputError> {
        self.refuse_repeated_field()?;
        match self.column.kind {
            None if !self.seen.shape.text.seen() && !self.seen.shape.boolean.seen() => {
                self.refuse_changed_digits()
            }
            None => self.refuse_damage().and_then(|()| self.refuse_near_numbers()),
            Some(Kind::Text) if !self.is_given() => {
                self.refuse_damage().and_then(|()| self.refuse_other_form())
            }
            Some(_) => Ok(()),
        }
    }

    /// Refuses a new column that repeats the name of a field, because either may have its values.
    fn refuse_repeated_field(self) -> Result<(), InputError> {
        let (Column { name, is_numbered, kind, .. }, Table { source, header, .. }) =
            (self.column, self.table);
        let (field, _) = name.rsplit_once('_').unwrap_or_default();
        let has_values =
            self.seen.numbers() > 0 || self.seen.shape.text.seen() || self.seen.shape.boolean.seen();
        if !is_numbered
            || kind.is_some()
            || !has_values
            || !source.expected().field_names().any(|it| it == field)
        {
            return Ok(());
        }
        let fault = Fault::value("one column for each field", format!("a second column {}", shown(field)));
        let advice = Message::new("rename one, or to leave the second out, ") + Advice::Omit(name.clone());
        Err(source.error(header.line, fault).advising(advice))
    }

    fn refuse_changed_digits(self) -> Result<(), InputError> {
        let (cell, cause, advice) = if let Some(cell) = self.seen.first(Sort::Rounded) {
            (
                cell,
                ", which a float would round",
                Message::new("to keep all digits, ") + self.typed("decimal"),
            )
        } else if let Some(cell) = self.seen.first(Sort::Shortened) {
            (cell, ", which a spreadsheet may have shortened", EXPORT_AGAIN.into())
        } else if let Some(cell) = self.seen.first(Sort::Code) {
            (cell, ", which may be a code", self.as_text())
        } else {
            return Ok(());
        };
        let advice = advice + "; to store floats, " + self.typed("Float64");
        Err(self.refusal("a plain number", cell, cause, advice))
    }

    /// Refuses the traces of spreadsheets and databases among texts, unless the field has that text already.
    fn refuse_damage(self) -> Result<(), InputError> {
        for (sort, cause) in [
            (Sort::Error, ", which is the error of a formula"),
            (Sort::DatabaseNull, ", which databases write for null"),
            (Sort::Shortened, ", which is how a spreadsheet shortens a long number"),
        ] {
            if let Some(cell) =
                self.seen.first(sort).filter(|cell| !self.any_stored(|text| text == cell.text))
            {
                let advice = if sort == Sort::Shortened { EXPORT_AGAIN.into() } else { self.as_null(cell) };
                return Err(self.refusal("a value", cell, cause, advice + "; " + self.as_text()));
            }
        }
        Ok(())
    }

    /// Refuses a new column that would become text for good, although it has numbers.
    fn refuse_near_numbers(self) -> Result<(), InputError> {
        let (Seen { words, has_other_words, dates, shape, .. }, numbers) = (self.seen, self.seen.numbers());
        // Among whole numbers, texts such as `007` and `12a` show that all cells are codes.
        let is_code = |cell: &Sample| cell.text.contains(char::is_numeric) && !shape.float.seen();
        if *has_other_words && (*words > FEW_WORDS || self.first(&[Sort::Word]).is_some_and(is_code))
            || *dates > 0
            || shape.boolean.seen()
            || *words > 0 && (numbers <= *words || self.is_in_key())
        {
            return Ok(());
        }
        let (cell, advice) =
            match (self.first(&[Sort::Dressed]), self.first(&[Sort::Placeholder, Sort::Word])) {
                (Some(cell), _) => (cell, "write plain numbers such as -1249.90".into()),
                (None, Some(cell)) if numbers > 0 && !self.is_in_key() => (cell, self.as_null(cell)),
                _ => return Ok(()),
            };
        let advice = advice + "; " + self.as_text();
        Err(self.refusal("a plain number", cell, ", which would make the column Text", advice))
    }

    /// Refuses a cell that breaks the form of all stored texts: digits of one length, or dates of ISO 8601.
    fn refuse_other_form(self) -> Result<(), InputError> {
        let mut example = String::new();
        self.any_stored(|text| {
            text.clone_into(&mut example);
            true
        });
        let is_like =
            |text: &str| text.len() == example.len() && text.bytes().all(|byte| byte.is_ascii_digit());
        let shortest = self.seen.shortest.as_ref();
        let number =
            shortest.filter(|cell| cell.text.len() < example.len()).or(self.first(&[Sort::Fraction]));
        let odd = number.filter(|_| self.all_stored(is_like)).or_else(|| {
            let is_dated = |text: &str| begins_like_date(text) && text.get(..10).is_some_and(is_iso_date);
            let undated = self.first(&[Sort::Undated]).filter(|_| self.all_stored(is_dated));
            undated.or_else(|| self.first(&[Sort::Timestamp]).filter(|_| self.all_stored(is_iso_date)))
        });
        // Codes of several lengths show the loss of their zeros only by their stored spelling.
        let is_stripped = |cell: &&Sample| {
            !self.seen.shape.text.seen()
                && !self.any_stored(|text| text == cell.text)
                && self.any_stored(|text| text.trim_start_matches(['+', '0']) == cell.text)
        };
        let (cell, cause) = match odd {
            Some(cell) => (cell, format!(", but all stored values are like {}", shown(&example))),
            None => {
                let Some(cell) = shortest.filter(is_stripped) else { return Ok(()) };
                (cell, ", which the field has only with leading zeros or a plus".to_owned())
            }
        };
        let advice = Message::new("if a spreadsheet has saved the file, export it again from its source; ");
        Err(self.refusal("a text in the usual form", cell, &cause, advice + self.as_text()))
    }
}
