//! Records as they are stored: fields in their order, numbers as they were printed.

use std::borrow::Cow;

use indexmap::{IndexMap, IndexSet};
use maud::{Html, html};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::text;
use super::words::bytes;

/// Longer texts are cut on the page of a record. The JSON has all of them.
pub(super) const LONGEST_TEXT: usize = 4_000;
/// Longer texts are cut in one line.
const LONGEST_LINE: usize = 120;
/// Deeper values are shown as JSON, because a field with any JSON could exhaust the stack.
const DEEPEST: usize = 32;

/// A value, parsed one level deep.
pub(super) enum Json<'a> {
    Null,
    /// A number, `true` or `false`.
    Literal(&'a str),
    Text(String),
    List(Vec<&'a RawValue>),
    Object(IndexMap<String, &'a RawValue>),
}

impl<'a> Json<'a> {
    pub(super) fn parse(value: &'a RawValue) -> Self {
        fn parsed<'a, T: Deserialize<'a>>(text: &'a str) -> T {
            serde_json::from_str(text).expect("a raw value is valid JSON")
        }
        let text = value.get();
        match text.as_bytes().first() {
            Some(b'n') => Self::Null,
            Some(b'"') => Self::Text(parsed(text)),
            Some(b'[') => Self::List(parsed(text)),
            Some(b'{') => Self::Object(parsed(text)),
            // Whole floats are printed as 364.0.
            _ => Self::Literal(text.strip_suffix(".0").unwrap_or(text)),
        }
    }

    /// Returns the fields of an object; nothing for other values.
    pub(super) fn fields(value: &'a RawValue) -> IndexMap<String, &'a RawValue> {
        match Self::parse(value) {
            Self::Object(fields) => fields,
            _ => IndexMap::new(),
        }
    }

    pub(super) fn is_number(&self) -> bool {
        matches!(self, Self::Literal(text) if !matches!(*text, "true" | "false"))
    }
}

/// Shows a value in one line.
pub(super) fn short(value: &RawValue) -> Html {
    match Json::parse(value) {
        Json::Null => none("null"),
        Json::List(items) if items.is_empty() => none("none"),
        _ => text::cut(&line(value), LONGEST_LINE),
    }
}

/// Returns the value in one line of text.
pub(super) fn line(value: &RawValue) -> String {
    match Json::parse(value) {
        Json::Null => "null".to_owned(),
        Json::Literal(text) => text.to_owned(),
        Json::Text(text) => text,
        Json::List(items) => items.into_iter().map(line).collect::<Vec<_>>().join(", "),
        Json::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| format!("{name} {}", line(value)));
            fields.collect::<Vec<_>>().join(", ")
        }
    }
}

/// Shows all of a value, with tables for lists of objects.
pub(super) fn whole(value: &RawValue) -> Html {
    nested(value, 0)
}

fn nested(value: &RawValue, depth: usize) -> Html {
    match Json::parse(value) {
        Json::Null => none("null"),
        Json::Literal(text) => html! { (text) },
        Json::Text(text) => long_text(&text),
        Json::List(items) if items.is_empty() => none("none"),
        _ if depth == DEEPEST => html! { code { (long_text(value.get())) } },
        Json::List(items) => list(&items, depth + 1),
        Json::Object(fields) => html! {
            dl.inner {
                @for (name, value) in &fields { dt { (text::cut(name, LONGEST_TEXT)) } dd { (nested(value, depth + 1)) } }
            }
        },
    }
}

fn long_text(text: &str) -> Html {
    let is_cut = text.chars().nth(LONGEST_TEXT).is_some();
    html! {
        span.text { (text::cut(text, LONGEST_TEXT)) }
        @if is_cut { " " a.none href="#json" { (bytes(text.len() as u64)) " in all, which the JSON has" } }
    }
}

fn list(items: &[&RawValue], depth: usize) -> Html {
    let rows: Vec<_> = items.iter().map(|item| Json::fields(item)).collect();
    if rows.iter().any(IndexMap::is_empty) {
        return html! { ul.inner { @for item in items { li { (nested(item, depth)) } } } };
    }
    let columns: IndexSet<_> = rows.iter().flat_map(IndexMap::keys).collect();
    html! {
        table.tight.inner {
            thead { tr { @for column in &columns { th scope="col" { (text::cut(column, LONGEST_TEXT)) } } } }
            tbody {
                @for row in &rows {
                    tr { @for column in &columns { td { @if let Some(value) = row.get(*column) { (nested(value, depth)) } } } }
                }
            }
        }
    }
}

fn none(text: &str) -> Html {
    html! { span.none { (text) } }
}

/// Returns at most `limit` characters of a text, with a mark if it is longer.
pub(super) fn start(text: &str, limit: usize) -> Cow<'_, str> {
    match text.char_indices().nth(limit) {
        Some((end, _)) => format!("{}…", &text[..end]).into(),
        None => text.into(),
    }
}
