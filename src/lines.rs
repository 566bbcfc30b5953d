//! Lines of words, of which views and the conversation with an agent consist (docs/internals/agent.md).

use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};

/// The word for a value that does not exist.
pub(crate) const ABSENT: &str = "-";
/// The word for the empty text.
const EMPTY: &str = "%";

const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'%');
const ESCAPED_IN_STEP: &AsciiSet = &ESCAPED.add(b'.');

/// Encodes any text as one word.
pub(crate) fn word(text: &str) -> String {
    encode(text, ESCAPED)
}

/// Encodes one name of a dotted path.
pub(crate) fn step(name: &str) -> String {
    encode(name, ESCAPED_IN_STEP)
}

fn encode(text: &str, escaped: &'static AsciiSet) -> String {
    match text {
        "" => EMPTY.to_owned(),
        ABSENT => "%2D".to_owned(),
        _ => utf8_percent_encode(text, escaped).to_string(),
    }
}

/// Decodes the words of a line.
pub(crate) fn words(line: &str) -> Vec<String> {
    let decode = |word| match word {
        EMPTY => String::new(),
        _ => percent_decode_str(word).decode_utf8_lossy().into_owned(),
    };
    line.split_ascii_whitespace().map(decode).collect()
}
