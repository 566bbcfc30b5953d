//! Finds the words in JSON that may stand for null, to explain an error.

use hollowcast::advice::{Advice, Message};

use super::chunks::{Chunk, process};
use super::json_lines::{PYTHON_WORDS, RecordParser, Value};
use super::observe::for_each_line;
use super::table::is_null_word;
use super::{InputError, Source};

/// Reads a source again, and advises on the first word for null in a column.
pub(crate) fn null_advice(source: &Source, column: &str) -> Option<Message> {
    let work = |parser: &mut RecordParser<'_>, chunk: &Chunk| {
        let mut found = None;
        for_each_line(source, chunk, |_, bytes| {
            if found.is_none()
                && let Some(document) = parser.parse(chunk, bytes)?
            {
                found = null_word(Value::Object(document.members()), column).map(str::to_owned);
            }
            Ok(())
        })?;
        Ok(found)
    };
    let mut first: Option<String> = None;
    let keep = |found| {
        first = first.take().or(found);
        Ok(())
    };
    process(source, &|_| {}, || RecordParser::new(source), work, keep).ok()?;
    let word = first?;
    Some(
        Message::new(format!("{}: if {word:?} in {column} stands for no value, ", source.name()))
            + Advice::JsonNull(format!("{column}={word}")),
    )
}

fn null_word<'a>(value: Value<'a>, path: &str) -> Option<&'a str> {
    let path = path.strip_prefix('.').unwrap_or(path);
    match value {
        Value::Text(text) => (path.is_empty() && (text.is_empty() || is_null_word(text))).then_some(text),
        Value::Object(members) => {
            members.into_iter().find_map(|(name, value)| null_word(value, path.strip_prefix(name)?))
        }
        Value::List(elements) => {
            elements.into_iter().find_map(|value| null_word(value, path.strip_prefix("[].")?))
        }
        _ => None,
    }
}

/// Adds the option to an error about a word such as `NaN`.
pub(super) fn with_null_advice(error: InputError) -> InputError {
    let InputError::Syntax { found, .. } = &error else { return error };
    match PYTHON_WORDS.into_iter().find(|word| found.starts_with(word)) {
        Some(word) => {
            error.advising(Message::new("to read it as null, ") + Advice::JsonNull(word.to_owned()))
        }
        None => error,
    }
}
