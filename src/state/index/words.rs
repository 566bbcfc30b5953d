//! The words of a text, for an index on `FIELD:words`. Readers in other languages split a text in the same way.

/// Iterates over the words of `text`, in their own letter case.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(is_separator).filter(|word| !word.is_empty())
}

fn is_separator(letter: char) -> bool {
    letter.is_ascii() && !letter.is_ascii_alphanumeric()
        || matches!(letter, '\u{A0}' | '\u{2000}'..='\u{206F}' | '\u{3000}'..='\u{303F}')
}
