//! Finds names for the values of records that are arrays.

use serde_json::Value;

use super::{ENTRIES, RecordReader};
use crate::ingest::Source;
use crate::ingest::chunks::Chunk;
use crate::ingest::table::{is_header, numbered_names};

/// Returns the first array at `path` if it is a header, or else a numbered name for each value.
pub(crate) fn row_names(source: &Source, path: &str) -> Option<Vec<String>> {
    let (path, mut chunk) = (format!("{path}{ENTRIES}"), Chunk::default());
    RecordReader::new(source, &path, &|_| {}).ok()?.next(&mut chunk).ok()?;
    let text = |cell: &Value| cell.as_str().map_or_else(|| cell.to_string(), str::to_owned);
    let (mut rows, mut may_have_header) = (Vec::<Vec<_>>::new(), None);
    for object in &chunk.objects {
        let entry: Value = serde_json::from_slice(&chunk.bytes[object.bytes.clone()]).ok()?;
        let cells = entry["value"].as_array()?;
        may_have_header.get_or_insert_with(|| cells.iter().all(Value::is_string));
        rows.push(cells.iter().map(text).collect());
    }
    if may_have_header? && is_header(&rows) == Some(true) {
        return rows.into_iter().next();
    }
    rows.iter().map(Vec::len).max().map(numbered_names)
}
