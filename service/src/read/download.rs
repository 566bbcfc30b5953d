//! All matches of a search as CSV.

use hollowcast::state::Row;
use hollowcast_records::export::{CsvOptions, Exporter};
use hollowcast_records::ingest::Delimiter;

use super::search::Search;
use super::{Charge, ReadError};

/// The most records of a download.
pub(crate) const DOWNLOAD_RECORDS: usize = 100_000;
/// The most bytes of a download. It is built in memory, so that an error never leaves a visitor with part of a file.
const BYTES: usize = 32 << 20;

/// Returns the file, or an error if it would lack a match.
pub(super) fn csv(search: &Search<'_>) -> Result<Vec<u8>, ReadError> {
    let too_large = || {
        ReadError::Invalid(format!(
            "a download holds at most {DOWNLOAD_RECORDS} records and {} MiB: narrow the search, or use `hollowcast export`",
            BYTES >> 20
        ))
    };
    let rows = search.all(DOWNLOAD_RECORDS)?.ok_or_else(too_large)?;
    let exporter = Exporter::new(search.version.state.schema(), search.table);
    let print = |rows: &[Row<'_>]| {
        let (options, mut text) =
            (CsvOptions { delimiter: Delimiter::COMMA, byte_order_mark: true }, Vec::new());
        let printed = exporter.spreadsheet(&mut rows.iter().copied(), options, &mut text);
        printed.map(|()| text).map_err(|error| ReadError::Invalid(error.to_string()))
    };
    let (mut file, mut memory) = (print(&[])?, Charge::default());
    let header = file.len();
    // A single record can be larger than the limit.
    for row in rows.chunks(1) {
        search.worker.check()?;
        let text = print(row)?;
        if file.len() + text.len() - header > BYTES {
            return Err(too_large());
        }
        memory.add(text.len() - header)?;
        file.extend_from_slice(&text[header..]);
    }
    Ok(file)
}
