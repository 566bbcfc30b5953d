//! Tells the names of columns from values in the rows of JSON.

use super::{CellKind, is_null_word};

/// Words in the names of columns that identify a record.
pub(crate) const IDENTIFIERS: [&str; 10] =
    ["id", "identifier", "key", "code", "iso", "alpha", "sku", "slug", "zip", "fips"];

/// Further words that are usual in headers.
const HEADINGS: [&str; 7] = ["name", "description", "title", "type", "value", "country", "language"];

pub(in crate::ingest) fn numbered_names(count: usize) -> Vec<String> {
    (1..=count).map(|number| format!("column{number}")).collect()
}

/// Whether the first row has names, judged by how it differs from the others. `None` if nothing tells.
pub(in crate::ingest) fn is_header(rows: &[Vec<String>]) -> Option<bool> {
    let (first, rest) = rows.split_first()?;
    let is_present = |cell: &&String| !cell.is_empty() && !is_null_word(cell);
    let is_code = |cell: &str| cell.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
    let mut verdict = None;
    for (at, name) in first.iter().enumerate().filter(|(_, name)| is_present(name)) {
        let cells: Vec<_> = rest.iter().filter_map(|row| row.get(at)).filter(is_present).collect();
        let mostly =
            |test: &dyn Fn(&str) -> bool| 10 * cells.iter().filter(|it| test(it)).count() > 8 * cells.len();
        let is_series =
            is_year(name) && first.get(at + 1).is_some_and(|next| is_year(next)) && !mostly(&is_year);
        let is_odd = cells.len() > 8
            && cells.iter().all(|it| it.len() == cells[0].len() && it.len() != name.len())
            && !is_value(name);
        if is_usual_heading(name) || is_odd || is_series || (mostly(&is_value) && !is_value(name)) {
            return Some(true);
        }
        let has_length =
            cells.len() > 1 && mostly(&|cell| cell.len() == name.len() && is_code(cell) == is_code(name));
        let is_address = |cell: &str| cell.contains(['.', '/', '@', ':']) && !cell.contains(' ');
        if mostly(&is_value)
            || (is_address(name) && mostly(&is_address))
            || cells.contains(&name)
            || (has_length && (is_code(name) || name.len() <= 2))
        {
            verdict = Some(false);
        }
    }
    verdict
}

/// Whether a cell is a usual name of a column, such as `country_code`.
pub(in crate::ingest) fn is_usual_heading(cell: &str) -> bool {
    cell.split(' ').count() <= 2 && (has_word(cell, &IDENTIFIERS) || has_word(cell, &HEADINGS))
}

/// Whether a cell is a number, a date or the like.
fn is_value(cell: &str) -> bool {
    CellKind::of(cell).is_number()
        || (cell.contains(|it: char| it.is_ascii_digit()) && !cell.contains(char::is_alphabetic))
}

/// Whether a name such as `country_code` or `countryCode` has one of these lower-case words.
pub(crate) fn has_word(name: &str, words: &[&str]) -> bool {
    let is_one_word = |a: &u8, b: &u8| {
        a.is_ascii_alphabetic()
            && (b.is_ascii_lowercase() || (a.is_ascii_uppercase() && b.is_ascii_uppercase()))
    };
    name.as_bytes()
        .chunk_by(is_one_word)
        .any(|part| words.iter().any(|word| part.eq_ignore_ascii_case(word.as_bytes())))
}

fn is_year(text: &str) -> bool {
    matches!(text.parse(), Ok(1900..=2100_u16))
}
