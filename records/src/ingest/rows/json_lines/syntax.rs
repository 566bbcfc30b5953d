//! Words the errors of `jiter`: where the mistake begins, what was expected there, and what was found.
//!
//! The index of an error counts from the byte `base` of the line.

use jiter::{JiterError, JiterErrorType, JsonErrorType as Problem};

use super::{COMMENT, PYTHON_WORDS};
use crate::ingest::bytes::Fault;

pub(super) const NAME: &str = "a member's name in double quotes";
pub(super) const NUMBER: &str = "a JSON number";
pub(super) const VALUE: &str = "a value";

/// Describes an error in the string or word that begins at `start`.
#[cold]
pub(super) fn in_value(line: &str, start: usize, base: usize, error: &JiterError) -> Fault {
    in_string(line, base + error.index, error).unwrap_or_else(|| expected(line, start, VALUE))
}

/// Describes an error in the separators or the name from `start` on, which should have led to `next`.
#[cold]
pub(super) fn between(
    line: &str,
    start: usize,
    base: usize,
    error: &JiterError,
    next: &'static str,
) -> Fault {
    let index = base + error.index;
    let wanted = match line.as_bytes()[start..index.min(line.len())].trim_ascii_end().last() {
        Some(b'"') => "`:`",
        Some(_) => next,
        None if next == NAME => "`,` or `}`",
        None => "`,` or `]`",
    };
    in_string(line, index, error).unwrap_or_else(|| expected(line, index, wanted))
}

/// Returns `None` unless the error is in a string.
fn in_string(line: &str, index: usize, error: &JiterError) -> Option<Fault> {
    let JiterErrorType::JsonError(problem) = &error.error_type else { return None };
    let before = line.as_bytes().get(..index)?;
    // A short `\u` escape at the end of the line counts as an unclosed string.
    let unit = before.windows(2).rposition(|pair| pair == b"\\u").filter(|at| index - at < 6);
    Some(match (problem, unit) {
        (Problem::InvalidEscape | Problem::EofWhileParsingString, Some(at)) => {
            expected(line, at + 1, "four hexadecimal digits after \\u")
        }
        (Problem::InvalidEscape, _) => expected(line, index, "one of \" \\ / b f n r t u after a backslash"),
        (Problem::EofWhileParsingString, _) => expected(line, line.len(), "the closing quote of a string"),
        (Problem::ControlCharacterWhileParsingString, _) => {
            expected(line, index, "control characters escaped (\\n, \\u0000)")
        }
        (Problem::LoneLeadingSurrogateInHexEscape | Problem::UnexpectedEndOfHexEscape, _) => {
            let is_surrogate = |it: &[u8]| matches!(it, [b'\\', b'u', b'd' | b'D', digit] if *digit >= b'8');
            let at = before.windows(4).rposition(is_surrogate)?;
            let lone = line.get(at..at + 6)?.to_ascii_lowercase();
            Fault::syntax(at, "a pair of surrogates", format!("a lone {lone}"))
        }
        _ => return None,
    })
}

/// Describes what the line has at a byte, instead of the `expected` text.
#[cold]
pub(super) fn expected(line: &str, at: usize, expected: &'static str) -> Fault {
    let rest = &line[at..];
    if let Some(word) = PYTHON_WORDS.into_iter().find(|word| rest.starts_with(word)) {
        return Fault::syntax(at, expected, format!("{word}, which JSON does not have: write null instead"));
    }
    let found = match rest.chars().next() {
        None => "the end of the line".to_owned(),
        Some('/') => COMMENT.to_owned(),
        Some(letter) if letter.is_control() => format!("the control character {letter:?}"),
        Some(letter) if letter.is_whitespace() && letter != ' ' || letter == '\u{feff}' => {
            format!("the invisible character U+{:04X}", u32::from(letter))
        }
        Some(letter) => format!("`{letter}`"),
    };
    Fault::syntax(at, expected, found)
}
