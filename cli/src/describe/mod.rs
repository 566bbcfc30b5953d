//! Text and JSON that several commands print about versions and the log.

pub(crate) mod columns;
pub(crate) mod listing;
pub(crate) mod mirrors;
pub(crate) mod refusals;
pub(crate) mod signatures;
pub(crate) mod table;

use hollowcast::internal::log::LogEntry;
pub(crate) use hollowcast_records::internal::describe::{authors, differences, holds, notes, rollouts};

use crate::output::message;

/// Prints to standard error what follows from a command that has changed the log.
pub(crate) fn advise(before: &LogEntry, after: &LogEntry) {
    notes::of_rollout(before, after).into_iter().for_each(message);
}

/// Tells a reader of the newest version if consumers have another one.
pub(crate) fn report_reading_ahead(entry: &LogEntry) {
    notes::of_holds(entry).into_iter().for_each(message);
    if let Some((target, _)) = holds::held_elsewhere(entry).find(|(target, _)| !target.version().is_none()) {
        let (newest, held) = (entry.latest_version(), target.version());
        message(format_args!("reading version {newest}, the newest; pass --version {held} to read theirs"));
    }
}
