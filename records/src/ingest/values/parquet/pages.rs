//! Checks pages before they are decoded. The decoders allocate all values that a page claims before they read the first.

use hollowcast::internal::wire::MAX_RECORD_BYTES;
use parquet::basic::Encoding;
use parquet::column::page::{Page, PageMetadata, PageReader};
use parquet::errors::{ParquetError, Result};
use parquet::schema::types::ColumnDescPtr;

use super::deltas;

/// A byte of a delta encoding stands for at most this many values. Blocks of 2,048 equal values reach 228.
const DELTAS_PER_BYTE: u64 = 1024;

/// The most values of a column in one row. More values of 64 bits do not fit into a record.
const MAX_ROW_ENTRIES: u64 = MAX_RECORD_BYTES / 8;

/// Refuses pages that claim more values than they can have, and rows with too many.
pub(super) struct CheckedPages {
    pub(super) pages: Box<dyn PageReader>,
    pub(super) column: ColumnDescPtr,
    /// The current row has at least this many values.
    pub(super) row_entries: u64,
}

impl CheckedPages {
    fn check(&mut self, page: &Page) -> Result<()> {
        let (bytes, entries) = (page.buffer().len() as u64, u64::from(page.num_values()));
        let (claimed, most) = match page {
            Page::DictionaryPage { .. } => (entries, 8 * bytes),
            _ => (self.claimed_lengths(page).unwrap_or(0), entries.min(DELTAS_PER_BYTE * bytes)),
        };
        if claimed > most {
            return Err(ParquetError::General(format!("a page of {bytes} bytes claims {claimed} values")));
        }
        self.count_row_entries(page);
        if self.row_entries > MAX_ROW_ENTRIES {
            let (column, limit) = (self.column.path().string(), MAX_ROW_ENTRIES);
            return Err(ParquetError::General(format!(
                "column {column} has a row with more than {limit} values: split the row"
            )));
        }
        Ok(())
    }

    /// Follows the runs of repetition levels, in which a few bytes stand for any number of values. Stops at a row that is too long, or at damage.
    fn count_row_entries(&mut self, page: &Page) -> Option<()> {
        let width = u64::from(self.column.max_rep_level().checked_ilog2()? + 1);
        let mut runs = match page {
            Page::DataPage { buf, rep_level_encoding: Encoding::RLE, .. } => {
                buf.get(4..4 + u32::from_le_bytes(*buf.first_chunk()?) as usize)?
            }
            Page::DataPageV2 { buf, rep_levels_byte_len, .. } => buf.get(..*rep_levels_byte_len as usize)?,
            _ => return None,
        };
        while self.row_entries <= MAX_ROW_ENTRIES {
            let [header] = deltas::numbers(&mut runs)?;
            let (length, is_packed) = (header >> 1, header & 1 == 1);
            let bytes = if is_packed { length.checked_mul(width)? } else { width.div_ceil(8) };
            let levels = runs.split_off(..usize::try_from(bytes).ok()?)?;
            // The level 0 begins a row. Packed levels may have one.
            let continues_row = !is_packed && levels.iter().any(|byte| *byte != 0);
            self.row_entries = if continues_row { self.row_entries + length } else { 0 };
        }
        Some(())
    }

    /// Returns the largest count in the lists of lengths that precede texts in a delta encoding. Other damage is left to the decoder.
    fn claimed_lengths(&self, page: &Page) -> Option<u64> {
        match page.encoding() {
            Encoding::DELTA_LENGTH_BYTE_ARRAY => deltas::count(self.after_levels(page)?),
            Encoding::DELTA_BYTE_ARRAY => {
                let prefixes = self.after_levels(page)?;
                deltas::count(prefixes).max(deltas::after(prefixes).and_then(deltas::count))
            }
            _ => None,
        }
    }

    /// Returns the encoded values of a data page.
    fn after_levels<'p>(&self, page: &'p Page) -> Option<&'p [u8]> {
        match page {
            Page::DataPage { buf, num_values, rep_level_encoding, def_level_encoding, .. } => {
                let rest = skip_levels(buf, *num_values, self.column.max_rep_level(), *rep_level_encoding)?;
                skip_levels(rest, *num_values, self.column.max_def_level(), *def_level_encoding)
            }
            Page::DataPageV2 { buf, rep_levels_byte_len, def_levels_byte_len, .. } => {
                buf.get(*rep_levels_byte_len as usize + *def_levels_byte_len as usize..)
            }
            Page::DictionaryPage { .. } => None,
        }
    }
}

/// Levels are absent if all are 0. Otherwise they are runs behind their length, or just bits.
fn skip_levels(bytes: &[u8], entries: u32, highest: i16, encoding: Encoding) -> Option<&[u8]> {
    let length = match (highest, encoding) {
        (0, _) => 0,
        (_, Encoding::RLE) => 4 + u32::from_le_bytes(*bytes.first_chunk()?) as usize,
        _ => (entries as usize * (highest.ilog2() as usize + 1)).div_ceil(8),
    };
    bytes.get(length..)
}

impl PageReader for CheckedPages {
    fn get_next_page(&mut self) -> Result<Option<Page>> {
        let page = self.pages.get_next_page()?;
        page.iter().try_for_each(|page| self.check(page))?;
        Ok(page)
    }

    fn peek_next_page(&mut self) -> Result<Option<PageMetadata>> {
        self.pages.peek_next_page()
    }

    fn skip_next_page(&mut self) -> Result<()> {
        self.pages.skip_next_page()
    }

    fn at_record_boundary(&mut self) -> Result<bool> {
        self.pages.at_record_boundary()
    }
}

impl Iterator for CheckedPages {
    type Item = Result<Page>;

    fn next(&mut self) -> Option<Result<Page>> {
        self.get_next_page().transpose()
    }
}
