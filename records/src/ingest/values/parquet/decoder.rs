//! Decodes the columns and row groups of a file in parallel, and keeps the order of the rows.

use std::io;

use arrow_array::RecordBatch;
use parquet::arrow::arrow_reader::ParquetRecordBatchReader;
use parquet::arrow::{FieldLevels, ProjectionMask, parquet_to_arrow_field_levels};
use parquet::file::reader::FileReader;
use rayon::prelude::*;

use super::group::{BATCH_BYTES, Group};
use super::{ParquetFile, damaged, decode};
use crate::ingest::values::columnar::Batch;

/// The most readers of a row group. More columns share them, because each reader walks the whole schema.
const MAX_READERS: usize = 32;
/// The most batches for each thread in a window.
const MAX_BATCHES: u64 = 16;

/// Consecutive batches, each with its share of the bytes in the file. Those after an error have no meaning.
pub(super) type Window = Vec<io::Result<(Batch, u64)>>;

/// Decodes a file window by window.
pub(super) struct Decoder<'a> {
    file: &'a ParquetFile,
    mask: ProjectionMask,
    /// The columns of each reader.
    levels: Vec<FieldLevels>,
    next_group: usize,
    /// The row group in which the last window has ended.
    unfinished: Option<OpenGroup<'a>>,
}

struct OpenGroup<'a> {
    group: Group<'a>,
    readers: Vec<Option<ParquetRecordBatchReader>>,
    batch_rows: u64,
    batch_bytes: u64,
    rows_left: u64,
    stored_bytes_left: u64,
}

impl<'a> Decoder<'a> {
    /// Prepares to read the `selected` columns, which are in ascending order.
    pub(super) fn new(file: &'a ParquetFile, selected: &[usize]) -> io::Result<Self> {
        let mask =
            |columns: &[usize]| ProjectionMask::roots(&file.schema, columns.iter().map(|at| file.roots[*at]));
        let levels = selected.chunks(selected.len().div_ceil(MAX_READERS).max(1)).map(|columns| {
            decode(|| parquet_to_arrow_field_levels(&file.schema, mask(columns), Some(&file.fields)))
        });
        let levels = levels.collect::<io::Result<_>>()?;
        Ok(Self { file, mask: mask(selected), levels, next_group: 0, unfinished: None })
    }

    /// Decodes about [`BATCH_BYTES`] for each thread. The window is empty at the end of the file.
    pub(super) fn next_window(&mut self) -> Window {
        let (mut room, mut groups, mut failure) =
            (BATCH_BYTES * rayon::current_num_threads() as u64, Vec::new(), None);
        while room > 0 {
            let next = self.next_group().map_err(|error| failure = Some(error));
            let Ok(Some(open)) = next else { break };
            let batches = room.div_ceil(open.batch_bytes).min(open.rows_left.div_ceil(open.batch_rows));
            room = room.saturating_sub(batches * open.batch_bytes);
            groups.push((open, batches));
        }
        let decoded =
            groups.par_iter_mut().flat_map_iter(|(open, batches)| open.read(&self.levels, *batches));
        let mut window: Window = decoded.collect();
        window.extend(failure.map(Err));
        self.unfinished = groups.pop().map(|(open, _)| open).filter(|open| open.rows_left > 0);
        window
    }

    /// Returns the next row group that has rows left.
    fn next_group(&mut self) -> io::Result<Option<OpenGroup<'a>>> {
        while self.unfinished.is_none() && self.next_group < self.file.file.num_row_groups() {
            let group = Group { file: &self.file.file, index: self.next_group };
            self.next_group += 1;
            let rows_left = u64::try_from(group.description().num_rows()).map_err(damaged)?;
            if rows_left > 0 {
                let (batch_rows, batch_bytes) = group.batch_size(&self.mask)?;
                self.unfinished = Some(OpenGroup {
                    readers: self.levels.iter().map(|_| None).collect(),
                    batch_rows,
                    batch_bytes: batch_bytes.max(BATCH_BYTES / MAX_BATCHES),
                    rows_left,
                    stored_bytes_left: group.stored_bytes(),
                    group,
                });
            }
        }
        Ok(self.unfinished.take())
    }
}

impl OpenGroup<'_> {
    fn read(&mut self, levels: &[FieldLevels], batches: u64) -> Window {
        let (group, batch_rows) = (&self.group, self.batch_rows as usize);
        let is_finished = batches * self.batch_rows >= self.rows_left;
        let parts = self.readers.par_iter_mut().zip(levels).with_max_len(1).map(|(kept, levels)| {
            let mut parts = Vec::new();
            let read = decode(|| {
                let mut reader = match kept.take() {
                    Some(reader) => reader,
                    None => {
                        ParquetRecordBatchReader::try_new_with_row_groups(levels, group, batch_rows, None)?
                    }
                };
                for part in reader.by_ref().take(batches as usize) {
                    parts.push(Ok(part?));
                }
                *kept = (!is_finished).then_some(reader);
                Ok(())
            });
            parts.extend(read.err().map(Err));
            parts.into_iter()
        });
        let mut parts: Vec<_> = parts.collect();
        (0..batches).map(|_| self.join(parts.iter_mut().map(Iterator::next))).collect()
    }

    /// Makes the next batch of a part from each reader.
    fn join(
        &mut self,
        parts: impl Iterator<Item = Option<io::Result<RecordBatch>>>,
    ) -> io::Result<(Batch, u64)> {
        let rows = self.batch_rows.min(self.rows_left);
        let stored_bytes = self.stored_bytes_left / self.rows_left.div_ceil(rows);
        self.rows_left -= rows;
        self.stored_bytes_left -= stored_bytes;
        let mut batch = Batch { rows: rows as usize, columns: Vec::new() };
        for part in parts {
            let part = part.transpose()?.filter(|part| part.num_rows() == batch.rows);
            let part = part.ok_or_else(|| damaged("a column has a wrong number of rows"))?;
            batch.columns.extend_from_slice(part.columns());
        }
        Ok((batch, stored_bytes))
    }
}
