//! Notices that a table spells the dates in its key differently than the dataset does.
//!
//! No record then finds its stored one, so only the patterns of the values can be compared. In a type without a key, that holds for all columns.

use hollowcast::State;
use hollowcast::advice::{Advice, Message};
use hollowcast::schema::Type;
use hollowcast::state::Table;

use super::InputOptions;
use super::types::TypeInput;
use crate::filter::values::{FieldReader, FieldValue};
use crate::ingest::{Format, first_rows};

/// Number of stored records that show the spelling of a field.
const SAMPLE_RECORDS: usize = 1000;

/// The largest number of patterns in a column that has a spelling. Times may have a fraction or none.
const MAX_PATTERNS: usize = 3;

/// The longest value that has a pattern.
const MAX_VALUE_BYTES: usize = 40;

/// The patterns of some values of a column, and the first of these values.
#[derive(Default)]
struct Spelling {
    patterns: Vec<String>,
    example: String,
    /// Whether the values are free text.
    is_irregular: bool,
}

impl Spelling {
    fn add(&mut self, value: &str) {
        if value.is_empty() || self.is_irregular {
            return;
        }
        match pattern(value) {
            Some(pattern) if self.patterns.contains(&pattern) => {}
            Some(pattern) if self.patterns.len() < MAX_PATTERNS => self.patterns.push(pattern),
            _ => self.is_irregular = true,
        }
        if self.example.is_empty() {
            value.clone_into(&mut self.example);
        }
    }

    fn is_regular(&self) -> bool {
        !self.is_irregular && !self.patterns.is_empty()
    }

    /// Whether all values have a year and a month, or three numbers.
    fn has_dates(&self) -> bool {
        let is_date = |pattern: &String| {
            pattern.matches(['Y', '9']).count() >= 3
                || (pattern.contains('Y') && pattern.matches(['9', 'a']).count() == 2)
        };
        self.patterns.iter().all(is_date)
    }

    fn differs_from(&self, other: &Self) -> bool {
        self.is_regular()
            && other.is_regular()
            && (self.has_dates() || other.has_dates())
            && self.patterns.iter().all(|pattern| !other.patterns.contains(pattern))
    }
}

/// Returns `Y-9-9a9:9` for `2026-03-04T05:06`, and `None` for a value that is no date in any spelling.
fn pattern(value: &str) -> Option<String> {
    if value.len() > MAX_VALUE_BYTES {
        return None;
    }
    let class = |byte: &u8| match byte {
        b'0'..=b'9' => '9',
        _ if byte.is_ascii_alphabetic() || !byte.is_ascii() => 'a',
        _ => char::from(*byte),
    };
    let runs = value.as_bytes().chunk_by(|first, second| class(first) == class(second));
    let symbol = |run: &[u8]| {
        if matches!(run, [b'1', b'9', _, _] | [b'2', b'0', _, _]) { 'Y' } else { class(&run[0]) }
    };
    let pattern: String = runs.map(symbol).collect();
    (pattern.contains(['Y', '9']) && pattern.matches('a').count() <= 2).then_some(pattern)
}

/// Compares the first rows of the first table with some stored records. Errors are left to the passes.
pub(super) fn respelling_notes(
    input: &TypeInput,
    options: &InputOptions,
    newest: &State,
) -> Option<Vec<Message>> {
    let source = input.sources.first().filter(|it| matches!(it.format(), Format::Csv | Format::Tsv))?;
    let table = newest.table(&input.name)?;
    let key = newest.schema().key_names(newest.schema().find_type(&input.name)?);
    let is_in_key = |name: &&str| key.is_empty() || key.iter().any(|own| own == name);
    let column = |name| {
        let mut given = options.columns.iter().filter_map(|given| given.given_to(&input.name, name));
        let is_retyped = given.any(|given| given != (&Type::Text, None));
        let field = input.field_in(newest.schema(), name).filter(|_| !is_retyped)?;
        let stored =
            (field.value_type == Type::Text && field.label.is_none()).then(|| stored(&field, table))?;
        stored.is_regular().then(|| (name, (stored, Spelling::default())))
    };
    let (names, mut spellings): (Vec<_>, Vec<_>) =
        input.stored_texts(Some(newest.schema())).filter(is_in_key).filter_map(column).unzip();
    if names.is_empty() {
        return None;
    }
    first_rows(source, &names, |at, cell| spellings[at].1.add(cell)).ok()?;
    let changed = names.iter().zip(&spellings).filter(|(_, (stored, new))| stored.differs_from(new));
    let notes = changed.map(|(name, (stored, new))| {
        let facts = format!(
            "column {name} changes its spelling: {} has {:?}, but the dataset has values such as {:?}; if they are dates, ",
            source.name(),
            new.example,
            stored.example
        );
        let typed = |to: &str| Advice::ColumnType { column: (*name).to_owned(), to: to.to_owned() };
        Message::new(facts) + typed("date") + " to keep one spelling, or with times, " + typed("timestamp")
    });
    Some(notes.collect())
}

fn stored(field: &FieldReader, table: &Table) -> Spelling {
    let (mut spelling, mut values) = (Spelling::default(), Vec::new());
    for row in table.rows().take(SAMPLE_RECORDS) {
        if spelling.is_irregular || field.read(row, &mut values).is_err() {
            break;
        }
        values.drain(..).filter_map(FieldValue::text).for_each(|text| spelling.add(text));
    }
    spelling
}
