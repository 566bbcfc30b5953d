//! The first pass over a table, which collects the types of its columns and the cells that deserve a word.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use hollowcast::internal::prelude::*;
use hollowcast::schema::infer::{Member, ObjectShape, Place, Shape};

use super::column::Column;
use super::damage::{DigitCheck, is_error_cell, is_shortened};
use super::escapes::Backslashes;
use super::expected::Kind;
use super::header::OddRows;
use super::inline_comments::InlineComments;
use super::outline::Outline;
use super::rows::{Cell, Form};
use super::spelling::{
    CellKind, begins_like_date, from_decimal_comma, has_three_decimals, is_clearly_text, is_dressed_number,
    is_too_precise, without_thousands,
};
use super::texts::Texts;
use super::{Header, Remarks, explain_row};
use crate::ingest::chunks::{Chunk, ChunkReader, process};
use crate::ingest::encode::{ChunkRestater, FileRestater};
use crate::ingest::{BytesRead, InputError, Restater, Source};

/// Number of values that the search for two spellings of one number remembers.
const MAX_SPELLINGS: usize = 200_000;

/// Number of characters that are kept of a cell, which is more than a message shows.
const SAMPLE_LENGTH: usize = 48;

/// Number of long floats in a chunk whose digits are checked, in all columns together.
const DIGIT_CHECKS: usize = 128;

/// A cell for a message.
#[derive(Clone, Debug)]
pub(super) struct Sample {
    pub(super) line: u64,
    pub(super) text: String,
}

impl Sample {
    #[cold]
    pub(super) fn new(line: u64, text: &str) -> Self {
        Self { line, text: text.chars().take(SAMPLE_LENGTH).collect() }
    }
}

/// The cells of a column. Each sample is the first of its kind.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent observations")]
pub(super) struct Seen {
    pub(super) shape: Shape,
    /// A cell that does not have the expected kind.
    pub(super) misfit: Option<Sample>,
    pub(super) null_word: Option<Sample>,
    /// A text in a new column, or in one whose type Text the user has not given.
    pub(super) text: Option<Sample>,
    /// Whether a text in a new column is no number in any spelling.
    pub(super) has_words: bool,
    pub(super) texts: Texts,
    /// A number with more digits than a float has.
    pub(super) too_precise: Option<Sample>,
    /// A number of 16 or 17 digits that a float changes.
    pub(super) changed: Option<Sample>,
    digit_check: DigitCheck,
    /// A cell such as `#REF!`.
    pub(super) error: Option<Sample>,
    /// A number such as `4.00638E+12`.
    pub(super) shortened: Option<Sample>,
    /// A number such as `1.340`.
    three_decimals: Option<Sample>,
    /// Whether the point of a number cannot separate thousands.
    pub(super) has_decimal_point: bool,
    /// Whether a number such as `0.125` or `1234.567` has three decimals, but no group of thousands before them.
    is_ungrouped: bool,
    /// A number such as `12E3`, which no program writes.
    pub(super) code: Option<Sample>,
    /// A number that has lost its plus.
    pub(super) plus: Option<Sample>,
    /// A bit for each number of decimals in a column of floats.
    decimals: u64,
    /// Whether a number has a needless zero, as `1.10` has.
    is_padded: bool,
    /// Whether a number ends in `.0`.
    has_point_zero: bool,
    /// Whether one more cell that is clearly text would only be counted.
    counts_texts: bool,
    /// Whether a date was inspected, so that the same holds for further dates.
    has_date: bool,
    /// Two spellings of one number.
    pub(super) twins: Option<[Sample; 2]>,
}

/// The rows of a chunk, or of a file.
#[derive(Debug, Default)]
pub(super) struct Survey {
    pub(super) records: ObjectShape,
    pub(super) columns: Vec<Seen>,
    pub(super) odd_rows: OddRows,
    pub(super) outline: Outline<'static>,
    pub(super) backslashes: Backslashes,
    pub(super) inline_comment: Option<Sample>,
}

/// Returns the shape of a table, which is the file with the index `file`, and adds to `remarks`.
pub(in crate::ingest) fn survey(
    source: &Source,
    file: u32,
    restater: Option<&Restater<'_>>,
    bytes_read: &BytesRead<'_>,
    remarks: &mut Remarks,
) -> Result<ObjectShape, InputError> {
    remarks.about_sheets(source)?;
    let expected = &*source.table().expected;
    let header = Header::read(source, expected)?;
    let restater = restater.and_then(|restater| restater.file(source, Some(&header)));
    let work = |(): &mut (), chunk: &Chunk| {
        let (mut part, mut restated) =
            (Survey::new(&header), restater.as_ref().and_then(FileRestater::chunk));
        let is_plain =
            !header.dialect.has_escapes && !header.dialect.has_quoted_escapes && !header.dialect.is_sheet;
        let comments = InlineComments::of(source).filter(|comments| comments.may_be_in(&chunk.bytes));
        let has_backslash = is_plain && memchr::memchr(b'\\', &chunk.bytes).is_some();
        let add = |line, cells: &[Cell<'_>]| {
            if has_backslash {
                part.backslashes.add(line, cells);
            }
            if let (Some(comments), None) = (&comments, &part.inline_comment) {
                part.inline_comment =
                    comments.find(&header, cells).map(|text| Sample { line, text: text.to_owned() });
            }
            part.add(&header, Place { file, line }, cells);
            if let Some(restated) = &mut restated {
                restated.row(line, cells);
            }
            Ok(())
        };
        let mut outline = Outline::default();
        part.odd_rows = header.inspect_each_row(
            source,
            chunk,
            |line, rows| outline.add(&header, (line, rows.last_line()), rows.written().into(), &rows.cells),
            add,
        )?;
        part.outline = outline.finish(&header);
        Ok((part, restated.map(ChunkRestater::finish)))
    };
    let mut all = Survey::new(&header);
    let merge = |(part, restated)| {
        if let (Some(restater), Some(part)) = (&restater, restated) {
            restater.add(&part);
        }
        all.merge(&header, part);
        Ok(())
    };
    process(source, bytes_read, || (), work, merge).map_err(|error| explain_row(source, &header, error))?;
    if source.table().options.comment.is_some() || source.table().options.skip_footer > 0 {
        all.outline.add_remaining_lines(source, &header)?;
    }
    find_twins(source, &header, &mut all.columns)?;
    for (column, seen) in header.columns.iter().zip(&mut all.columns) {
        seen.text.take_if(|_| expected.is_given(&column.name));
    }
    remarks.about_table(source, &header, &all)?;
    let mut members = Vec::new();
    for (column, seen) in header.columns.iter().zip(all.columns) {
        let is_ambiguous = header.has_semicolons()
            && seen.thousands(&header).is_some()
            && !column.kind.is_some_and(Kind::has_fractions);
        let mut shape = seen.shape;
        shape.cells = all.records.side.seen();
        if is_ambiguous {
            shape.observe_text("ambiguous", shape.float.first);
        }
        if column.kind.is_none() && shape.null.seen() && expected.key.len() > 1 && expected.has(&column.name)
        {
            shape.observe_text("", shape.null.first);
        }
        let is_unused = column.name.trim().is_empty() && shape.null.count == all.records.side.count;
        if !is_unused || expected.has(&column.name) {
            members.push(Member { name: column.name.clone(), shape });
        }
    }
    Ok(ObjectShape::of_table(all.records.side, members))
}

impl Survey {
    fn new(header: &Header) -> Self {
        let digit_check =
            DigitCheck { tries_left: (DIGIT_CHECKS / header.columns.len().max(1)).max(2) as u8 };
        let seen = |column: &Column| Seen { digit_check, texts: Texts::new(column.kind), ..Seen::default() };
        Self { columns: header.columns.iter().map(seen).collect(), ..Self::default() }
    }

    fn add(&mut self, header: &Header, place: Place, cells: &[Cell<'_>]) {
        self.records.observe(place);
        for ((seen, column), cell) in self.columns.iter_mut().zip(&header.columns).zip(cells) {
            seen.add(column.kind, cell, place);
        }
    }

    fn merge(&mut self, header: &Header, later: Self) {
        self.outline.merge(header, later.outline);
        self.backslashes.merge(later.backslashes);
        self.inline_comment = self.inline_comment.take().or(later.inline_comment);
        self.records.merge(later.records);
        self.odd_rows.blank += later.odd_rows.blank;
        self.odd_rows.header = self.odd_rows.header.or(later.odd_rows.header);
        self.columns.iter_mut().zip(later.columns).for_each(|(seen, later)| seen.merge(later));
    }
}

impl Seen {
    #[inline]
    fn add(&mut self, expected: Option<Kind>, cell: &Cell<'_>, place: Place) {
        match cell.form {
            Form::Plain | Form::Quoted
                if self.counts_texts
                    && (is_clearly_text(&cell.text) || self.has_date && begins_like_date(&cell.text))
                    && self.texts.covers(&cell.text) =>
            {
                let Shape { text, no_integer, no_float, .. } = &mut self.shape;
                (text.count, no_integer.count, no_float.count) =
                    (text.count + 1, no_integer.count + 1, no_float.count + 1);
            }
            // Only a column of numbers has such cells, and each integer fits it.
            Form::Number(number) if number.decimals == 0 => {
                self.shape.observe_integer(number.has_minus && number.digits > 0, number.digits, place);
            }
            _ => self.inspect(expected, cell, place),
        }
    }

    fn inspect(&mut self, expected: Option<Kind>, cell: &Cell<'_>, place: Place) {
        let text = &*cell.text;
        let keep =
            |first: &mut Option<Sample>| _ = first.get_or_insert_with(|| Sample::new(place.line, text));
        let mut kind = match cell.form {
            Form::NullWord if !text.is_empty() => {
                keep(&mut self.null_word);
                CellKind::Null
            }
            Form::Text if !text.is_empty() => CellKind::Text,
            Form::Number(number) => CellKind::of_short(number),
            Form::HadPlus => {
                keep(&mut self.plus);
                CellKind::of(text)
            }
            _ => CellKind::of(text),
        };
        if kind == CellKind::Float && is_too_precise(text) {
            keep(&mut self.too_precise);
            kind = if expected.is_none() { CellKind::Text } else { kind };
        }
        if is_shortened(text) {
            keep(&mut self.shortened);
        }
        let fits = match kind {
            CellKind::Null => return self.shape.observe_null(place),
            CellKind::Bool => {
                self.shape.observe_bool(place);
                expected == Some(Kind::Bool)
            }
            CellKind::Integer { negative, magnitude } => {
                self.shape.observe_integer(negative, magnitude, place);
                expected != Some(Kind::Bool)
            }
            CellKind::Float => {
                self.shape.observe_float(place);
                self.shape.observe_digits(text);
                if matches!(expected, None | Some(Kind::Float)) && self.digit_check.changes(text) {
                    keep(&mut self.changed);
                }
                if has_three_decimals(text) {
                    keep(&mut self.three_decimals);
                    let digits = text.trim_start_matches('-');
                    self.is_ungrouped |= digits.starts_with('0') || digits.len() > "999.999".len();
                } else {
                    self.has_decimal_point = true;
                }
                if matches!(expected, None | Some(Kind::Float)) && self.add_decimals(text.as_bytes()) {
                    keep(&mut self.code);
                }
                expected.is_some_and(Kind::has_fractions)
            }
            CellKind::Text => {
                self.shape.observe_text(text, place);
                self.has_date |= begins_like_date(text);
                if is_error_cell(text) {
                    keep(&mut self.error);
                }
                if expected.is_none() && !self.has_words {
                    keep(&mut self.text);
                    self.has_words = from_decimal_comma(text).is_none()
                        && without_thousands(text).is_none()
                        && !is_dressed_number(text);
                } else if expected == Some(Kind::Text) {
                    keep(&mut self.text);
                }
                self.counts_texts = expected.map_or(self.has_words, |kind| kind == Kind::Text)
                    && self.shape.no_integer.seen()
                    && self.shape.no_float.seen();
                let is_float = expected.is_some_and(Kind::has_fractions)
                    && matches!(text, "NaN" | "Infinity" | "-Infinity");
                if !is_float {
                    self.texts.add(place.line, cell);
                }
                is_float
            }
        };
        if !fits && !matches!(expected, None | Some(Kind::Text)) {
            keep(&mut self.misfit);
        }
    }

    /// Notes the end of a float. Returns whether it looks like a code.
    #[inline]
    fn add_decimals(&mut self, number: &[u8]) -> bool {
        let decimals = number.iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
        match number[..number.len() - decimals].last() {
            Some(b'.') => {
                self.decimals |= 1 << decimals.min(63);
                let ends_in_zero = number.ends_with(b"0");
                self.is_padded |= ends_in_zero && decimals > 1;
                self.has_point_zero |= ends_in_zero;
                false
            }
            Some(b'e' | b'E') => !number.contains(&b'.'),
            _ => false,
        }
    }

    fn merge(&mut self, later: Self) {
        self.shape.merge(later.shape);
        let samples = [
            (&mut self.misfit, later.misfit),
            (&mut self.null_word, later.null_word),
            (&mut self.text, later.text),
            (&mut self.too_precise, later.too_precise),
            (&mut self.three_decimals, later.three_decimals),
            (&mut self.code, later.code),
            (&mut self.plus, later.plus),
            (&mut self.changed, later.changed),
            (&mut self.error, later.error),
            (&mut self.shortened, later.shortened),
        ];
        for (first, later) in samples {
            *first = first.take().or(later);
        }
        self.texts.merge(later.texts);
        self.has_words |= later.has_words;
        self.has_decimal_point |= later.has_decimal_point;
        self.is_ungrouped |= later.is_ungrouped;
        self.decimals |= later.decimals;
        self.is_padded |= later.is_padded;
        self.has_point_zero |= later.has_point_zero;
    }

    /// Returns a number whose point may separate thousands, as all in its column. Programs that write such points put no commas between cells.
    pub(super) fn thousands(&self, header: &Header) -> Option<&Sample> {
        let may_group =
            header.has_semicolons() || header.dialect.delimiter.byte() != b',' && !self.is_ungrouped;
        self.three_decimals.as_ref().filter(|_| {
            may_group && !header.has_thousands() && !header.has_decimal_comma() && !self.has_decimal_point
        })
    }

    /// Whether two different cells of a column of floats may be the same number.
    fn may_have_twins(&self) -> bool {
        let Shape { text, boolean, integer, .. } = &self.shape;
        let may_differ =
            (self.is_padded && self.decimals.count_ones() > 1) || (self.has_point_zero && integer.seen());
        may_differ && !text.seen() && !boolean.seen()
    }
}

/// Reads a table once more, as far as needed, if a column may have two spellings of one number.
fn find_twins(source: &Source, header: &Header, columns: &mut [Seen]) -> Result<(), InputError> {
    let is_open = |at: &usize| {
        columns[*at].may_have_twins() && !source.table().expected.is_given(&header.columns[*at].name)
    };
    let mut open: Vec<usize> = (0..columns.len()).filter(is_open).collect();
    if open.is_empty() {
        return Ok(());
    }
    let mut spellings = HashMap::<(usize, u64), Sample>::new();
    let (mut reader, mut chunk) = (ChunkReader::new(source, &|_| {})?, Chunk::default());
    while !open.is_empty() && reader.next(&mut chunk)? {
        header.for_each_row(source, &chunk, |line, cells| {
            open.retain(|at| {
                let (text, is_full) = (cells[*at].value(), spellings.len() >= MAX_SPELLINGS);
                let Ok(number) = text.parse::<f64>() else { return true };
                match spellings.entry((*at, number.to_bits())) {
                    Entry::Occupied(first) if first.get().text != text && text.len() < SAMPLE_LENGTH => {
                        columns[*at].twins = Some([first.remove(), Sample::new(line, text)]);
                    }
                    Entry::Vacant(place) if !is_full => _ = place.insert(Sample::new(line, text)),
                    _ => {}
                }
                columns[*at].twins.is_none()
            });
            Ok(())
        })?;
    }
    Ok(())
}
