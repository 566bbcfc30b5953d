//! Recognises filters in the spelling of other languages, such as `title!=null AND price>0`. They parse, but all that follows the first operator is
//! one value.

use hollowcast::advice::escaped;
use hollowcast::schema::{RecordType, Schema};

use super::condition::{SIGNS, terms};
use super::path::Path;
use super::{Condition, Operator};
use crate::internal::shell::quoted;

/// Besides spaces, these can stand between two conditions.
const SEPARATORS: [char; 7] = [',', ';', '&', '|', '+', '(', ')'];
const CONNECTIVES: [&str; 9] = ["and", "&&", "&", ",", ";", "or", "||", "|", "not"];
/// Quotes that are a part of a value.
const OTHER_QUOTES: [char; 6] = ['\'', '`', '‘', '’', '“', '”'];
/// Operators of other languages, each with its spelling here if it has one.
const OTHER_OPERATORS: [(&str, Option<&str>); 9] = [
    ("==", Some("=")),
    ("<>", Some("!=")),
    (" is not null", Some("!=null")),
    (" is null", Some("=null")),
    (" not in (", None),
    (" in (", None),
    (" not like ", None),
    (" like ", None),
    (" between ", None),
];
/// Operators of other languages that count only after a connective and the name of a field.
const WORD_OPERATORS: [&str; 10] =
    ["eq", "ne", "gt", "ge", "lt", "le", "contains", "matches", "ilike", "regexp"];
/// The largest number of operators that are examined in a value, and of words in the name before each.
const MOST: usize = 16;
const NO_OR: &str = "filters have no OR and no NOT, and all of them must hold";

/// Where a filter is written, which decides how several are spelled.
#[derive(Clone, Copy)]
pub(crate) enum Context<'a> {
    /// An argument of `find`.
    Filter,
    /// A line of filters and words.
    Search,
    /// A rule, with the type that it names.
    Rule(Option<&'a str>),
}

/// A filter that probably does not mean what its author thinks.
pub(crate) struct Misspelling {
    /// The right spelling.
    advice: String,
    condition: Condition,
}

impl Misspelling {
    /// Examines a filter. Without a type, it finds only what is evident without the names of fields.
    pub(crate) fn find(text: &str, of: Option<(&Schema, &RecordType)>, context: Context<'_>) -> Option<Self> {
        let condition: Condition = text.parse().ok()?;
        let (.., value) = Operator::split(text).filter(|(.., value)| !value.trim_start().starts_with('"'))?;
        let field_of = |name: &str| {
            let (schema, record) = of?;
            let name = name.strip_prefix(&format!("{}:", record.name)).unwrap_or(name);
            let name = name.trim_end_matches(['~', ' ']).trim_matches(['"', '`']);
            // Names are case-insensitive in SQL.
            [name, &name.to_lowercase()]
                .into_iter()
                .find_map(|name| Some(Path::follow(schema, record, name).ok()?.name()))
        };
        let later = later_conditions(text, text.len() - value.len(), &field_of);
        let starts = [0].into_iter().chain(later.iter().copied());
        let ends = later.iter().copied().chain([text.len()]);
        let parts: Vec<_> = starts.zip(ends).map(|(start, end)| &text[start..end]).collect();
        let value = value.trim();
        let has_or = parts[..later.len()].iter().any(|part| is_or_not(split_connective(part).1));
        let advice = if has_or || [" OR ", "||", "' or '", "','", "', '"].iter().any(|or| value.contains(or))
        {
            NO_OR.to_owned()
        } else if !later.is_empty()
            || in_other_quotes(value).is_some()
            || value == "NULL"
            || value.ends_with([',', ';'])
        {
            context.advice(parts.iter().map(|part| respelled(part, &condition.field)).collect())
        } else if is_or_not(connective_before_expression(value, &field_of)?) {
            NO_OR.to_owned()
        } else {
            context.advice(None)
        };
        Some(Self { advice, condition })
    }

    /// Says how the filter `text` is read, and how to write it.
    pub(crate) fn explain(&self, text: &str) -> String {
        let (field, advice) = (self.condition.field.trim_end_matches('~'), &self.advice);
        let value = serde_json::Value::from(self.condition.value.clone());
        let explanation = format!(
            "{text} compares {field} with the one text {value}; {advice}. If you mean that text, put it in double quotes"
        );
        escaped(&explanation).into_owned()
    }
}

impl Context<'_> {
    fn advice(self, conditions: Option<Vec<String>>) -> String {
        let (several, prefix) = match self {
            Self::Filter => ("pass each condition separately", None),
            Self::Search => ("separate conditions only by spaces", None),
            Self::Rule(name) => {
                ("make each condition a rule of its own", name.map(|name| format!("{name}:")))
            }
        };
        let prefix = prefix.unwrap_or_default();
        let argument =
            |condition: &String| quoted(&format!("{prefix}{}", condition.trim_start_matches(&prefix)));
        match (conditions.as_deref(), self) {
            (None, _) => format!("{several}, each with one of = != < <= > >= ^= ~="),
            (Some([only]), _) => format!("write {prefix}{only}"),
            (Some(all), Self::Search) => format!("{several}: {}", all.join(" ")),
            (Some(all), _) => {
                format!("{several}: {}", all.iter().map(argument).collect::<Vec<_>>().join(" "))
            }
        }
    }
}

/// Returns the end of the error about a value that does not fit its field, if a misspelling explains it.
pub(super) fn advice_after_misfit(
    schema: &Schema,
    record: &RecordType,
    condition: &Condition,
) -> Option<String> {
    let text = format!("{}{}{}", condition.field, condition.operator.symbol(), condition.value.as_ref()?);
    Misspelling::find(&text, Some((schema, record)), Context::Filter)
        .map(|found| format!("; {}", found.advice))
}

/// Explains the mistake if a line of filters and words has a connective such as `AND`, or a value of several words in other quotes.
pub(super) fn problem_of_line(line: &str) -> Option<String> {
    let terms: Vec<_> = terms(line).collect();
    let value_at = |at: usize| Some(Operator::split(terms.get(at)?)?.2);
    // Among plain words, only capitals make a connective: "salt and pepper" has none.
    let joins = |at: &usize| {
        let is_inside = (1..terms.len() - 1).contains(at);
        is_connective(terms[*at])
            && (value_at(at + 1).is_some()
                || is_inside && ["AND", "OR", "NOT", "&&", "||"].contains(&terms[*at]))
    };
    let (joining, others): (Vec<_>, Vec<_>) = (0..terms.len()).partition(joins);
    let Some(word) = joining.iter().map(|at| terms[*at]).max_by_key(|word| is_or_not(word)) else {
        let opens = |value: &str| value.starts_with(OTHER_QUOTES) && in_other_quotes(value).is_none();
        let first = (0..terms.len()).find(|at| value_at(*at).is_some_and(opens))?;
        let last = (first + 1..terms.len()).find(|at| terms[*at].ends_with(OTHER_QUOTES))?;
        let right = respelled(&terms[first..=last].join(" "), "")?;
        return Some(format!("only double quotes keep a value in one piece; write {right}"));
    };
    let advice = match is_or_not(word) {
        true => NO_OR.to_owned(),
        false => Context::Search.advice(Some(others.iter().map(|at| terms[*at].to_owned()).collect())),
    };
    Some(format!(
        "{word} is searched for as a word; {advice}. If you mean that word, put it in double quotes"
    ))
}

/// Tells whether a word joins conditions in other languages.
#[must_use]
pub fn is_connective(word: &str) -> bool {
    CONNECTIVES.iter().any(|known| known.eq_ignore_ascii_case(word))
}

/// Whether the text between two conditions means something else than "and".
fn is_or_not(between: &str) -> bool {
    ["or", "|", "not"].iter().any(|word| between.to_ascii_lowercase().contains(word))
}

fn is_separator(letter: char) -> bool {
    letter.is_whitespace() || SEPARATORS.contains(&letter)
}

/// Finds the conditions in the value that begins at `from`. Returns where each begins.
fn later_conditions(text: &str, mut from: usize, field_of: &dyn Fn(&str) -> Option<String>) -> Vec<usize> {
    let (lower, first, mut found) = (text.to_ascii_lowercase(), from, Vec::new());
    let is_sign = |at: usize| {
        text[at..].starts_with(SIGNS) || ["!=", "^=", "~="].iter().any(|it| text[at..].starts_with(it))
    };
    let is_operator =
        |at: &usize| is_sign(*at) || OTHER_OPERATORS.iter().any(|(it, _)| lower[*at..].starts_with(it));
    for at in text.char_indices().map(|(at, _)| at).filter(|at| *at > first).filter(is_operator).take(MOST) {
        let before = text[from..at].trim_end();
        let starts = before.rmatch_indices(is_separator).map(|(start, separator)| start + separator.len());
        let starts: Vec<_> = starts.take(MOST).collect();
        let follows_connective = |start: usize| {
            let (value, between) = split_connective(&before[..start]);
            value.trim() == "null" || between.contains("&&") || between.contains(char::is_alphabetic)
        };
        // Operators of words also occur in prose, as in "A price like no other".
        let mut names = starts.iter().rev().filter(|start| is_sign(at) || follows_connective(**start));
        let known = names.find(|start| field_of(&before[**start..]).is_some()).copied();
        // The name may be left out, as in `name>=a AND <b`, or have a typing error.
        let unknown = starts.first().and_then(|last| {
            [before.len(), *last].into_iter().find(|start| is_sign(at) && follows_connective(*start))
        });
        if let Some(start) = known.or(unknown) {
            found.push(from + start);
            from = at + 1;
        }
    }
    found
}

/// Returns the connective before a condition that has no spelling as a filter, as in `a AND len(name)>0` or `a && !sold`.
fn connective_before_expression<'a>(
    value: &'a str,
    field_of: &dyn Fn(&str) -> Option<String>,
) -> Option<&'a str> {
    let words: Vec<&str> = value.split_whitespace().take(MOST).collect();
    let joins = |at: &usize| {
        let rest = words[*at + 1..].join(" ");
        let names = rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        // The field may follow `not` or the name of a function.
        let names: Vec<&str> = names.filter(|name| !name.is_empty()).take(2).collect();
        // Prose can name a field too, as in "Value and price".
        let is_code = matches!(words[*at], "AND" | "&&")
            || rest.contains(['(', '[', ':', '~', '=', '<', '>'])
            || names.iter().any(|name| WORD_OPERATORS.iter().any(|word| word.eq_ignore_ascii_case(name)));
        words[*at - 1] == "null" || is_code && names.into_iter().any(|name| field_of(name).is_some())
    };
    let at = (1..words.len().saturating_sub(1)).filter(|at| is_connective(words[*at])).find(joins)?;
    Some(words[at])
}

/// Splits the separators and connectives off the end of a text.
fn split_connective(text: &str) -> (&str, &str) {
    let mut rest = text.trim_end_matches(is_separator);
    while let Some((before, _)) = rest.rsplit_once(is_separator).filter(|(_, word)| is_connective(word)) {
        rest = before.trim_end_matches(is_separator);
    }
    text.split_at(rest.len())
}

fn in_other_quotes(value: &str) -> Option<&str> {
    value.strip_prefix(OTHER_QUOTES)?.strip_suffix(OTHER_QUOTES)
}

/// Returns one condition in the spelling of filters. If it names no field, it is about `field`.
fn respelled(part: &str, field: &str) -> Option<String> {
    let mut text = split_connective(part).0.trim().to_owned();
    for (other, own) in OTHER_OPERATORS {
        if let (Some(at), Some(own)) = (text.to_ascii_lowercase().find(other), own) {
            text.replace_range(at..at + other.len(), own);
        }
    }
    let (name, operator, value) = Operator::split(&text)?;
    let (name, value) = (if name.is_empty() { field } else { name.trim() }, value.trim());
    let needs_quotes = value.contains(' ') && !value.starts_with('"');
    let value = match in_other_quotes(value).or(needs_quotes.then_some(value)) {
        Some(inner) => serde_json::Value::from(inner).to_string(),
        None if value == "NULL" => "null".to_owned(),
        None => value.to_owned(),
    };
    Some(format!("{name}{}{value}", operator.symbol()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn no_text_causes_a_panic_and_double_quotes_end_each_refusal(
            value in r#"([aéİ \u{a0}"'’=<>!~^,&|(]| AND | or | is null| like |null){0,12}"#,
        ) {
            problem_of_line(&value);
            Misspelling::find(&format!("a={value}"), None, Context::Filter);
            let quoted = format!("a={}", serde_json::Value::from(value));
            prop_assert!(Misspelling::find(&quoted, None, Context::Filter).is_none());
            prop_assert_eq!(problem_of_line(&quoted), None);
        }
    }
}
