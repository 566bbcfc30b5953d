//! The notes on words that may stand for null.

use hollowcast::advice::{Advice, Message};

use super::cell_notes::Cells;
use super::column::Column;
use super::expected::Kind;
use super::spelling::NULLS_OF_DATABASES;
use super::survey::Sample;
use super::texts::NullWord;

impl Cells<'_> {
    /// Advises a word for null in this column only, because it may be a value in others.
    fn null(&self, word: &Sample) -> Message {
        Advice::NullWord(format!("{}={}", self.column.name, word.text)).into()
    }

    /// Advises all usual words for null that the column has, and a `further` one. A key cannot be null.
    pub(super) fn nulls(&self, further: Option<&Sample>) -> Option<Message> {
        let words = further.into_iter().chain(self.seen.texts.null_words.iter().map(|word| &word.first));
        words
            .map(|word| self.null(word))
            .reduce(|all, next| all + " and " + next)
            .filter(|_| !self.is_in_key())
    }

    /// Warns of a word for null that may be a value: NA is also Namibia.
    pub(super) fn note_on_null_word(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, .. } = self;
        let cell = seen.null_word.as_ref()?;
        let is_text = kind.map_or(seen.shape.text.seen(), |kind| kind == Kind::Text);
        let is_for_all = self.source.table().nulls.contains(&cell.text);
        (is_text && is_for_all && cell.text.chars().all(char::is_alphanumeric)).then(|| {
            let facts = format!(
                "column {name} has strings, and {} becomes null; if it is a string, ",
                self.cite(cell)
            );
            Message::new(facts)
                + Advice::NullWord(format!("COLUMN={}", cell.text))
                + " for each other column instead"
        })
    }

    /// Warns of a text that may stand for null: the word of a database, or in a new column that of another one.
    pub(super) fn note_on_null_text(&self) -> Option<Message> {
        let Self { column: Column { name, kind, .. }, seen, source, .. } = self;
        if !source.expected().takes_text(name) || source.expected().is_given(name) || self.is_in_key() {
            return None;
        }
        let is_null_elsewhere = |word: &Sample| {
            source.table().nulls.iter().any(|null| null.split_once('=').is_some_and(|it| it.1 == word.text))
        };
        // With escapes, a backslash that remains was meant as one.
        let is_of_database = |word: &Sample| {
            NULLS_OF_DATABASES.contains(&word.text.as_str())
                && !(self.header.dialect.has_escapes && word.text.starts_with('\\'))
        };
        let NullWord { first, is_bare, is_quoted } = seen.texts.null_words.iter().find(|word| {
            is_of_database(&word.first) || (kind.is_none() && word.is_bare && is_null_elsewhere(&word.first))
        })?;
        let facts = Message::new(format!("column {name} has the text {}", self.cite(first)));
        if *is_bare && *is_quoted {
            return Some(
                facts + ", with and without quotes; empty the cells in which it stands for no value",
            );
        }
        let note = facts + "; if it stands for no value, " + self.null(first);
        let is_clear =
            is_of_database(first) && *is_bare && (first.text.starts_with('\\') || is_null_elsewhere(first));
        // An existing field may have a logical type.
        Some(if is_clear || kind.is_some() { note } else { note + "; if not, " + self.typed("Text") })
    }
}
