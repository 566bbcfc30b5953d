//! The one classifier that tells records from comments, further headers, sums, footnotes and trailers.
//!
//! It only advises: no row is dropped, kept or refused because of its kind. It does not look at what the options skip,
//! so a row has the same kind before and after the user has followed the advice.

use std::collections::HashSet;

use super::Header;
use super::expected::folded;
use super::lines::cells_of;
use super::outline::{Mark, Row};
use super::spelling::{is_dressed_number, is_null_word};
use crate::ingest::headings::is_value;

/// The first or last words in the labels of sums.
const SUMS: [&str; 11] = [
    "total",
    "totals",
    "subtotal",
    "grand total",
    "sum",
    "summe",
    "gesamt",
    "gesamtergebnis",
    "totaal",
    "totale",
    "合計",
];

/// The first words of footnotes.
const FOOTNOTES: [&str; 10] = [
    "source",
    "sources",
    "note:",
    "notes:",
    "quelle:",
    "copyright",
    "generated",
    "exported",
    "downloaded",
    "end of",
];

/// A single row does not show what the records look like.
const MIN_RECORDS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RowKind {
    Record,
    /// It has too few or too many cells, and may be a record or not.
    Unclear,
    Header,
    Comment,
    Sum,
    Footnote,
    /// It differs from the records, as `EOF,,` or a row of a summary does.
    Trailer,
}

/// A row with its kind.
pub(super) struct RowFacts<'r> {
    pub(super) row: &'r Row<'r>,
    cells: Vec<&'r str>,
    /// The first cell that is not empty, or else the cell of the key that labels the row as a sum.
    pub(super) label: &'r str,
    /// The position of the first value, and whether it has digits, letters and lower-case letters.
    shape: (usize, [bool; 3]),
    /// Whether the row has only one value.
    pub(super) is_alone: bool,
    /// Whether a record above it has a label of the same shape.
    is_familiar: bool,
    pub(super) kind: RowKind,
}

impl<'r> RowFacts<'r> {
    fn of(header: &Header, row: &'r Row<'r>) -> Self {
        let cells = cells_of(header.dialect, &row.text);
        let at = cells.iter().position(|cell| !cell.is_empty()).unwrap_or(0);
        let (label, is_alone) = (cells[at], cells[at + 1..].iter().all(|cell| cell.is_empty()));
        let shape = (
            at,
            [char::is_numeric, char::is_alphabetic, char::is_lowercase].map(|kind| label.contains(kind)),
        );
        let in_key = header.later_key_positions.iter().filter_map(|at| cells.get(*at).copied());
        let sum =
            std::iter::once(label).chain(in_key).find(|cell| row.mark == Some(Mark::Sum) && is_sum(cell));
        let label = sum.unwrap_or(label);
        Self { row, cells, label, shape, is_alone, is_familiar: false, kind: RowKind::Record }
    }

    /// Whether the label of a sum could also be a name, such as `Total Recall` or `Dim Sum`.
    pub(super) fn may_be_name(&self) -> bool {
        let is_described = |rest: &str| rest.starts_with(|it: char| it.is_lowercase() || "(:,".contains(it));
        let is_clear = |word: &&str| {
            self.is_labelled(word)
                || after(self.label, word).is_some_and(|rest| is_described(rest) || *word == "subtotal")
        };
        !self.label.ends_with(':') && (self.cells.len() == 1 || !SUMS.iter().any(is_clear))
    }

    /// Whether the label is just this word, apart from letter case, spaces and punctuation.
    fn is_labelled(&self, word: &str) -> bool {
        self.label.replace(is_boundary, "").eq_ignore_ascii_case(&word.replace(' ', ""))
    }

    /// Whether the row cannot be a record that lacks cells or has too many.
    pub(super) fn is_clearly_no_record(&self) -> bool {
        let is_bare = SUMS.iter().any(|word| self.is_labelled(word));
        matches!(self.kind, RowKind::Footnote | RowKind::Comment)
            || self.kind == RowKind::Sum && (is_bare || self.is_alone || !self.is_familiar)
    }
}

/// Labels the rows of an outline, from top to bottom. `is_text` tells the columns that the user has declared as text.
pub(super) fn classify_all<'r>(
    header: &Header,
    rows: &'r [Row<'r>],
    is_text: impl Fn(usize) -> bool,
) -> Vec<RowFacts<'r>> {
    let mut rows: Vec<_> = rows.iter().map(|row| RowFacts::of(header, row)).collect();
    let has_mostly_numbers = |at: &usize| {
        let cells =
            rows.iter().filter_map(|row| row.cells.get(*at)).filter(|it| !it.is_empty() && !is_null_word(it));
        let (numbers, texts): (Vec<&&str>, Vec<_>) = cells.partition(|cell| is_value(cell));
        numbers.len() >= texts.len().max(1) && !is_text(*at)
    };
    let numeric = (0..header.width()).filter(has_mostly_numbers).collect();
    let mut above = RowsAbove { numeric, columns: vec![(0, 0); header.width()], ..RowsAbove::default() };
    let mut learned = 0;
    for at in 0..rows.len() {
        let row = &mut rows[at];
        above.previous.take_if(|_| row.row.follows_dropped);
        row.is_familiar = above.shapes.contains(&(row.shape, false));
        row.kind = classify(header, row, &above);
        above.has_short_row |= row.row.width < header.width() && row.kind != RowKind::Comment;
        match row.kind {
            RowKind::Comment | RowKind::Unclear => {}
            RowKind::Sum if row.is_familiar && row.may_be_name() => {}
            // The records go on, so the odd rows between them probably were records too.
            RowKind::Record => {
                let may_be_record =
                    |row: &&RowFacts<'_>| matches!(row.kind, RowKind::Record | RowKind::Trailer);
                rows[learned..=at].iter().filter(may_be_record).for_each(|row| above.learn(row));
                (learned, above.previous) = (at + 1, None);
            }
            kind => {
                let was_detached = above.previous.is_some_and(|(_, is_detached)| is_detached);
                above.previous = Some((kind, was_detached || row.row.is_below_gap && !above.has_gaps));
            }
        }
    }
    rows
}

/// What the records above a row look like.
#[derive(Default)]
struct RowsAbove {
    records: usize,
    /// The shapes of their labels, and whether these begin like comments.
    shapes: HashSet<((usize, [bool; 3]), bool)>,
    /// For each column, the number of values and the number of numbers.
    columns: Vec<(usize, usize)>,
    /// The columns that have mostly numbers in the whole outline. A header has no records above it to show them.
    numeric: Vec<usize>,
    has_gaps: bool,
    has_short_row: bool,
    /// The kind of the row above if it is no record, and whether an empty line separates it from the records.
    previous: Option<(RowKind, bool)>,
}

impl RowsAbove {
    fn learn(&mut self, record: &RowFacts<'_>) {
        self.records += 1;
        self.has_gaps |= record.row.is_below_gap;
        self.shapes.insert((record.shape, record.row.mark == Some(Mark::Comment)));
        for ((values, numbers), cell) in self.columns.iter_mut().zip(&record.cells) {
            (*values, *numbers) =
                (*values + usize::from(!cell.is_empty()), *numbers + usize::from(is_value(cell)));
        }
    }

    /// Whether a row is the first to lack a value or a number in some column.
    fn is_contradicted_by(&self, row: &RowFacts<'_>) -> bool {
        self.columns.iter().enumerate().any(|(at, &(values, numbers))| match row.cells.get(at) {
            None => values == self.records && at >= row.row.width,
            Some(&"") => values == self.records,
            Some(cell) => numbers > 0 && numbers == values && !is_value(cell),
        })
    }
}

fn classify(header: &Header, facts: &RowFacts<'_>, above: &RowsAbove) -> RowKind {
    let RowFacts { row, label, is_alone, is_familiar, .. } = *facts;
    let (has_columns, is_misfit) = (header.width() > 1, row.width != header.width());
    if let Some(prefix) = header.comment_in(&row.text) {
        // Colours and hashtags begin with such a mark too, but a record that is commented out resembles the others.
        let is_attached =
            label.get(prefix.len()..).is_some_and(|rest| rest.starts_with(char::is_alphanumeric));
        let is_usual = above.shapes.iter().any(|(_, is_marked)| *is_marked);
        if !(is_attached && has_columns && (is_usual || !is_misfit && !is_familiar)) {
            return RowKind::Comment;
        }
    }
    if is_sum(label) {
        return RowKind::Sum;
    }
    // In a sentence, a space follows each comma. So `Smith & Co.,4` may be a record that lacks cells.
    let is_prose = is_alone || is_misfit && row.text.contains(", ");
    let has_numbers =
        above.columns.get(facts.shape.0).is_some_and(|&(all, numbers)| all > 0 && numbers == all);
    let is_remark =
        || has_numbers && !is_value(label) || above.previous.is_some_and(|(it, _)| it != RowKind::Header);
    if is_prose && label.contains(' ') && (is_footnote(label, has_columns) || is_remark()) {
        return RowKind::Footnote;
    }
    if is_header(header, facts, above) {
        return RowKind::Header;
    }
    let (is_odd, has_digits) = (above.is_contradicted_by(facts), facts.shape.1[0]);
    // A label looks like a key without digits, so below an empty line, an odd cell is enough.
    let stands_apart = !is_familiar || is_odd && !has_digits;
    let is_trailer = match above.previous {
        Some((_, true)) if above.records > 0 => stands_apart,
        Some((RowKind::Footnote, _)) if is_alone && has_columns && !has_digits => true,
        _ if above.records < MIN_RECORDS => false,
        _ if row.is_below_gap && !above.has_gaps => stands_apart,
        // Several such rows are records of another sort, as when IPv6 addresses follow IPv4 addresses.
        Some((RowKind::Trailer, _)) if !(is_alone && has_columns) => false,
        _ => !is_familiar && is_odd && !row.follows_dropped,
    };
    let is_unclear = match row.width > header.width() {
        true => label.contains(' '),
        false => is_misfit && !is_value(label) && (is_alone || above.records > 0 && !above.has_short_row),
    };
    match (is_trailer, is_unclear) {
        (true, _) => RowKind::Trailer,
        (false, true) => RowKind::Unclear,
        (false, false) => RowKind::Record,
    }
}

/// Whether a row repeats the names, underlines them, or has different words in the columns of numbers.
fn is_header(header: &Header, RowFacts { row, cells, .. }: &RowFacts<'_>, above: &RowsAbove) -> bool {
    let names = cells_of(header.dialect, &header.written);
    let repeated =
        names.iter().zip(cells).filter(|(name, cell)| !cell.is_empty() && folded(name) == folded(cell));
    let is_underline = cells[0].starts_with("--")
        && cells.iter().all(|cell| cell.starts_with('-') && cell.trim_matches('-').is_empty());
    let first = header.first_record.as_ref().filter(|(line, _)| *line == row.line && header.has_given_names);
    let texts = || above.numeric.iter().filter_map(|at| cells.get(*at)).filter(|cell| !cell.is_empty());
    // A repeated word may stand for null.
    let words: HashSet<_> = texts().filter(|text| !is_null_word(text)).collect();
    let has_numbers = words.iter().any(|text| is_value(text) || is_dressed_number(text));
    (names.len() > 1 && 2 * repeated.count() > cells.len())
        || is_underline
        || first.is_some_and(|(_, name)| name.is_some())
        || !has_numbers && words.len() > usize::from(first.is_none())
}

fn is_footnote(text: &str, has_columns: bool) -> bool {
    let begins_with = |word: &&str| {
        after(text, word).is_some_and(|rest| has_columns || word.ends_with(':') || rest.starts_with(':'))
    };
    let is_sentence = text.split(' ').count() > 3 && (text.ends_with('.') || text.contains(": "));
    text.starts_with(['*', '†', '‡', '©', '¹'])
        || text.starts_with('(') && text.ends_with(')')
        || FOOTNOTES.iter().any(begins_with)
        || has_columns && is_sentence
}

/// Whether the first or the last word of a label is that of a sum, in any letter case and with any punctuation.
#[inline]
pub(super) fn is_sum(label: &str) -> bool {
    let label = label.trim_matches(is_boundary);
    let bytes = label.as_bytes();
    let ends_with = |word: &str| {
        let start = bytes.len().checked_sub(word.len());
        start.is_some_and(|at| {
            bytes[at..].eq_ignore_ascii_case(word.as_bytes()) && label[..at].ends_with(is_boundary)
        })
    };
    // Most labels are numbers or codes, which end here.
    let has_letter = |byte: Option<&u8>| byte.is_some_and(|it| it.is_ascii_alphabetic() || !it.is_ascii());
    has_letter(bytes.first())
        && has_letter(bytes.get(2))
        && SUMS.iter().any(|word| after(label, word).is_some())
        || has_letter(bytes.last()) && SUMS.into_iter().any(ends_with)
}

/// Whether a character separates words. An identifier such as `requests_total` is one word.
#[inline]
fn is_boundary(character: char) -> bool {
    !character.is_alphanumeric() && character != '_'
}

/// Returns the rest of a text that begins with this word.
#[inline]
fn after<'t>(text: &'t str, word: &str) -> Option<&'t str> {
    text.as_bytes().get(..word.len()).filter(|start| start.eq_ignore_ascii_case(word.as_bytes()))?;
    let rest = &text[word.len()..];
    (rest.is_empty() || rest.starts_with(is_boundary)).then(|| rest.trim_start())
}

#[cfg(test)]
mod tests {
    use super::RowKind::{Comment, Footnote, Record, Sum, Trailer, Unclear};
    use super::*;
    use crate::ingest::Format;
    use crate::ingest::table::outline::Outline;
    use crate::ingest::tests::source_of;

    #[test]
    fn each_row_gets_its_kind() {
        for (rest, expected) in [
            ("Mate,3,", &[Record][..]),
            ("Totality,3,4\nSummer,3,4", &[Record, Record]),
            ("Total (4 items),3,4\nSUBTOTAL:,3,4\n2026 total,3,4", &[Sum, Sum, Sum]),
            ("# sold out\n#Mate,3,4\n#00ff00,3,4", &[Comment, Comment, Record]),
            ("Source: the shop,,\nShop,,", &[Footnote, Trailer]),
            ("(2 rows)", &[Footnote]),
            ("EOF,,", &[Trailer]),
            ("a::1,x,4\na::2,x,5", &[Trailer, Record]),
            ("\nAverage,,4\nMax,,5", &[Trailer, Trailer]),
            ("\nMate,3,4", &[Record]),
            ("Mate,3\nPuer,4", &[Unclear, Record]),
            ("ID,Tins,Bags\nunit,kg,g", &[RowKind::Header, RowKind::Header]),
        ] {
            let source = source_of(Format::Csv, format!("id,tins,bags\nAssam,1,2\nSencha,2,3\n{rest}\n"));
            let header = Header::read(&source, source.expected()).unwrap();
            let outline = Outline::read(&source, &header, 0).unwrap();
            let kinds: Vec<_> =
                classify_all(&header, &outline.rows, |_| false).iter().map(|row| row.kind).collect();
            assert_eq!(kinds, [&[Record, Record], expected].concat(), "{rest}");
        }
    }
}
