//! Notices a column of texts whose spelling differs from the stored one in all records, as after a spreadsheet has saved the file.

use std::sync::Mutex;

use hollowcast::advice::Message;
use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{KeyPlan, StructReader};
use hollowcast::schema::{Field, Schema, StructIndex, Type};
use hollowcast::{Error, ErrorKind, State};

use super::remedies::{pattern_advice, usual_patterns};
use super::types::TypeInput;
use super::{Content, InputOptions};
use crate::ingest::{Delivery, Format, deliver};

/// The number of records that are compared, from the beginning of the files.
const RECORDS: usize = 100;

/// Longer texts are prose, not dates or codes.
const MAX_BYTES: usize = 48;

/// The stored and the new texts of a column.
struct Pairs<'s> {
    fields: (&'s Field, &'s Field),
    texts: Vec<(String, String)>,
}

impl TypeInput {
    /// Compares the first records of the files, which have `schema`, with those of `newest`.
    pub(super) fn respelled_columns(
        &self,
        options: &InputOptions,
        schema: &Schema,
        newest: &State,
    ) -> Option<Vec<Message>> {
        let (old_schema, table, index) =
            (newest.schema(), newest.table(&self.name)?, schema.find_type(&self.name)?);
        let old = old_schema.record_type(old_schema.find_type(&self.name)?).structure;
        let new = schema.record_type(index).structure;
        let (key, keys) = (schema.key_names(index), KeyPlan::new(schema, index));
        let stored: std::collections::HashMap<_, _> =
            plain_texts(old_schema, old).map(|field| (field.shown_name(), field)).collect();
        let fields =
            plain_texts(schema, new).filter(|field| key.iter().all(|name| name != field.shown_name()));
        let fields = fields.filter_map(|field| Some((*stored.get(field.shown_name())?, field)));
        let columns: Vec<_> = fields.map(|fields| Pairs { fields, texts: Vec::new() }).collect();
        let has_types = self.sources.iter().any(|source| source.format() == Format::Parquet);
        if columns.is_empty() || keys.is_keyless() || table.keys().kinds() != keys.kinds() || has_types {
            return None;
        }
        let found = Mutex::new((0, columns));
        let compare = |words: &[u64]| {
            let (count, columns) = &mut *found.lock().expect("no thread panics");
            *count += 1;
            if *count > RECORDS {
                return Err(Error::new(ErrorKind::Cancelled, "enough records were compared"));
            }
            let (record, mut key) = (StructReader::root(words)?, Vec::new());
            keys.write_bytes(record, &mut key)?;
            if let Some(row) = table.get_bytes(&key) {
                row.with_whole(|stored| {
                    let records = (
                        DynamicStruct::new(old_schema, old, stored),
                        DynamicStruct::new(schema, new, record),
                    );
                    columns.iter_mut().for_each(|column| column.add(records));
                });
            }
            Ok(())
        };
        // The second pass reports errors.
        let _ = deliver(
            &self.sources,
            schema,
            index,
            Delivery::InOrder,
            options.encode_options(),
            &|_| {},
            &compare,
        );
        // A few changes are corrections.
        let least = table.len().min(if options.content == Content::Complete { 2 } else { 10 }) as usize;
        let columns = found.into_inner().expect("no thread panics").1;
        Some(columns.iter().filter_map(|column| column.note(&self.name, least)).collect())
    }
}

fn plain_texts(schema: &Schema, structure: StructIndex) -> impl Iterator<Item = &Field> {
    let definition = schema.structure(structure);
    definition.fields.iter().filter(move |field| {
        field.value_type() == Some(&Type::Text)
            && field.discriminant.is_none()
            && schema.logical(definition, field).is_none()
    })
}

impl<'s> Pairs<'s> {
    fn add<'r>(&mut self, (old, new): (DynamicStruct<'r>, DynamicStruct<'r>))
    where
        's: 'r,
    {
        if let (Ok(DynamicValue::Text(old)), Ok(DynamicValue::Text(new))) =
            (old.value(self.fields.0), new.value(self.fields.1))
            && (1..=MAX_BYTES).contains(&old.len())
            && (1..=MAX_BYTES).contains(&new.len())
        {
            self.texts.push((old.to_owned(), new.to_owned()));
        }
    }

    fn note(&self, type_name: &str, least: usize) -> Option<Message> {
        let (old, new) =
            self.lost_zeros().or_else(|| self.respelled()).filter(|_| self.texts.len() >= least)?;
        let column = self.fields.1.shown_name();
        let facts = Message::new(format!(
            "column {column} of {type_name} changes its spelling: {old:?} becomes {new:?}; \
             if a spreadsheet has saved the file, export it again from its source"
        ));
        let mut patterns = usual_patterns(new);
        patterns.retain(|(_, pattern)| self.texts.iter().all(|(_, new)| pattern.plain(new).is_ok()));
        // A pattern that gives other dates than the stored ones is only named as one of two readings.
        let restores =
            patterns.iter().any(|(_, pattern)| pattern.plain(new).is_ok_and(|plain| plain == *old));
        Some(match pattern_advice(column, patterns).filter(|_| restores) {
            Some(advice) => facts + "; if the new spelling is intended" + advice,
            None => facts,
        })
    }

    /// Returns an example if all codes that had zeros at their beginning have lost them.
    fn lost_zeros(&self) -> Option<&(String, String)> {
        let is_padded = |(old, _): &&(String, String)| {
            old.len() > 1 && old.starts_with('0') && old.bytes().all(|it| it.is_ascii_digit())
        };
        let mut padded = self.texts.iter().filter(is_padded);
        padded.clone().next().filter(|_| {
            padded.all(|(old, new)| {
                new.len() < old.len() && old.trim_start_matches('0') == new.trim_start_matches('0')
            })
        })
    }

    /// Returns an example if nearly all texts say the same in another way.
    fn respelled(&self) -> Option<&(String, String)> {
        let (old, new) = self.texts.first()?;
        let (old_form, new_form) = (form(old), form(new));
        let has_new_form =
            self.texts.len() > 1 && old_form != new_form && old_form.contains('9') && new_form.contains('9');
        let is_respelled = |(old, new): &&(String, String)| {
            old != new
                && (old.trim().to_lowercase() == new.trim().to_lowercase()
                    || (!numbers(old).is_empty()
                        && numbers(old) == numbers(new)
                        && letters(old) == letters(new))
                    || (has_new_form && form(old) == old_form && form(new) == new_form))
        };
        let mut respelled = self.texts.iter().filter(is_respelled);
        (5 * respelled.clone().count() >= 4 * self.texts.len()).then(|| respelled.next())?
    }
}

/// Returns a text with `9` for each number and `a` for each word.
fn form(text: &str) -> String {
    let class = |it: char| {
        if it.is_ascii_digit() {
            '9'
        } else if it.is_alphabetic() {
            'a'
        } else {
            it
        }
    };
    let mut form: Vec<_> = text.chars().map(class).collect();
    form.dedup();
    form.into_iter().collect()
}

/// Returns the numbers in a text other than 0, sorted and without leading zeros.
fn numbers(text: &str) -> Vec<&str> {
    let numbers = text.split(|it: char| !it.is_ascii_digit()).map(|number| number.trim_start_matches('0'));
    let mut numbers: Vec<_> = numbers.filter(|number| !number.is_empty()).collect();
    numbers.sort_unstable();
    numbers
}

fn letters(text: &str) -> String {
    text.chars().filter(|it| it.is_alphabetic()).collect()
}
