//! Shows changed values, with the parts that differ marked.

use std::ops::Range;

use hollowcast_records::Field;
use hollowcast_records::internal::describe::values::ValueChange;
use maud::{Html, html};
use serde_json::value::RawValue;

use super::address::Address;
use super::json::{self, Json};
use super::text;
use super::words::count;

/// Longer common parts of two texts are cut.
const CONTEXT: usize = 40;

/// How much of the changes of a record is shown.
pub(super) struct Extent {
    /// The positions of the changes that are shown.
    pub(super) changes: Range<usize>,
    /// Changed parts with more characters are cut.
    pub(super) longest: usize,
    /// The place that has what is cut.
    pub(super) rest: Address,
}

impl Extent {
    /// The extent of a record among others. `rest` is the page with all of its changes.
    pub(super) fn brief(rest: Address) -> Self {
        Self { changes: 0..20, longest: 200, rest }
    }

    /// Returns the changes that are shown, and the number of those behind them.
    pub(super) fn changes<'a>(&self, fields: &'a [Field]) -> (Vec<ValueChange<'a>>, u64) {
        let (mut shown, mut position) = (Vec::new(), 0);
        for field in fields {
            ValueChange::each(field, |change| {
                shown.extend(self.changes.contains(&position).then_some(change));
                position += 1;
            });
        }
        (shown, position.saturating_sub(self.changes.end) as u64)
    }

    /// Shows the value before and after.
    pub(super) fn sides(&self, change: &ValueChange<'_>) -> [Html; 2] {
        let whole = |side: Side, value: Option<&RawValue>| match value {
            Some(value) => match json::line(value) {
                line if line.is_empty() || value.get() == "null" => side.mark(&json::short(value)),
                line => self.marked(side, &line),
            },
            None => html! {},
        };
        let apart = || [whole(Side::Old, change.from), whole(Side::New, change.to)];
        let Some((from, to)) = change.from.zip(change.to) else { return apart() };
        let start = |value| json::start(&json::line(value), self.longest).into_owned();
        match (Json::parse(from), Json::parse(to)) {
            _ if from.get() == to.get() => {
                let [from, to] = apart();
                [from, html! { (to) " " span.none { "with other bits" } }]
            }
            (Json::Text(from), Json::Text(to)) if from != to => {
                self.texts(&from, &to, common_words(&from, &to))
            }
            (Json::Literal(from), Json::Literal(to)) if from != to => {
                self.texts(from, to, (common_digits(from, to), 0))
            }
            // Only their JSON tells such values apart, as with 1 and "1".
            _ if start(from) == start(to) => {
                self.texts(from.get(), to.get(), common_words(from.get(), to.get()))
            }
            _ => apart(),
        }
    }

    /// Shows a change in one line.
    pub(super) fn in_line(&self, change: &ValueChange<'_>) -> Html {
        let [from, to] = self.sides(change);
        match (change.from, change.to) {
            (Some(_), Some(_)) => html! { (from) " → " (to) },
            (Some(_), None) => html! { span.none { "removed" } " " (from) },
            (None, _) => html! { span.none { "added" } " " (to) },
        }
    }

    /// Marks the part between the common start and the common end of two texts, whose lengths are given.
    fn texts(&self, from: &str, to: &str, (start, end): (usize, usize)) -> [Html; 2] {
        [(Side::Old, from, to), (Side::New, to, from)].map(|(side, text, other)| {
            let end = text.len() - end;
            let first = text[..start].char_indices().rev().nth(CONTEXT).map_or(0, |(at, _)| at);
            let last = text[end..].char_indices().nth(CONTEXT).map_or(text.len(), |(at, _)| end + at);
            html! {
                @if first > 0 { "…" }
                (text::part(text, first..start))
                @if start < end || text.is_empty() { (self.marked(side, &text[start..end])) }
                (text::code_points(differing(text, other)))
                (text::part(text, end..last))
                @if last < text.len() { "…" }
            }
        })
    }

    fn marked(&self, side: Side, text: &str) -> Html {
        let left_out = text.chars().skip(self.longest).count() as u64;
        html! {
            (side.mark(&text::changed(text, self.longest)))
            @if left_out > 0 { " " a.none href=(self.rest) { (count(left_out, "more character")) } " " }
        }
    }
}

#[derive(Clone, Copy)]
enum Side {
    Old,
    New,
}

impl Side {
    fn mark(self, content: &Html) -> Html {
        match self {
            Self::Old => html! { del { (content) } },
            Self::New => html! { ins { (content) } },
        }
    }
}

/// Shows the way to a value. An index says little, so the first field of that element follows.
pub(super) fn place(change: &ValueChange<'_>) -> Html {
    let fields = change.element.map_or_default(Json::fields);
    let first = fields.first().filter(|(name, _)| !change.path.ends_with(&format!("].{name}")));
    html! {
        @for part in json::start(&change.path, 200).split_inclusive('.') { (text::changed(part, part.len())) wbr; }
        // The key of a map that was added or removed can look like another one.
        @if change.from.is_none() || change.to.is_none() {
            (text::code_points(change.path.rsplit('.').next().unwrap_or_default()))
        }
        @if let Some((name, value)) = first.filter(|(_, value)| value.get().len() <= CONTEXT && value.get() != "null") {
            " " small { (json::start(name, CONTEXT)) " " (json::short(value)) }
        }
    }
}

/// Returns the length of the common start of two sequences of characters, in bytes.
fn common_length(from: impl Iterator<Item = char>, to: impl Iterator<Item = char>) -> usize {
    from.zip(to).take_while(|(a, b)| a == b).map(|(character, _)| character.len_utf8()).sum()
}

/// Returns a text without the start and the end that it has in common with another one.
fn differing<'t>(text: &'t str, other: &str) -> &'t str {
    let start = common_length(text.chars(), other.chars());
    let end = common_length(text[start..].chars().rev(), other[start..].chars().rev());
    &text[start..text.len() - end]
}

/// Returns the length of the common start of two numbers, if they differ only behind the decimal point.
fn common_digits(from: &str, to: &str) -> usize {
    let equal = from.bytes().zip(to.bytes()).take_while(|(a, b)| a == b).count();
    if from[..equal].contains('.') { equal } else { 0 }
}

/// Returns the lengths of the common words at the start and at the end of two texts, in bytes. A very long word is
/// divided, because its difference could otherwise lie in the part that is cut.
fn common_words(from: &str, to: &str) -> (usize, usize) {
    let is_word = |character: Option<char>| character.is_some_and(char::is_alphanumeric);
    let without_last_word =
        |common: &mut dyn Iterator<Item = char>, length: usize, next: [Option<char>; 2]| {
            let word: String = common.take_while(|letter| letter.is_alphanumeric()).take(CONTEXT).collect();
            if next.into_iter().any(is_word) && word.chars().count() < CONTEXT {
                length - word.len()
            } else {
                length
            }
        };
    let start = common_length(from.chars(), to.chars());
    let next = [from, to].map(|text| text[start..].chars().next());
    let start = without_last_word(&mut from[..start].chars().rev(), start, next);
    let end = common_length(from[start..].chars().rev(), to[start..].chars().rev());
    let next = [from, to].map(|text| text[..text.len() - end].chars().next_back());
    (start, without_last_word(&mut from[from.len() - end..].chars(), end, next))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(from: &str, to: &str) -> String {
        let raw = |text: &str| Some(RawValue::from_string(text.to_owned()).unwrap());
        let fields = [Field { field: "f".to_owned(), from: raw(from), to: raw(to) }];
        let extent = Extent::brief(Address::front());
        let (changes, 0) = extent.changes(&fields) else { panic!("changes are left out") };
        changes.iter().map(|change| extent.in_line(change).into_string()).collect()
    }

    #[test]
    fn texts_differ_by_words_and_numbers_by_digits() {
        assert_eq!(
            shown(r#""Symon Airport""#, r#""Simon Airport""#),
            "<del>Symon</del> Airport → <ins>Simon</ins> Airport"
        );
        assert_eq!(shown("39.055047", "39.052391"), "39.05<del>5047</del> → 39.05<ins>2391</ins>");
        assert_eq!(shown("3435.0", "1047.0"), "<del>3435</del> → <ins>1047</ins>");
        assert_eq!(shown(r#""é a""#, r#""é b""#), "é <del>a</del> → é <ins>b</ins>");
        assert_eq!(
            shown("null", "\"<b>\""),
            "<del><span class=\"none\">null</span></del> → <ins>&lt;b&gt;</ins>"
        );
    }

    #[test]
    fn a_changed_character_never_looks_like_nothing_or_like_another() {
        let invisible = "\u{200c}\u{200d}\u{fe0f}\u{fe0e}\u{34f}\u{61c}\u{180b}\u{3164}\u{ffa0}\u{2800}\u{e0041}\u{e0100}";
        for character in invisible.chars() {
            let line = shown("\"éb\"", &format!("\"é{character}b\""));
            assert!(line.contains(&format!("data-mark=\"U+{:04X}\"", u32::from(character))), "{line}");
        }
        let accents = shown("\"café\"", "\"cafe\u{301}\"");
        assert!(accents.contains("(U+00E9)") && accents.contains("(U+0301)"), "{accents}");
        assert!(shown("\"bank\"", "\"b\u{430}nk\"").contains("(U+0430)"));
    }

    #[test]
    fn keys_of_maps_have_marks() {
        let raw = |text: &str| RawValue::from_string(text.to_owned()).ok();
        let (from, to) = (raw("{\"a\":1}"), raw("{\"a \":1,\"\u{430}\":1}"));
        let (field, mut places) = (Field { field: "m".to_owned(), from, to }, Vec::new());
        ValueChange::each(&field, |change| places.push(place(&change).into_string()));
        assert_eq!(places[0], "m.<wbr>a<wbr>");
        assert!(places[1].contains("data-mark=\"·\"") && places[2].contains("(U+0430)"), "{places:?}");
        let map = json::whole(field.to.as_deref().unwrap()).into_string();
        assert!(map.contains("data-mark=\"·\""), "{map}");
    }

    #[test]
    fn long_texts_are_cut_around_the_change() {
        for (part, marked) in [("word ", "word <del>aword</del> word"), ("é", "é<del>a</del>é")] {
            let long = part.repeat(200_000);
            let line = shown(&format!("\"{long}a{long}\""), &format!("\"{long}b{long}\""));
            assert!(line.len() < 500 && line.contains(marked), "{line}");
        }
    }

    #[test]
    fn values_that_read_alike_have_different_sides() {
        let pairs =
            [("1", "\"1\""), ("1", "1.0"), ("null", "\"null\""), ("[]", "\"\""), ("\"NaN\"", "\"NaN\"")];
        for (from, to) in pairs {
            let line = shown(from, to);
            let text: String = line.split('<').map(|part| part.rsplit('>').next().unwrap()).collect();
            let (old, new) = text.split_once(" → ").unwrap();
            assert_ne!(old, new, "{from} to {to}");
        }
    }
}
