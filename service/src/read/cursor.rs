//! The place at which a page of records begins.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use super::ReadError;

/// The value of `next` and `after`.
///
/// A search that ends in time has pages of all matches. Otherwise it has pages of the matches in the parts that it has read, and then continues behind them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Cursor {
    /// Number of records on earlier pages.
    pub(super) skipped: usize,
    /// The parts of the table that these pages are about; `None` for the whole table.
    pub(super) parts: Option<Range<usize>>,
}

impl Cursor {
    /// Returns the place behind a page that ends after `shown` of the `matches` before `next_part`.
    pub(super) fn next(&self, shown: usize, matches: u64, next_part: Option<usize>) -> Option<Self> {
        if (shown as u64) < matches {
            let start = self.parts.as_ref().map_or(0, |parts| parts.start);
            return Some(Self {
                skipped: shown,
                parts: next_part.map(|end| start..end).or(self.parts.clone()),
            });
        }
        next_part.map(|start| Self { skipped: 0, parts: Some(start..usize::MAX) })
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.parts {
            None => write!(out, "{}", self.skipped),
            Some(Range { start, end: usize::MAX }) => write!(out, "{}.{start}", self.skipped),
            Some(Range { start, end }) => write!(out, "{}.{start}.{end}", self.skipped),
        }
    }
}

impl FromStr for Cursor {
    type Err = ReadError;

    fn from_str(text: &str) -> Result<Self, ReadError> {
        match text.split('.').map(str::parse).collect::<Result<Vec<usize>, _>>().as_deref() {
            Ok(&[skipped]) => Ok(Self { skipped, parts: None }),
            Ok(&[skipped, start]) => Ok(Self { skipped, parts: Some(start..usize::MAX) }),
            Ok(&[skipped, start, end]) => Ok(Self { skipped, parts: Some(start..end) }),
            _ => Err(ReadError::Invalid(format!(
                "after: expected the value of `next` in the page before, found {text:?}"
            ))),
        }
    }
}
