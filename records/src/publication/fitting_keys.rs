//! Finds the key, or the file of an archive, that the user may have meant when the given key does not fit.

use std::collections::HashSet;

use hollowcast::advice::{Message, Term};
use hollowcast::schema::infer::ObjectShape;
use hollowcast::schema::{Field, Schema, Type};

use super::column::has_member;
use super::types::TypeInput;
use crate::ingest::{Format, Source, first_rows};

/// Number of columns, from the left, that are tried in a key.
const TRIED_COLUMNS: usize = 32;

/// The largest number of columns that advice adds to a key.
const ADDED_COLUMNS: usize = 3;

impl TypeInput {
    /// Extends the key of a new type until it tells the first rows apart. Keys are usually on the left.
    pub(super) fn longer_key(&self, schema: &Schema) -> Option<Term> {
        let source = self.sources.first().filter(|source| !source.expected().has_fields())?;
        let fields = &schema.structure(schema.record_type(schema.find_type(&self.name)?).structure).fields;
        let names: Vec<_> = fields.iter().take(TRIED_COLUMNS).map(Field::shown_name).collect();
        let sample = Sample::of(source, &names)?;
        let given = self.key.iter().map(|column| names.iter().position(|name| name == column));
        let mut key = given.collect::<Option<Vec<_>>>()?;
        let suits = |at: &usize| {
            fields[*at].value_type() == Some(&Type::Text)
                || sample.0[*at].iter().all(|cell| cell.parse::<i64>().is_ok())
        };
        key.extend((0..names.len()).filter(suits));
        for at in (self.key.len()..key.len()).rev() {
            let column = key.remove(at);
            if !sample.is_unique(&key) {
                key.insert(at, column);
            }
        }
        // A key of all columns would leave nothing to look up.
        let is_useful =
            (1..=ADDED_COLUMNS).contains(&(key.len() - self.key.len())) && key.len() < fields.len();
        let columns = key.iter().map(|at| names[*at].to_owned()).collect();
        (is_useful && sample.is_unique(&key)).then_some(Term::Key { type_name: None, columns })
    }

    /// Advises the paths of key columns that are one level down, as in the `properties` of geographic features.
    pub(super) fn nested_key(&self, records: &ObjectShape) -> Option<Message> {
        let path = |column: &String| {
            let nested = records.members().iter().map(|member| format!("{}.{column}", member.name));
            std::iter::once(column.clone()).chain(nested).find(|path| has_member(records, path))
        };
        let columns = self.key.iter().map(path).collect::<Option<Vec<_>>>()?;
        (columns != self.key)
            .then(|| Message::new("; for nested members, write ") + Term::Key { type_name: None, columns })
    }
}

/// Whether the first rows of a table have unique values in the columns of the key.
pub(super) fn fits_key(source: &Source) -> bool {
    let names: Vec<_> = source.expected().key.iter().map(String::as_str).collect();
    Sample::of(source, &names).is_some_and(|sample| sample.is_unique(&(0..names.len()).collect::<Vec<_>>()))
}

/// The first cells of one or more columns.
struct Sample(Vec<Vec<String>>);

impl Sample {
    fn of(source: &Source, names: &[&str]) -> Option<Self> {
        if source.is_json() || source.format() == Format::Parquet || names.is_empty() {
            return None;
        }
        let mut columns = vec![Vec::new(); names.len()];
        first_rows(source, names, |at, cell| columns[at].push(cell.to_owned())).ok()?;
        columns.iter().all(|cells| !cells.is_empty()).then_some(Self(columns))
    }

    fn is_unique(&self, columns: &[usize]) -> bool {
        let mut seen = HashSet::new();
        (0..self.0[0].len())
            .all(|row| seen.insert(columns.iter().map(|at| self.0[*at].get(row)).collect::<Vec<_>>()))
    }
}
