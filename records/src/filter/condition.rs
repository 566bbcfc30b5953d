//! Conditions as people write them.

use std::fmt;
use std::str::FromStr;

use hollowcast::schema::{RecordType, Schema, Type};

use super::FilterError;
use super::path::Path;

/// A condition on a field, such as `elevation>1000`. It does not depend on a schema.
///
/// In its text, the field and the value can be JSON strings: `"last name"="null"` finds people who are called so.
///
/// `name~=value` ignores letter case. It is read as `=` on the field `name~`, and keeps that meaning for a type that has such a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The dotted path of the field.
    pub field: String,
    /// The comparison.
    pub operator: Operator,
    /// The value as a cell of a CSV file has it; `None` for null.
    pub value: Option<String>,
    /// Whether the value is in double quotes. A [`Query`](super::Query) then takes it as it is, even if it looks like a
    /// number for a field of text, or like a second condition.
    pub is_quoted: bool,
}

/// Compares a field with a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    /// `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    AtMost,
    /// `>`
    Greater,
    /// `>=`
    AtLeast,
    /// `^=`
    BeginsWith,
}

/// Each operator contains one of these characters.
pub(super) const SIGNS: [char; 3] = ['=', '<', '>'];

impl Operator {
    /// All operators, the longer ones first.
    const ALL: [Self; 7] = [
        Self::NotEqual,
        Self::AtMost,
        Self::AtLeast,
        Self::BeginsWith,
        Self::Equal,
        Self::Less,
        Self::Greater,
    ];

    pub(super) fn symbol(self) -> &'static str {
        match self {
            Self::Equal => "=",
            Self::NotEqual => "!=",
            Self::Less => "<",
            Self::AtMost => "<=",
            Self::Greater => ">",
            Self::AtLeast => ">=",
            Self::BeginsWith => "^=",
        }
    }

    /// Splits a text at its first operator outside of quotes.
    pub(super) fn split(text: &str) -> Option<(&str, Self, &str)> {
        let mut quotes = Quotes::default();
        text.char_indices().filter(|(_, letter)| quotes.is_outside(*letter)).find_map(|(at, _)| {
            let (field, rest) = text.split_at(at);
            Self::ALL
                .into_iter()
                .find_map(|operator| Some((field, operator, rest.strip_prefix(operator.symbol())?)))
        })
    }
}

impl Condition {
    /// Returns the path of the field in a type: without the `~` of `~=`, unless that belongs to the name.
    pub(crate) fn compared(&self, schema: &Schema, record: &RecordType) -> &str {
        let find = |field| Path::follow(schema, record, field).ok();
        let Some(bare) = self.field.strip_suffix('~').filter(|_| self.operator == Operator::Equal) else {
            return &self.field;
        };
        let bare = bare.trim_end();
        // Any text can be the key of a map.
        let is_key = |path: Path<'_>| path.keys.last().is_some_and(|(_, key)| key.ends_with('~'));
        let is_text = || find(bare).is_some_and(|path| path.value_type() == Type::Text);
        if find(&self.field).is_none_or(|path| is_key(path) && is_text()) { bare } else { &self.field }
    }

    /// Returns the text of a condition whose value has no double quotes.
    pub(super) fn without_quotes(&self) -> Option<String> {
        let value = self.value.as_ref().filter(|_| !self.is_quoted)?;
        Some(format!("{}{}{value}", quoted(&self.field), self.operator.symbol()))
    }

    pub(super) fn ignores_case(&self, schema: &Schema, record: &RecordType) -> bool {
        self.compared(schema, record) != self.field
    }
}

impl FromStr for Condition {
    type Err = FilterError;

    fn from_str(text: &str) -> Result<Self, FilterError> {
        let malformed = |expected| FilterError::Malformed { text: text.to_owned(), expected };
        let (field, operator, value) =
            Operator::split(text).ok_or_else(|| FilterError::NoOperator { text: text.to_owned() })?;
        let (field, value) = (field.trim(), value.trim());
        if field.is_empty() {
            return Err(malformed("a field directly before the operator, as in country=IS"));
        }
        if value.starts_with(SIGNS) {
            return Err(malformed(
                "one of = != < <= > >= ^= ~=, and double quotes around a value that begins with such a sign",
            ));
        }
        let complete = "a complete JSON string after a double quote, and nothing after it; write each condition separately";
        let read = |part| unquoted(part).ok_or_else(|| malformed(complete));
        let field = match field.strip_suffix('~') {
            Some(name) if name.starts_with('"') => read(name.trim_end())? + "~",
            _ => read(field)?,
        };
        let is_quoted = value.starts_with('"');
        Ok(Self { field, operator, value: (value != "null").then(|| read(value)).transpose()?, is_quoted })
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = match self.value.as_deref() {
            Some(text) if !self.is_quoted => quoted(text),
            value => serde_json::Value::from(value).to_string(),
        };
        write!(out, "{}{}{value}", quoted(&self.field), self.operator.symbol())
    }
}

/// Splits a line such as `country=US city="New York" heliport` into its conditions and its other words. A time belongs to the date
/// before it.
pub fn conditions_and_words(line: &str) -> Result<(Vec<Condition>, Vec<String>), FilterError> {
    let (mut conditions, mut words) = (Vec::new(), Vec::new());
    let mut terms = terms(line).peekable();
    while let Some(term) = terms.next() {
        match Operator::split(term) {
            Some((.., value)) => {
                let time = terms.next_if(|next| {
                    value.len() == 10 && has_form(value, "0000-00-00") && has_form(next, "00:00")
                });
                conditions.push(time.map_or_else(|| term.parse(), |time| format!("{term} {time}").parse())?);
            }
            None => words.push(unquoted(term).unwrap_or_else(|| term.to_owned())),
        }
    }
    Ok((conditions, words))
}

/// Splits a line at the spaces outside of quotes.
pub(super) fn terms(line: &str) -> impl Iterator<Item = &str> {
    let mut quotes = Quotes::default();
    line.split(move |letter| quotes.is_outside(letter) && letter.is_whitespace())
        .filter(|term| !term.is_empty())
}

/// Whether a text begins like `form`, in which `0` stands for any digit.
pub(super) fn has_form(text: &str, form: &str) -> bool {
    text.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte }).take(form.len()).eq(form.bytes())
}

fn unquoted(text: &str) -> Option<String> {
    if text.starts_with('"') { serde_json::from_str(text).ok() } else { Some(text.to_owned()) }
}

/// Quotes a text if it could be misread.
fn quoted(text: &str) -> String {
    let is_special =
        |letter: char| letter.is_whitespace() || "\"!^".contains(letter) || SIGNS.contains(&letter);
    if ["", "null"].contains(&text) || text.contains(is_special) {
        serde_json::Value::from(text).to_string()
    } else {
        text.to_owned()
    }
}

/// Follows the double quotes of a text, character by character.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Quotes {
    #[default]
    Outside,
    Inside,
    Escaped,
}

impl Quotes {
    /// Reads the next character, and returns whether all quotes are closed.
    fn is_outside(&mut self, letter: char) -> bool {
        *self = match (*self, letter) {
            (Self::Outside, '"') | (Self::Escaped, _) => Self::Inside,
            (Self::Inside, '"') => Self::Outside,
            (Self::Inside, '\\') => Self::Escaped,
            (same, _) => same,
        };
        *self == Self::Outside
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn condition(field: &str, operator: Operator, value: Option<&str>) -> Condition {
        Condition { field: field.to_owned(), operator, value: value.map(str::to_owned), is_quoted: false }
    }

    #[test]
    fn a_condition_is_split_at_its_first_operator() {
        for (text, field, operator, value) in [
            ("a.b>=-1", "a.b", Operator::AtLeast, Some("-1")),
            ("url^=/?a<=b", "url", Operator::BeginsWith, Some("/?a<=b")),
            ("last name != van Gogh", "last name", Operator::NotEqual, Some("van Gogh")),
            ("iata=", "iata", Operator::Equal, Some("")),
            ("iata=null", "iata", Operator::Equal, None),
            (r#""a=b"<"null""#, "a=b", Operator::Less, Some("null")),
        ] {
            let is_quoted = text.ends_with('"');
            assert_eq!(text.parse(), Ok(Condition { is_quoted, ..condition(field, operator, value) }));
        }
        for text in ["", "a", ">1", "a==b", "a<>b", "a=>1", "a=\"b"] {
            assert!(text.parse::<Condition>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_line_has_conditions_and_words() {
        let (conditions, words) = conditions_and_words(r#" main  city="New York" "e=mc²" 5""#).unwrap();
        assert_eq!(
            conditions,
            [Condition { is_quoted: true, ..condition("city", Operator::Equal, Some("New York")) }]
        );
        assert_eq!(words, ["main", "e=mc²", "5\""]);
    }

    proptest! {
        #[test]
        fn a_printed_condition_is_read_again(
            field in r#"[aé "\\=<!^]{0,4}"#,
            operator in prop::sample::select(&Operator::ALL[..]),
            value in prop::option::of(r#"null|[aé "\\=>!^]{0,4}"#),
        ) {
            let is_quoted = value.as_ref().is_some_and(|value| quoted(value) != *value);
            let condition = Condition { field, operator, value, is_quoted };
            let read = conditions_and_words(&format!("{condition} {condition}"));
            prop_assert_eq!(read, Ok((vec![condition; 2], Vec::new())));
        }
    }
}
