//! All matches of a search as CSV.

use hollowcast::state::Row;
use hollowcast_records::export::{CsvOptions, Exporter};
use hollowcast_records::ingest::Delimiter;

use super::prepared::Prepared;
use super::search::Search;
use super::{LargeAnswer, ReadError, RecordQuery};

/// The most records of a download.
pub(crate) const DOWNLOAD_RECORDS: usize = 100_000;
/// The most bytes of a download. It is built in memory, so that an error never leaves a visitor with part of a file.
const BYTES: usize = 32 << 20;

/// Returns the file, or an error if it would lack a match.
pub(super) fn csv(
    version: &Prepared,
    type_name: &str,
    asked: &RecordQuery,
) -> Result<LargeAnswer, ReadError> {
    let too_large = || {
        ReadError::Invalid(format!(
            "a download holds at most {DOWNLOAD_RECORDS} records and {} MiB: narrow the search, or use `hollowcast export`",
            BYTES >> 20
        ))
    };
    let rows = Search::new(version, type_name, asked)?.all(DOWNLOAD_RECORDS)?.ok_or_else(too_large)?;
    let exporter = Exporter::new(version.state.schema(), version.find(type_name)?.1);
    let print = |rows: &[Row<'_>]| {
        let (options, mut text) =
            (CsvOptions { delimiter: Delimiter::COMMA, byte_order_mark: true }, Vec::new());
        let printed = exporter.spreadsheet(&mut rows.iter().copied(), options, &mut text);
        printed.map(|()| text).map_err(|error| ReadError::Invalid(error.to_string()))
    };
    let mut file = LargeAnswer::new();
    file.text = print(&[])?;
    let header = file.text.len();
    // A single record can be larger than the limit.
    for row in rows.chunks(1) {
        let text = print(row)?;
        if file.text.len() + text.len() - header > BYTES {
            return Err(too_large());
        }
        file.text.extend_from_slice(&text[header..]);
        file.charge()?;
    }
    Ok(file)
}
