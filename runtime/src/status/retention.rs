//! Notes on the history: pins that keep retention from working, a log that cannot keep `max_age`, and versions that
//! nobody deletes.

use std::time::Duration;

use hollowcast::internal::log::LogEntry;
use hollowcast::internal::retention::{Backlog, ShortHistory};
use hollowcast::{Dataset, Result, RetentionPolicy};
use hollowcast_records::internal::describe::holds::{DEFAULT_RING, held_elsewhere, reason_text};

use super::{Diagnosis, time_text};

/// Says how much history the log keeps, and what to do about it. `setting` is the caller's name for `max_age`.
pub fn short_history_text(history: ShortHistory, setting: &str, max_age: Duration) -> String {
    format!(
        "only {} versions of the last {} are kept, although {setting} is {}, because the log has room for {} snapshots; \
         publish less often, or keep an archive with an hourly `hollowcast publish ARCHIVE --from URL`",
        history.versions,
        time_text(history.age),
        time_text(max_age),
        LogEntry::SNAPSHOTS
    )
}

/// Says that retention has much to delete.
pub fn backlog_text(backlog: Backlog) -> String {
    format!(
        "retention does not seem to run: with its defaults, it would delete at least {} of the {} stored versions; \
         schedule `hollowcast retain`, or ignore this if you run it with a --max-age above {}",
        backlog.deletable,
        backlog.stored,
        time_text(RetentionPolicy::default().max_age)
    )
}

impl Diagnosis {
    /// Names the holds that are further back than the versions which retention keeps in any case.
    pub(super) fn check_old_holds(&mut self, entry: &LogEntry) {
        for (target, hold) in held_elsewhere(entry) {
            let version = target.version();
            let later = entry.latest_version().0.saturating_sub(version.0);
            // Other holds apply to all rings together.
            let is_own = target.is_pinned() || target.ring == DEFAULT_RING;
            if !is_own || later < RetentionPolicy::default().versions {
                continue;
            }
            let who = match target.ring.as_str() {
                DEFAULT_RING => "the default ring".to_owned(),
                ring => format!("ring {ring}"),
            };
            let text = format!(
                "{who} is {} at version {version}, so retention can delete none of the {later} later versions, and \
                 the oldest of them stop being loadable once the log is full; release the ring, or pin it to a newer version",
                reason_text(hold.reason)
            );
            self.note("pin_blocks_retention", text, self.command("rollout status"));
        }
    }

    pub(super) async fn check_history(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let max_age = RetentionPolicy::default().max_age;
        if let Some(history) = ShortHistory::find(dataset, entry, max_age).await? {
            let text = short_history_text(history, "the default max-age of retention", max_age);
            self.note("short_history", text, self.command("versions"));
        }
        if let Some(backlog) = Backlog::find(dataset, entry).await? {
            self.note("retention_due", backlog_text(backlog), self.command("retain --dry-run"));
        }
        Ok(())
    }
}
