//! Tells the lines of a footer from records, also from those that lack cells.

use super::Header;
use super::preamble::comment_prefix;
use super::spelling::CellKind;
use super::stray_rows::{is_sum_or_source, is_total};

/// What a line at the end of a table looks like, from the least to the most worth keeping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LineKind {
    Footer,
    Unclear,
    Record,
}

impl LineKind {
    /// Compares a line with the first record.
    pub(super) fn of(header: &Header, line: &str) -> Self {
        let cells = cells_of(header, line);
        let mut values = cells.iter().enumerate().filter(|(_, cell)| !cell.is_empty());
        let Some((at, label)) = values.next() else { return Self::Footer };
        let (is_alone, model) =
            (values.next().is_none(), header.first_cells.get(at).map_or("", String::as_str));
        // Such as "New York" and "Total Energies".
        let is_name = label.contains(' ')
            && !label.contains(':')
            && label.split(' ').all(|word| word.starts_with(char::is_uppercase));
        let is_marked = comment_prefix(label).is_some()
            || !label.contains(char::is_alphanumeric)
            || (label.starts_with(['*', '†', '‡', '©', '¹', '(']) && label.contains(' '));
        let lacks_number = CellKind::of(model).is_number() && !CellKind::of(label).is_number();
        let is_prose = label.contains(' ') && !is_name && !model.contains(' ');
        let is_sentence = label.split(' ').count() > 3 || label.contains(": ") || label.ends_with('.');
        // A list of words may well contain "total".
        let is_sum = is_sum_or_source(label) && !is_name && (header.width() > 1 || label.contains(':'));
        let is_remark =
            is_prose && (lacks_number || is_sentence) && (is_alone || cells.len() != header.width());
        // In a sentence, a space follows each comma. So "Smith & Co.,4" may be a record that lacks cells.
        let has_cells =
            !is_alone && !line.contains(&format!("{} ", char::from(header.dialect.delimiter.byte())));
        if (is_sum || is_remark) && has_cells && !lacks_number && label.contains(' ') && !is_total(label) {
            return Self::Unclear;
        }
        if is_sum || is_remark || (is_alone && is_marked) {
            return Self::Footer;
        }
        let is_lone_word = is_alone && header.width() > 1 && !CellKind::of(label).is_number();
        let is_odd = lacks_number || is_prose || is_marked || is_lone_word || cells.len() > header.width();
        if is_odd { Self::Unclear } else { Self::Record }
    }
}

/// Splits a line that need not be valid CSV.
pub(super) fn cells_of<'l>(header: &Header, line: &'l str) -> Vec<&'l str> {
    let (delimiter, mut is_quoted) = (char::from(header.dialect.delimiter.byte()), false);
    let cells = line.split(|character| {
        is_quoted ^= header.dialect.has_quotes && character == '"';
        character == delimiter && !is_quoted
    });
    cells.map(|cell| cell.trim_matches([' ', '"'])).collect()
}
