//! The apostrophe with which an export keeps a spreadsheet from running or converting a text.
//!
//! Apostrophes that a text already begins with do not count, so `'08` gets a second one. Each marked cell therefore
//! stands for exactly one text.

const MONTHS: &str = "january february march april may june july august september october november december";

/// Whether a spreadsheet would run a text as a formula.
pub(crate) fn is_formula(text: &str) -> bool {
    let text = text.trim_start_matches('\'');
    text.starts_with(['\t', '\r', '\n'])
        || text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠'])
}

/// Whether a spreadsheet would convert a text, such as `00123`, `1E5`, `SEPT2` or `true`.
pub(crate) fn is_converted(text: &str) -> bool {
    let is_part_of_value = |word: &str| {
        matches!(word, "" | "e" | "t" | "am" | "pm")
            || word.len() >= 3 && MONTHS.split(' ').any(|month| month.starts_with(word))
    };
    let lower = text.trim_start_matches('\'').trim().to_lowercase();
    let is_value = lower.contains(|letter: char| letter.is_ascii_digit())
        && !lower.starts_with(['e', 't'])
        && lower.split(|letter: char| !letter.is_alphabetic()).all(is_part_of_value);
    is_value || matches!(lower.as_str(), "true" | "false")
}

/// Returns the text that an export would write as this cell, if the cell has an apostrophe of an export.
#[inline]
pub(in crate::ingest) fn without_apostrophe(cell: &str) -> Option<&str> {
    cell.strip_prefix('\'').filter(|text| is_formula(text) || is_converted(text))
}
