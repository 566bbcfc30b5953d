//! Filters that show visitors how to search a type.

use hollowcast_records::filter::{Condition, Operator};
use serde_json::value::RawValue;

use super::json::Json;

/// Longer texts would crowd the line.
const LONGEST_TEXT: usize = 24;

/// Returns up to three filters that `record` matches: one on a text, one on a number, and one on a missing value.
pub(super) fn filters(record: &RawValue, key: &[String]) -> Vec<Condition> {
    let mut fields = Vec::from_iter(Json::fields(record));
    // A key needs no filter.
    fields.sort_by_key(|(name, _)| key.contains(name));
    let mut examples = [None, None, None];
    // A filter would take a name with a dot for a path.
    for (field, value) in fields.into_iter().filter(|(name, _)| !name.contains('.')) {
        let (kind, operator, value) = match Json::parse(value) {
            Json::Text(text) if (1..=LONGEST_TEXT).contains(&text.len()) => (0, Operator::Equal, Some(text)),
            Json::Literal(truth @ ("true" | "false")) => (0, Operator::Equal, Some(truth.to_owned())),
            Json::Literal(number) => (1, Operator::AtLeast, Some(number.to_owned())),
            Json::Null => (2, Operator::Equal, None),
            _ => continue,
        };
        // Without double quotes, such a text would be taken for the spelling of another language.
        let is_doubtful =
            |text: &str| text == "NULL" || !text.ends_with(char::is_alphanumeric) || text.contains('|');
        let is_quoted = kind == 0 && value.as_deref().is_some_and(is_doubtful);
        examples[kind].get_or_insert(Condition { field, operator, value, is_quoted });
    }
    examples.into_iter().flatten().collect()
}
