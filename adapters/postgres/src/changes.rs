//! Applies streamed changes to the newest version.

use std::collections::HashMap;

use hollowcast::internal::wire::RecordBuilder;
use hollowcast::producer::ChangeWriter;
use hollowcast::{Error, ErrorKind, Result, State};
use hollowcast_runtime::feed::CopyAgain;
use pg_walstream::ColumnData;

use crate::encoder::{Cell, Encoder};

/// An inserted, updated or deleted row. Each row has a value for each column.
pub struct Change {
    /// The index of the table in the catalogue.
    pub(crate) table: usize,
    /// At least the old key, if the row was deleted, or if its key has changed or is stored out of line.
    pub(crate) old: Option<Box<[ColumnData]>>,
    pub(crate) new: Option<Box<[ColumnData]>>,
}

impl Change {
    /// Returns the memory that it takes.
    pub(crate) fn bytes(&self) -> usize {
        let values = self.old.iter().chain(&self.new).flatten();
        size_of::<Self>()
            + values.map(|value| size_of::<ColumnData>() + value.as_bytes().len()).sum::<usize>()
    }
}

/// The last state of each changed row, by table and key; `None` if it is deleted.
///
/// Only these are encoded, so a value that does not fit its field does no harm once it is overwritten.
struct Rows<'c> {
    parent: &'c State,
    rows: HashMap<(usize, Vec<u8>), Option<Vec<Cell<'c>>>>,
    builder: RecordBuilder,
}

/// Writes changes, for whose tables `encoders` are.
pub(crate) fn write(writer: &ChangeWriter, encoders: &[Encoder], changes: &[Change]) -> Result<()> {
    let rows = HashMap::with_capacity(changes.len());
    let mut rows = Rows { parent: writer.parent(), rows, builder: RecordBuilder::new() };
    changes.iter().try_for_each(|change| rows.apply(&encoders[change.table], change))?;
    let Rows { rows, mut builder, .. } = rows;
    let types =
        encoders.iter().map(|encoder| writer.type_index(&encoder.type_name)).collect::<Result<Vec<_>>>()?;
    // Deletions come first, because two spellings may be the same key, such as 1.0 and 1.00.
    for (table, key) in rows.iter().filter(|(_, row)| row.is_none()).map(|(place, _)| place) {
        writer.delete_bytes(types[*table], key)?;
    }
    for ((table, _), row) in &rows {
        let Some(row) = row else { continue };
        encoders[*table].encode(&mut builder, |at| row[at])?;
        let written = writer.upsert_words(types[*table], builder.words());
        written.map_err(|error| encoders[*table].refused(error, &|at| row[at]))?;
    }
    Ok(())
}

impl<'c> Rows<'c> {
    fn apply(&mut self, encoder: &Encoder, Change { table, old, new }: &'c Change) -> Result<()> {
        let Some(identity) = old.as_ref().or(new.as_ref()) else { return Ok(()) };
        if encoder.key.iter().any(|at| !identity[*at].is_text()) {
            return Err(copy_again(format!("a change of {} lacks its key", encoder.table)));
        }
        let before = (*table, encoder.key_bytes(&mut self.builder, |at| cell(&identity[at]))?);
        let Some(new) = new else {
            self.rows.insert(before, None);
            return Ok(());
        };
        let complete = |(at, value): (usize, &'c ColumnData)| match value.is_unchanged() {
            false => Ok(cell(value)),
            true if identity[at].is_text() => Ok(cell(&identity[at])),
            true => self.unchanged(encoder, &before, at),
        };
        let row = new.iter().enumerate().map(complete).collect::<Result<Vec<_>>>()?;
        if old.is_some() {
            self.rows.insert(before, None);
            self.rows.insert((*table, encoder.key_bytes(&mut self.builder, |at| row[at])?), Some(row));
        } else {
            self.rows.insert(before, Some(row));
        }
        Ok(())
    }

    /// Finds a large value, which the stream leaves out if it has not changed (TOAST).
    fn unchanged(&self, encoder: &Encoder, place: &(usize, Vec<u8>), at: usize) -> Result<Cell<'c>> {
        let targets = || encoder.targets.iter().filter(|target| target.column_index == at);
        let Some(target) = targets().next() else { return Ok(Cell::Null) };
        let found = match self.rows.get(place) {
            Some(pending) => pending.as_ref().map(|row| row[at]),
            None if targets().all(|target| target.kind.is_pointer()) => {
                let record =
                    self.parent.table(&encoder.type_name).and_then(|table| table.get_bytes(&place.1));
                record.map(|record| Cell::Kept(record.reader()))
            }
            None => None,
        };
        // So it is with a row that enters the row filter of the publication.
        let (table, column) = (&encoder.table, &target.column);
        found.ok_or_else(|| {
            copy_again(format!("the stream leaves out a large value in column {column} of {table}"))
        })
    }
}

fn cell(value: &ColumnData) -> Cell<'_> {
    if value.is_null() { Cell::Null } else { Cell::Text(value.as_bytes()) }
}

fn copy_again(reason: String) -> Error {
    Error::new(ErrorKind::Unavailable, CopyAgain(reason))
}
