//! The history of a record.

use std::sync::Arc;
use std::time::Instant;

use hollowcast::internal::prelude::*;
use hollowcast::schema::{Schema, TypeFilter};
use hollowcast::tools::{Changes, History, HistoryEntry, HistoryOptions, RecordChange as Found};
use hollowcast_records::Field;
use hollowcast_records::ingest::KeyParser;
use tokio::sync::Semaphore;

use super::answers::{Change, RecordChange, RecordHistory};
use super::view::raw_json;
use super::{Charge, Followed, ReadError};

/// The histories that are read at the same time. Each has the list of all versions, and parts of some deltas.
static READINGS: Semaphore = Semaphore::const_new(16);

/// Reads the changes of a record until `deadline`, or until the memory for answers runs out.
pub(super) async fn of(
    followed: &Followed,
    type_name: &str,
    key: &str,
    deadline: Instant,
) -> Result<RecordHistory, ReadError> {
    // Finds a wrong type or key without a request.
    followed.current()?.parse_keys(type_name, [key].into_iter())?;
    let (memory, types) = (followed.memory.clone(), TypeFilter::only([type_name]));
    let options = HistoryOptions { memory, types, ..HistoryOptions::default() };
    let bytes = |schema: &Schema| {
        let index = schema.find_type(type_name).expect("`changes_by` passes only schemas with the type");
        Ok(KeyParser::new(schema, index)?.parse(key)?)
    };
    // A second load of the current version would hash its files again.
    let current = followed.state();
    let (mut found, mut charge) = (Vec::new(), Charge::default());
    let read = async {
        let _turn = READINGS.acquire().await;
        let history = History::open_beside(followed.dataset(), options, current).await?;
        read_all(history.changes_by(type_name, bytes)?, &mut found, &mut charge).await
    };
    let is_complete = tokio::time::timeout_at(deadline.into(), read).await.unwrap_or(Ok(false))?;
    if found.is_empty() && is_complete {
        return Err(ReadError::UnknownKey { type_name: type_name.to_owned(), key: key.to_owned() });
    }
    let changes = found.into_iter().map(|entry| RecordChange {
        version: entry.version.0,
        at: entry.at.into(),
        writer: entry.writer,
        message: entry.message,
        change: change(entry.change),
    });
    Ok(RecordHistory {
        changes: changes.collect(),
        oldest: followed.past.oldest(),
        is_complete,
        _memory: Arc::new(charge),
    })
}

/// Returns false if the memory has run out.
async fn read_all(
    mut changes: Changes<'_>,
    found: &mut Vec<HistoryEntry>,
    memory: &mut Charge,
) -> hollowcast::Result<bool> {
    while let Some(entry) = changes.next().await? {
        // The answer copies each change.
        if memory.add(2 * bytes_of(&entry)).is_err() {
            return Ok(false);
        }
        found.push(entry);
    }
    Ok(true)
}

fn bytes_of(entry: &HistoryEntry) -> usize {
    let values = match &entry.change {
        Found::Added(record) | Found::Removed(record) | Found::Oldest(record) => record.len(),
        Found::Changed(fields) => {
            let texts =
                fields.iter().flat_map(|field| field.older.iter().chain(&field.newer).chain([&field.path]));
            size_of_val(&fields[..]) + texts.map(String::len).sum::<usize>()
        }
    };
    size_of_val(entry) + entry.writer.len() + entry.message.len() + values
}

fn change(found: Found) -> Change {
    let raw = |record: String| raw_json(record.into_bytes());
    match found {
        Found::Added(record) => Change::Added { record: raw(record) },
        Found::Removed(record) => Change::Removed { record: raw(record) },
        Found::Oldest(record) => Change::Oldest { record: raw(record) },
        Found::Changed(fields) => Change::Changed { fields: fields.into_iter().map(Field::new).collect() },
    }
}
