//! Finds the numbers in JSON that have more digits than a float, and the codes that a float would change.

use crate::ingest::rows::json_lines::{Members, Number, Value};
use crate::ingest::rows::{DigitCheck, is_code, is_too_precise};

/// Number of paths that are kept. Each key of a map makes another one.
const MAX_PATHS: usize = 64;

/// The first long number at each path.
#[derive(Debug, Default)]
pub(crate) struct LongNumbers {
    pub(crate) found: Vec<LongNumber>,
}

/// A value that a field of floats does not keep as it is.
#[derive(Debug)]
pub(crate) struct LongNumber {
    /// The dotted path.
    pub(crate) path: String,
    /// The value and its place.
    pub(crate) cited: String,
    /// Whether it is a string such as `12E3`, and is not rounded.
    pub(crate) is_code: bool,
}

/// Whether a string has a number that a field of floats would round.
#[inline]
pub(super) fn is_long_number(text: &str, check: &mut DigitCheck) -> bool {
    text.len() > f64::DIGITS as usize
        && Number::parse(text).is_some_and(|number| !number.is_integer())
        && (is_too_precise(text) || check.changes(text))
}

impl LongNumbers {
    /// Adds the long numbers of a record.
    #[cold]
    pub(super) fn search(&mut self, record: Members<'_>, place: (&str, u64)) {
        self.search_value(Value::Object(record), &mut Vec::new(), place);
    }

    pub(super) fn merge(&mut self, later: Self) {
        later.found.into_iter().for_each(|it| self.add(it.path, it.is_code, || it.cited));
    }

    fn search_value<'v>(&mut self, value: Value<'v>, path: &mut Vec<&'v str>, (file, line): (&str, u64)) {
        let is_rounded = |number| is_too_precise(number) || DigitCheck { tries_left: 1 }.changes(number);
        match value {
            Value::Number(number) if !number.is_integer() && is_rounded(number.text()) => {
                self.add(path.join("."), false, || format!("{} in {file}:{line}", value.describe()));
            }
            Value::Text(text) if is_code(text) || is_long_number(text, &mut DigitCheck { tries_left: 1 }) => {
                self.add(path.join("."), is_code(text), || format!("{} in {file}:{line}", value.describe()));
            }
            Value::List(elements) => {
                elements.into_iter().for_each(|element| self.search_value(element, path, (file, line)));
            }
            Value::Object(members) => {
                for (name, member) in members {
                    path.push(name);
                    self.search_value(member, path, (file, line));
                    path.pop();
                }
            }
            _ => {}
        }
    }

    fn add(&mut self, path: String, is_code: bool, cited: impl FnOnce() -> String) {
        if self.found.len() < MAX_PATHS && self.found.iter().all(|known| known.path != path) {
            self.found.push(LongNumber { path, cited: cited(), is_code });
        }
    }
}
