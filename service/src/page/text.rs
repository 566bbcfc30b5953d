//! Shows texts so that people can tell them apart: also empty ones, and those that differ only in white space.

use std::ops::Range;

use icu_properties::CodePointSetData;
use icu_properties::props::DefaultIgnorableCodePoint;
use maud::{Html, html};

use super::json;

/// A character that is repeated more often gets one mark with a count.
const MOST_MARKS: usize = 3;
/// More code points than these are not listed.
const MOST_CODE_POINTS: usize = 6;

/// Shows at most `limit` characters of a text.
pub(super) fn cut(text: &str, limit: usize) -> Html {
    let shown = json::start(text, limit);
    html! { @if text.is_empty() { span.none { "empty" } } (part(&shown, 0..shown.len())) }
}

/// As [`cut`], for a text that has changed. The characters that shape emojis and letters get a mark too.
pub(super) fn changed(text: &str, limit: usize) -> Html {
    let shown = json::start(text, limit);
    html! { @if text.is_empty() { span.none { "empty" } } (with_marks(&shown, 0..shown.len(), true)) }
}

/// Shows a part of a text. A character that nobody would see gets a mark, which is not copied with the text.
pub(super) fn part(text: &str, range: Range<usize>) -> Html {
    with_marks(text, range, false)
}

/// Lists the visible characters beyond ASCII, if there are only a few, because they can look like other ones.
pub(super) fn code_points(text: &str) -> Html {
    let listed = text.chars().filter(|character| !character.is_ascii() && !is_invisible(*character));
    let listed: Vec<_> = listed.take(MOST_CODE_POINTS + 1).map(code_point).collect();
    if listed.is_empty() || listed.len() > MOST_CODE_POINTS {
        return html! {};
    }
    let mark = format!("({})", listed.join(" "));
    html! { span.blank-mark data-mark=(mark) {} }
}

fn code_point(character: char) -> String {
    format!("U+{:04X}", u32::from(character))
}

fn with_marks(text: &str, range: Range<usize>, is_changed: bool) -> Html {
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
            _ if !is_changed && is_shaping(&text[plain..at], character, &text[end..]) => continue,
            _ if is_invisible(character) => code_point(character),
            _ => continue,
        };
        let mark = if count > MOST_MARKS { format!("{mark}×{count}") } else { mark.repeat(count) };
        pieces.push(html! { (&text[plain..at]) span.blank-mark data-mark=(mark) { (&text[at..end]) } });
        plain = end;
    }
    html! { @for piece in pieces { (piece) } (&text[plain..range.end]) }
}

/// Whether a joiner, a variation selector or a tag is part of an emoji, or of a word in a script that needs it.
fn is_shaping(before: &str, character: char, after: &str) -> bool {
    const KEYCAP: char = '\u{20e3}';
    let can_shape = matches!(
        character,
        '\u{180b}'..='\u{180f}' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{e0020}'..='\u{e01ef}'
    );
    can_shape && (before.ends_with(|last: char| !last.is_ascii()) || after.starts_with(KEYCAP))
}

fn is_invisible(character: char) -> bool {
    const BLANK_BRAILLE: char = '\u{2800}';
    character.is_whitespace()
        || character.is_control()
        || character == BLANK_BRAILLE
        || (!character.is_ascii() && CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(character))
}

/// Shows a message that was written for a terminal.
///
/// It can quote keys, reasons and other text of users, whose backticks look like ours. So only a few fixed names of
/// commands become code, and all other backticks stay as they are.
pub(super) fn message(text: &str) -> Html {
    let mut escaped = html! { (text) }.into_string();
    let names = ["publish", "unpin", "rollout back", "hollowcast retain", "hollowcast verify"];
    let is_release =
        |part: &&str| part.strip_prefix("unpin URL ").is_some_and(|it| it.parse::<u64>().is_ok());
    for name in names.into_iter().chain(text.split('`').filter(is_release)) {
        escaped = escaped.replace(&format!("`{name}`"), &format!("<code>{name}</code>"));
    }
    html! { bdi { (Html::from_already_escaped(escaped)) } }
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
    fn emojis_and_persian_words_have_marks_only_where_they_changed() {
        for text in
            ["👩\u{200d}🔬", "❤\u{fe0f}", "1\u{fe0f}\u{20e3}", "\u{645}\u{6cc}\u{200c}\u{631}\u{648}\u{645}"]
        {
            assert_eq!(cut(text, 99).into_string(), text);
            assert!(changed(text, 99).into_string().contains("data-mark"), "{text}");
        }
        assert!(cut("a\u{200d}", 99).into_string().contains("U+200D"));
    }

    #[test]
    fn backticks_of_users_stay_text() {
        assert_eq!(message("key run `touch <x>`").into_string(), "<bdi>key run `touch &lt;x&gt;`</bdi>");
        assert_eq!(
            message("pinned (a ` b); run `unpin`").into_string(),
            "<bdi>pinned (a ` b); run <code>unpin</code></bdi>"
        );
        assert_eq!(
            message("a ` b; run `unpin URL 3`, not `unpin URL <x>`").into_string(),
            "<bdi>a ` b; run <code>unpin URL 3</code>, not `unpin URL &lt;x&gt;`</bdi>"
        );
    }
}
