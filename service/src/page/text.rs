//! Shows texts so that people can tell them apart: also empty ones, and those that differ only in white space.

use std::ops::Range;

use maud::{Markup, html};

use super::json;

/// A character that is repeated more often gets one mark with a count.
const MOST_MARKS: usize = 3;

/// Shows at most `limit` characters of a text.
pub(super) fn cut(text: &str, limit: usize) -> Markup {
    let shown = json::start(text, limit);
    html! { @if text.is_empty() { span.none { "empty" } } (part(&shown, 0..shown.len())) }
}

/// Shows a part of a text. A character that nobody would see gets a mark, which is not copied with the text.
pub(super) fn part(text: &str, range: Range<usize>) -> Markup {
    let (mut plain, mut end, mut pieces) = (range.start, range.start, Vec::new());
    while let Some(character) = text[end..range.end].chars().next() {
        let at = end;
        end = range.end - text[at..range.end].trim_start_matches(character).len();
        let count = (end - at) / character.len_utf8();
        let is_word = |neighbour: Option<char>| neighbour.is_some_and(|neighbour| neighbour != ' ');
        let is_between_words =
            || is_word(text[..at].chars().next_back()) && is_word(text[end..].chars().next());
        let mark = match character {
            ' ' if count == 1 && is_between_words() => continue,
            ' ' => "·".to_owned(),
            '\n' | '\r' | '\t' => character.escape_default().to_string(),
            _ if is_invisible(character) => format!("U+{:04X}", u32::from(character)),
            _ => continue,
        };
        let mark = if count > MOST_MARKS { format!("{mark}×{count}") } else { mark.repeat(count) };
        pieces.push(html! { (&text[plain..at]) span.blank-mark data-mark=(mark) { (&text[at..end]) } });
        plain = end;
    }
    html! { @for piece in pieces { (piece) } (&text[plain..range.end]) }
}

/// The joiners are left out, because they shape emojis and the letters of some scripts.
fn is_invisible(character: char) -> bool {
    character.is_whitespace()
        || character.is_control()
        || matches!(character, '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{feff}')
        || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}')
}

/// Shows a message that was written for a terminal, with the parts between backticks as code.
pub(super) fn message(text: &str) -> Markup {
    let parts: Vec<_> = text.split('`').collect();
    html! {
        bdi {
            @for (index, part) in parts.iter().enumerate() {
                @if index % 2 == 0 { (part) } @else if index + 1 < parts.len() { code { (part) } } @else { "`" (part) }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_spaces_between_words_have_no_mark() {
        let marks = |text| {
            let html = cut(text, 99).into_string();
            html.split("data-mark=\"").skip(1).filter_map(|rest| rest.split('"').next()).collect::<String>()
        };
        assert_eq!(
            ["a b", " ", "a ", "a  b", "a     ", "a\u{a0}b", "a\tb\n"].map(marks),
            ["", "·", "·", "··", "·×5", "U+00A0", r"\t\n"]
        );
    }

    #[test]
    fn backticks_enclose_code() {
        assert_eq!(
            message("run `a <b>`, or `c").into_string(),
            "<bdi>run <code>a &lt;b&gt;</code>, or `c</bdi>"
        );
    }
}
