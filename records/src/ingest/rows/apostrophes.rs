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
fn is_converted(text: &str) -> bool {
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

/// Whether an export marks a text: a spreadsheet would change it, or it looks like a marked cell itself.
pub(crate) fn needs_apostrophe(text: &str) -> bool {
    is_formula(text) || is_converted(text) || without_apostrophe(text).is_some()
}

/// Returns the text of a cell in an export, if the cell has a mark.
///
/// That includes codes which have been edited, such as `'00501-A`, but not words such as `'tis`.
#[inline]
pub(in crate::ingest) fn without_apostrophe(cell: &str) -> Option<&str> {
    let is_code = |text: &str| text.starts_with('\'') || text.contains(|it: char| it.is_ascii_digit());
    cell.strip_prefix('\'').filter(|text| is_code(text) || is_formula(text) || is_converted(text))
}
