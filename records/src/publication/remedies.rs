//! Adds the options that would read a file to the errors of its records.

use std::mem::discriminant;

use hollowcast::Error;
use hollowcast::advice::{Advice, Message, Term};
use hollowcast::internal::schema::ApparentType;
use hollowcast::producer::ProducerError;
use hollowcast::schema::{Logical, Schema, TimeUnit};

use super::error::Mismatch;
use super::key_advice::better_key;
use super::losses::lacks_fields;
use super::types::TypeInput;
use crate::ingest::{DatePattern, Format, InputError, is_null_word, plain_duration};

impl TypeInput {
    /// Converts an error of the second pass.
    pub(super) fn with_remedy(&self, error: InputError, schema: &Schema) -> Error {
        let remedy = match &error {
            _ if lacks_fields(&error) => return self.explain_lacking(error.into()),
            // The files of an archive may be editions of one table, such as one for each language.
            InputError::Refused { source, .. } if is_duplicate(source) && self.archive_advice().is_some() => {
                return self.naming_members(error.into());
            }
            InputError::Value { expected, found, .. }
                if expected.contains("network") && found.contains("bits after the prefix") =>
            {
                Some(Message::new("; to clear the host bits of all networks, ") + Advice::MaskHostBits)
            }
            InputError::Refused { source, .. } if is_duplicate(source) => {
                let is_new = self.sources.iter().all(|source| !source.expected().has_fields());
                let better = is_new.then(|| better_key(self, schema)).flatten();
                let better = better.or_else(|| is_new.then(|| self.longer_key_from_parent()).flatten());
                Some(better.unwrap_or_default() + "; to keep one of them, " + Advice::Duplicates)
            }
            InputError::Value { file, field, expected, found, .. } => {
                self.remedy_for_text(file, field, found, schema).or_else(|| {
                    // No pattern helps against a given one, or against Spark's calendar.
                    self.pattern_for(field, found.trim_matches('"'), schema)
                        .filter(|_| !expected.contains('%') && !found.contains("legacy calendar"))
                })
            }
            _ => None,
        };
        let error = Error::from(error);
        let message = remedy.into_iter().fold(error.message(), |message, remedy| message + remedy);
        error.with_message(message)
    }

    /// Advises on a text that no pattern would read: a word for null, or a time after 24:00.
    fn remedy_for_text(&self, file: &str, path: &str, found: &str, schema: &Schema) -> Option<Message> {
        let source = self.sources.iter().find(|it| it.name() == file && it.format() != Format::Parquet)?;
        let (field, text) = (self.field_in(schema, path)?, found.strip_prefix('"')?.strip_suffix('"')?);
        let text = text.replace(r"\\", r"\");
        if matches!(field.label?, Logical::Time(_)) && plain_duration(&text, TimeUnit::Second).is_some() {
            let advice = Advice::ColumnType { column: field.column, to: "duration(s)".to_owned() };
            return Some(Message::new("; for times after 24:00, ") + advice);
        }
        let word = format!("{}={text}", field.column);
        let advice =
            if source.is_json() { Message::from(Advice::JsonNull(word)) } else { source.one_more_null(word) };
        let is_null = text.is_empty() || text.starts_with("0000-00-00") || is_null_word(&text);
        is_null.then(|| Message::new("; if it stands for no value, ") + advice)
    }

    /// Advises the usual patterns that read a text: several if the order of its parts is ambiguous.
    fn pattern_for(&self, path: &str, text: &str, schema: &Schema) -> Option<Message> {
        let field = self.field_in(schema, path)?;
        let label = field
            .label
            .filter(|it| matches!(it, Logical::Date | Logical::Time(_) | Logical::Timestamp { .. }))?;
        let mut patterns = usual_patterns(text);
        patterns.retain(|(_, pattern)| discriminant(&pattern.label) == discriminant(&label));
        let any = || Message::new(", give its type a pattern of strftime with ") + Term::ColumnOption;
        Some(
            Message::new("; if the column has another spelling")
                + pattern_advice(&field.column, patterns).unwrap_or_else(any),
        )
    }
}

/// Returns the types with a usual pattern that read a text. Those that begin with the month come first, then the day,
/// then the year.
fn usual_patterns(text: &str) -> Vec<(String, DatePattern)> {
    let usual = ApparentType::of([text.to_owned()]).map_or_default(|it| it.name().to_owned());
    let swapped = usual.replace("(%m/%d", "(%d/%m").replace("(%m-%d", "(%d-%m");
    let year_first = swapped
        .replace("%d/%m/%y", "%y/%m/%d")
        .replace("%d.%m.%y", "%y.%m.%d")
        .replace("%d-%b-%y", "%y-%b-%d");
    let mut types = vec![usual, swapped, year_first];
    types.dedup();
    let reading = |to: String| {
        let pattern = DatePattern::of_type(&to)?.ok().filter(|pattern| pattern.plain(text).is_ok())?;
        Some((to, pattern))
    };
    types.into_iter().filter_map(reading).collect()
}

/// Continues a condition with these [`usual_patterns`]. Of several, each gets its own condition, so that none is
/// recommended.
fn pattern_advice(column: &str, patterns: Vec<(String, DatePattern)>) -> Option<Message> {
    let is_ambiguous = patterns.len() > 1;
    let readings = patterns.into_iter().enumerate().map(|(at, (to, _))| {
        let parts = [("(%m", "month"), ("(%y", "year")];
        let part = parts.into_iter().find(|(start, _)| to.contains(start)).map_or("day", |(_, part)| part);
        let condition = match at {
            _ if !is_ambiguous => ", ".to_owned(),
            0 => format!(" and the {part} comes first, "),
            _ => format!("; if the {part} comes first, "),
        };
        Message::new(condition) + Advice::ColumnType { column: column.to_owned(), to }
    });
    readings.reduce(|all, next| all + next)
}

fn is_duplicate(error: &Error) -> bool {
    matches!(error.downcast_ref(), Some(ProducerError::Duplicate { .. }))
        || matches!(error.downcast_ref(), Some(Mismatch::MergedTwice { .. }))
}
