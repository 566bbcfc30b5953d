//! Finds the words in JSON that may stand for null, to explain an error.

use std::collections::BTreeSet;

use hollowcast::advice::{Advice, Message};

use super::observe::for_each_line;
use crate::ingest::bytes::InputError;
use crate::ingest::rows::json_lines::{PYTHON_WORDS, RecordParser, Value};
use crate::ingest::rows::{Chunk, Source, is_null_word, process};

/// The largest number of words for null that are advised for a column.
const MAX_WORDS: usize = 8;

/// Reads a source again, and returns the words for null in each column. A column that has mixed types even without them gets none.
pub(crate) fn null_words(source: &Source, columns: &[&str]) -> Option<Vec<BTreeSet<String>>> {
    let work = |parser: &mut RecordParser<'_>, chunk: &Chunk| {
        let mut found = vec![Values::default(); columns.len()];
        for_each_line(source, chunk, |_, bytes| {
            if let Some(document) = parser.parse(chunk, bytes)? {
                for (values, column) in found.iter_mut().zip(columns) {
                    values.add(Value::Object(document.members()), column);
                }
            }
            Ok(())
        })?;
        Ok(found)
    };
    let mut all = vec![Values::default(); columns.len()];
    let merge = |found: Vec<Values>| {
        for (values, later) in all.iter_mut().zip(found) {
            values.words.extend(later.words);
            values.kinds.extend(later.kinds);
        }
        Ok(())
    };
    process(source, &|_| {}, || RecordParser::new(source), work, merge).ok()?;
    let helps = |values: &Values| values.kinds.len() <= 1 && values.words.len() <= MAX_WORDS;
    Some(all.into_iter().map(|values| if helps(&values) { values.words } else { BTreeSet::new() }).collect())
}

/// The words for null in a column, and the kinds of its other values.
#[derive(Clone, Default)]
struct Values {
    words: BTreeSet<String>,
    kinds: BTreeSet<&'static str>,
}

impl Values {
    fn add(&mut self, value: Value<'_>, path: &str) {
        let path = path.strip_prefix('.').unwrap_or(path);
        match value {
            _ if path.is_empty() => self.add_own(value),
            Value::Object(members) => {
                for (name, value) in members {
                    if let Some(rest) = path.strip_prefix(name) {
                        self.add(value, rest);
                    }
                }
            }
            Value::List(elements) => {
                if let Some(rest) = path.strip_prefix("[].") {
                    elements.into_iter().for_each(|value| self.add(value, rest));
                }
            }
            _ => {}
        }
    }

    fn add_own(&mut self, value: Value<'_>) {
        let kind = match value {
            Value::Null => return,
            Value::Text(text) if text.is_empty() || is_null_word(text) => {
                self.words.insert(text.to_owned());
                return;
            }
            Value::Text(_) => "text",
            Value::Bool(_) => "bool",
            Value::List(_) => "list",
            Value::Object(_) => "object",
            Value::Number(_) => "number",
        };
        self.kinds.insert(kind);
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
