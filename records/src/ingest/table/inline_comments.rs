//! Finds the comments that follow a value, and would become a part of it.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::rows::{Cell, Form};
use super::survey::Sample;
use crate::ingest::Source;
use crate::ingest::error::shown;

/// The search in one source.
pub(super) struct InlineComments<'s> {
    source: &'s Source,
    prefix: &'s str,
    /// Whether the user has said that the file has comments.
    is_given: bool,
}

impl<'s> InlineComments<'s> {
    /// Returns `None` for a sheet.
    pub(super) fn of(source: &'s Source) -> Option<Self> {
        let given = source.table().options.comment.as_deref().filter(|prefix| !prefix.is_empty());
        (!source.is_workbook()).then(|| Self {
            source,
            prefix: given.unwrap_or("# "),
            is_given: given.is_some(),
        })
    }

    pub(super) fn may_be_in(&self, text: &[u8]) -> bool {
        memchr::memmem::find(text, self.prefix.as_bytes()).is_some()
    }

    /// Returns the first cell that seems to have a comment. Keys are checked more strictly, because their records would not be found.
    pub(super) fn find<'c>(&self, header: &Header, cells: &'c [Cell<'_>]) -> Option<&'c str> {
        let has_comment = |name: &String, text: &str| {
            let Some((before, after)) = text.split_once(self.prefix) else { return false };
            let is_key = cells.len() == 1 || self.source.table().expected.key.contains(name);
            match self.is_given {
                // A URL has `://`.
                true => {
                    self.advice(text).is_some()
                        || after.starts_with(' ')
                        || (is_key && !before.ends_with(':'))
                }
                false => is_key && self.advice(text).is_some(),
            }
        };
        let mut plain = header.names().zip(cells).filter(|(_, cell)| cell.form == Form::Plain);
        plain.find(|(name, cell)| has_comment(name, &cell.text)).map(|(_, cell)| &*cell.text)
    }

    /// Advises the option if it would remove something from a cell or a line.
    pub(super) fn advice(&self, text: &str) -> Option<Message> {
        let begins =
            |before: &str| before.ends_with([' ', '\t']) && before.matches('"').count().is_multiple_of(2);
        let has_comment = text.match_indices(self.prefix).take(16).any(|(at, _)| begins(&text[..at]));
        has_comment.then(|| Message::new("if comments follow values, ") + Advice::InlineComments)
    }

    pub(super) fn note(&self, Sample { line, text }: &Sample) -> Message {
        let (file, prefix) = (self.source.name(), self.prefix.trim_end());
        let facts =
            format!("{file}:{line}: the cell {} is stored whole, with what follows {prefix}; ", shown(text));
        let by_hand = || "if that is a comment, move it to a line of its own".into();
        Message::new(facts) + self.advice(text).unwrap_or_else(by_hand)
    }
}
