//! Tells whether Debezium is still writing the first snapshot of a topic, which then has only a part of its table.
//!
//! Debezium marks the last row of each table. Compaction can remove that row, but only for a later message. So a
//! snapshot is unfinished while its other rows are all that the topic has, and no version has read the topic before.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hollowcast_records::ingest::json_lines::{Members, Value};
use hollowcast_runtime::feed::CopyAgain;

use super::message::{Message, member};
use super::position::Position;
use super::setup::Topic;

/// What the messages that a reader has decoded show about each topic.
#[derive(Clone)]
pub(super) struct Snapshots(Vec<Stage>);

#[derive(Clone, Copy)]
enum Stage {
    Unknown,
    /// With the time of its newest row.
    Running(SystemTime),
    /// With the time at which the reader has learned this.
    Over(SystemTime),
}

impl Snapshots {
    pub(super) fn new(topics: usize) -> Self {
        Self(vec![Stage::Unknown; topics])
    }

    /// Takes note of a message with its envelope, or of a deletion.
    pub(super) fn note(&mut self, message: &Message, envelope: Option<Members<'_>>) {
        let stage = &mut self.0[message.topic];
        let written = UNIX_EPOCH + Duration::from_millis(message.timestamp_ms.max(0).cast_unsigned());
        *stage = match (*stage, envelope.and_then(marker)) {
            // If the first table has a single row, Debezium marks it only as the first one.
            (Stage::Over(_), _) | (_, Some("first")) => return,
            (Stage::Running(newest), Some("true" | "first_in_data_collection")) => {
                Stage::Running(newest.max(written))
            }
            (Stage::Unknown, Some("true" | "first_in_data_collection")) => Stage::Running(written),
            _ => Stage::Over(SystemTime::now()),
        };
    }

    /// Returns a topic whose first snapshot is unfinished. `published` returns the offsets that the newest version has
    /// reached in a topic.
    pub(super) fn unfinished<'o>(
        &self,
        retention: Duration,
        published: impl Fn(usize) -> &'o [i64],
    ) -> Option<usize> {
        self.0.iter().enumerate().position(|(topic, stage)| {
            let Stage::Running(newest) = stage else { return false };
            // One message may be the row that is only marked as the first. A later snapshot just repeats rows.
            let is_first = published(topic).iter().sum::<i64>() <= 1;
            // After the `retention` of tombstones, the sign of the end may be gone.
            is_first && newest.elapsed().unwrap_or_default() < retention
        })
    }

    /// Tells whether `position` has all rows of the finished snapshots. Their last rows may have overtaken others.
    pub(super) fn are_within(&self, position: &Position) -> bool {
        self.0.iter().all(|stage| !matches!(stage, Stage::Over(learned) if *learned > position.caught_up))
    }
}

/// Returns the error for a topic whose first snapshot is unfinished. The feed replays the topics until it has ended.
pub(super) fn unfinished(topic: &Topic) -> CopyAgain {
    CopyAgain(format!(
        "waiting for Debezium to finish its snapshot of the topic {}: check that the connector runs; \
         if the snapshot has ended, update any row of that table",
        topic.name
    ))
}

/// Returns the place of a row in its snapshot. Before version 2, Debezium does not mark the end of each table.
fn marker(envelope: Members<'_>) -> Option<&str> {
    let Value::Object(source) = member(envelope, "source")? else { return None };
    match (member(source, "version")?, member(source, "snapshot")?) {
        (Value::Text(version), Value::Text(marker)) => {
            (version.split('.').next()?.parse::<u32>().ok()? >= 2).then_some(marker)
        }
        _ => None,
    }
}
