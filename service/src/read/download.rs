//! All matches of a search as CSV.

use hollowcast::state::Row;
use hollowcast_records::export::{CsvOptions, Exporter};
use hollowcast_records::ingest::Delimiter;

use super::prepared::Prepared;
use super::{ReadError, RecordQuery, search};

/// The most records of a download.
pub(crate) const DOWNLOAD_RECORDS: usize = 100_000;
/// The most bytes of a download. It is built in memory, so that an error never leaves a visitor with part of a file.
const BYTES: usize = 32 << 20;

/// Returns the file, or an error if it would lack a match.
pub(super) fn csv(version: &Prepared, type_name: &str, asked: RecordQuery) -> Result<Vec<u8>, ReadError> {
    let too_large = || {
        ReadError::Invalid(format!(
            "a download holds at most {DOWNLOAD_RECORDS} records and {} MiB: narrow the search, or use `hollowcast export`",
            BYTES >> 20
        ))
    };
    let asked = RecordQuery { after: None, limit: DOWNLOAD_RECORDS + 1, ..asked };
    let (rows, page) = search::matches(version, type_name, &asked)?;
    if rows.len() > DOWNLOAD_RECORDS {
        return Err(too_large());
    }
    if page.matches.is_none() {
        return Err(ReadError::TooSlow { searched: page.searched, total: page.total });
    }
    let exporter = Exporter::new(version.state.schema(), version.find(type_name)?.1);
    let print = |rows: &[Row<'_>]| {
        let (options, mut text) =
            (CsvOptions { delimiter: Delimiter::COMMA, byte_order_mark: true }, Vec::new());
        let printed = exporter.spreadsheet(&mut rows.iter().copied(), options, &mut text);
        printed.map(|()| text).map_err(|error| ReadError::Invalid(error.to_string()))
    };
    let mut file = print(&[])?;
    let header = file.len();
    // A single record can be larger than the limit.
    for row in rows.chunks(1) {
        let text = print(row)?;
        if file.len() + text.len() - header > BYTES {
            return Err(too_large());
        }
        file.extend_from_slice(&text[header..]);
    }
    Ok(file)
}
