//! Reads a Parquet file as batches of Arrow, and protects the reader of the `parquet` crate from damaged files and huge values.

mod deltas;
mod group;
mod pages;
mod schema;

use std::fs::File;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};

use arrow_array::RecordBatch;
use arrow_schema::Fields;
use parquet::arrow::arrow_reader::ParquetRecordBatchReader;
use parquet::arrow::{FieldLevels, ProjectionMask, parquet_to_arrow_field_levels};
use parquet::errors::ParquetError;
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::schema::types::SchemaDescriptor;

use super::columnar::{Batches, Heading};
use super::source::Meter;
use super::{InputError, Source};
use group::Group;
pub(crate) use schema::with_leaves;

/// A file whose metadata has been read.
pub(super) struct ParquetFile {
    file: SerializedFileReader<File>,
    /// The schema by which the columns are decoded, and the types of their arrays.
    schema: SchemaDescriptor,
    fields: Fields,
    /// The position of each heading among all columns, which include the omitted ones.
    roots: Vec<usize>,
}

impl ParquetFile {
    pub(super) fn open(source: &Source, file: File) -> Result<(Self, Vec<Heading>), InputError> {
        let unreadable = |error| source.read_error(0, error);
        let file = decode(|| SerializedFileReader::new(file)).map_err(unreadable)?;
        let (schema, fields) = schema::read(file.metadata().file_metadata()).map_err(unreadable)?;
        let (roots, headings) = schema::headings(source, file.metadata().file_metadata(), &fields)?;
        Ok((Self { file, schema, fields, roots }, headings))
    }

    pub(super) fn rows(&self) -> u64 {
        let groups = self.file.metadata().row_groups().iter();
        // A damaged file can claim any number, and the numbers of files are added up.
        groups.map(|group| group.num_rows().clamp(0, u32::MAX.into()) as u64).sum()
    }

    /// Returns the name of an index of consecutive numbers, which pandas describes in the metadata instead of writing a column.
    pub(super) fn hidden_index(&self) -> Option<String> {
        let entries = self.file.metadata().file_metadata().key_value_metadata()?;
        let pandas = entries.iter().find(|entry| entry.key == "pandas")?.value.as_ref()?;
        let pandas: serde_json::Value = serde_json::from_str(pandas).ok()?;
        let range = pandas["index_columns"].as_array()?.iter().find(|index| index["kind"] == "range")?;
        range["name"].as_str().map(str::to_owned)
    }

    /// Reads some columns.
    pub(super) fn batches<'a>(&'a self, selected: &[usize], meter: Meter<'a>) -> io::Result<Batches<'a>> {
        let mask = ProjectionMask::roots(&self.schema, selected.iter().map(|at| self.roots[*at]));
        let levels =
            decode(|| parquet_to_arrow_field_levels(&self.schema, mask.clone(), Some(&self.fields)))?;
        let mut reader = BatchReader {
            file: &self.file,
            mask,
            levels,
            meter,
            next_group: 0,
            group: None,
            rows_left: 0,
            bytes_left: 0,
        };
        Ok(Box::new(move || reader.next()))
    }
}

struct BatchReader<'a> {
    file: &'a SerializedFileReader<File>,
    mask: ProjectionMask,
    levels: FieldLevels,
    meter: Meter<'a>,
    next_group: usize,
    group: Option<ParquetRecordBatchReader>,
    /// Rows and stored bytes that remain in the row group.
    rows_left: u64,
    bytes_left: u64,
}

impl BatchReader<'_> {
    fn next(&mut self) -> io::Result<Option<RecordBatch>> {
        while self.rows_left == 0 {
            if self.next_group == self.file.num_row_groups() {
                return Ok(None);
            }
            self.open_group()?;
        }
        let group = self.group.as_mut().expect("a row group is open");
        let batch = decode(|| Ok(group.next().transpose()?))?;
        let batch = batch.filter(|batch| (1..=self.rows_left).contains(&(batch.num_rows() as u64)));
        let batch = batch.ok_or_else(|| damaged("a column has a wrong number of rows"))?;
        let rows = batch.num_rows() as u64;
        let bytes = self.bytes_left / self.rows_left.div_ceil(rows);
        self.meter.advance(bytes)?;
        (self.rows_left, self.bytes_left) = (self.rows_left - rows, self.bytes_left - bytes);
        Ok(Some(batch))
    }

    fn open_group(&mut self) -> io::Result<()> {
        let group = Group { file: self.file, index: self.next_group };
        self.next_group += 1;
        self.rows_left = u64::try_from(group.description().num_rows()).map_err(damaged)?;
        let columns = group.description().columns().iter();
        self.bytes_left =
            columns.fold(0_u64, |sum, column| sum.saturating_add_signed(column.compressed_size()));
        self.group = None;
        if self.rows_left > 0 {
            let rows = group.batch_rows(&self.mask)?;
            self.group = Some(decode(|| {
                ParquetRecordBatchReader::try_new_with_row_groups(&self.levels, &group, rows, None)
            })?);
        }
        Ok(())
    }
}

/// Calls the `parquet` crate, which may panic on a damaged file.
fn decode<T>(call: impl FnOnce() -> Result<T, ParquetError>) -> io::Result<T> {
    let error = match catch_unwind(AssertUnwindSafe(call)).map_err(|_| damaged("the decoder failed"))? {
        Ok(decoded) => return Ok(decoded),
        Err(error) => error.to_string(),
    };
    // The reader passes errors on as text, with a prefix for each layer. Those that begin with a column are our limits.
    match error.rsplit("Parquet error: ").next().unwrap_or(&error) {
        limit if limit.starts_with("column ") => Err(io::Error::other(limit)),
        // DuckDB computes the differences of 32-bit integers in 64 bits.
        reason if reason.contains("'min_delta' too large") => Err(io::Error::other(
            "a column has a damaged or unsupported delta encoding; in DuckDB, write the file with PARQUET_VERSION v1",
        )),
        reason => Err(damaged(reason)),
    }
}

fn damaged(reason: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("damaged or incomplete Parquet data ({reason}); create the file again"))
}
