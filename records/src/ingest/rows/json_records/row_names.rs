//! Finds names for the values of records that are arrays.

use serde_json::Value;

use super::rows::refuse_other_header;
use super::{ENTRIES, RecordReader};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::{Chunk, Source, is_header, numbered_names};

/// The first arrays at a path.
struct FirstRows {
    line: u64,
    texts: Vec<Vec<String>>,
    has_header: bool,
}

/// Returns the first array at `path` if it is a header, or else a numbered name for each value.
pub(crate) fn row_names(source: &Source, path: &str) -> Option<Vec<String>> {
    let rows = FirstRows::read(source, path)?;
    if rows.has_header {
        return rows.texts.into_iter().next();
    }
    rows.texts.iter().map(Vec::len).max().map(numbered_names)
}

/// Refuses a header that would count as a record, because the options give other names. No other reader may be open.
pub(in crate::ingest) fn check_header(source: &Source) -> Result<(), InputError> {
    let has_rows = |path: &&str| !source.table().options.names.is_empty() && !path.ends_with(ENTRIES);
    let rows = source.records_path().filter(has_rows).and_then(|path| FirstRows::read(source, path));
    rows.filter(|it| it.has_header).map_or(Ok(()), |it| refuse_other_header(source, it.line, &it.texts[0]))
}

impl FirstRows {
    fn read(source: &Source, path: &str) -> Option<Self> {
        let (path, mut chunk) = (format!("{path}{ENTRIES}"), Chunk::default());
        RecordReader::new(source, &path, &|_| {}).ok()?.next(&mut chunk).ok()?;
        let text = |cell: &Value| cell.as_str().map_or_else(|| cell.to_string(), str::to_owned);
        let (mut texts, mut may_have_header) = (Vec::<Vec<_>>::new(), None);
        for object in &chunk.objects {
            let entry: Value = serde_json::from_slice(&chunk.bytes[object.bytes.clone()]).ok()?;
            let cells = entry["value"].as_array()?;
            may_have_header.get_or_insert_with(|| cells.iter().all(Value::is_string));
            texts.push(cells.iter().map(text).collect());
        }
        let has_header = may_have_header? && is_header(&texts) == Some(true);
        Some(Self { line: chunk.objects.first()?.line, texts, has_header })
    }
}
