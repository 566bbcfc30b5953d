//! Reads a Parquet file as batches of Arrow, and protects the reader of the `parquet` crate from damaged files and huge values.

mod decoder;
mod deltas;
mod group;
mod pages;
mod schema;
mod shared_file;

use std::fs::File;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};

use arrow_schema::Fields;
use parquet::errors::ParquetError;
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::schema::types::SchemaDescriptor;

use super::columnar::{BatchSink, Heading};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::{Meter, Source};
use decoder::Decoder;
pub(crate) use schema::with_leaves;
use shared_file::SharedFile;

/// A file whose metadata has been read.
pub(super) struct ParquetFile {
    file: SerializedFileReader<SharedFile>,
    /// The schema by which the columns are decoded, and the types of their arrays.
    schema: SchemaDescriptor,
    fields: Fields,
    /// The position of each heading among all columns, which include the omitted ones.
    roots: Vec<usize>,
}

impl ParquetFile {
    pub(super) fn open(source: &Source, file: File) -> Result<(Self, Vec<Heading>), InputError> {
        let unreadable = |error| source.read_error(0, error);
        let file = decode(|| SerializedFileReader::new(SharedFile::new(file))).map_err(unreadable)?;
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

    /// Passes some columns to `sink`, window by window. The next window is decoded meanwhile.
    pub(super) fn read(
        &self,
        selected: &[usize],
        meter: &Meter<'_>,
        sink: &mut BatchSink<'_>,
    ) -> Result<(), InputError> {
        let mut decoder = match Decoder::new(self, selected) {
            Ok(decoder) => decoder,
            Err(error) => return sink(&mut std::iter::once(Err(error))),
        };
        let mut window = decoder.next_window();
        while !window.is_empty() {
            let is_intact = window.iter().all(Result::is_ok);
            let mut batches = window
                .into_iter()
                .map(|read| read.and_then(|(batch, bytes)| meter.advance(bytes).map(|()| batch)));
            let (next, taken) =
                rayon::join(|| is_intact.then(|| decoder.next_window()), || sink(&mut batches));
            taken?;
            window = next.unwrap_or_default();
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
