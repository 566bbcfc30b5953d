//! The character between the cells of a row.

use std::fmt;
use std::str::FromStr;

use serde::Deserialize;

use super::TextOptions;

/// The delimiters that are recognised without an option.
const USUAL: [u8; 4] = *b",;\t|";

/// The character between the cells of CSV: a tab, a space, or ASCII punctuation other than `"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Delimiter(u8);

impl Delimiter {
    /// `,`
    pub const COMMA: Self = Self(b',');
    /// A tab.
    pub const TAB: Self = Self(b'\t');

    pub(in crate::ingest) fn usual() -> [Self; 4] {
        USUAL.map(Self)
    }

    pub(crate) fn byte(self) -> u8 {
        self.0
    }

    /// Returns the delimiter that a line such as `sep=;` declares to Excel.
    pub(in crate::ingest) fn declared(line: &[u8]) -> Option<Self> {
        let (word, rest) = line.strip_prefix(b"\"").unwrap_or(line).split_at_checked("sep=".len())?;
        let (&byte, padding) = rest.split_first()?;
        let is_declaration =
            word.eq_ignore_ascii_case(b"sep=") && padding.iter().all(|it| [byte, b'"', b' '].contains(it));
        char::from(byte).to_string().parse().ok().filter(|_| is_declaration)
    }

    /// Recognises the delimiter in the beginning of a file: the character of the header that most rows contain equally often.
    ///
    /// Given names stand for the header, if a row has that many cells. Fails with two delimiters that fit equally well.
    pub(in crate::ingest) fn recognise(beginning: &[u8], options: &TextOptions) -> Result<Self, [Self; 2]> {
        let fits = |given: Option<usize>| -> Vec<_> {
            let fit = |byte| Some((fitting_rows(beginning, byte, given, options)?, Self(byte)));
            USUAL.into_iter().filter_map(fit).filter(|(rows, _)| *rows > 0 || given.is_none()).collect()
        };
        let by_names = (options.names.len() > 1).then(|| fits(Some(options.names.len() - 1)));
        let mut fits = by_names.filter(|fits| !fits.is_empty()).unwrap_or_else(|| fits(None));
        fits.sort_by_key(|(rows, _)| std::cmp::Reverse(*rows));
        match fits[..] {
            [] => Ok(Self::COMMA),
            [(most, one), (next, other), ..] if most == next => Err([one, other]),
            [(_, best), ..] => Ok(best),
        }
    }
}

/// Counts the rows with as many delimiters as the header, or as are `given` in its place. Returns `None` if the header has none.
fn fitting_rows(text: &[u8], delimiter: u8, given: Option<usize>, options: &TextOptions) -> Option<usize> {
    let (mut is_quoted, has_quotes) =
        (false, !(options.no_quotes || (options.escapes && delimiter == b'\t')));
    let unquoted = text.iter().copied().filter(|byte| {
        is_quoted ^= has_quotes && *byte == b'"';
        !is_quoted
    });
    let unquoted: Vec<u8> = unquoted.collect();
    let rows =
        unquoted.split(|byte| matches!(byte, b'\r' | b'\n')).filter(|row| !row.trim_ascii().is_empty());
    let mut counts = rows.map(|row| memchr::memchr_iter(delimiter, row).count());
    let header = given.or_else(|| counts.next()).filter(|count| *count > 0)?;
    let least = if options.short_rows { 1 } else { header };
    Some(counts.filter(|count| (least..=header).contains(count)).count())
}

impl FromStr for Delimiter {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.as_bytes() {
            b"tab" | b"\t" | b"\\t" => Ok(Self::TAB),
            &[byte] if byte == b' ' || (byte.is_ascii_punctuation() && byte != b'"') => Ok(Self(byte)),
            _ => Err("expected `tab`, a space, or a punctuation mark such as `,`, `;` or `|`"),
        }
    }
}

impl TryFrom<String> for Delimiter {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl fmt::Display for Delimiter {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::TAB => out.write_str("a tab"),
            Self(byte) => write!(out, "`{}`", char::from(byte)),
        }
    }
}
