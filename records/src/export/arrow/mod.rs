//! Copies records into batches of Arrow. The label of a field gives its column the type that it stands for.

mod column;
mod conversion;
mod member;

use arrow_array::{RecordBatch, StructArray};
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{StructReader, gather};
use hollowcast::schema::Logical;
use hollowcast::state::Row;
use hollowcast::{Error, ErrorKind, Result};

use super::Exporter;
use crate::{RecordKey, record_json};
use column::{Column, Layout};

/// The number of records that stay in the processor's cache while their columns are read.
const CACHED_RECORDS: usize = 128;

/// The reader of the batches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Receiver<'s> {
    /// A data frame gets offsets of 64 bits.
    Frame,
    /// Parquet has no times in seconds. The fields with these very labels get microseconds instead of nanoseconds.
    #[cfg_attr(not(feature = "parquet"), allow(dead_code))]
    Parquet(&'s [&'s Logical]),
}

impl Exporter<'_> {
    /// Returns the fields at `positions` as at least one batch. This is for the Python package, and changes with the version of Arrow.
    #[doc(hidden)]
    pub fn arrow_batches(&self, positions: &[usize], rows: &[Row<'_>]) -> Result<Vec<RecordBatch>> {
        self.batches(Receiver::Frame, positions, rows)
    }

    /// After an error, the halves are converted one by one. That finds the record to name, and splits a batch that is too large for its offsets.
    pub(super) fn batches(
        &self,
        receiver: Receiver<'_>,
        positions: &[usize],
        rows: &[Row<'_>],
    ) -> Result<Vec<RecordBatch>> {
        match (self.batch(receiver, positions, rows), rows) {
            (Ok(batch), _) => Ok(vec![batch]),
            (Err(error), [row]) if error.kind() == ErrorKind::Invalid => {
                let record = record_json(self.schema, &self.printer, self.name, *row)?;
                let key = RecordKey::of(self.schema, self.name, &record).shown();
                let problem =
                    format!("{} {key}: {error}; correct the record, or export JSON lines or CSV", self.name);
                Err(Error::new(ErrorKind::Invalid, problem))
            }
            (Err(error), [] | [_]) => Err(error),
            (Err(_), _) => {
                let (first, second) = rows.split_at(rows.len() / 2);
                Ok([self.batches(receiver, positions, first)?, self.batches(receiver, positions, second)?]
                    .concat())
            }
        }
    }

    fn batch(&self, receiver: Receiver<'_>, positions: &[usize], rows: &[Row<'_>]) -> Result<RecordBatch> {
        let fields: Vec<_> =
            positions.iter().map(|at| &self.schema.structure(self.structure).fields[*at]).collect();
        let layout = Layout { schema: self.schema, printer: &self.printer, receiver };
        // Packed records are copied, one after the other, so that their plain rows are not needed.
        let (mut words, mut messages) = (Vec::new(), Vec::new());
        let mut column = Column::of_struct(layout, &fields, &[self.structure]);
        if rows.iter().any(Row::lacks_plain_form) {
            for row in rows {
                let start = words.len();
                row.with_record(|record| gather(record.undamaged()?, &mut words))?;
                messages.push(start..words.len());
            }
            for messages in messages.chunks(CACHED_RECORDS) {
                let records = messages.iter().map(|at| StructReader::root(&words[at.clone()]).map(Some));
                column.push_structs(&records.collect::<Result<Vec<_>, _>>()?)?;
            }
        } else {
            for rows in rows.chunks(CACHED_RECORDS) {
                column.push_structs(&rows.iter().map(|row| Some(row.reader())).collect::<Vec<_>>())?;
            }
        }
        Ok(StructArray::from(column.finish()?).into())
    }
}

fn unfit(problem: impl ToString) -> Error {
    Error::new(ErrorKind::Invalid, problem.to_string())
}
