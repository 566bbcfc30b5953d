//! Remembers since which message a column fills a field under `source.fill`.
//!
//! A message can have both the old and the new column for two reasons. Before the switch, a migration is still copying
//! the values. After it, another column has taken the old name. A replay must tell them apart even if compaction has
//! removed the message with which the field switched, so the tags keep its place.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use hollowcast::internal::format::Tags;
use serde::{Deserialize, Serialize};

use super::long_tag;
use super::message::Message;

/// Followed by a number. The values of these tags are the parts of one JSON text.
const SWITCHES_TAG: &str = "kafka.switches.";

/// The time, the partition and the offset of a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Moment(i64, i32, i64);

/// The first message in which a column has filled a field, by record type, field and column.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Switches(BTreeMap<String, BTreeMap<String, BTreeMap<String, Moment>>>);

impl Moment {
    pub(super) fn of(message: &Message) -> Self {
        Self(message.timestamp_ms, message.partition, message.offset)
    }

    /// The present time, in no partition.
    pub(super) fn now() -> Self {
        Self(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as i64, -1, 0)
    }

    /// Only the times tell the order across partitions.
    pub(super) fn follows(self, other: Self) -> bool {
        if self.1 == other.1 { self.2 >= other.2 } else { self.0 >= other.0 }
    }
}

impl Switches {
    /// Adds the switches in the tags of a version, if `is_wanted` accepts their field and column.
    pub(super) fn learn(&mut self, tags: &Tags, is_wanted: impl Fn(&str, &str) -> bool) {
        let stored: Self = serde_json::from_str(&long_tag::read(tags, SWITCHES_TAG)).unwrap_or_default();
        for (type_name, fields) in &stored.0 {
            for (field, columns) in fields {
                for (column, since) in columns.iter().filter(|(column, _)| is_wanted(field, column)) {
                    self.note(type_name, field, column, *since);
                }
            }
        }
    }

    pub(super) fn state(&self, tags: &mut Tags) {
        if !self.0.is_empty() {
            tags.extend(long_tag::parts(
                SWITCHES_TAG,
                &serde_json::to_string(self).expect("all keys are texts"),
            ));
        }
    }

    /// Returns whether this is the earliest message that is known for the column.
    pub(super) fn note(&mut self, type_name: &str, field: &str, column: &str, moment: Moment) -> bool {
        let known = self.0.get(type_name).and_then(|fields| fields.get(field)?.get(column));
        let is_first = known.is_none_or(|since| moment < *since);
        if is_first {
            let fields = self.0.entry(type_name.to_owned()).or_default();
            fields.entry(field.to_owned()).or_default().insert(column.to_owned(), moment);
        }
        is_first
    }

    /// Returns each field of a type with the column to which it has last switched at `moment`.
    pub(super) fn at(&self, type_name: &str, moment: Moment) -> Vec<(String, String)> {
        let latest = self.0.get(type_name).into_iter().flatten().filter_map(|(field, columns)| {
            let begun = columns.iter().filter(|(_, since)| moment.follows(**since));
            begun.max_by_key(|(_, since)| **since).map(|(column, _)| (field.clone(), column.clone()))
        });
        latest.collect()
    }
}
