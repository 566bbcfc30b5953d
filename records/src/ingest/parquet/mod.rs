//! Reads Parquet as JSON lines, so that the number of a line is that of its row.
//!
//! The `parquet` crate decodes the columns, and a [`Node`] joins their values to rows. The crate's own rows lose nanoseconds and time zones, and its reader
//! for Arrow needs six more crates.

mod column;
mod deltas;
mod meaning;
mod node;
mod pages;

use std::fs::File;
use std::io::{self, Cursor, Read};
use std::panic::{AssertUnwindSafe, catch_unwind};

use parquet::basic::Compression;
use parquet::column::reader::get_column_reader;
use parquet::errors::ParquetError;
use parquet::file::reader::{FileReader, SerializedFileReader};

use super::source::Meter;
use column::Column;
use node::Node;
use pages::CheckedPages;

/// The rows of a file as JSON lines.
pub(super) struct ParquetLines<'a> {
    file: SerializedFileReader<File>,
    meter: Meter<'a>,
    only_types: bool,
    root: Node,
    next_group: usize,
    /// The columns of the current row group.
    columns: Vec<Column>,
    /// Rows and stored bytes that remain in the row group.
    rows_left: u64,
    bytes_left: u64,
    lines: Cursor<Vec<u8>>,
}

/// Number of rows that are decoded at a time.
const BATCH: u64 = 1024;

impl<'a> ParquetLines<'a> {
    /// Reads the metadata. With `only_types`, all floats are `0.0`, because JSON has only strings for NaN and infinities.
    pub(super) fn open(file: File, meter: Meter<'a>, only_types: bool) -> io::Result<Self> {
        let file = decode(|| SerializedFileReader::new(file))?;
        let root = Node::root(file.metadata().file_metadata().schema())?;
        let (columns, lines) = Default::default();
        Ok(Self { file, meter, only_types, root, next_group: 0, columns, rows_left: 0, bytes_left: 0, lines })
    }

    fn open_group(&mut self) -> io::Result<()> {
        let group = decode(|| self.file.get_row_group(self.next_group))?;
        self.columns.clear();
        for (index, chunk) in group.metadata().columns().iter().enumerate() {
            if matches!(chunk.compression(), Compression::BROTLI(_) | Compression::LZO) {
                return Err(io::Error::other(
                    "Brotli and LZO are not supported: compress with Snappy, zstd, gzip or LZ4",
                ));
            }
            let pages = decode(|| group.get_column_page_reader(index))?;
            let pages = CheckedPages { pages, column: chunk.column_descr_ptr() };
            let reader = get_column_reader(chunk.column_descr_ptr(), Box::new(pages));
            self.columns.push(Column::new(chunk.column_descr_ptr(), reader, self.only_types)?);
            self.bytes_left = self.bytes_left.saturating_add_signed(chunk.compressed_size());
        }
        self.rows_left = u64::try_from(group.metadata().num_rows()).map_err(damaged)?;
        self.next_group += 1;
        Ok(())
    }

    /// Replaces the lines by those of the next rows of the group.
    fn read_batch(&mut self) -> io::Result<()> {
        let rows = self.rows_left.min(BATCH);
        let bytes = self.bytes_left / self.rows_left.div_ceil(BATCH);
        self.meter.advance(bytes)?;
        (self.rows_left, self.bytes_left) = (self.rows_left - rows, self.bytes_left - bytes);
        self.columns.iter_mut().try_for_each(|column| column.read(rows as usize))?;
        self.lines.set_position(0);
        let lines = self.lines.get_mut();
        lines.clear();
        for _ in 0..rows {
            self.root.write(&mut self.columns, lines)?;
            lines.push(b'\n');
        }
        Ok(())
    }
}

impl Read for ParquetLines<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.lines.position() == self.lines.get_ref().len() as u64 {
            match self.rows_left {
                0 if self.next_group == self.file.num_row_groups() => break,
                0 => self.open_group()?,
                _ => self.read_batch()?,
            }
        }
        self.lines.read(buffer)
    }
}

/// Calls the `parquet` crate, which may panic on a damaged file.
fn decode<T>(call: impl FnOnce() -> Result<T, ParquetError>) -> io::Result<T> {
    catch_unwind(AssertUnwindSafe(call)).map_err(|_| damaged("the decoder failed"))?.map_err(damaged)
}

fn damaged(reason: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("damaged or incomplete Parquet data ({reason}); create the file again"))
}

fn unsupported(column: &str, found: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("column {column} has {found}: cast the column to a string, or leave it out"))
}
