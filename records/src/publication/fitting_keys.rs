//! Finds the key, or the file of an archive, that the user may have meant when the given key does not fit.

use std::collections::HashSet;

use hollowcast::advice::{Message, Term};
use hollowcast::schema::infer::ObjectShape;

use super::column::has_member;
use super::types::TypeInput;
use crate::ingest::{Format, Source, first_rows};

impl TypeInput {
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
    if source.is_json() || source.format() == Format::Parquet || names.is_empty() {
        return false;
    }
    let (mut columns, mut seen) = (vec![Vec::new(); names.len()], HashSet::new());
    first_rows(source, &names, |at, cell| columns[at].push(cell.to_owned())).is_ok()
        && columns.iter().all(|cells| !cells.is_empty())
        && (0..columns[0].len())
            .all(|row| seen.insert(columns.iter().map(|cells| cells.get(row).cloned()).collect::<Vec<_>>()))
}
