//! Recognises what Debezium writes in records that are read without its envelope.

use hollowcast_records::ingest::json_lines::{JsonParser, Value};

use super::message::{member, parse};

/// Tells whether `ExtractNewRecordState` has marked a row as deleted.
pub(super) fn is_deleted(row: &str, parser: &mut JsonParser) -> bool {
    row.contains("\"__deleted\"")
        && parse(parser, row.as_bytes()).is_ok_and(|row| {
            matches!(member(row.members(), "__deleted"), Some(Value::Bool(true) | Value::Text("true")))
        })
}

/// Tells whether a record is the event for a change, which has the row inside.
pub(super) fn is_envelope(record: &str, parser: &mut JsonParser) -> bool {
    record.contains("\"op\"")
        && parse(parser, record.as_bytes()).is_ok_and(|record| {
            let get = |name| member(record.members(), name);
            let is_object = |name| matches!(get(name), Some(Value::Object(_)));
            matches!(get("op"), Some(Value::Text("c" | "u" | "r" | "d")))
                && (is_object("after")
                    || is_object("before")
                    || is_object("source") && get("after").is_some())
        })
}
