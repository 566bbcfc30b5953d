//! A row group: its limits, and its checked pages.

use std::io;

use hollowcast::internal::wire::MAX_VALUE_BYTES;
use parquet::arrow::ProjectionMask;
use parquet::arrow::arrow_reader::RowGroups;
use parquet::basic::{Compression, Encoding};
use parquet::column::page::{PageIterator, PageReader};
use parquet::errors::Result;
use parquet::file::metadata::{ColumnChunkMetaData, ParquetMetaData, RowGroupMetaData};
use parquet::file::reader::{FileReader, SerializedFileReader};

use super::pages::CheckedPages;
use super::shared_file::SharedFile;
use crate::ingest::values::columnar::BATCH_ROWS;

/// The size that the arrays of a batch should have. There are two for each thread: one is decoded while the other is converted.
pub(super) const BATCH_BYTES: u64 = 4 << 20;
/// The size of a decoded value without its bytes, and with its levels.
const ENTRY_BYTES: u64 = 20;
/// More than the headers of pages add to a value.
const HEADER_BYTES: u64 = 64 << 10;
/// A column up to this size is read without asking for the memory first.
const SMALL_COLUMN_BYTES: u64 = 128 << 20;
/// No codec shrinks its input by more.
const MAX_COMPRESSION: u64 = 1 << 16;

pub(super) struct Group<'a> {
    pub(super) file: &'a SerializedFileReader<SharedFile>,
    pub(super) index: usize,
}

impl Group<'_> {
    pub(super) fn description(&self) -> &RowGroupMetaData {
        self.file.metadata().row_group(self.index)
    }

    pub(super) fn stored_bytes(&self) -> u64 {
        let columns = self.description().columns().iter();
        columns.fold(0_u64, |sum, column| sum.saturating_add_signed(column.compressed_size()))
    }

    /// Returns the number of rows to decode at a time, and their bytes. Refuses a group that cannot be read, before any page is decompressed.
    pub(super) fn batch_size(&self, mask: &ProjectionMask) -> io::Result<(u64, u64)> {
        let (rows, mut bytes) = (self.description().num_rows().max(1) as u64, 0_u64);
        for (_, chunk) in
            self.description().columns().iter().enumerate().filter(|(at, _)| mask.leaf_included(*at))
        {
            bytes = bytes.saturating_add(decoded_bytes(chunk, rows)?);
        }
        let row_bytes = bytes.div_ceil(rows).max(1);
        let batch_rows = (BATCH_BYTES / row_bytes).clamp(1, BATCH_ROWS as u64);
        Ok((batch_rows, batch_rows.min(rows) * row_bytes))
    }
}

/// Estimates the size of the array of a column. Values from a dictionary are not copied.
fn decoded_bytes(chunk: &ColumnChunkMetaData, rows: u64) -> io::Result<u64> {
    let refused =
        |problem: String| Err(io::Error::other(format!("column {} {problem}", chunk.column_path().string())));
    if chunk.compression() == Compression::LZO {
        return Err(io::Error::other(
            "LZO is not supported: compress with Snappy, zstd, gzip, Brotli or LZ4",
        ));
    }
    let (plain, entries) =
        (chunk.uncompressed_size().max(0) as u64, rows.max(chunk.num_values().max(0) as u64));
    let (width, limit) = (chunk.column_descr().type_length().max(0) as u64, u64::from(MAX_VALUE_BYTES));
    if plain / entries > limit + HEADER_BYTES || width > limit {
        return refused(format!(
            "has a value that exceeds {} MiB: store it elsewhere and keep its name here",
            limit >> 20
        ));
    }
    // One page may hold the whole column, and the decoder aborts the process if it gets no memory for a page.
    let is_plausible = plain / MAX_COMPRESSION <= chunk.compressed_size() as u64;
    if plain > SMALL_COLUMN_BYTES
        && is_plausible
        && Vec::<u8>::new().try_reserve_exact(plain as usize).is_err()
    {
        return refused(format!(
            "has {plain} bytes in one row group, which do not fit into memory: write smaller row groups, and no value that exceeds {} MiB",
            limit >> 20
        ));
    }
    // In this encoding, a few bytes repeat the previous value. The worst case counts a sixteenth, because it is rare.
    let repeated = match chunk.encodings().any(|encoding| encoding == Encoding::DELTA_BYTE_ARRAY) {
        true if width == 0 => match chunk.unencoded_byte_array_data_bytes() {
            Some(bytes) => bytes.max(0) as u64,
            None => entries.saturating_mul(plain.min(limit) / 16),
        },
        _ => 0,
    };
    Ok(entries.saturating_mul(ENTRY_BYTES + width).saturating_add(plain).saturating_add(repeated))
}

impl RowGroups for Group<'_> {
    fn num_rows(&self) -> usize {
        self.description().num_rows() as usize
    }

    fn column_chunks(&self, column: usize) -> Result<Box<dyn PageIterator>> {
        let pages = self.file.get_row_group(self.index)?.get_column_page_reader(column)?;
        let column = self.description().column(column).column_descr_ptr();
        Ok(Box::new(OnlyChunk(Some(Box::new(CheckedPages { pages, column, row_entries: 0 })))))
    }

    fn row_groups(&self) -> Box<dyn Iterator<Item = &RowGroupMetaData> + '_> {
        Box::new(std::iter::once(self.description()))
    }

    fn metadata(&self) -> &ParquetMetaData {
        self.file.metadata()
    }
}

/// The pages that a column has in one row group.
struct OnlyChunk(Option<Box<dyn PageReader>>);

impl Iterator for OnlyChunk {
    type Item = Result<Box<dyn PageReader>>;

    fn next(&mut self) -> Option<Self::Item> {
        self.0.take().map(Ok)
    }
}

impl PageIterator for OnlyChunk {}
